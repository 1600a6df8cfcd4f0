import { type Layout, type TaskId, type TaskSpec, type TraceContext } from '../../tasks/index.ts';
import { type InheritedOptions } from '../children/parent-options.ts';
import type { CallOptions } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import { type Applicant } from './admission.ts';
import { type MarkedTask } from './retry-markers.ts';
import { type TaskRequest } from './task-request.ts';
import { type Placed } from './unique-submitter.ts';
export interface SubmitManyOptions {
    readonly signal?: AbortSignal | undefined;
    readonly timeoutMs?: number | undefined;
    readonly batchMax?: number | undefined;
    readonly by?: string | undefined;
}
export interface ChildPlan extends Pick<MarkedTask, "replaces">, Pick<Applicant, "ignoresQuota"> {
    readonly parent: TaskId;
    readonly inherited: InheritedOptions;
    readonly attached?: boolean | undefined;
    readonly cleanUp?: TaskSpec["cleanUp"] | undefined;
    readonly ifTaken?: "refuse" | undefined;
    readonly child: {
        readonly taskId: TaskId;
        readonly same: "by key" | "by content";
    } | undefined;
    readonly trace?: TraceContext | undefined;
    readonly schedule?: TaskSpec["schedule"] | undefined;
    readonly shard?: TaskSpec["shard"] | undefined;
    readonly signal: AbortSignal;
    readonly isUnwanted?: (() => boolean) | undefined;
    readonly onRefused: () => Promise<void>;
}
export declare class Submitter {
    #private;
    constructor(connection: ReconnectingClient, layout: Layout, parent: () => TaskId | undefined);
    submit(request: TaskRequest, options: CallOptions): Promise<Placed>;
    submitSpec(spec: TaskSpec, id: string | undefined, options: CallOptions): Promise<Placed>;
    submitChild(request: TaskRequest, plan: ChildPlan): Promise<readonly Placed[]>;
    submitMany(requests: Iterable<TaskRequest> | AsyncIterable<TaskRequest>, options: SubmitManyOptions): AsyncGenerator<readonly Placed[]>;
}
export declare function checkTask(request: TaskRequest): void;
export declare function resolveBatchMax(options: SubmitManyOptions): number;
export declare function isSame(a: TaskSpec, b: TaskSpec): boolean;
