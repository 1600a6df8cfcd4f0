import type { Duration, HostResults } from '../options/submit-options.ts';
import type { TaskHandle } from '../results/task-handle.ts';
import type { AsJson } from './as-json.ts';
import type { ChildOptions, HandlerContext, NamedHandler, StreamContext } from './handler.ts';
export interface StepContext {
    readonly idempotencyKey: string;
    readonly attempt: number;
    readonly signal: AbortSignal;
}
export interface StepOptions {
    readonly retries?: number | undefined;
    readonly backoff?: Duration | undefined;
    readonly backoffMax?: Duration | undefined;
    readonly timeout?: Duration | undefined;
    readonly cancellable?: boolean | undefined;
}
export interface SignalWaitOptions<Name extends string = string> {
    readonly signals?: readonly Name[] | undefined;
    readonly timeout?: Duration | undefined;
}
export interface ReceivedSignal<Payload = unknown, Name extends string = string> {
    readonly name: Name;
    readonly payload: Payload;
}
export interface WaitForSignal {
    <Payload = unknown, const Name extends string = string>(name: string, options?: SignalWaitOptions<Name> & {
        readonly timeout?: undefined;
    }): Promise<ReceivedSignal<Payload, Name>>;
    <Payload = unknown, const Name extends string = string>(name: string, options: SignalWaitOptions<Name>): Promise<ReceivedSignal<Payload, Name> | undefined>;
}
export interface DurableChildOptions extends ChildOptions {
    readonly childKey: string;
    readonly detach?: boolean | undefined;
}
export interface SubmitDurableChild {
    <Input, Payload, Result>(handler: NamedHandler<Input, Payload, Result>, payload: Input, options: DurableChildOptions & {
        readonly shards: number;
    }): Promise<TaskHandle<readonly Result[]>>;
    <Input, Payload, Result>(handler: NamedHandler<Input, Payload, Result>, payload: Input, options: DurableChildOptions & {
        readonly eachHost: true;
    }): Promise<TaskHandle<HostResults<Result>>>;
    <Input, Payload, Result>(handler: NamedHandler<Input, Payload, Result>, payload: Input, options: DurableChildOptions): Promise<TaskHandle<Result>>;
    (handler: string, payload: unknown, options: DurableChildOptions): Promise<TaskHandle>;
}
export type AllResults<Items extends readonly unknown[]> = {
    -readonly [Index in keyof Items]: ItemResult<Awaited<Items[Index]>>;
};
type ItemResult<Item> = Item extends TaskHandle<infer Result> ? Result : Item;
export interface DurableHandlerContext extends Omit<HandlerContext, "submit" | "save" | "saved">, StreamContext {
    readonly step: <Result>(name: string, run: (step: StepContext) => Result, options?: StepOptions) => Promise<AsJson<Awaited<Result>>>;
    readonly sleep: (name: string, duration: Duration) => Promise<void>;
    readonly sleepUntil: (name: string, time: Date | number | string) => Promise<void>;
    readonly waitForSignal: WaitForSignal;
    readonly submit: SubmitDurableChild;
    readonly all: <const Items extends readonly (TaskHandle | PromiseLike<unknown>)[]>(items: Items) => Promise<AllResults<Items>>;
}
export interface DurableContext extends Omit<DurableHandlerContext, "sleepUntil" | keyof StreamContext>, Partial<Pick<DurableHandlerContext, "sleepUntil" | keyof StreamContext>> {
}
export {};
