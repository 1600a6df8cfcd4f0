import type { TaskId } from '../../tasks/index.ts';
import type { Handler, HandlerContext } from './handler.ts';
export interface MiddlewareContext extends HandlerContext {
    readonly payload: unknown;
}
export type Middleware = (context: MiddlewareContext, next: () => Promise<unknown>) => unknown;
export interface FailedAttempt {
    readonly taskId: TaskId;
    readonly handler: string;
    readonly queue: string;
    readonly attempt: number;
    readonly payload: unknown;
    readonly tags: Readonly<Record<string, string>>;
    readonly code: string;
    readonly willRetry: boolean;
}
export interface WorkerParts {
    readonly handlers: object;
    readonly middleware?: readonly Middleware[] | undefined;
    readonly onStart?: (() => unknown) | undefined;
    readonly onStop?: (() => unknown) | undefined;
    readonly onError?: ((error: unknown, attempt: FailedAttempt) => unknown) | undefined;
}
declare const mark: unique symbol;
export interface WorkerDefinition extends WorkerParts {
    readonly handlers: Readonly<Record<string, Handler>>;
    readonly [mark]: true;
}
export declare function defineWorker(parts: WorkerParts): WorkerDefinition;
export declare function isWorkerDefinition(value: unknown): value is WorkerDefinition;
export {};
