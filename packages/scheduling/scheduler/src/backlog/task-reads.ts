import {
  type Assignment,
  type BatchPolicy,
  type DeclaredOptions,
  findValue,
  isSamePolicy,
  type RecordResult,
  type RetryRecord,
  type TaskId,
  type TaskSpec,
  toBundling,
  toTaskProgress,
  type UniqueRecord,
} from '@reeve/tasks';
import { ensurePending } from '../cluster/adopted-tasks.ts';
import type { ClusterState } from '../cluster/cluster-state.ts';
import { awaitsCancellation, type TaskView } from '../cluster/task-view.ts';
import type { Deadlines } from '../deadlines.ts';
import { toIndexEntry } from '../delay-index/delay-index.ts';
import type { Gates } from '../gates/gates.ts';
import type { Plan } from '../placement/placement.ts';
import { RunningBundle } from '../placement/running-bundle.ts';
import type { WorkerLoads } from '../placement/worker-loads.ts';
import type { PlanClock } from '../plan-clock.ts';
import type { PreloadedRecords, PreloadedTask } from '../standby/preloaded-records.ts';
import type { HandlerOutcomes } from '../statistics/handler-outcomes.ts';
import type { TaskCensus } from '../statistics/task-census.ts';
import type { LimitedSteps } from '../steps/limited-steps.ts';
import type { HandlerDeclarations } from './handler-declarations.ts';
import type { KeptRecords } from './kept-records.ts';
import type { PendingTask, StoredSpec } from './pending-task.ts';
import type { ReadyQueue } from './ready-queue.ts';
import type { ReadyQueues } from './ready-queues.ts';
import type { TaskBacklog } from './task-backlog.ts';
import type { TaskSpecs } from './task-specs.ts';
import type { WaitingTasks } from './waiting-tasks.ts';

/** The records read for one waiting task. Only the requested ones are present. */
export interface TaskRecords {
  readonly spec?: RecordResult<TaskSpec>;
  readonly retry?: RecordResult<RetryRecord>;
  /** The names of its pending signals, if it is suspended and waits for one. */
  readonly signals?: readonly string[];
}

/** A task whose spec lacks defaults of its handler. It counts as unread, and so holds back later tasks with a serial key. */
export interface IncompleteTask {
  readonly task: PendingTask;
  readonly declared: DeclaredOptions;
  /** That of the declarations. */
  readonly version: number;
}

interface AssignedTo {
  readonly taskId: TaskId;
  readonly workerId: string;
}

const NONE: readonly never[] = [];
/** Keeps the regrouping of a large backlog from blocking the event loop. */
const REGROUPS_MAX = 2_000;

interface TaskReadsOptions {
  readonly cluster: ClusterState;
  readonly clock: PlanClock;
  readonly backlog: TaskBacklog;
  readonly readyQueues: ReadyQueues;
  readonly waiting: WaitingTasks;
  readonly specs: TaskSpecs;
  readonly records: KeptRecords;
  readonly preloaded: PreloadedRecords;
  readonly workerLoads: WorkerLoads;
  readonly gates: Gates;
  readonly steps: LimitedSteps;
  readonly deadlines: Deadlines;
  readonly census: TaskCensus;
  readonly outcomes: HandlerOutcomes;
  readonly declarations: HandlerDeclarations;
}

/** Chooses the records that the primary reads next, and applies them. */
export class TaskReads {
  /** What the last plan left of the workers' capacity. */
  room: Plan['room'] = 'none';
  readonly #cluster: ClusterState;
  readonly #clock: PlanClock;
  readonly #backlog: TaskBacklog;
  readonly #readyQueues: ReadyQueues;
  readonly #waiting: WaitingTasks;
  readonly #specs: TaskSpecs;
  readonly #records: KeptRecords;
  readonly #preloaded: PreloadedRecords;
  readonly #workerLoads: WorkerLoads;
  readonly #gates: Gates;
  readonly #steps: LimitedSteps;
  readonly #deadlines: Deadlines;
  readonly #census: TaskCensus;
  readonly #outcomes: HandlerOutcomes;
  readonly #declarations: HandlerDeclarations;
  readonly #misgrouped = new Set<ReadyQueue>();
  readonly #incomplete: IncompleteTask[] = [];
  /** Tasks assigned by an earlier primary, whose queues are unread. */
  readonly #inherited: PendingTask[] = [];
  /** Their bundles, by id. */
  readonly #inheritedBundles = new Map<string, RunningBundle>();

  constructor(options: TaskReadsOptions) {
    this.#cluster = options.cluster;
    this.#clock = options.clock;
    this.#backlog = options.backlog;
    this.#readyQueues = options.readyQueues;
    this.#waiting = options.waiting;
    this.#specs = options.specs;
    this.#records = options.records;
    this.#preloaded = options.preloaded;
    this.#workerLoads = options.workerLoads;
    this.#gates = options.gates;
    this.#steps = options.steps;
    this.#deadlines = options.deadlines;
    this.#census = options.census;
    this.#outcomes = options.outcomes;
    this.#declarations = options.declarations;
  }

  /**
   * Takes the next tasks to read. New submissions are read at once. Inherited tasks yield to other work while
   * `lookahead` servable tasks are ready, unless workers have capacity that none of them can use.
   */
  takeUnread(countMax: number, lookahead: number): readonly PendingTask[] {
    if (this.#backlog.unread === 0) return NONE;
    const isUrgent = this.room === 'left' || this.#gates.serial.awaitsReads || !this.#hasEnoughReady(lookahead);
    return this.#backlog.takeUnread(countMax, isUrgent ? 'full' : 'background');
  }

  #hasEnoughReady(lookahead: number): boolean {
    const { ready, served } = this.#readyQueues.totals;
    return (this.#workerLoads.isEmpty ? ready : served) >= lookahead;
  }

  /** Sets the expected size of a task's records, which decides whether reading lags. */
  expectTaskBytes(bytes: number): void {
    this.#backlog.expectTaskBytes(bytes);
  }

  /** Applies the records read for a task. One without any is read later, and an unreadable one is set aside. */
  learnTask(task: PendingTask, found: TaskRecords): 'learned' | 'set aside' {
    // Any change to the task meanwhile has ended its `reading` stage.
    if (task.stage !== 'reading') return 'learned';
    const { spec, retry } = found;
    if (spec?.kind === 'unreadable' || retry?.kind === 'unreadable') {
      this.#backlog.leave(task);
      return 'set aside';
    }
    const declared = spec?.kind === 'found' && task.isUntried ? this.#declarations.findLacking(spec) : undefined;
    if (declared !== undefined) {
      this.#incomplete.push({ task, declared, version: this.#declarations.version });
      return 'learned';
    }
    if (spec?.kind === 'found' && spec.mzxid !== undefined && this.#evict(task, spec)) return 'learned';
    if (retry?.kind === 'found') this.#countRetried(task, retry.value);
    if (retry?.kind === 'found') this.#outcomes.learnRetry(task, retry.value, this.#clock.now);
    if (spec?.kind === 'found') this.#specs.learn(task, spec);
    if (retry === undefined) this.#waiting.enter(task);
    else this.#applyRetry(task, findValue(retry), found.signals ?? NONE);
    this.#waiting.checkDeadlines(task);
    return 'learned';
  }

  /** Moves a task into the delay index, if it is due much later. Returns whether it did. */
  #evict(task: PendingTask, spec: StoredSpec): boolean {
    const [view, entry] = [this.#cluster.task(task.taskId), toIndexEntry(task.taskId, spec)];
    const { isUnreadArrival } = task;
    if (view === undefined || entry === undefined || !this.#cluster.evict(view, entry, this.#clock.now)) return false;
    if (isUnreadArrival) this.#specs.submitted.add(entry.queue);
    return true;
  }

  /** Takes the tasks whose specs have to be written. Call `learnCompleted` for each. */
  takeIncomplete(countMax: number): readonly IncompleteTask[] {
    return this.#incomplete.length === 0 ? NONE : this.#incomplete.splice(0, countMax);
  }

  /** Applies the spec of a task from `takeIncomplete`. Without one, it is read again. */
  learnCompleted({ task, version }: IncompleteTask, spec: StoredSpec | undefined): void {
    if (task.stage !== 'reading') return;
    if (spec !== undefined && version === this.#declarations.version) this.#specs.learn(task, spec);
    this.#waiting.enter(task);
    this.#waiting.checkDeadlines(task);
  }

  /**
   * Has a task read again if it may lack defaults of its handler. What the primary keeps of a spec omits options that
   * the submit has set, so only a read can tell.
   */
  checkDefaults(view: TaskView): void {
    const task = view.pending;
    const { queue, handler } = task?.requirements ?? {};
    if (task?.isUntried !== true || queue === undefined || handler === undefined) return;
    const kept = this.#declarations.findDefaults(queue, handler) && this.#records.find(view);
    if (kept === undefined || this.#declarations.findLacking(kept.spec) === undefined) return;
    if (view.phase === 'assigned' || task.stage === 'reserved') task.spec = 'outdated';
    else if (view.phase === 'waiting') this.#waiting.reread(view);
  }

  /**
   * Returns whether the tasks of a ready queue were grouped by another policy than their handler has now, for example before
   * the first worker joined. Follow with `regroup` after the plan, which refers to them.
   */
  readonly requestRegroup = (readyQueue: ReadyQueue): boolean => {
    const { queue, handler, bundling } = readyQueue.requirements;
    if (isSamePolicy(bundling?.policy, this.#declarations.findPolicy(queue, handler))) return false;
    this.#misgrouped.add(readyQueue);
    return true;
  };

  /** Moves the first tasks of those ready queues to their groups, or has them read again. That wakes the queue for the next plan. */
  regroup(): void {
    if (this.#misgrouped.size === 0) return;
    for (const readyQueue of this.#misgrouped) {
      const { queue, handler } = readyQueue.requirements;
      const policy = readyQueue.needsSpecsToBundle ? undefined : this.#declarations.findPolicy(queue, handler);
      for (let count = 0; count < REGROUPS_MAX && readyQueue.ready > 0; count += 1)
        this.#regroupTask(readyQueue.peek() as PendingTask, policy);
    }
    this.#misgrouped.clear();
  }

  #regroupTask(task: PendingTask, policy: BatchPolicy | undefined): void {
    const view = this.#cluster.task(task.taskId) as TaskView;
    const kept = policy && this.#records.find(view)?.spec;
    if (policy === undefined || kept === undefined) return this.#waiting.reread(view);
    this.#backlog.leave(task);
    this.#backlog.setBundling(task, toBundling(kept.value, policy, kept.bytes));
    this.#waiting.enter(task);
  }

  /** Suspends a task in the `reading` stage, or adds it to the backlog. `record` is undefined if it no longer exists. */
  #applyRetry(task: PendingTask, record: RetryRecord | undefined, signals: readonly string[]): void {
    this.#records.learnRetry(task, record);
    task.learnRetry(record);
    const view = this.#cluster.task(task.taskId);
    if (view !== undefined) this.#gates.concurrency.update(view);
    if (view !== undefined && awaitsCancellation(view)) task.notBefore = 0;
    const current = task.retryUnread ? undefined : record;
    if (view !== undefined && current !== undefined) this.#census.offerRetry(view, current, this.#clock.now);
    const suspended = current && toTaskProgress(current).wake;
    if (view !== undefined && !task.retryUnread) this.#steps.learnWaits(view, suspended?.steps);
    if (suspended === undefined) this.#waiting.enter(task);
    else {
      this.#backlog.leave(task);
      // Whether a step gets an offer depends on the workers that can resume its task.
      if (view?.hasJournal && suspended.steps !== undefined) this.#backlog.requireResumer(task);
      this.#waiting.suspended.add(task, suspended, signals);
    }
  }

  /**
   * Counts an attempt that ended in a retry towards its worker's rate, because it frees a slot too. Ignores tasks that
   * were handed back or inherited.
   */
  #countRetried(task: PendingTask, { history }: RetryRecord): void {
    const last = history?.at(-1);
    if (task.requirements === undefined || last === undefined || last.attempt <= task.attempts) return;
    if (!task.freesSlot) return;
    this.#workerLoads.get(last.workerId)?.countEnded();
    this.#backlog.shares.countEnded(task, this.#clock.now);
  }

  /** Has the spec of an assigned task read, because this primary has not seen it. */
  inherit(view: TaskView): void {
    this.#inherited.push(ensurePending(view));
  }

  /** Takes tasks whose spec must be read to learn which queue and keys they hold. */
  takeUncounted(countMax: number): readonly PendingTask[] {
    // While limits are counted, every unknown task must be read.
    if (this.#gates.concurrency.isCounting) return this.#gates.concurrency.takeUnknown(countMax).map(ensurePending);
    return this.#inherited.splice(0, countMax).filter(({ requirements }) => requirements === undefined);
  }

  /** Applies the spec of a task from `takeUncounted`. */
  learnQueue(task: PendingTask, { spec }: TaskRecords): void {
    const view = this.#cluster.task(task.taskId);
    // Ignore the read if the task has finished meanwhile.
    if (view?.pending !== task) return;
    if (spec?.kind === 'found') this.#specs.apply(task, spec);
    this.#backlog.shares.update(view);
    // It may have lost its worker meanwhile.
    if (view.phase === 'waiting') this.#gates.serial.add(task);
    this.#gates.concurrency.learned(view);
    this.#steps.taskChanged(view);
    // The resources of its worker may be known now.
    this.#workerLoads.get(view.workerId)?.markChanged();
  }

  /** Lists those tasks from `takeUncounted` that may be in a bundle, once their specs are read. Call `learnBundle` for each. */
  listMaybeBundled(tasks: readonly PendingTask[]): readonly AssignedTo[] {
    return tasks.flatMap(({ taskId, requirements }) => {
      const load = this.#workerLoads.get(this.#cluster.task(taskId)?.workerId);
      const policy = load?.record.declared?.[requirements?.handler ?? '']?.batch;
      return load === undefined || policy === undefined ? [] : [{ taskId, workerId: load.worker.workerId }];
    });
  }

  /** Counts an inherited task together with the others of its call. @param assignment undefined if a batch has assigned it */
  learnBundle({ taskId, workerId }: AssignedTo, assignment: Assignment | undefined): void {
    const [view, load] = [this.#cluster.task(taskId), this.#workerLoads.get(workerId)];
    const { bundle } = assignment ?? this.#cluster.batches.of([taskId])[0] ?? {};
    if (bundle === undefined || load === undefined || view?.phase !== 'assigned' || view.workerId !== workerId) return;
    const task = ensurePending(view);
    if (task.bundle !== undefined) return;
    const known = this.#inheritedBundles.get(bundle.id);
    const isRunning = known !== undefined && this.#cluster.task(known.carrier)?.pending?.bundle === known;
    if (isRunning) known.add(taskId);
    task.bundle = isRunning ? known : new RunningBundle(taskId, load);
    this.#inheritedBundles.set(bundle.id, task.bundle);
    this.#backlog.updateUsage(view);
    load.markChanged();
  }

  /** Takes the hashes of the debounce keys whose records must be read to learn which uncounted tasks can hold them. */
  takeUnreadKeys(countMax: number): readonly string[] {
    return this.#gates.concurrency.takeUnreadKeys(countMax);
  }

  /** Applies the record of a key from `takeUnreadKeys`. */
  learnKey(hash: string, record: RecordResult<UniqueRecord>): void {
    this.#gates.concurrency.learnKey(hash, record);
  }

  /** Applies a spec that was read again. It may have been written while the task was assigned. */
  learnDeadlines({ pending }: TaskView, spec: TaskSpec): void {
    if (pending !== undefined) this.#deadlines.learn(pending, spec);
  }

  /** Applies the spec of a cancelled task, which shows whether it is a workflow that must still clean up. */
  learnCancelled(task: PendingTask, { spec }: TaskRecords): void {
    if (spec?.kind === 'found' && this.#cluster.task(task.taskId)?.pending === task) this.#specs.learn(task, spec);
  }

  /** Adds the next slice of preloaded tasks to the backlog. Returns whether more are left. */
  adoptPreloaded(): boolean {
    this.#adoptAll(this.#preloaded.takeSlice(this.#clock.now));
    return this.#preloaded.count > 0;
  }

  /** Adds the preloaded tasks that share a key with a task that was read. */
  adoptRequested(): void {
    this.#adoptAll(this.#preloaded.takeRequested());
  }

  #adoptAll(tasks: readonly PreloadedTask[]): void {
    for (const { view, spec, retry } of tasks) {
      const task = ensurePending(view);
      if (task.retryUnread) task.inheritRetry();
      if (!task.isUntried || this.#declarations.findLacking(spec) === undefined) this.#specs.learn(task, spec);
      this.#waiting.update(view);
      // A locked task has its retry record read once it is unlocked.
      if (retry !== undefined && task.stage === 'unread') {
        this.#backlog.beginReading(task);
        this.#applyRetry(task, retry, NONE);
      }
      this.#waiting.checkDeadlines(task);
      if (view.retried) this.#backlog.updateUsage(view);
    }
  }
}
