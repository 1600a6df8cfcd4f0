import type { Coordination } from '../../client/index.ts';
export interface OwnZnodeOptions {
    readonly path: string;
    readonly name: string;
    readonly data: Uint8Array;
    readonly beside?: string | undefined;
}
export declare class OwnZnode {
    #private;
    constructor(client: Coordination, options: OwnZnodeOptions);
    get wasTried(): boolean;
    get name(): string | undefined;
    get path(): string | undefined;
    create(signal: AbortSignal): Promise<void>;
    delete(): Promise<void>;
}
