import { type Logger } from '../base/index.ts';
import { type AuthInfo, type ClientTls } from '../client/index.ts';
import { Layout } from '../tasks/index.ts';
import { Queues } from './admin/queues.ts';
import { Tasks } from './admin/tasks.ts';
import { TenantWeights } from './admin/weights.ts';
import type { CallOptions } from './connection/call.ts';
import { ReconnectingClient } from './connection/reconnecting-client.ts';
import type { NamedHandler } from './handlers/handler.ts';
import { Namespaces } from './namespaces/namespaces.ts';
import type { HostResults } from './options/submit-options.ts';
import { type FindQuery } from './query/find-task.ts';
import { type MasterSummary, type WorkerSummary } from './query/membership-reader.ts';
import type { Overview } from './query/overview.ts';
import type { ListOptions, TaskPage } from './query/task-list.ts';
import { Rates } from './rates/rates.ts';
import type { StreamingTaskHandle, TaskHandle } from './results/task-handle.ts';
import { Schedules } from './schedules/schedules.ts';
import { type SubmitMiddleware } from './submit/middleware.ts';
import { type SubmitManyOptions } from './submit/submitter.ts';
import { type SubmitCommandOptions, type SubmitHandlerOptions, type TaskRequest } from './submit/task-request.ts';
import { type WatchOptions } from './watch/change-feed.ts';
import type { PublishedChange, TaskChange } from './watch/task-changes.ts';
import { Workflows } from './workflows/workflows.ts';
export interface ConnectOptions {
    readonly connect?: string | undefined;
    readonly root?: string | undefined;
    readonly namespace?: string | undefined;
    readonly connectTimeoutMs?: number | undefined;
    readonly timeoutMs?: number | undefined;
    readonly auth?: readonly AuthInfo[] | undefined;
    readonly tls?: ClientTls | undefined;
    readonly logger?: Logger | undefined;
    readonly middleware?: readonly SubmitMiddleware[] | undefined;
}
interface SubmitArgument extends Omit<SubmitHandlerOptions, "fairnessKey"> {
    readonly fairnessKey?: string | number;
}
export declare class Reeve {
    #private;
    readonly tasks: Tasks;
    readonly queues: Queues;
    readonly schedules: Schedules;
    readonly rates: Rates;
    readonly workflows: Workflows;
    readonly weights: TenantWeights;
    readonly namespaces: Namespaces;
    constructor(connection: ReconnectingClient, layout: Layout, ownTask: string | undefined, middleware?: readonly SubmitMiddleware[]);
    submit<Input, Payload, Result>(handler: NamedHandler<Input, Payload, Result>, payload: Input, options: SubmitArgument & {
        readonly shards: number;
    }): Promise<StreamingTaskHandle<readonly Result[]>>;
    submit<Input, Payload, Result>(handler: NamedHandler<Input, Payload, Result>, payload: Input, options: SubmitArgument & {
        readonly eachHost: true;
    }): Promise<StreamingTaskHandle<HostResults<Result>>>;
    submit<Input, Payload, Result>(handler: NamedHandler<Input, Payload, Result>, payload: Input, options?: SubmitArgument): Promise<StreamingTaskHandle<Result>>;
    submit(handler: string, payload?: unknown, options?: SubmitArgument): Promise<StreamingTaskHandle>;
    submitCommand(argv: readonly string[], { signal, ...options }?: SubmitCommandOptions): Promise<TaskHandle>;
    submitMany(requests: Iterable<TaskRequest> | AsyncIterable<TaskRequest>, options?: SubmitManyOptions): AsyncGenerator<readonly TaskHandle[]>;
    submitAll(requests: Iterable<TaskRequest>, options?: SubmitManyOptions): Promise<readonly TaskHandle[]>;
    task(taskId: string): StreamingTaskHandle;
    find(query: FindQuery, options?: CallOptions): Promise<StreamingTaskHandle | undefined>;
    list(options?: ListOptions & CallOptions): Promise<TaskPage>;
    watch(options: WatchOptions & {
        readonly published: boolean;
    }): AsyncGenerator<TaskChange | PublishedChange>;
    watch(options?: WatchOptions): AsyncGenerator<TaskChange>;
    workers(options?: CallOptions): Promise<readonly WorkerSummary[]>;
    masters(options?: CallOptions): Promise<readonly MasterSummary[]>;
    status(options?: CallOptions): Promise<Overview>;
    close(): Promise<void>;
}
export declare function connect(options?: ConnectOptions): Promise<Reeve>;
export {};
