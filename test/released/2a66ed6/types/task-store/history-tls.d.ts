import type { ClientTls } from '../client/index.ts';
export declare function toHistoryTlsOptions({ ca, servername, }: ClientTls): Promise<import('node:tls').ConnectionOptions>;
