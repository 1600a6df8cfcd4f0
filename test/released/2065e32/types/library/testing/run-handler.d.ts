import { type AsJson, type AttemptContext, type Handler, type TaskError } from '../../sdk/index.ts';
import { type ChildHandlers } from './child-answers.ts';
export interface RunHandlerOptions {
    readonly retries?: number | undefined;
    readonly timeoutMs?: number | undefined;
    readonly signal?: AbortSignal | undefined;
    readonly graceMs?: number | undefined;
    readonly attempt?: number | undefined;
    readonly saved?: unknown;
    readonly children?: ChildHandlers | undefined;
    readonly context?: Partial<Pick<AttemptContext, "taskId" | "queue" | "workerId" | "fence" | "schedule">> | undefined;
}
export interface HandlerRun<Result = unknown> {
    readonly outcome: "succeeded" | "failed" | "cancelled";
    readonly result?: AsJson<Result>;
    readonly error?: TaskError;
    readonly thrown?: unknown;
    readonly attempts: number;
    readonly progress: readonly {
        readonly fraction: number;
        readonly note?: string;
    }[];
    readonly log: string;
    readonly saved?: unknown;
}
export declare function runHandler<Input, Payload, Result>(handler: Handler<Input, Payload, Result>, payload: Input, options?: RunHandlerOptions): Promise<HandlerRun<Result>>;
export declare function runHandler<Payload, Result>(handler: (payload: Payload, context: AttemptContext) => Result | Promise<Result>, payload: Payload, options?: RunHandlerOptions): Promise<HandlerRun<Result>>;
