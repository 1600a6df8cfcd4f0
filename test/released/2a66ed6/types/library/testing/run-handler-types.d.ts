import type { AsJson, HandlerContext, Middleware, TaskError, WorkerDefinition } from '../../sdk/index.ts';
import type { ChildHandlers, SubmittedChild } from './child-answers.ts';
export interface RunHandlerOptions {
    readonly retries?: number | undefined;
    readonly timeoutMs?: number | undefined;
    readonly signal?: AbortSignal | undefined;
    readonly graceMs?: number | undefined;
    readonly attempt?: number | undefined;
    readonly saved?: unknown;
    readonly children?: ChildHandlers | undefined;
    readonly worker?: WorkerDefinition | undefined;
    readonly middleware?: readonly Middleware[] | undefined;
    readonly context?: Partial<Pick<HandlerContext, "taskId" | "queue" | "workerId" | "fence" | "schedule" | "shard" | "devices" | "tags" | "submittedAt">> | undefined;
}
export interface HandlerRun<Result = unknown> {
    readonly outcome: "succeeded" | "failed" | "cancelled";
    readonly result?: AsJson<Result>;
    readonly error?: TaskError;
    readonly thrown?: unknown;
    readonly attempts: number;
    readonly deferrals?: readonly {
        readonly delayMs?: number;
        readonly key?: string;
    }[];
    readonly progress: readonly {
        readonly fraction: number;
        readonly note?: string;
    }[];
    readonly children: readonly SubmittedChild[];
    readonly log: string;
    readonly streams?: Readonly<Record<string, readonly unknown[]>>;
    readonly published?: readonly unknown[];
    readonly saved?: unknown;
}
