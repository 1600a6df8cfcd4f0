import { type StreamHead, type StreamPage } from './stream-records.ts';
import { type StreamFailure, type StreamWrite } from './stream-writes.ts';
export interface StreamAuthor {
    readonly submittedAt: number;
    readonly fence: number;
    readonly run: number;
}
export interface StoredStreams {
    readonly head: StreamHead;
    readonly pages: readonly StreamPage[];
}
export interface StreamChange {
    head?: StreamHead;
    sealed: StreamPage[];
    readonly droppedPages: number[];
    readonly hadState: boolean;
    state?: string;
    failure?: StreamFailure;
}
export declare class StreamLog {
    #private;
    constructor(author: StreamAuthor, stored?: StoredStreams);
    apply(writes: readonly StreamWrite[]): StreamChange;
}
