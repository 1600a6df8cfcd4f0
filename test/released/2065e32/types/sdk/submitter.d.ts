import { type Layout, type TaskId, type TaskSpec, type TraceContext } from '../tasks/index.ts';
import type { CallOptions } from './call.ts';
import type { Link } from './link.ts';
import { type TaskRequest } from './task-request.ts';
import { type Placed } from './unique-submitter.ts';
export interface SubmitManyOptions {
    readonly signal?: AbortSignal | undefined;
    readonly timeoutMs?: number | undefined;
    readonly batchMax?: number | undefined;
    readonly by?: string | undefined;
}
export interface ChildPlan {
    readonly parent: TaskId;
    readonly child: {
        readonly taskId: TaskId;
        readonly same: "by key" | "by content";
    } | undefined;
    readonly trace?: TraceContext | undefined;
}
export declare class Submitter {
    #private;
    constructor(link: Link, layout: Layout, parent: () => TaskId | undefined);
    submit(request: TaskRequest, options: CallOptions): Promise<Placed>;
    submitChild(request: TaskRequest, { parent, child, trace }: ChildPlan): Promise<Placed>;
    submitMany(requests: Iterable<TaskRequest> | AsyncIterable<TaskRequest>, options: SubmitManyOptions): AsyncGenerator<readonly Placed[]>;
}
export declare function checkTask(request: TaskRequest): void;
export declare function isSame(a: TaskSpec, b: TaskSpec): boolean;
