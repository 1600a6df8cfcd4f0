import type { TaskHandle } from '../results/task-handle.ts';
import type { CommandRequest, HandlerRequest, TaskRequest } from './task-request.ts';
type Fields = HandlerRequest & CommandRequest;
export type SubmitContext = {
    -readonly [Name in keyof Fields]?: Fields[Name];
} & {
    queue: string;
};
export type SubmitMiddleware = (context: SubmitContext, next: () => Promise<TaskHandle>) => unknown;
export declare function requireMiddleware(value: unknown): void;
export declare function submitThrough(middleware: readonly SubmitMiddleware[], request: TaskRequest, send: (request: TaskRequest) => Promise<TaskHandle>): Promise<TaskHandle>;
type SendAll = (requests: readonly TaskRequest[]) => AsyncIterable<readonly TaskHandle[]>;
export declare function submitManyThrough(middleware: readonly SubmitMiddleware[], requests: Iterable<TaskRequest> | AsyncIterable<TaskRequest>, { batchMax, sendAll }: {
    readonly batchMax: number;
    readonly sendAll: SendAll;
}): AsyncGenerator<readonly TaskHandle[]>;
export {};
