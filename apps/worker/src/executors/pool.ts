import { messageOf } from '@reeve/base';
import { setInterval, setTimeout } from '@reeve/base/timers';
import {
  type AbortReason,
  type AttemptResult,
  type AttemptSpec,
  abortError,
  HandlerLimits,
  monotonicMs,
  PoolError,
  type RunOptionsByHandler,
  StartGate,
  type WorkerPool,
} from '@reeve/execution';
import type { TaskId } from '@reeve/tasks';
import { checkUser } from './check-user.ts';
import { CommandProcess } from './command-executor.ts';
import { DurationAverages } from './duration-averages.ts';
import { stderrTail } from './exit-error.ts';
import { HandlerFiles } from './handler-files.ts';
import { IsolatedProcess, type IsolatedProcessEvents } from './isolated-process.ts';
import type { PoolOptions } from './pool-options.ts';
import type { RunnerExit } from './runner-process.ts';
import { RunnerRestarts } from './runner-restarts.ts';
import { SharedRunners } from './shared-executor.ts';

/** How often runners are looked after, milliseconds: the precision of hard time-outs. */
const SWEEP_MS = 100;

/** A lease is renewed by so much at least, milliseconds. */
const LEASE_STEP_MS = 100;

/** So much work, milliseconds, goes to one runner before an idle one is woken: fewer packets, warmer code. */
const PACK_MS = 1;

/** Another runner is started when the work that waits would take the present ones longer than this, milliseconds. */
const BACKLOG_MS = 20;

/** Loading the handlers takes no longer than this, milliseconds. */
const LOAD_MS_MAX = 60_000;

/** Runs executions in child processes, at most `slots` of them at a time; the others wait in their order. */
export class Pool implements WorkerPool {
  readonly #options: PoolOptions;
  readonly #runners: URL;
  readonly #averages = new DurationAverages();
  readonly #notices: StartGate;
  #waiting = new Map<TaskId, AttemptSpec>();
  #handlers: ReadonlySet<string> = new Set();
  readonly #slots = new Set<IsolatedProcess>();
  #ownSlots: number;
  #commands: CommandProcess | undefined;
  /** Where handlers share processes. */
  readonly #shared: SharedRunners | undefined;
  readonly #limits = new HandlerLimits();
  readonly #files: HandlerFiles;
  #leaseMs = Number.MAX_SAFE_INTEGER;
  #sweeper: NodeJS.Timeout | undefined;
  #dispatching = false;
  readonly #restarts: RunnerRestarts;
  #stopped = false;
  #onLoaded: { resolve: (handlers: readonly string[]) => void; reject: (error: PoolError) => void } | undefined;
  #onEnd: (() => void)[] = [];

  constructor(options: PoolOptions) {
    this.#options = options;
    this.#files = new HandlerFiles(options.settings.modules);
    this.#ownSlots = options.slots;
    this.#restarts = new RunnerRestarts({ logger: options.logger, onDue: () => this.#dispatchSoon() });
    this.#notices = new StartGate({
      announce: options.announceStart ?? (async () => 'announced'),
      onAnnounced: () => this.#dispatchSoon(),
    });
    this.#runners = options.runners ?? new URL('.', import.meta.resolve('#runner/watchdog'));
    if (options.processes === 'shared') this.#shared = this.#sharedRunners();
  }

  /** Starts a first runner, which loads the handlers, and says their names. Rejects with a `PoolError`. */
  async start(): Promise<readonly string[]> {
    checkUser(this.#options.user, new URL('commands-main.js', this.#runners));
    if (this.#options.watch === 'files') this.#files.watch(() => this.#startFresh());
    if (this.#options.settings.modules.length === 0) return [];
    const first = this.#shared ?? this.#startSlot();
    this.#shared?.start();
    const impatient = setTimeout(() => first.kill('draining'), LOAD_MS_MAX);
    const handlers = await new Promise<readonly string[]>((resolve, reject) => {
      this.#onLoaded = { resolve, reject };
    }).finally(() => clearTimeout(impatient));
    this.#handlers = new Set(handlers);
    return handlers;
  }

  /** How many executions have been sent to runners and have not ended. */
  get busy(): number {
    let busy = (this.#commands?.length ?? 0) + (this.#shared?.length ?? 0);
    for (const slot of this.#slots) busy += slot.length;
    return busy;
  }

  /** How many attempts run. */
  get running(): number {
    return this.#taken();
  }

  /** How many more attempts may run because others wait for them, or for their like. */
  get extraSlots(): number {
    return this.#limits.waiting;
  }

  /** Whether runners start as they should: without them, no handler runs. */
  get isSound(): boolean {
    return this.#restarts.isSound;
  }

  /** How many executions wait for a slot. */
  get waiting(): number {
    return this.#waiting.size;
  }

  /** Runs so many attempts at the same time from now on. What runs goes on; runners that are too many stay idle. */
  resize(slots: number): void {
    this.#ownSlots = slots;
    this.#dispatchSoon();
  }

  /** Takes an execution; it starts as soon as a slot is free. */
  add(execution: AttemptSpec): void {
    this.#waiting.set(execution.taskId, execution);
    this.#dispatchSoon();
  }

  /** Stops an execution: it ends at once if it waits, and else when its handler does, or by force after the grace. */
  abort(execution: AttemptSpec, reason: AbortReason): void {
    if (this.#waiting.get(execution.taskId) === execution) {
      this.#waiting.delete(execution.taskId);
      this.#options.onEnd(execution, { kind: 'failed', error: abortError(reason), retry: 'policy' });
      this.#dispatchSoon();
      return;
    }
    for (const slot of this.#slots) if (slot.abort(execution, reason) === 'aborting') return;
    if (this.#shared?.abort(execution, reason) === 'aborting') return;
    this.#commands?.abort(execution, reason);
  }

  /** Takes executions out that have been waiting since before `queuedMs`: none while a process starts that may take them. */
  takeWaiting(queuedMs: number): readonly AttemptSpec[] {
    const isStarting = this.#shared?.isStarting === true || [...this.#slots].some(({ state }) => state === 'starting');
    return isStarting ? [] : this.#takeOut(queuedMs);
  }

  #takeOut(queuedMs: number): readonly AttemptSpec[] {
    const taken = [...this.#waiting.values()].filter((execution) => execution.queuedMs <= queuedMs);
    for (const { taskId } of taken) this.#waiting.delete(taskId);
    return taken;
  }

  /** Takes out everything that has not started, from the inboxes of runners too. */
  takeUnstarted(): readonly AttemptSpec[] {
    for (const slot of this.#slots) this.#requeue(slot.takeBack());
    return this.#takeOut(Number.POSITIVE_INFINITY);
  }

  /** Forgets what has not started, and stops what runs. Resolves when nothing runs any more. */
  async abortAll(reason: AbortReason): Promise<void> {
    this.takeUnstarted();
    for (const slot of this.#slots) slot.abortAny(reason);
    this.#shared?.abortAny(reason);
    this.#commands?.abortAny(reason);
    await this.idle();
  }

  /** Resolves when nothing waits and nothing runs. */
  async idle(): Promise<void> {
    while (!this.#isIdle()) await new Promise<void>((resolve) => this.#onEnd.push(resolve));
  }

  /** Lets the runners live until `leaseMs` of the monotonic clock; then they end by themselves. */
  renewLease(leaseMs: number): void {
    // Each renewal wakes all runners.
    if (leaseMs >= this.#leaseMs && leaseMs < this.#leaseMs + LEASE_STEP_MS) return;
    this.#leaseMs = leaseMs;
    for (const slot of this.#slots) slot.renewLease(leaseMs);
    this.#shared?.renewLease(leaseMs);
    this.#commands?.renewLease(leaseMs);
    if (this.#waiting.size > 0) this.#dispatchSoon();
  }

  /** Ends all runners, whatever they do. Resolves when their processes are gone. */
  async stop(): Promise<void> {
    this.#stopped = true;
    this.#files.unwatch();
    clearInterval(this.#sweeper);
    this.#restarts.stop();
    this.#waiting.clear();
    for (const slot of this.#slots) {
      if (slot.length === 0) slot.release();
      else slot.kill('draining');
    }
    for (const host of [this.#shared, this.#commands]) host?.length === 0 ? host.release() : host?.kill();
    const impatient = setTimeout(() => {
      for (const slot of this.#slots) slot.kill('draining');
      this.#shared?.kill();
      this.#commands?.kill();
    }, this.#options.settings.graceMs);
    while (this.#slots.size > 0 || this.#commands !== undefined || this.#shared?.isEmpty === false) {
      await new Promise<void>((resolve) => this.#onEnd.push(resolve));
    }
    clearTimeout(impatient);
  }

  #isIdle(): boolean {
    return this.#waiting.size === 0 && this.busy === 0;
  }

  // One dispatch for all that comes and ends in one turn of the event loop.
  #dispatchSoon(): void {
    if (this.#dispatching) return;
    this.#dispatching = true;
    setImmediate(() => {
      this.#dispatching = false;
      this.#dispatch();
    });
  }

  #dispatch(): void {
    if (!this.#stopped && !this.#isIdle()) this.#sweeper ??= setInterval(() => this.#sweep(), SWEEP_MS);
    // After this process stood still, the tasks may be somebody else's already.
    if (monotonicMs() >= this.#leaseMs) return this.#tellEnds();
    for (const [taskId, execution] of this.#waiting) {
      const start = this.#notices.stateOf(execution);
      if (start === 'closed' || this.#limits.isFull(execution)) continue;
      if (start === 'due' ? !this.#announce(execution) : !this.#place(execution)) break;
      if (start === 'free') this.#waiting.delete(taskId);
    }
    for (const slot of this.#slots) slot.flush();
    this.#shared?.flush();
    this.#commands?.flush();
    this.#startMore();
    this.#tellEnds();
  }

  /** Announces an execution when there is room for it: from then on it counts as begun. */
  #announce(execution: AttemptSpec): boolean {
    const { work } = execution;
    if (this.#taken() >= this.#slotsMax) return false;
    const needsRunner = work.kind === 'handler' && this.#handlers.has(work.handler);
    if (needsRunner && this.#slotFor(Number.POSITIVE_INFINITY) === undefined) return false;
    this.#notices.announce(execution);
    return true;
  }

  #place(execution: AttemptSpec): boolean {
    const { work } = execution;
    if (work.kind === 'handler') return this.#placeHandler(execution, work.handler);
    if (this.#taken() >= this.#slotsMax) return false;
    if (this.#commands === undefined) {
      this.#commands = this.#startCommands();
      this.#tellRunners();
    }
    this.#commands.push(execution);
    return true;
  }

  #placeHandler(execution: AttemptSpec, handler: string): boolean {
    if (!this.#handlers.has(handler)) {
      const known = [...this.#handlers].join(', ');
      const error = { code: 'handler_unknown', message: `there is no handler ${handler} here; there are: ${known}` };
      this.#options.onEnd(execution, { kind: 'failed', error, retry: 'policy' });
      return true;
    }
    if (this.#isShared(execution)) {
      if (this.#stopped || this.#taken() >= this.#slotsMax) return false;
      if (this.#shared?.place(execution) !== 'placed') return false;
      this.#limits.count(execution, 1);
      return true;
    }
    const expectedMs =
      execution.repeat === 'repeatable' ? this.#averages.expectedMs(handler) : Number.POSITIVE_INFINITY;
    const slot = this.#slotFor(expectedMs);
    slot?.push(execution, expectedMs);
    if (slot !== undefined) this.#limits.count(execution, 1);
    return slot !== undefined;
  }

  #isShared(execution: AttemptSpec): boolean {
    return this.#shared?.isFor(execution) === true && !this.#limits.isIsolated(execution);
  }

  get #slotsMax(): number {
    return this.#ownSlots + this.#limits.waiting;
  }

  #onWaits(execution: AttemptSpec, state: 'waits' | 'goes_on'): void {
    this.#limits.wait(execution, state);
    this.#options.onSlots?.();
    this.#dispatchSoon();
  }

  /** How many slots are in use. */
  #taken(): number {
    let taken = (this.#commands?.length ?? 0) + (this.#shared?.length ?? 0) + this.#notices.awaited;
    for (const slot of this.#slots) if (slot.length > 0) taken += 1;
    return taken;
  }

  /** A busy runner that will be free at once; else an idle one; else the one that will be free first. */
  #slotFor(expectedMs: number): IsolatedProcess | undefined {
    let idle: IsolatedProcess | undefined;
    let least: IsolatedProcess | undefined;
    for (const slot of this.#slots) {
      if (slot.state !== 'ready' || slot.isFull) continue;
      if (slot.length === 0) idle ??= slot;
      else if (slot.backlogMs + expectedMs <= PACK_MS) return slot;
      else if (least === undefined || slot.backlogMs < least.backlogMs) least = slot;
    }
    if (idle !== undefined && this.#taken() < this.#slotsMax) return idle;
    return least !== undefined && least.backlogMs + expectedMs <= BACKLOG_MS ? least : undefined;
  }

  /** Starts one more runner when those there are cannot keep up. */
  #startMore(): void {
    const first = this.#shared === undefined ? this.#waiting.values().next().value : this.#firstAlone();
    if (first?.work.kind !== 'handler' || this.#stopped || this.#restarts.isPausing) return;
    if (this.#slots.size >= this.#slotsMax || this.#taken() >= this.#slotsMax) return;
    // Runners that start, and those that are busy with short attempts, will take what waits before long.
    let capable = 0;
    for (const slot of this.#slots) if (slot.state === 'starting' || slot.backlogMs <= BACKLOG_MS) capable += 1;
    const backlogMs = this.#waiting.size * this.#averages.expectedMs(first.work.handler);
    if (capable < this.#waiting.size && (capable === 0 || backlogMs > BACKLOG_MS * capable)) this.#startNext();
  }

  /** The first that waits for a process of its own. */
  #firstAlone(): AttemptSpec | undefined {
    for (const execution of this.#waiting.values()) {
      if (!this.#isShared(execution) && !this.#limits.isFull(execution)) return execution;
    }
    return undefined;
  }

  #startFresh(): void {
    this.#shared === undefined ? this.#startNext() : this.#shared.start();
  }

  /** What cannot be started for want of room on a disk, or of processes, may be before long. */
  #startNext(): void {
    try {
      this.#startSlot();
    } catch (error) {
      this.#startFailed(messageOf(error));
    }
  }

  #startSlot(): IsolatedProcess {
    const { events, ...parts } = this.#handlerParts();
    const slot = new IsolatedProcess({
      ...parts,
      settings: this.#options.settings,
      leaseMs: this.#leaseMs,
      version: this.#files.version(),
      events: { ...events, gone: (gone, exit) => this.#onGone(gone, exit) },
    });
    this.#slots.add(slot);
    this.#tellRunners();
    return slot;
  }

  #sharedRunners(): SharedRunners {
    const { events, ...parts } = this.#handlerParts();
    return new SharedRunners({
      ...parts,
      settings: { ...this.#options.settings, isShared: true },
      leaseMs: () => this.#leaseMs,
      version: () => this.#files.version(),
      events: { ...events, gone: (host, exit) => this.#onRunnerGone(host, exit) },
    });
  }

  /** What all runners of handlers are made of. */
  #handlerParts() {
    const { memoryMaxMb, user, logger, onOutput, requests } = this.#options;
    const events: Omit<IsolatedProcessEvents, 'gone'> = {
      ready: (handlers, manners, version) => this.#onReady(version, handlers, manners),
      unloadable: (module, message) => this.#onUnloadable(module, message),
      returned: (executions) => this.#requeue(executions),
      waits: (execution, state) => this.#onWaits(execution, state),
      ended: (execution, end, ms) => this.#onEnded(execution, end, ms),
    };
    return { entry: new URL('handlers-main.js', this.#runners), memoryMaxMb, user, logger, onOutput, requests, events };
  }

  #startCommands(): CommandProcess {
    const { settings, user, logger, onOutput, requests } = this.#options;
    return new CommandProcess({
      ...{ settings, user, logger, onOutput, requests },
      entry: new URL('commands-main.js', this.#runners),
      leaseMs: this.#leaseMs,
      onEnd: (execution, end) => this.#onEnded(execution, end, 0),
      onGone: () => {
        this.#commands = undefined;
        this.#tellRunners();
        this.#tellEnds();
        this.#dispatchSoon();
      },
    });
  }

  #tellRunners(): void {
    const runners = this.#commands === undefined ? [...this.#slots] : [...this.#slots, this.#commands];
    const pids = runners.flatMap(({ pid }) => pid ?? []);
    this.#options.onRunners?.([...pids, ...(this.#shared?.pids ?? [])]);
  }

  #onReady(version: number, handlers: readonly string[], manners: RunOptionsByHandler): void {
    if (version > this.#files.inUse) this.#renew(version, handlers);
    this.#limits.learn(manners);
    if (this.#shared !== undefined) this.#tellRunners();
    this.#restarts.started();
    this.#onLoaded?.resolve(handlers);
    this.#onLoaded = undefined;
    this.#dispatchSoon();
  }

  /** No attempt starts with old code once others have started with new. */
  #renew(version: number, handlers: readonly string[]): void {
    this.#files.inUse = version;
    this.#handlers = new Set(handlers);
    for (const slot of this.#slots) slot.retire(version);
    this.#shared?.retire(version);
    this.#options.onHandlers?.(handlers);
  }

  #onUnloadable(module: string, message: string): void {
    this.#onLoaded?.reject(new PoolError({ code: 'handlers_unusable', module }, message));
    if (this.#onLoaded === undefined) {
      this.#options.logger.error(
        { event: 'handlers_unusable', module, reason: message },
        'a new runner process cannot load the handlers; retrying',
      );
    }
    this.#onLoaded = undefined;
  }

  #onEnded(execution: AttemptSpec, end: AttemptResult, ms: number): void {
    this.#limits.count(execution, -1);
    if (execution.work.kind === 'handler' && end.startedAt !== undefined) {
      this.#averages.record(execution.work.handler, ms);
    }
    this.#options.onEnd(execution, end);
    this.#dispatchSoon();
  }

  /** Puts executions before those that wait. */
  #requeue(executions: readonly AttemptSpec[]): void {
    if (executions.length === 0) return;
    for (const execution of executions) this.#limits.count(execution, -1);
    const first = executions.map((execution) => [execution.taskId, execution] as const);
    this.#waiting = new Map([...first, ...this.#waiting]);
    this.#dispatchSoon();
  }

  #onGone(slot: IsolatedProcess, exit: RunnerExit): void {
    this.#slots.delete(slot);
    this.#onRunnerGone(slot, exit);
  }

  #onRunnerGone({ wasReady }: { readonly wasReady: boolean }, exit: RunnerExit): void {
    this.#tellRunners();
    if (!wasReady) this.#onStartupFailure(exit);
    // The next attempt should find a warm runner.
    else if (!this.#stopped && monotonicMs() < this.#leaseMs) {
      if (this.#shared === undefined ? this.#slots.size === 0 : !this.#shared.isServing) this.#startFresh();
    }
    this.#tellEnds();
    this.#dispatchSoon();
  }

  #onStartupFailure(exit: RunnerExit): void {
    const message = `a runner ended before it was ready (${exit.signal ?? exit.code})${stderrTail(exit.stderr)}`;
    const [module = ''] = this.#options.settings.modules;
    if (this.#onLoaded !== undefined) return this.#onUnloadable(module, message);
    this.#startFailed(message);
  }

  #startFailed(message: string): void {
    if (!this.#stopped) this.#restarts.failed(message);
  }

  #sweep(): void {
    if (this.#isIdle()) {
      clearInterval(this.#sweeper);
      this.#sweeper = undefined;
    }
    const nowMs = performance.now();
    for (const slot of this.#slots) slot.sweep(nowMs);
    this.#shared?.sweep(nowMs);
  }

  /** Something has ended, an execution or a runner; others may still be at work. */
  #tellEnds(): void {
    for (const resolve of this.#onEnd.splice(0)) resolve();
  }
}
