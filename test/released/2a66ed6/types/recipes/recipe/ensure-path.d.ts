import type { Coordination, CreateMode } from '../../client/index.ts';
export declare function ensurePath(client: Coordination, path: string): Promise<void>;
export declare function createUnder(client: Coordination, path: string, options: {
    readonly data: Uint8Array;
    readonly mode: CreateMode;
}): Promise<string>;
