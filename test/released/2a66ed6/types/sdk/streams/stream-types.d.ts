import type { ChunkEvent, Outcome, ResetEvent } from '../../tasks/index.ts';
import type { CallOptions } from '../connection/call.ts';
export type StreamEvent<Value = unknown> = ChunkEvent<Value> | ResetEvent;
export interface PublishedEvent {
    readonly type: "published";
    readonly id: string;
    readonly value: unknown;
}
export interface FinishedEvent<Result = unknown> {
    readonly type: "finished";
    readonly id: string;
    readonly outcome: Outcome;
    readonly result?: Result;
    readonly error?: {
        readonly code: string;
    };
}
export type TaskEvent<Result = unknown> = StreamEvent | PublishedEvent | FinishedEvent<Result>;
export interface StreamOptions extends CallOptions {
    readonly after?: string | undefined;
}
export interface TaskEventOptions extends StreamOptions {
    readonly streams?: readonly string[] | undefined;
}
export interface StreamRequest {
    readonly headers: {
        get(name: string): string | null;
    } | Readonly<Record<string, string | string[] | undefined>>;
}
