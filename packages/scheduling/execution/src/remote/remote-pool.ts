import {
  type AttemptResult,
  abortError,
  failed,
  notDurableFailure,
  reassignedResult,
  timeoutError,
} from '@reeve/attempts/attempt/attempt-result';
import type { AttemptSpec } from '@reeve/attempts/attempt/attempt-spec';
import type { AbortReason } from '@reeve/attempts/attempt/messages';
import { setTimeout } from '@reeve/base/timers';
import type { RunOptionsByHandler } from '@reeve/durable/hosts/run-options';
import type { TaskError } from '@reeve/tasks';
import { HandlerCatalog } from '../pool/handler-catalog.ts';
import type { PoolEvents, WorkerPool } from '../pool/worker-pool.ts';
import { diffPoll, type FencesByTask } from './poll-diff.ts';

/** A task that was delivered to the worker, as stored in its lease. */
export interface TakenTask {
  readonly taskId: string;
  readonly fence: number;
  readonly batch?: string | undefined;
  /** When it was delivered, in epoch milliseconds. */
  readonly at: number;
  /** Set if a console has asked the worker to stop it. */
  readonly stoppedFor?: Exclude<StopReason, 'taken'> | undefined;
  /** Set if its handler has returned, and a value waits for the blob store. */
  hasReturned?: true | undefined;
}

/** Why the worker must stop a task. `taken`: the task was reassigned. */
export type StopReason = 'cancelled' | 'timed_out' | 'taken';

export interface DeliveredTask extends TakenTask {
  readonly spec: AttemptSpec;
}

interface Delivery extends DeliveredTask {
  /**
   * Pending while the start is being announced, and the task must not be delivered. Resolves to undefined if it is
   * withheld.
   */
  announcing?: Promise<Delivery | undefined>;
  /** Set once the worker was asked to stop it. */
  stop?: TaskError;
  /** Its task is cancelled. In a bundle, it is asked to stop only once all tasks are. */
  isCancelled?: true;
  timer?: NodeJS.Timeout;
}

interface RemotePoolOptions extends Pick<PoolEvents, 'onEnd' | 'announceStart'> {
  /** The tasks in the worker's latest lease. It may be running them. */
  readonly taken: readonly TakenTask[];
  /** The handlers that the worker has registered. */
  readonly handlers?: { readonly names: readonly string[]; readonly runOptions: RunOptionsByHandler };
  /** Runs the engine for the attempts of durable handlers, which also enforces their timeouts. */
  readonly durable?: { hasRoom(): boolean; begin(task: DeliveredTask): void };
  /** How long a stopped attempt has to report its result. */
  readonly graceMs: number;
  /** Called for an attempt that holds limits, and still runs after that time. */
  readonly onNotStopped?: (spec: AttemptSpec) => void;
  /** Called when a waiting poll may have something to return. */
  readonly onChange: () => void;
}

/** The worker's state, as it reports it in a poll. */
export interface PollRequest {
  readonly running: FencesByTask;
  readonly taken: FencesByTask;
  readonly free: number;
}

/**
 * The attempts of a worker that polls over HTTP. Its code cannot be killed from here: an attempt that ignores a stop
 * request counts as finished after the grace period, unless it holds limits of the cluster (ADR 98).
 *
 * It is not an `AttemptPool`, because the worker decides when and how many attempts start.
 */
export class RemotePool implements WorkerPool {
  /** The slots that the worker fills with other tasks while attempts wait for the blob store or for children. */
  extraSlots = 0;
  hasBlockedHolder = false;
  readonly handlers = new HandlerCatalog();
  readonly #options: RemotePoolOptions;
  readonly #waiting = new Map<string, AttemptSpec>();
  readonly #delivered = new Map<string, Delivery>();
  /** Attempts that must not start here, and are about to be handed back. */
  readonly #withheld = new WeakSet<AttemptSpec>();
  /** The withheld attempts that the worker has returned. */
  readonly #returned = new WeakSet<AttemptSpec>();
  #onIdle: (() => void)[] = [];

  constructor(options: RemotePoolOptions) {
    this.#options = options;
    if (options.handlers !== undefined) this.handlers.replace(options.handlers.names, options.handlers.runOptions);
  }

  add(spec: AttemptSpec): void {
    const known = this.#findEarlierDelivery(spec);
    if (known !== undefined) this.#deliver(spec, known);
    else if (spec.hasJournal === true && !this.handlers.isDurable(spec)) this.#options.onEnd(spec, notDurableFailure());
    else this.#waiting.set(spec.taskId, spec);
    this.#options.onChange();
  }

  addBundle(specs: readonly AttemptSpec[]): void {
    for (const spec of specs) this.add(spec);
  }

  wasDelivered(spec: AttemptSpec): boolean {
    return this.#findEarlierDelivery(spec) !== undefined;
  }

  #findEarlierDelivery({ taskId, fence, batch, repeat, start }: AttemptSpec): TakenTask | undefined {
    const isSame = (task: TakenTask) => task.fence === fence || (batch !== undefined && task.batch === batch);
    const known = this.#options.taken.find((task) => task.taskId === taskId && isSame(task));
    // Another console may have delivered an announced at-most-once task, so it counts as started.
    return known ?? (repeat === 'once' && start !== 'announced' ? { taskId, fence, at: Date.now() } : undefined);
  }

  abort(spec: AttemptSpec, reason: AbortReason): void {
    const { taskId } = spec;
    const given = this.#delivered.get(taskId);
    if (given?.spec === spec) {
      if (reason === 'cancelled') this.#cancel(given);
      else this.#remove(given);
    } else if (this.#waiting.get(taskId) === spec) {
      this.#waiting.delete(taskId);
      this.#options.onEnd(spec, { kind: 'failed', error: abortError(reason), retry: 'policy' });
    }
    this.#changed();
  }

  takeWaiting(queuedMs: number): readonly AttemptSpec[] {
    const isDue = (spec: AttemptSpec) => spec.queuedMs <= queuedMs || this.#returned.has(spec);
    const taken = [...this.#waiting.values()].filter(isDue);
    for (const { taskId } of taken) this.#waiting.delete(taskId);
    this.#changed();
    return taken;
  }

  takeUnstarted(): readonly AttemptSpec[] {
    return this.takeWaiting(Number.POSITIVE_INFINITY);
  }

  /** The worker notices by itself, because its lease is gone. */
  async abortAll(): Promise<void> {
    for (const given of [...this.#delivered.values()]) this.#remove(given);
    this.#waiting.clear();
    this.#changed();
  }

  async idle(): Promise<void> {
    if (this.#delivered.size + this.#waiting.size === 0) return;
    await new Promise<void>((resolve) => this.#onIdle.push(resolve));
  }

  /** The worker manages its own slots and lease. */
  resize(): void {}
  renewLease(): void {}

  /** The attempt with this fencing token, if the worker still owns it. */
  given(taskId: string, fence: number): DeliveredTask | undefined {
    const given = this.#delivered.get(taskId);
    return given?.fence === fence ? given : undefined;
  }

  /** Stops the timeout of an attempt, which covers only its handler. */
  markReturned({ taskId }: DeliveredTask): void {
    const given = this.#delivered.get(taskId);
    if (given === undefined || given.stop !== undefined) return;
    given.hasReturned = true;
    clearTimeout(given.timer);
  }

  /** Finishes an attempt. One that was asked to stop fails with that error, whatever the worker reports. */
  end({ taskId }: DeliveredTask, end: AttemptResult): void {
    const given = this.#delivered.get(taskId);
    if (given === undefined) return;
    const { spec, at: startedAt } = given;
    const error = given.stop ?? (given.isCancelled && abortError('cancelled'));
    this.#remove(given);
    this.#options.onEnd(spec, error === undefined ? end : { kind: 'failed', error, retry: 'policy', startedAt });
    this.#changed();
  }

  /** Reassigns the tasks of a worker that leaves. At-most-once tasks are left to the primary. */
  returnAll(): void {
    for (const given of [...this.#delivered.values()]) {
      if (given.spec.repeat === 'repeatable') this.end(given, reassignedResult(given.at));
    }
  }

  /** Hands back a task that the worker has not started. */
  takeBack({ taskId }: DeliveredTask): void {
    const given = this.#delivered.get(taskId);
    if (given === undefined) return;
    this.#remove(given);
    this.#withheld.add(given.spec);
    this.#returned.add(given.spec);
    this.#waiting.set(taskId, given.spec);
  }

  /** Forgets a task that the worker has not started, without a result. */
  drop({ taskId }: DeliveredTask): void {
    const given = this.#delivered.get(taskId);
    if (given === undefined) return;
    this.#remove(given);
    this.#changed();
  }

  /** Why the worker must stop a task that it reports as running. Undefined if it may continue. */
  reasonToStop(taskId: string, fence: number): StopReason | undefined {
    const given = this.#delivered.get(taskId);
    if (given?.fence !== fence) return 'taken';
    if (given.stop === undefined) return undefined;
    return given.stop.code === 'timed_out' ? 'timed_out' : 'cancelled';
  }

  /** The tasks to deliver in response to a poll. */
  async take({ running, taken, free }: PollRequest): Promise<readonly DeliveredTask[]> {
    const given = new Map([...this.#delivered].map(([taskId, { fence }]) => [taskId, fence]));
    const hasRoom = (spec: AttemptSpec) => !this.handlers.isDurable(spec) || this.#options.durable?.hasRoom() === true;
    const waiting = [...this.#waiting]
      .filter(([, spec]) => !this.#withheld.has(spec) && hasRoom(spec))
      .map(([id]) => id);
    const findBundle = (taskId: string) => (this.#waiting.get(taskId) ?? this.#delivered.get(taskId)?.spec)?.bundleId;
    const { dropped, redeliver, next } = diffPoll({ reported: running, taken, given, waiting, free, findBundle });
    for (const taskId of dropped) this.#drop(this.#delivered.get(taskId));
    const tasks = [
      ...redeliver.map((taskId) => this.#delivered.get(taskId)),
      ...next.map((taskId) => this.#begin(taskId)),
    ];
    const begun = await Promise.all(tasks.map((task) => task?.announcing ?? task));
    return begun.filter((task) => task !== undefined);
  }

  #begin(taskId: string): Delivery {
    const spec = this.#waiting.get(taskId) as AttemptSpec;
    this.#waiting.delete(taskId);
    const given = this.#deliver(spec, { taskId, fence: spec.fence, at: Date.now() });
    if (spec.start === 'announced') given.announcing = this.#announce(given);
    return given;
  }

  async #announce(given: Delivery): Promise<Delivery | undefined> {
    const { taskId, spec } = given;
    const answer = await this.#options.announceStart(spec);
    if (this.#delivered.get(taskId) !== given) return undefined;
    if (answer === 'announced') return given;
    this.#remove(given);
    this.#withheld.add(spec);
    this.#waiting.set(taskId, spec);
    return undefined;
  }

  #deliver(spec: AttemptSpec, task: TakenTask): Delivery {
    const given: Delivery = { ...task, batch: spec.batch, spec };
    this.#delivered.set(task.taskId, given);
    const isDurable = this.handlers.isDurable(spec);
    const timeoutMs = isDurable ? 0 : spec.timeoutMs;
    if (isDurable) this.#options.durable?.begin(given);
    // The first poll after a failover may bring the partial result of a handler that the previous console has stopped.
    if (task.stoppedFor !== undefined)
      this.#requestStop(given, task.stoppedFor === 'timed_out' ? timeoutError(timeoutMs) : abortError('cancelled'));
    else if (timeoutMs > 0 && task.hasReturned !== true) {
      const leftMs = Math.max(0, task.at + timeoutMs - Date.now());
      given.timer = setTimeout(() => this.#requestStop(given, timeoutError(timeoutMs)), leftMs);
    }
    return given;
  }

  #cancel(given: Delivery): void {
    const { bundleId } = given.spec;
    const isPeer = (other: Delivery) => other.spec.bundleId === bundleId;
    const call = bundleId === undefined ? [given] : [...this.#delivered.values()].filter(isPeer);
    given.isCancelled = true;
    if (call.every(({ isCancelled }) => isCancelled))
      for (const one of call) this.#requestStop(one, abortError('cancelled'));
  }

  #requestStop(given: Delivery, error: TaskError): void {
    if (given.stop !== undefined) return;
    given.stop = error;
    clearTimeout(given.timer);
    const { at: startedAt } = given;
    const giveUp = () => this.end(given, { kind: 'failed', error, retry: 'policy', startedAt });
    const isHeld = given.spec.holdsLimits && !this.handlers.isDurable(given.spec);
    given.timer = setTimeout(isHeld ? () => this.#options.onNotStopped?.(given.spec) : giveUp, this.#options.graceMs);
    this.#options.onChange();
  }

  #drop(given: Delivery | undefined): void {
    if (given === undefined) return;
    const message = 'The worker accepted the task and then stopped reporting it';
    this.end(given, { ...failed('handler_exited', message, 'policy'), startedAt: given.at });
  }

  #remove(given: Delivery): void {
    clearTimeout(given.timer);
    this.#delivered.delete(given.taskId);
  }

  #changed(): void {
    if (this.#delivered.size + this.#waiting.size === 0) for (const resolve of this.#onIdle.splice(0)) resolve();
    this.#options.onChange();
  }
}
