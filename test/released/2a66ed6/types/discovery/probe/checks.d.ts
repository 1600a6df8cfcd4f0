import type { Check } from './probe.ts';
export declare function httpCheck(url: string): Check;
export declare function tcpCheck({ host, port }: {
    readonly host: string;
    readonly port: number;
}): Check;
export declare function commandCheck(line: readonly string[]): Check;
