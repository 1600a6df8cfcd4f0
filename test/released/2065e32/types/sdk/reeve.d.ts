import { type Logger } from '../base/index.ts';
import { type AuthInfo, type ClientTls } from '../client/index.ts';
import { Layout } from '../tasks/index.ts';
import type { CallOptions } from './call.ts';
import { type WatchOptions } from './change-feed.ts';
import { type MasterSummary, type WorkerSummary } from './fleet.ts';
import type { NamedHandler } from './handler.ts';
import { Link } from './link.ts';
import { Namespaces } from './namespaces.ts';
import type { Overview } from './overview.ts';
import { Schedules } from './schedules.ts';
import { type SubmitManyOptions } from './submitter.ts';
import type { TaskChange } from './task-changes.ts';
import type { TaskHandle } from './task-handle.ts';
import { type ListOptions, type TaskPage } from './task-list.ts';
import { type SubmitCommandOptions, type SubmitHandlerOptions, type TaskRequest } from './task-request.ts';
import { Workflows } from './workflows.ts';
export interface ConnectOptions {
    readonly connect?: string | undefined;
    readonly root?: string | undefined;
    readonly namespace?: string | undefined;
    readonly connectTimeoutMs?: number | undefined;
    readonly timeoutMs?: number | undefined;
    readonly auth?: readonly AuthInfo[] | undefined;
    readonly tls?: ClientTls | undefined;
    readonly logger?: Logger | undefined;
}
export declare class Reeve {
    #private;
    readonly schedules: Schedules;
    readonly workflows: Workflows;
    readonly namespaces: Namespaces;
    constructor(link: Link, layout: Layout, ownTask: string | undefined);
    submit<Input, Payload, Result>(handler: NamedHandler<Input, Payload, Result>, payload: Input, options?: SubmitHandlerOptions): Promise<TaskHandle<Result>>;
    submit(handler: string, payload?: unknown, options?: SubmitHandlerOptions): Promise<TaskHandle>;
    submitCommand(argv: readonly string[], { signal, ...options }?: SubmitCommandOptions): Promise<TaskHandle>;
    submitMany(requests: Iterable<TaskRequest> | AsyncIterable<TaskRequest>, options?: SubmitManyOptions): AsyncGenerator<readonly TaskHandle[]>;
    submitAll(requests: Iterable<TaskRequest>, options?: SubmitManyOptions): Promise<readonly TaskHandle[]>;
    task(taskId: string): TaskHandle;
    list({ signal, timeoutMs, ...query }?: ListOptions & CallOptions): Promise<TaskPage>;
    watch(options?: WatchOptions): AsyncGenerator<TaskChange>;
    workers(options?: CallOptions): Promise<readonly WorkerSummary[]>;
    masters(options?: CallOptions): Promise<readonly MasterSummary[]>;
    status(options?: CallOptions): Promise<Overview>;
    close(): Promise<void>;
}
export declare function connect(options?: ConnectOptions): Promise<Reeve>;
