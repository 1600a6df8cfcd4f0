import type { Clock, Logger } from '@reeve/base';
import { setInterval, setTimeout } from '@reeve/base/timers';
import type { Coordination } from '@reeve/client';
import type {
  GrantedTask,
  KeptRecords,
  PendingTask,
  PlanLimits,
  QueueBacklog,
  QueueSurvey,
  Retention,
  SchedulerState,
  TaskRecords,
  WorkerView,
} from '@reeve/scheduler';
import { SubmitLinger, surveyTenants, type TenantSurvey } from '@reeve/scheduler';
import type { PrimaryStore, SpecCache } from '@reeve/task-store';
import {
  type BreakerTarget,
  countSlots,
  findFailingHandlers,
  findValue,
  type Layout,
  type PathKind,
  type RecordResult,
  type UniqueRecord,
  type WorkerRecord,
} from '@reeve/tasks';
import { type BeforeDelete, type Controller, type EventType, isTaskState } from '../controllers/controller.ts';
import { type FleetSurvey, surveyFleets } from '../controllers/fleets/fleet-survey.ts';
import { Janitor } from '../controllers/janitor.ts';
import type { KeySweeper } from '../controllers/key-sweeper.ts';
import { surveyReleases } from '../controllers/release-survey.ts';
import type { PrimaryCount } from '../election/master-count.ts';
import type { MasterSettings } from '../master-options.ts';
import type { RestoreGuard } from '../restore/restore-guard.ts';
import type { Assigner } from './assigner.ts';
import type { DefaultsWriter } from './defaults-writer.ts';
import { EventPacer } from './event-pacer.ts';
import type { Limits, LimitsFollower } from './limits-follower.ts';
import { RepairRunner, type UnreadableTask } from './repair-runner.ts';
import type { SpecReader } from './spec-reader.ts';

/** Assignment writes in flight, so that workers read one while the next is written. */
const ASSIGNS_IN_FLIGHT = 4;
const DECISIONS_PER_ASSIGN = 500;
const READS_IN_FLIGHT = 4;
const TASKS_PER_READ = 500;
/** Interval of the full sweep, which does not depend on events. */
const SWEEP_MS = 1_000;
/** While no task waits, the progress of running tasks leaves only clean-up and statistics, which share a pass this much later. */
const DEFERRED_PASS_MS = 20;

const NEVER = Number.POSITIVE_INFINITY;

/** A primary's summary of tasks and workers. */
export interface TermReport {
  readonly epoch: number;
  readonly workers: number;
  readonly slots: number;
  /** Number of tasks assigned to workers. */
  readonly assigned: number;
  readonly queues: readonly QueueBacklog[];
  /** Number of waiting tasks whose specs, and so queues, are not read yet. */
  readonly unread: number;
  /** Number of retained finished tasks. */
  readonly finished: number;
}

/** Detailed statistics for metrics. */
export interface TermSurvey {
  readonly queues: readonly QueueSurvey[];
  readonly tenants: readonly TenantSurvey[];
  readonly fleets: readonly FleetSurvey[];
  /** The number of pinned tasks by release. */
  readonly releases: ReadonlyMap<string, number>;
  readonly failingHandlers: readonly string[];
  readonly openBreakers: readonly BreakerTarget[];
  /** When a task of each handler last ended as `lost`, if that was recent. */
  readonly lostAt: ReadonlyMap<string, number>;
  /** When a worker last finished or suspended a task, or else when the term began. */
  readonly progressAt: number;
  /** The coordinators' time in milliseconds since the epoch. */
  readonly now: number;
}

export interface SchedulerOptions {
  readonly client: Coordination;
  readonly layout: Layout;
  readonly state: SchedulerState;
  readonly store: PrimaryStore;
  readonly assigner: Assigner;
  readonly defaults: DefaultsWriter;
  /** Undefined unless the namespace was restored from a backup. */
  readonly restore: RestoreGuard | undefined;
  readonly specs: SpecCache;
  readonly reader: SpecReader;
  readonly limitsFollower: LimitsFollower;
  readonly controllers: readonly Controller[];
  readonly keys: KeySweeper;
  readonly beforeDelete: BeforeDelete;
  readonly settings: Retention & Pick<MasterSettings, 'clock' | 'logger' | 'lookahead' | 'prefetchMs' | 'prefetchMax'>;
  readonly onCount: (count: PrimaryCount) => void;
  /** Called once if the term ends because of a failure. */
  readonly onFailure: (reason: unknown) => void;
}

/**
 * One term of a primary: assigns tasks and runs repairs until it is stopped or a write fails. Any failure ends the
 * term. Nothing is recovered in flight; the next term starts from the state in the tree.
 */
export class Scheduler {
  readonly #state: SchedulerState;
  readonly #store: PrimaryStore;
  readonly #assigner: Assigner;
  readonly #defaults: DefaultsWriter;
  readonly #restore: RestoreGuard | undefined;
  readonly #specs: SpecCache;
  readonly #reader: SpecReader;
  readonly #limitsFollower: LimitsFollower;
  readonly #pacer: EventPacer;
  readonly #controllers: readonly Controller[];
  readonly #taskFollowers: readonly Controller[];
  /** The folders in which running tasks write their steps and streams. */
  readonly #outputFolders: readonly string[];
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #lookahead: number;
  readonly #limits: PlanLimits;
  readonly #linger: SubmitLinger;
  readonly #repairs: RepairRunner;
  readonly #janitor: Janitor;
  readonly #sweeping: NodeJS.Timeout;
  #assigns = 0;
  #reads = 0;
  #uncountedReads = 0;
  #grantedReads = 0;
  #defaultsWrites = 0;
  #isLoadingKeys = false;
  #isLoadingWorkers = false;
  #nextPass: NodeJS.Immediate | undefined;
  #deferredPass: NodeJS.Timeout | undefined;
  #timer: NodeJS.Timeout | undefined;
  #timerDueAt = NEVER;
  #isStopped = false;
  readonly #onFailure: (reason: unknown) => void;
  readonly #onCount: (count: PrimaryCount) => void;

  constructor(options: SchedulerOptions) {
    const { state, store, assigner, specs, controllers, keys, beforeDelete, settings, onFailure, onCount } = options;
    const { clock, logger, lookahead, prefetchMs, prefetchMax } = settings;
    this.#state = state;
    this.#store = store;
    this.#assigner = assigner;
    this.#defaults = options.defaults;
    this.#restore = options.restore;
    this.#specs = specs;
    this.#reader = options.reader;
    this.#limitsFollower = options.limitsFollower;
    this.#pacer = EventPacer.of(options.client);
    this.#controllers = controllers;
    this.#taskFollowers = controllers.filter(({ followsTasks }) => followsTasks);
    this.#outputFolders = [`${options.layout.steps}/`, `${options.layout.streams}/`];
    this.#clock = clock;
    this.#logger = logger;
    this.#lookahead = lookahead;
    this.#limits = {
      decisionsMax: DECISIONS_PER_ASSIGN,
      prefetch: { horizonMs: prefetchMs, tasksMax: prefetchMax },
    };
    this.#onFailure = onFailure;
    this.#onCount = onCount;
    this.#linger = new SubmitLinger(state.statistics);
    this.#repairs = new RepairRunner({ state, store, assigner, clock, logger, onCount });
    const onCaughtUp = () => this.wake();
    this.#janitor = new Janitor({ state, store, clock, logger, retention: settings, keys, beforeDelete, onCaughtUp });
    this.#sweeping = setInterval(() => this.#sweep(), SWEEP_MS);
    this.wake();
  }

  /** The fencing token of this term. */
  get epoch(): number {
    return this.#store.epoch;
  }

  /** What this term has read of the waiting tasks. */
  get records(): KeptRecords {
    return this.#state.records;
  }

  report(): TermReport {
    const loads = [...this.#state.workerLoads];
    const { unread, finished } = this.#state.statistics.counts;
    return {
      epoch: this.epoch,
      workers: loads.length,
      slots: countSlots(loads),
      assigned: loads.reduce((sum, { worker }) => sum + worker.tasks.size, 0),
      queues: this.#state.statistics.queues,
      unread,
      finished,
    };
  }

  /** Returns detailed statistics. Scans every ready task. */
  survey(): TermSurvey {
    const fleets = surveyFleets(this.#state);
    const now = this.#clock.now();
    const releases = surveyReleases(this.#state, now);
    const { outcomes, shares } = this.#state;
    const failures = outcomes.list(now);
    const failing = findFailingHandlers(failures, this.#limitsFollower.failureRates, now);
    return {
      queues: this.#state.statistics.survey(),
      tenants: surveyTenants(shares),
      fleets,
      releases,
      failingHandlers: failing.map(({ handler }) => handler),
      openBreakers: this.#state.breakers.listOpen(),
      lostAt: new Map(failures.flatMap(({ handler, lostAt }) => (lostAt === undefined ? [] : [[handler, lostAt]]))),
      progressAt: outcomes.progressAt,
      now,
    };
  }

  /** Handles a change below the root. */
  changed(path: string, type: EventType, kind?: PathKind['kind']): void {
    const isProgress = isTaskState(kind) || this.#outputFolders.some((folder) => path.startsWith(folder));
    for (const controller of isProgress ? this.#taskFollowers : this.#controllers)
      controller.changed?.(path, type, kind);
    if (isProgress && kind !== 'retry') this.#wakeForProgress();
    else this.wake();
  }

  /** Like `wake`, but defers the pass if it could start nothing. */
  #wakeForProgress(): void {
    if (this.#isStopped || this.#nextPass !== undefined) return;
    const { unread, ready, parked } = this.#state.statistics.counts;
    const mayStart = unread + ready + parked > 0 || !this.#state.steps.isEmpty;
    if (mayStart || this.#taskFollowers.some(({ hasUrgentWork }) => hasUrgentWork)) return this.wake();
    this.#deferredPass ??= setTimeout(() => {
      this.#deferredPass = undefined;
      this.wake();
    }, DEFERRED_PASS_MS);
  }

  /** Schedules a pass. All changes until then share that pass. */
  wake(): void {
    if (this.#isStopped || this.#nextPass !== undefined) return;
    this.#nextPass = setImmediate(() => {
      this.#nextPass = undefined;
      this.#runPass();
    });
  }

  /** Applies concurrency limits and pauses from the next pass on. */
  limit(limits: Limits): void {
    applyLimits(this.#state, limits);
    this.wake();
  }

  /** Starts no more work. Writes in flight may still take effect, unless another term starts first. */
  stop(): void {
    if (this.#isStopped) return;
    this.#isStopped = true;
    this.#countSubmitted();
    for (const controller of this.#controllers) controller.stop?.();
    clearInterval(this.#sweeping);
    clearTimeout(this.#timer);
    clearTimeout(this.#deferredPass);
    clearImmediate(this.#nextPass);
  }

  #runPass(): void {
    const lingersUntil = this.#linger.findEnd(this.#clock.now());
    if (lingersUntil !== undefined) return this.#wakeAt(lingersUntil);
    if (this.#state.reads.adoptPreloaded()) this.wake();
    // Before the tasks, whose payloads can take long to arrive.
    this.#loadWorkers();
    this.#loadUncounted();
    this.#loadGranted();
    this.#assign();
    // That assignment may have begun a linger. Specs found in the cache can be assigned immediately.
    const heldUntil = this.#linger.findEnd(this.#clock.now());
    if (heldUntil === undefined && this.#read()) this.#assign();
    if (!this.#state.steps.isEmpty) this.#pacer.noteUrgent();
    this.#writeDefaults();
    this.#loadKeys();
    this.#runRepairs();
    this.#runControllers();
    let dueAt = Math.min(this.#state.dueAt ?? NEVER, heldUntil ?? NEVER);
    for (const controller of this.#controllers) dueAt = Math.min(dueAt, controller.dueAt ?? NEVER);
    this.#wakeAt(dueAt);
  }

  /** Reads the specs of tasks assigned in an earlier term, to count them towards concurrency limits. */
  #loadUncounted(): void {
    while (this.#uncountedReads < READS_IN_FLIGHT) {
      const tasks = this.#state.reads.takeUncounted(this.#reader.batchSize);
      if (tasks.length === 0) return;
      this.#uncountedReads += 1;
      this.#run(async () => {
        const found = await this.#store.readTasks(tasks);
        for (const [at, task] of tasks.entries()) this.#state.reads.learnQueue(task, found[at] as TaskRecords);
        await this.#loadBundles(tasks);
        this.#uncountedReads -= 1;
      });
    }
  }

  async #loadBundles(inherited: readonly PendingTask[]): Promise<void> {
    const keys = this.#state.reads.listMaybeBundled(inherited);
    if (keys.length === 0) return;
    const assignments = await this.#store.readAssignments(keys);
    for (const [at, key] of keys.entries()) this.#state.reads.learnBundle(key, findValue(assignments[at]));
  }

  /** Reads the specs of tasks that their submits have assigned. */
  #loadGranted(): void {
    while (this.#grantedReads < READS_IN_FLIGHT) {
      const tasks = this.#state.granted.takeUnread(TASKS_PER_READ);
      if (tasks.length === 0) return;
      this.#pacer.noteCalm(tasks.length);
      const cached = this.#specs.getRecords(tasks.map(({ task }) => task));
      if (cached === undefined) this.#readGranted(tasks).catch((error: unknown) => this.#fail(error));
      else for (const [at, task] of tasks.entries()) this.#state.granted.learn(task, cached[at]?.spec);
    }
  }

  async #readGranted(tasks: readonly GrantedTask[]): Promise<void> {
    this.#grantedReads += 1;
    const specs = await this.#store.readSpecs(tasks.map(({ view }) => view.taskId));
    if (this.#isStopped) return;
    for (const [at, task] of tasks.entries()) this.#state.granted.learn(task, specs[at]);
    this.#grantedReads -= 1;
    // A child waits until the spec of its parent is read.
    if (this.#state.cancellations.isHoldingBack) this.wake();
    else this.#wakeForProgress();
  }

  #writeDefaults(): void {
    while (this.#defaultsWrites < READS_IN_FLIGHT) {
      const tasks = this.#state.reads.takeIncomplete(Math.min(TASKS_PER_READ, this.#reader.batchSize));
      if (tasks.length === 0) return;
      this.#defaultsWrites += 1;
      this.#run(async () => {
        await this.#defaults.write(tasks);
        this.#defaultsWrites -= 1;
      });
    }
  }

  /** Reads the debounce keys that the last plans have asked for, so that their tasks need not wait for all uncounted ones. */
  #loadKeys(): void {
    if (this.#isLoadingKeys) return;
    const hashes = this.#state.reads.takeUnreadKeys(TASKS_PER_READ);
    if (hashes.length === 0) return;
    this.#isLoadingKeys = true;
    this.#run(async () => {
      const records = await this.#store.readKeys(hashes);
      for (const [at, hash] of hashes.entries())
        this.#state.reads.learnKey(hash, records[at] as RecordResult<UniqueRecord>);
      this.#isLoadingKeys = false;
    });
  }

  #assign(): void {
    while (this.#assigns < ASSIGNS_IN_FLIGHT && !this.#janitor.isOutpaced) {
      const now = this.#clock.now();
      const { decisions } = this.#state.plan(this.#limits, now);
      if (decisions.length === 0) return;
      // The tasks of a stream linger anyway, unless they compete for slots.
      if (this.#linger.isStream && this.#state.statistics.counts.served === 0) this.#pacer.noteCalm(decisions.length);
      else this.#pacer.noteUrgent();
      this.#linger.assigned(now);
      if (this.#isStopped) return;
      this.#assigns += 1;
      this.#assigner.assign(decisions).then(
        () => {
          this.#assigns -= 1;
          this.#wakeForProgress();
        },
        (error: unknown) => this.#fail(error),
      );
    }
  }

  /** Reads the specs of waiting tasks. Returns whether any came from the cache. */
  #read(): boolean {
    let hasCacheHits = false;
    const { batchSize, taskBytes } = this.#reader;
    this.#state.reads.expectTaskBytes(taskBytes);
    while (this.#reads < READS_IN_FLIGHT) {
      // One read always proceeds, so that the whole backlog is read eventually.
      const lookahead = this.#reads === 0 ? Number.POSITIVE_INFINITY : this.#lookahead;
      const tasks = this.#state.reads.takeUnread(Math.min(TASKS_PER_READ, batchSize), lookahead);
      if (tasks.length === 0) break;
      const catchingUp = this.#limitsFollower.catchUp();
      const known = catchingUp === undefined ? this.#specs.getRecords(tasks) : undefined;
      if (known === undefined) this.#readFromStore(tasks, catchingUp);
      else {
        this.#learn(tasks, known);
        hasCacheHits = true;
      }
    }
    return hasCacheHits;
  }

  #readFromStore(tasks: readonly PendingTask[], after: Promise<unknown> | undefined): void {
    this.#reads += 1;
    this.#run(async () => {
      if (after !== undefined) await after;
      this.#learn(tasks, await this.#reader.readTasks(tasks));
      this.#reads -= 1;
    });
  }

  #learn(tasks: readonly PendingTask[], found: readonly TaskRecords[]): void {
    const setAside: UnreadableTask[] = [];
    for (const [i, task] of tasks.entries()) {
      const reading = found[i] as TaskRecords;
      if (this.#state.reads.learnTask(task, reading) === 'set aside') {
        setAside.push({ taskId: task.taskId, reading });
      }
    }
    if (setAside.length > 0) this.#run(() => this.#repairs.reject(setAside));
  }

  /** Reads the records of new or changed workers. Loads do not overlap, or an older record could be applied last. */
  #loadWorkers(): void {
    if (this.#isLoadingWorkers) return;
    const newcomers = this.#state.workers.takeNewcomers();
    if (newcomers.length === 0) return;
    this.#isLoadingWorkers = true;
    this.#run(async () => {
      const found = await this.#store.readWorkers(newcomers.map((worker) => worker.workerId));
      await this.#assigner.prepare(newcomers.filter((_, i) => found[i]?.kind === 'found'));
      for (const [i, worker] of newcomers.entries()) this.#learnWorker(worker, found[i]);
      this.#isLoadingWorkers = false;
    });
  }

  #learnWorker(worker: WorkerView, found: RecordResult<WorkerRecord> | undefined): void {
    const { workerId } = worker;
    if (found?.kind === 'unreadable') {
      this.#logger.warn(
        { event: 'worker_unreadable', workerId, ...found.error.facts },
        "cannot read a worker's registration; ignoring the worker",
      );
    }
    if (found?.kind !== 'found') return;
    // No session survives a restore. Like any disconnected worker, it keeps its assignments until its session expires.
    const phase = this.#restore?.isFromBackup(found) ? 'draining' : found.value.phase;
    if (this.#state.workers.learn(worker, { ...found.value, phase }) === 'known') return;
    const { slots, queues, handlers } = found.value;
    const facts = { workerId, slots, queues, handlers: handlers.length, epoch: this.#store.epoch };
    this.#logger.info({ event: 'worker_joined', ...facts }, 'worker joined');
  }

  #runRepairs(): void {
    const repairs = this.#repairs.take();
    if (repairs.length > 0) this.#run(() => this.#repairs.run(repairs));
  }

  #runControllers(): void {
    for (const controller of this.#controllers) {
      const work = controller.work();
      if (work !== undefined) this.#run(work);
    }
  }

  #wakeAt(dueAt: number): void {
    if (dueAt === this.#timerDueAt) return;
    this.#timerDueAt = dueAt;
    clearTimeout(this.#timer);
    if (dueAt === NEVER) return;
    const onDue = () => {
      this.#timerDueAt = NEVER;
      this.wake();
    };
    this.#timer = setTimeout(onDue, Math.min(SWEEP_MS, Math.max(1, dueAt - this.#clock.now())));
  }

  #sweep(): void {
    this.#countSubmitted();
    this.#state.sweep();
    this.#linger.cut();
    for (const taskId of this.#state.takeAssignedTwice()) {
      this.#logger.error(
        { event: 'task_assigned_twice', taskId, epoch: this.#store.epoch },
        'task is assigned to two workers; keeping the first assignment',
      );
    }
    this.wake();
    if (!this.#assigner.isDissolving) this.#run(() => this.#assigner.dissolveExpired());
    if (!this.#janitor.isBusy) this.#run(() => this.#janitor.run());
  }

  #countSubmitted(): void {
    for (const [queue, count] of this.#state.specs.submitted.take()) this.#onCount({ kind: 'submitted', queue, count });
  }

  /** Runs asynchronous work. Any failure ends the term. */
  #run(work: () => Promise<void>): void {
    if (this.#isStopped) return;
    work().then(
      () => this.wake(),
      (error: unknown) => this.#fail(error),
    );
  }

  #fail(reason: unknown): void {
    if (this.#isStopped) return;
    this.stop();
    this.#onFailure(reason);
  }
}

/** Applies the configured limits and pauses to the scheduler state. */
export function applyLimits(
  state: SchedulerState,
  { queues, keys, pausedHandlers, weights, rates, breakers }: Limits,
): void {
  state.limitQueues(queues);
  state.limitKeys(keys);
  state.pauseHandlers(pausedHandlers);
  state.shares.setWeights(weights);
  state.rates.setLimits(rates);
  state.breakers.setPolicies(breakers);
}
