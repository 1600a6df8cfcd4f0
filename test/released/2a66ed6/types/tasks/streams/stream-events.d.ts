import { type StreamCursor, type StreamPage } from './stream-records.ts';
export interface ChunkEvent<Value = unknown> {
    readonly type: "chunk";
    readonly id: string;
    readonly stream: string;
    readonly step?: string;
    readonly value: Value;
}
export interface ResetEvent {
    readonly type: "reset";
    readonly id: string;
    readonly stream?: string;
    readonly step?: string;
}
export declare const STREAM_START: StreamCursor;
export declare const LAST_EVENT_SUFFIX = "-end";
export declare function toEventId({ fence, position }: StreamCursor): string;
export declare function parseEventId(text: string): StreamCursor | undefined;
export declare function toCursorPage(cursor: StreamCursor, head: StreamPage): number;
export declare function listStreamEvents(pages: readonly StreamPage[], after: StreamCursor): {
    readonly events: readonly (ChunkEvent | ResetEvent)[];
    readonly cursor: StreamCursor;
} | undefined;
