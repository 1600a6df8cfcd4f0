import type { Duration, HostResults } from '../options/submit-options.ts';
import type { DurationArgument, TemporalTime } from '../options/temporal-types.ts';
import type { TaskHandle } from '../results/task-handle.ts';
import type { AsStored } from './as-stored.ts';
import type { ChildOptions, NamedHandler, TaskContext } from './handler.ts';

/** The argument of a step's function. */
export interface StepContext {
  /**
   * The same for every execution of this step, and different for every other step and task. A crash can repeat a step
   * whose result was not recorded yet, so pass this key to the service that the step calls. A manual retry gives it a new
   * key only if it was undone, or is repeated on purpose.
   */
  readonly idempotencyKey: string;
  /** The attempt number of this step, starting at 1. */
  readonly attempt: number;
  /** Aborted when the step should stop. A cancellation does not abort it in an undo, or with `cancellable: false`. */
  readonly signal: AbortSignal;
}

/** The second argument of an `undo`. Its `idempotencyKey` is the undo's own. */
export interface UndoContext extends StepContext {
  /** The idempotency key of the step, or the id of the child. Use it to look up an effect that has left no result. */
  readonly stepKey: string;
}

/** Options of `context.step()`. */
export interface StepOptions<Result = unknown> {
  /** The number of retries after a failure, up to 1000. Default: the task's. */
  readonly retries?: number | undefined;
  /** The delay before the first retry; it doubles with each retry. Default: the task's. */
  readonly backoff?: Duration | undefined;
  /** The maximum delay between retries. Default: the task's, or `backoff` if that is longer. */
  readonly backoffMax?: Duration | undefined;
  /** The time limit of each try. A try that exceeds it is aborted, and fails with the code `timed_out`. Default: none. */
  readonly timeout?: Duration | undefined;
  /**
   * Up to four concurrency keys, such as `'openai:acme'`. Each try waits for their concurrency and rate limits, which it shares
   * with all tasks and steps that have the same key. A long wait suspends the task.
   *
   * @example
   * await step('answer', ask, { keys: [`openai:${tenant}`], cost: 4000 });
   */
  readonly keys?: readonly string[] | undefined;
  /** What each try takes from the rate limit of each key, or the amounts by key or key family: `{ llm: 1800 }`. Default: 1. */
  readonly cost?: number | Readonly<Record<string, number>> | undefined;
  /** With `false`, a cancellation neither aborts nor skips this step, and takes effect after it. Default: true. */
  readonly cancellable?: boolean | undefined;
  /** Lets a manual retry discard the step and run it again, as suits a read or an alert. Default: false. */
  readonly repeatable?: boolean | undefined;
  /**
   * Reverses the step's effect when the step fails, or when the task fails for good or is cancelled. Steps are undone newest
   * first, each with its own retries and timeout. `result` is `undefined` if there is none, so that the effect is uncertain.
   *
   * @example
   * const seat = await step('reserve', () => reserve(id), { undo: (seat) => release(seat) });
   */
  readonly undo?: ((result: Result | undefined, step: UndoContext) => unknown) | undefined;
}

/** Options of `context.waitForSignal()`. */
export interface SignalWaitOptions<Name extends string = string> {
  /** The signals that end the wait. Default: the name of the wait. */
  readonly signals?: readonly Name[] | undefined;
  /** How long to wait, up to one year. Default: no limit. */
  readonly timeout?: Duration | undefined;
  /** When to stop waiting, instead of a `timeout`. It takes the times that `sleepUntil()` does. */
  readonly until?: Date | number | string | TemporalTime | undefined;
  /** Keeps the wait open after it has lost a race, as a stop button in a loop needs. Default: false. */
  readonly keepOpen?: boolean | undefined;
}

/** A signal that a durable handler has received. */
export interface ReceivedSignal<Payload = unknown, Name extends string = string> {
  readonly name: Name;
  /** The value that the sender passed. It is not validated. */
  readonly payload: Payload;
}

/** Waits for a signal. Only a wait with a `timeout` or `until` can resolve to `undefined`. */
export interface WaitForSignal {
  <Payload = unknown, const Name extends string = string>(
    name: string,
    options?: SignalWaitOptions<Name> & { readonly timeout?: undefined; readonly until?: undefined },
  ): Promise<ReceivedSignal<Payload, Name>>;
  <Payload = unknown, const Name extends string = string>(
    name: string,
    options: SignalWaitOptions<Name>,
  ): Promise<ReceivedSignal<Payload, Name> | undefined>;
}

/** Options for submitting a child task from a durable handler. */
export interface DurableChildOptions<Result = unknown> extends ChildOptions {
  /** Identifies the child on every replay. Unique within the parent, such as `` `resize-${index}` ``. */
  readonly childKey: string;
  /** Lets the child keep running when its parent is cancelled. Default: false. */
  readonly detach?: boolean | undefined;
  /** Lets a manual retry discard the child and submit a new one. Default: false. */
  readonly repeatable?: boolean | undefined;
  /**
   * Reverses the child's effect, like the `undo` of a step. The parent waits for an unfinished child first. `result` is
   * `undefined` if the child has not succeeded. Not with `id`, `unique`, `debounce`, `shards` or `eachHost`.
   *
   * @example
   * const hotel = await submit(bookHotel, trip, { childKey: 'hotel', undo: (booking) => cancelHotel(booking?.id) });
   */
  readonly undo?: ((result: Result | undefined, step: UndoContext) => unknown) | undefined;
}

/** Submits a child task of a durable handler, by handler reference or name. */
export interface SubmitDurableChild {
  <Input, Payload, Result>(
    handler: NamedHandler<Input, Payload, Result>,
    payload: Input,
    options: DurableChildOptions & { readonly shards: number },
  ): Promise<TaskHandle<readonly Result[]>>;
  <Input, Payload, Result>(
    handler: NamedHandler<Input, Payload, Result>,
    payload: Input,
    options: DurableChildOptions & { readonly eachHost: true },
  ): Promise<TaskHandle<HostResults<Result>>>;
  <Input, Payload, Result>(
    handler: NamedHandler<Input, Payload, Result>,
    payload: Input,
    options: DurableChildOptions<NoInfer<Result>>,
  ): Promise<TaskHandle<Result>>;
  (handler: string, payload: unknown, options: DurableChildOptions): Promise<TaskHandle>;
}

/** The result of `context.all()`: the result of each child task, and the value of each other promise. */
export type AllResults<Items extends readonly unknown[]> = {
  -readonly [Index in keyof Items]: ItemResult<Awaited<Items[Index]>>;
};

type ItemResult<Item> = Item extends TaskHandle<infer Result> ? Result : Item;

/**
 * The second argument of a durable handler. The handler runs from the top whenever its task resumes, so all I/O, clock
 * reads and randomness belong inside steps. Each step, sleep and signal wait needs a name that is unique in the task.
 */
export interface DurableHandlerContext<Input = unknown> extends TaskContext {
  /**
   * Runs a function and records its result. A replay returns the recorded result without running the function.
   * Rejects with a `StepFailedError` after the last retry.
   *
   * @example
   * const charge = await step('charge', ({ idempotencyKey }) => stripe.charge(order, idempotencyKey), { retries: 5 });
   */
  readonly step: <Result>(
    name: string,
    run: (step: StepContext) => Result,
    options?: StepOptions<AsStored<Awaited<NoInfer<Result>>>>,
  ) => Promise<AsStored<Awaited<Result>>>;
  /** Waits for a duration of up to one year, without occupying a worker: `await sleep('trial', '14d')`. */
  sleep(this: void, name: string, duration: DurationArgument): Promise<void>;
  /**
   * Waits until a time that is up to one year away: a `Date`, a Temporal time, milliseconds since the epoch, or an ISO
   * 8601 string with a time zone. A past time resolves at once.
   *
   * @example
   * await sleepUntil('reminder', appointment.startsAt);
   */
  sleepUntil(this: void, name: string, time: Date | number | string | TemporalTime): Promise<void>;
  /**
   * Waits for a signal, without occupying a worker. A signal that was sent before the wait is received too.
   *
   * @example
   * const answer = await waitForSignal('decision', { signals: ['approve', 'reject'], timeout: '3d' });
   * if (answer?.name !== 'approve') return 'declined';
   */
  readonly waitForSignal: WaitForSignal;
  /**
   * Resolves to false for a task that had passed this point before the call was deployed, and to true otherwise. The answer
   * is recorded, and every call with the same name gets it. Code without the call does not run a task that got true. When you
   * delete the old branch, keep the call for one more release, with `retired: true`.
   *
   * @example
   * if (await changed('new-pricing')) await step('charge-v2', chargeWithTax);
   * else await step('charge', charge);
   */
  readonly changed: (name: string, options?: { readonly retired?: boolean | undefined }) => Promise<boolean>;
  /** Submits a child task. Cancelling the parent cancels the child, unless it is detached. */
  readonly submit: SubmitDurableChild;
  /**
   * Waits until all child tasks and steps in a list have finished, and returns their results. If any failed, rejects
   * with the error of the first in the list. A suspended task resumes once for all children, not once for each.
   *
   * @example
   * const sizes = await all(files.map((file) => submit(resize, { file }, { childKey: file })));
   */
  readonly all: <const Items extends readonly (TaskHandle | PromiseLike<unknown>)[]>(
    items: Items,
  ) => Promise<AllResults<Items>>;
  /**
   * Settles like the first of these promises. The signal waits that lose are closed, until the handler awaits them again.
   *
   * @example
   * const event = await race([waitForSignal('cancel'), sleep('month', '30d')]);
   */
  readonly race: <const Items extends readonly PromiseLike<unknown>[]>(items: Items) => Promise<Awaited<Items[number]>>;
  /**
   * Makes the work so far final: no later failure or cancellation runs its undos.
   *
   * @example
   * await step(`charge ${month}`, charge, { undo: refund });
   * await commit();
   */
  commit(this: void): Promise<void>;
  /** Resolves to the current time, and to the same time on every replay. It follows the clock of `runHandler()`. */
  now(this: void): Promise<Date>;
  /**
   * Ends this run when the handler returns its value, and runs the handler again with a new payload and no recorded steps. The
   * task keeps its id, keys, pending signals and published state, so it can loop for ever.
   *
   * @example
   * if (page.next !== null) return context.restart({ cursor: page.next });
   */
  restart(this: void, payload: Input): never;
}
