import {
  type AttemptResult,
  abortError,
  toFailure,
  unknownHandlerFailure,
} from '@reeve/attempts/attempt/attempt-result';
import type { AttemptRequests, AttemptSpec } from '@reeve/attempts/attempt/attempt-spec';
import type { AbortReason } from '@reeve/attempts/attempt/messages';
import { monotonicMs } from '@reeve/attempts/attempt/monotonic-clock';
import type { WaitState } from '@reeve/attempts/handler/running-attempt';
import { setTimeout } from '@reeve/base/timers';
import type { RunOptionsByHandler } from '@reeve/durable/hosts/run-options';
import { DevicePool, type Devices, type Resources, type TaskId } from '@reeve/tasks';
import { BundleAttempts, shareReports } from './bundle-attempts.ts';
import type { Executor, ExecutorGroup, ExecutorHost, Supervisor } from './executor.ts';
import { HandlerCatalog } from './handler-catalog.ts';
import { PoolError } from './pool-error.ts';
import { StartGate } from './start-gate.ts';
import type { PoolEvents, WorkerPool } from './worker-pool.ts';

/** Smaller lease extensions are skipped, because each one wakes all runner processes. */
const LEASE_STEP_MS = 100;

export interface AttemptPoolOptions {
  readonly slots: number;
  readonly devices?: Devices | undefined;
  readonly events: PoolEvents;
  readonly createExecutors: (host: ExecutorHost) => ExecutorGroup;
}

/** Queues attempts, and starts them in order on their executors while slots are free and the lease is valid. */
export class AttemptPool implements WorkerPool, ExecutorHost {
  readonly handlers = new HandlerCatalog();
  readonly requests: AttemptRequests;
  readonly #events: PoolEvents;
  readonly #executors: readonly Executor[];
  readonly #supervisor: Supervisor | undefined;
  readonly #gate = new StartGate();
  readonly #devices: DevicePool<AttemptSpec>;
  readonly #bundles = new BundleAttempts();
  #queue = new Map<TaskId, AttemptSpec>();
  readonly #active = new Map<AttemptSpec, Executor>();
  readonly #slotless = new Set<AttemptSpec>();
  /** Active attempts that wait for another task. */
  readonly #blocked = new Set<AttemptSpec>();
  /** Those of them whose wait is over, and that need a slot. They go before all queued attempts. */
  readonly #resuming = new Set<AttemptSpec>();
  /** Queued attempts behind their handler's limit while an attempt waits for another task, which may need their slots. */
  #stalled: readonly AttemptSpec[] = [];
  readonly #waitTimers = new Map<AttemptSpec, NodeJS.Timeout>();
  #waitMsMax: number | undefined;
  readonly #idleWaiters: (() => void)[] = [];
  #slots: number;
  #leaseMs = Number.POSITIVE_INFINITY;
  #isDispatchScheduled = false;
  #isStarted = false;
  #isStopped = false;
  #requeuesWaiting = false;

  constructor({ slots, devices, events, createExecutors }: AttemptPoolOptions) {
    this.#slots = slots;
    this.#devices = new DevicePool(devices);
    this.#events = events;
    this.requests = shareReports(events.requests);
    const { executors, supervisor } = createExecutors(this);
    this.#executors = executors;
    this.#supervisor = supervisor;
  }

  /** Loads the handlers and returns their names. @throws PoolError */
  async start(): Promise<readonly string[]> {
    await this.#supervisor?.start();
    const { problem } = this.handlers;
    if (problem !== undefined) throw new PoolError({ code: 'handlers_unusable' }, problem);
    this.#isStarted = true;
    return this.handlers.names;
  }

  get isHealthy(): boolean {
    return this.#supervisor?.isHealthy ?? true;
  }

  get queueLength(): number {
    return this.#queue.size;
  }

  /** Attempts that an executor has accepted and not finished. */
  get busy(): number {
    return this.#active.size;
  }

  get running(): number {
    return this.#slotsUsed() + this.#slotless.size;
  }

  get extraSlots(): number {
    let extra = this.#blocked.size - this.#resuming.size + this.#slotless.size + this.#stalled.length;
    for (const { slotsAbandoned = 0 } of this.#executors) extra -= slotsAbandoned;
    return extra;
  }

  get hasBlockedHolder(): boolean {
    return [...this.#blocked].some(({ needs }) => needs !== undefined);
  }

  get stalledHandlers(): readonly string[] {
    return [...new Set(this.#stalled.flatMap(({ work }) => (work.kind === 'handler' ? [work.handler] : [])))];
  }

  get slotsMax(): number {
    return this.#slots + this.#blocked.size;
  }

  resize(slots: number): void {
    this.#slots = slots;
    this.wake();
  }

  add(spec: AttemptSpec): void {
    const executor = this.#findExecutor(spec);
    if (executor?.isSlotless === true) {
      this.#slotless.add(spec);
      this.#tryStart(spec, executor);
      this.#events.onSlots();
    } else {
      this.#queue.set(spec.taskId, spec);
      this.wake();
    }
  }

  addBundle(specs: readonly AttemptSpec[]): void {
    if (specs.length > 0) this.add(this.#bundles.join(specs));
  }

  abort(spec: AttemptSpec, reason: AbortReason): void {
    const joined = this.#bundles.findJoined(spec);
    if (joined !== undefined) return this.#abortItem(spec, joined, reason);
    const executor = this.#active.get(spec);
    if (executor !== undefined) return executor.abort(spec, reason);
    if (this.#queue.get(spec.taskId) !== spec) return;
    this.#queue.delete(spec.taskId);
    this.finished(spec, toFailure(abortError(reason)));
  }

  takeWaiting(queuedMs: number): readonly AttemptSpec[] {
    return this.#supervisor?.isStarting === true ? [] : this.#dequeue(queuedMs);
  }

  takeUnstarted(): readonly AttemptSpec[] {
    for (const executor of this.#executors) this.returned(executor.reclaim?.() ?? []);
    return this.#dequeue(Number.POSITIVE_INFINITY);
  }

  requeueWaiting(): void {
    this.#requeuesWaiting = true;
    for (const executor of this.#executors) executor.handOver?.();
    this.#supervisor?.handOver();
    this.wake();
  }

  /** From now on, aborts an at-most-once attempt that waits this long for another task, which may have no other worker. */
  limitWaits(waitMsMax: number): void {
    this.#waitMsMax = waitMsMax;
    for (const spec of this.#blocked) this.#updateWaitTimer(spec);
  }

  async abortAll(reason: AbortReason): Promise<void> {
    // First, because `takeUnstarted` would stop these with the reason `draining`.
    for (const spec of [...this.#slotless]) this.abort(spec, reason);
    this.takeUnstarted();
    for (const spec of [...this.#active.keys()]) this.abort(spec, reason);
    await this.idle();
  }

  async idle(): Promise<void> {
    while (this.#queue.size + this.#active.size > 0) {
      await new Promise<void>((resolve) => this.#idleWaiters.push(resolve));
    }
  }

  renewLease(deadlineMs: number): void {
    if (deadlineMs >= this.#leaseMs && deadlineMs < this.#leaseMs + LEASE_STEP_MS) return;
    this.#leaseMs = deadlineMs;
    this.#supervisor?.renewLease(deadlineMs);
    if (this.#queue.size + this.#resuming.size > 0) this.wake();
  }

  /** Stops for good. Child processes are killed without a grace period. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#queue.clear();
    for (const spec of [...this.#slotless]) this.abort(spec, 'draining');
    await (this.#supervisor?.stop() ?? this.abortAll('draining'));
  }

  finished(spec: AttemptSpec, result: AttemptResult): void {
    this.#release(spec);
    if (spec.items === undefined) this.#events.onEnd(spec, result);
    else for (const [item, own] of this.#bundles.split(spec, result)) this.#events.onEnd(item, own);
    this.wake();
  }

  returned(specs: readonly AttemptSpec[]): void {
    if (specs.length === 0) return;
    for (const spec of specs) this.#release(spec);
    if (!this.#isStopped) this.#queue = new Map([...specs.map((spec) => [spec.taskId, spec] as const), ...this.#queue]);
    this.wake();
  }

  waitChanged(spec: AttemptSpec, state: WaitState): void {
    if (!this.#active.has(spec)) return;
    if (state === 'blocked') this.#blocked.add(spec);
    else this.#resuming.add(spec);
    this.#updateWaitTimer(spec);
    if (state === 'resuming' && this.#mayRun()) this.#resumeWhileFree();
    this.slotsChanged();
  }

  slotsChanged(): void {
    this.#events.onSlots();
    this.wake();
  }

  handlersLoaded(names: readonly string[], runOptions: RunOptionsByHandler): void {
    this.handlers.replace(names, runOptions);
    if (this.#isStarted) this.#events.onHandlers(names);
  }

  /** One dispatch covers all changes within a turn of the event loop. */
  wake(): void {
    if (this.#isDispatchScheduled || !this.#hasDispatchWork()) return;
    this.#isDispatchScheduled = true;
    setImmediate(() => {
      this.#isDispatchScheduled = false;
      if (this.#requeuesWaiting) this.#abortBlocked();
      if (this.#mayRun()) this.#dispatch();
      this.#updateStalled();
      for (const resolve of this.#idleWaiters.splice(0)) resolve();
    });
  }

  #abortItem(item: AttemptSpec, joined: AttemptSpec, reason: AbortReason): void {
    const { taskId, items = [] } = joined;
    if (this.#active.has(joined)) {
      if (this.#bundles.abort(item, reason)) this.abort(joined, reason);
    } else if (this.#queue.get(taskId) === joined && items.includes(item)) {
      this.#queue.delete(taskId);
      this.addBundle(items.filter((other) => other !== item));
      this.finished(item, toFailure(abortError(reason)));
    }
  }

  /** If this process was paused beyond its lease, another worker may own the tasks by now. */
  #mayRun(): boolean {
    return !this.#isStopped && monotonicMs() < this.#leaseMs;
  }

  #hasDispatchWork(): boolean {
    const waiting = this.#queue.size + this.#resuming.size + this.#stalled.length + this.#idleWaiters.length;
    return waiting > 0 || this.#requeuesWaiting || this.#supervisor !== undefined;
  }

  #updateStalled(): void {
    const before = this.#stalled;
    if (this.#blocked.size + before.length === 0) return;
    this.#stalled =
      this.#blocked.size === 0 ? [] : [...this.#queue.values()].filter((spec) => this.handlers.isAtLimit(spec));
    if (before.length + this.#stalled.length > 0) this.#events.onSlots();
  }

  /** A durable handler is left to suspend itself, because it may be running a step as well. */
  #abortBlocked(): void {
    for (const spec of [...this.#blocked]) {
      if (this.#resuming.has(spec)) continue;
      if (spec.repeat === 'repeatable' && !this.handlers.isDurable(spec)) this.abort(spec, 'draining');
    }
  }

  #updateWaitTimer(spec: AttemptSpec): void {
    if (this.#waitMsMax === undefined || spec.repeat !== 'once') return;
    clearTimeout(this.#waitTimers.get(spec));
    this.#waitTimers.delete(spec);
    if (!this.#blocked.has(spec) || this.#resuming.has(spec)) return;
    this.#waitTimers.set(
      spec,
      setTimeout(() => this.abort(spec, 'draining'), this.#waitMsMax),
    );
  }

  #resumeWhileFree(): void {
    for (const spec of this.#resuming) {
      if (this.#slotsUsed() >= this.slotsMax) return;
      this.#resuming.delete(spec);
      this.#blocked.delete(spec);
      this.#active.get(spec)?.resume?.(spec);
    }
  }

  #dispatch(): void {
    if (this.#resuming.size > 0) this.#resumeWhileFree();
    for (const [taskId, spec] of this.#queue) {
      // A busy process accepts short attempts without a free slot, and would never free its own.
      if (this.#resuming.size > 0) break;
      const gate = this.#gate.state(spec);
      if (gate === 'closed' || this.handlers.isAtLimit(spec)) continue;
      if (spec.needs !== undefined && !this.#chooseDevices(spec, spec.needs)) continue;
      // An in-process handler may have blocked the event loop since the dispatch began.
      if (this.#supervisor === undefined && monotonicMs() >= this.#leaseMs) break;
      const executor = this.#findExecutor(spec);
      if (gate === 'unannounced') {
        // An announced attempt counts as started, so it is announced only when it can start at once.
        if (this.#slotsUsed() >= this.slotsMax || executor?.prepare?.(spec) === false) break;
        this.#gate.hold(spec, this.#events.announceStart(spec), () => this.wake());
        continue;
      }
      if (executor !== undefined && !this.#tryStart(spec, executor)) break;
      this.#queue.delete(taskId);
      if (executor === undefined) this.finished(spec, unknownHandlerFailure(spec.work, this.handlers.names));
    }
    this.#supervisor?.flush();
  }

  /** Returns false while devices are still held, for example by an aborted attempt whose assignment is already gone. */
  #chooseDevices(spec: AttemptSpec, needs: Resources): boolean {
    const devices = this.#devices.find(needs);
    if (devices !== undefined && Object.keys(devices).length > 0) spec.devices = devices;
    return devices !== undefined;
  }

  #tryStart(spec: AttemptSpec, executor: Executor): boolean {
    // Registered first: an in-process handler runs inside `tryStart` and may call back into the pool.
    this.#active.set(spec, executor);
    this.handlers.count(spec, 1);
    if (spec.devices !== undefined) this.#devices.hold(spec, spec.devices);
    const isStarted = executor.tryStart(spec, this.slotsMax - this.#slotsUsed());
    if (!isStarted) this.#release(spec);
    return isStarted;
  }

  #release(spec: AttemptSpec): void {
    if (!this.#active.delete(spec)) return;
    this.handlers.count(spec, -1);
    if (spec.devices !== undefined) this.#devices.release(spec);
    this.#resuming.delete(spec);
    if (this.#blocked.delete(spec) || this.#slotless.delete(spec)) this.#events.onSlots();
    this.#updateWaitTimer(spec);
  }

  #dequeue(queuedMs: number): readonly AttemptSpec[] {
    const taken = [...this.#queue.values()].filter((spec) => spec.queuedMs <= queuedMs);
    for (const { taskId } of taken) this.#queue.delete(taskId);
    if (taken.length > 0) this.wake();
    return taken.flatMap((spec) => spec.items ?? spec);
  }

  #findExecutor(spec: AttemptSpec): Executor | undefined {
    return this.#executors.find((executor) => executor.accepts(spec));
  }

  #slotsUsed(): number {
    let used = this.#gate.pending;
    for (const executor of this.#executors) used += executor.slotsUsed;
    return used;
  }
}
