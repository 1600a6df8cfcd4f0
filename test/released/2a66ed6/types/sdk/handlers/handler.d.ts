import type { Devices, ScheduleTick, Shard, TaskId } from '../../tasks/index.ts';
import type { HandlerDefaults, HostResults } from '../options/submit-options.ts';
import type { TaskHandle } from '../results/task-handle.ts';
import type { SubmitHandlerOptions } from '../submit/task-request.ts';
import type { AsJson } from './as-json.ts';
import type { Schema } from './schema.ts';
import type { TaskLogger } from './task-logger.ts';
export interface TaskContext {
    readonly taskId: TaskId;
    readonly queue: string;
    readonly attempt: number;
    readonly deferrals?: number;
    readonly submittedAt?: number;
    readonly retriesLeft?: number;
    readonly workerId: string;
    readonly fence: number;
    readonly schedule?: ScheduleTick | undefined;
    readonly shard?: Shard | undefined;
    readonly devices?: Devices | undefined;
    readonly saved?: unknown;
    readonly signal: AbortSignal;
}
export interface ChildOptions extends SubmitHandlerOptions {
    readonly childKey?: string;
}
export interface SubmitChild {
    <Input, Payload, Result>(handler: NamedHandler<Input, Payload, Result>, payload: Input, options: ChildOptions & {
        readonly shards: number;
    }): Promise<TaskHandle<readonly Result[]>>;
    <Input, Payload, Result>(handler: NamedHandler<Input, Payload, Result>, payload: Input, options: ChildOptions & {
        readonly eachHost: true;
    }): Promise<TaskHandle<HostResults<Result>>>;
    <Input, Payload, Result>(handler: NamedHandler<Input, Payload, Result>, payload: Input, options?: ChildOptions): Promise<TaskHandle<Result>>;
    (handler: string, payload?: unknown, options?: ChildOptions): Promise<TaskHandle>;
}
export interface AttemptContext extends TaskContext {
    readonly handler?: string;
    readonly tags?: Readonly<Record<string, string>>;
    readonly logger?: TaskLogger;
    readonly save: (state: unknown) => Promise<void>;
    readonly progress: (fraction: number, note?: string) => void;
    readonly log: (...values: readonly unknown[]) => void;
    readonly submit: SubmitChild;
}
export interface HandlerContext extends AttemptContext {
    readonly handler: string;
    readonly tags: Readonly<Record<string, string>>;
    readonly logger: TaskLogger;
}
export interface StreamWriter<Value = unknown> {
    readonly write: (value: Value) => Promise<void>;
}
export interface StreamContext {
    readonly stream: <Value = unknown>(name: string) => StreamWriter<Value>;
    readonly publish: (state: unknown) => void;
}
export interface RunContext extends HandlerContext, StreamContext {
    readonly deferrals: number;
    readonly submittedAt: number;
    readonly retriesLeft: number;
}
export interface HandlerParts<Input, Payload, Result> {
    readonly name?: string;
    readonly payload?: Schema<Input, Payload>;
    readonly result?: Schema<unknown, unknown>;
    readonly defaults?: HandlerDefaults;
    readonly isolate?: boolean;
    readonly concurrency?: number;
    run(payload: Payload, context: AttemptContext): Result | Promise<Result>;
}
export interface HandlerDefinition<Input, Payload, Result> extends HandlerParts<Input, Payload, Result> {
    run(payload: Payload, context: HandlerContext): Result | Promise<Result>;
}
interface HandlerArgument<Input, Payload, Result> extends HandlerParts<Input, Payload, Result> {
    run(payload: Payload, context: RunContext): Result | Promise<Result>;
}
export type HandlerFunction<Payload = unknown, Result = unknown> = HandlerParts<Payload, Payload, Result>["run"];
declare const mark: unique symbol;
export interface Handler<Input = unknown, Payload = unknown, Result = unknown> extends HandlerParts<Input, Payload, Result> {
    run(payload: Payload, context: TaskContext): Result | Promise<Result>;
    readonly [mark]: true;
}
interface Named {
    readonly name: string;
}
export type NamedHandler<Input, Payload, Result> = Handler<Input, Payload, Result> & Named;
export type DeclaredHandler<Input, Payload, Result> = Pick<Handler<Input, Payload, Result>, "run"> & NamedHandler<Input, Payload, AsJson<Result>>;
export declare function handler<Input, Payload, Result>(parts: HandlerArgument<Input, Payload, Result> & Named & {
    readonly payload: Schema<Input, Payload>;
}): DeclaredHandler<Input, Payload, Result>;
export declare function handler<Payload, Result>(parts: HandlerArgument<Payload, Payload, Result> & Named): DeclaredHandler<Payload, Payload, Result>;
export declare function handler<Input, Payload, Result>(parts: HandlerArgument<Input, Payload, Result>): Handler<Input, Payload, Result>;
export declare function isHandler(value: unknown): value is Handler;
export declare function handlersOf(module: Readonly<Record<string, unknown>>): ReadonlyMap<string, Handler>;
export declare class DoNotRetry extends Error {
    readonly name = "DoNotRetry";
    readonly code = "do_not_retry";
}
export {};
