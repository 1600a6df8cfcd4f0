import type { Coordination } from '../../client/index.ts';
export interface ProtectedZnodeOptions {
    readonly path: string;
    readonly name: string;
    readonly data: Uint8Array;
    readonly sibling?: string | undefined;
}
export declare class ProtectedZnode {
    #private;
    constructor(client: Coordination, options: ProtectedZnodeOptions);
    get wasTried(): boolean;
    get name(): string | undefined;
    get path(): string | undefined;
    create(signal: AbortSignal): Promise<void>;
    delete(): Promise<void>;
}
