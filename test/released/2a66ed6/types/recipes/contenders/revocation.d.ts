import type { Coordination } from '../../client/index.ts';
export declare function isRevocation(data: Uint8Array | undefined): boolean;
export declare function askToRevoke(client: Coordination, path: string): Promise<"asked" | "gone">;
