import type { ClientTls, Coordination } from '../../client/index.ts';
import { type BlobReference, type Layout, type TaskId } from '../../tasks/index.ts';
import { type BlobResponse } from './blob-protocol.ts';
export interface BlobEndpointOptions {
    readonly run: <T>(work: (client: Coordination) => Promise<T>) => Promise<T>;
    readonly layout: Layout;
    readonly tls?: ClientTls | undefined;
}
type Call = ({
    readonly do: "get";
} & BlobReference) | {
    readonly do: "put";
    readonly taskId: TaskId;
    readonly sha256: string;
    readonly data: Buffer;
};
export declare class BlobEndpoint {
    #private;
    constructor(options: BlobEndpointOptions);
    send(call: Call, signal: AbortSignal | undefined): Promise<BlobResponse>;
}
export {};
