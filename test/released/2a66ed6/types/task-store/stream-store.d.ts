import type { Coordination, ReadResult, RequestOptions, TransactionPart, Znode } from '../client/index.ts';
import { type Layout, type StreamChange, type StreamHead, type StreamPage, type TaskId } from '../tasks/index.ts';
export interface HeadZnode extends Znode {
    readonly head: StreamHead;
}
export declare class StreamStore {
    #private;
    readonly headPath: string;
    readonly statePath: string;
    constructor(layout: Layout, taskId: TaskId);
    toHead(result: ReadResult | undefined): HeadZnode | undefined;
    toState(result: ReadResult | undefined): unknown;
    readPages(client: Coordination, { head, stat }: HeadZnode, { fromPage, ...options }?: RequestOptions & {
        readonly fromPage?: number;
    }): Promise<readonly StreamPage[] | undefined>;
    planChange(change: StreamChange, version: number | undefined): readonly TransactionPart[];
}
export declare function measureStreams(client: Coordination, headPath: string, options?: RequestOptions): Promise<number>;
