import { measureJson, unreachable } from '@reeve/base';
import {
  hasSerialKey,
  type KeyLimits,
  type NewTask,
  type RecordResult,
  type Refusal,
  type RetryRecord,
  type TaskId,
  type TaskRequirements,
  type TaskSpec,
  toTaskProgress,
  type UniqueRecord,
  type WorkerRecord,
} from '@reeve/tasks';
import { PendingTask, type StoredSpec } from './backlog/pending-task.ts';
import type { ReadyQueue } from './backlog/ready-queue.ts';
import { ReadyQueues } from './backlog/ready-queues.ts';
import { Successors } from './backlog/successors.ts';
import { TaskBacklog } from './backlog/task-backlog.ts';
import type { ClusterState, ClusterStateListener } from './cluster/cluster-state.ts';
import { awaitsCancellation, isCancelled, type Phase, type TaskView } from './cluster/task-view.ts';
import type { WorkerView } from './cluster/worker-view.ts';
import { Deadlines } from './deadlines.ts';
import { Cancellations } from './durable/cancellations.ts';
import { FamilyRequests } from './durable/family-requests.ts';
import { SuspendedTasks } from './durable/suspended-tasks.ts';
import type { FairShares } from './fairness/fair-shares.ts';
import type { QueueLimits } from './gates/concurrency-gate.ts';
import { Gates } from './gates/gates.ts';
import type { RateGate } from './gates/rate-gate.ts';
import { PendingRepairs } from './pending-repairs.ts';
import { LastStarts } from './placement/last-starts.ts';
import { type Plan, type PlanLimits, plan } from './placement/placement.ts';
import { ResourceLedger } from './placement/resource-plan.ts';
import type { WorkerLoad } from './placement/worker-load.ts';
import { type HeldBack, WorkerLoads } from './placement/worker-loads.ts';
import type { Repair } from './repair.ts';
import { ExpiringTasks } from './retention/expiring-tasks.ts';
import { FinishedTasks } from './retention/finished-tasks.ts';
import { PreloadedSpecs, type PreloadedTask } from './standby/preloaded-specs.ts';
import { countStartable } from './statistics/count-startable.ts';
import { HandlerOutcomes } from './statistics/handler-outcomes.ts';
import { type QueueBacklog, summarizeBacklogs } from './statistics/queue-backlog.ts';
import { type QueueSurvey, surveyQueues } from './statistics/queue-survey.ts';
import { QueueTally } from './statistics/queue-tally.ts';
import { TaskCensus } from './statistics/task-census.ts';
import { LimitedSteps } from './steps/limited-steps.ts';

export type { QueueBacklog, Repair };

/** The records read for one waiting task. Only the requested ones are present. */
export interface TaskRecords {
  readonly spec?: RecordResult<TaskSpec>;
  readonly retry?: RecordResult<RetryRecord>;
  /** The names of its pending signals, if it is suspended and waits for one. */
  readonly signals?: readonly string[];
}

/** Task counts by stage. */
export interface SchedulerCounts {
  readonly unread: number;
  readonly ready: number;
  readonly parked: number;
  /** Ready tasks that some worker is eligible for. */
  readonly served: number;
  readonly finished: number;
}

/**
 * The primary's in-memory state: waiting tasks, worker loads, pending repairs and finished tasks. It lives for one
 * term, is built from the cluster state, and follows its changes.
 */
export class SchedulerState implements ClusterStateListener {
  readonly #cluster: ClusterState;
  readonly #backlog: TaskBacklog;
  readonly #readyQueues = new ReadyQueues();
  readonly #workerLoads = new WorkerLoads(this.#readyQueues);
  readonly #gates: Gates;
  readonly #successors = new Successors((taskId) => this.#cluster.task(taskId));
  readonly #deadlines = new Deadlines();
  readonly resources = new ResourceLedger((taskId) => this.#cluster.task(taskId)?.pending);
  /** Finished tasks, for retention. */
  readonly finishedTasks = new FinishedTasks((taskId) => this.#cluster.task(taskId));
  readonly expiringTasks = new ExpiringTasks((taskId) => this.#cluster.task(taskId));
  readonly census: TaskCensus;
  readonly outcomes: HandlerOutcomes;
  readonly cancellations = new Cancellations({
    find: (taskId) => this.#cluster.task(taskId),
    isOverdue: (view) => this.#deadlines.findMissed(view, this.#now) === 'cancel_overdue',
  });
  readonly requests = new FamilyRequests((taskId) => this.#cluster.task(taskId));
  readonly #suspended = new SuspendedTasks({
    find: (taskId) => this.#cluster.task(taskId),
    onWake: (view) => this.#onWaiting(view),
  });
  /** The steps that wait for the limits of their keys, or use them. */
  readonly steps: LimitedSteps;
  readonly #repairs: PendingRepairs;
  /** Live workers whose record must be read. */
  readonly #newcomers = new Set<WorkerView>();
  /** Those that were taken for reading, until the next call of `takeNewcomers`. */
  #loading: readonly WorkerView[] = NONE;
  readonly #assignedTwice: TaskId[] = [];
  /** Tasks assigned by an earlier primary, whose queues are unread. */
  #inherited: PendingTask[] = [];
  /** Counts the tasks submitted in this term, once they are read. */
  readonly submitted = new QueueTally();
  /** The specs of tasks that this primary is submitting. */
  readonly #submitting = new Map<TaskId, TaskSpec>();
  /** Waiting tasks that this master read as a standby, and has yet to adopt. */
  readonly #preloaded: PreloadedSpecs;
  #arrivals = 0;
  #now: number;
  readonly #lastStarts = new LastStarts();
  #room: Plan['room'] = 'none';
  /** Whether the last plan reached its bound before it had decided anything. */
  #isPlanUnfinished = false;

  constructor(cluster: ClusterState, now: number, preloaded = new PreloadedSpecs()) {
    this.census = new TaskCensus(cluster.tasks());
    this.outcomes = new HandlerOutcomes(now);
    this.#cluster = cluster;
    this.#preloaded = preloaded;
    this.#now = now;
    this.#repairs = new PendingRepairs(cluster, (view) => this.#deadlines.findMissed(view, this.#now));
    this.#gates = new Gates({
      now,
      findView: (taskId) => cluster.task(taskId),
      isServed: (task) => this.#readyQueues.ofTask(task)?.isServed === true,
      listAncestors: (taskId) => this.cancellations.listAncestors(taskId),
      mayWaitForParents: (task) => this.#readyQueues.ofTask(task)?.mayWaitForParents === true,
    });
    this.#backlog = new TaskBacklog(this.#readyQueues, this.#workerLoads, this.#gates);
    this.steps = new LimitedSteps({
      awake: this.#readyQueues.awake,
      gates: this.#gates,
      shares: this.shares,
      find: (taskId) => cluster.task(taskId),
      findReadyQueue: (task) => this.#readyQueues.ofTask(task),
      onKeys: () => this.#gates.concurrency.keysSeen(this.#adoptedTasks()),
    });
    for (const worker of cluster.workers.values()) if (worker.alive) this.#newcomers.add(worker);
    for (const view of cluster.tasks()) this.#adopt(view);
    cluster.listener = this;
  }

  get counts(): SchedulerCounts {
    const { ready, parked, served } = this.#readyQueues.totals;
    const unread = this.#backlog.unread + this.#preloaded.count;
    return { unread, ready, parked, served, finished: this.finishedTasks.count };
  }

  /** Number of waiting and running tasks. */
  get unfinished(): number {
    const { unread, ready, parked } = this.counts;
    let count = unread + ready + parked + this.#readyQueues.totals.delayed + this.#suspended.count;
    for (const { worker } of this.#workerLoads.all()) count += worker.tasks.size;
    return count;
  }

  /** The backlog of each queue that has tasks or workers. */
  get queues(): readonly QueueBacklog[] {
    return summarizeBacklogs(this.#workerLoads.all(), this.#readyQueues.all());
  }

  /** Counts the ready, delayed and parked tasks of one queue. */
  countWaiting(queue: string): number {
    let count = 0;
    for (const { ready, delayed, parked } of this.#readyQueues.ofQueue(queue)) count += ready + delayed + parked;
    return count;
  }

  /** Returns detailed statistics per queue. Scans every ready task. */
  survey(): readonly QueueSurvey[] {
    return surveyQueues({
      missingChanges: this.census.listMissingChanges(),
      readyQueues: this.#readyQueues.all(),
      loads: [...this.#workerLoads.all()],
      pendingOf: (taskId) => this.#cluster.task(taskId)?.pending,
      gates: this.#gates,
      hasUnreadWorkers: [...this.#newcomers, ...this.#loading].some(
        ({ workerId, alive }) => alive && this.#workerLoads.get(workerId) === undefined,
      ),
      lacksResources: (readyQueue) => this.resources.isBlocked(readyQueue),
    });
  }

  /** Counts the ready tasks whose requirements pass `suits`, and that no gate holds back. */
  readyWhere(suits: (requirements: TaskRequirements) => boolean): number {
    const isWanted = ({ requirements, ready }: ReadyQueue) => ready > 0 && suits(requirements);
    return countStartable(this.#gates, [...this.#readyQueues.all()].filter(isWanted));
  }

  /** When the next delayed, suspended or rate-limited task or deadline is due, in milliseconds since the epoch. */
  get dueAt(): number | undefined {
    if (this.#isPlanUnfinished) return this.#now;
    const dueAt = Math.min(
      this.#backlog.dueAt ?? Infinity,
      this.#gates.dueAt,
      this.#suspended.dueAt ?? Infinity,
      this.steps.dueAt ?? Infinity,
      this.#deadlines.dueAt ?? Infinity,
    );
    return dueAt === Infinity ? undefined : dueAt;
  }

  /** Rate limits and holds. */
  get rates(): RateGate {
    return this.#gates.rates;
  }

  get shares(): FairShares {
    return this.#backlog.shares;
  }

  get workerLoads(): Iterable<WorkerLoad> {
    return this.#workerLoads.all();
  }

  /** Assigns ready tasks to workers; see `plan`. */
  plan(limits: PlanLimits, now: number): Plan {
    this.#now = now;
    this.#adoptAll(this.#preloaded.takeRequested());
    this.#suspended.wakeDue(now);
    for (const taskId of this.steps.takeWoken()) this.#suspended.wake(this.#cluster.task(taskId)?.pending);
    this.#backlog.wake(now);
    for (let task = this.#deadlines.takeDue(now); task !== undefined; task = this.#deadlines.takeDue(now))
      this.#checkDeadlines(task);
    for (const view of this.cancellations.takeReleased()) this.#onWaiting(view);
    for (const view of this.requests.takeReleased()) this.#onWaiting(view);
    const { shares, resources } = this;
    const { awake } = this.#readyQueues;
    const input = {
      awake,
      workers: this.#workerLoads,
      gates: this.#gates,
      shares,
      resources,
      lastStarts: this.#lastStarts,
      steps: this.steps,
      holdBack: this.#holdBack,
    };
    const decided = plan(input, limits, now);
    this.#room = decided.room;
    this.#isPlanUnfinished = decided.decisions.length === 0 && awake.size > 0;
    return decided;
  }

  readonly #holdBack = (task: PendingTask): boolean => {
    if (!this.cancellations.holdBack(task.taskId)) return false;
    this.#backlog.leave(task);
    this.#backlog.lock(task);
    return true;
  };

  /** Sets the queue concurrency limits. Existing assignments are unaffected. */
  limitQueues(limits: QueueLimits): void {
    this.#gates.pauses.pauseQueues(limits);
    this.#gates.concurrency.limitQueues(limits, this.#adoptedTasks());
  }

  /** Sets the per-key concurrency limits. Existing assignments are unaffected. */
  limitKeys(limits: KeyLimits): void {
    this.#gates.concurrency.limitKeys(limits);
  }

  /** Sets the paused handlers. Existing assignments are unaffected. */
  pauseHandlers(handlers: ReadonlySet<string>): void {
    this.#gates.pauses.pauseHandlers(handlers);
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
    if (spec?.kind === 'found') this.#applySpec(task, spec);
    this.shares.update(view);
    // It may have lost its worker meanwhile.
    if (view.phase === 'waiting') this.#gates.serial.add(task);
    this.#gates.concurrency.learned(view);
    this.steps.taskChanged(view);
    // The resources of its worker may be known now.
    this.#workerLoads.get(view.workerId)?.markChanged();
  }

  /** Takes the hashes of the debounce keys whose records must be read to learn which uncounted tasks can hold them. */
  takeUnreadKeys(countMax: number): readonly string[] {
    return this.#gates.concurrency.takeUnreadKeys(countMax);
  }

  /** Applies the record of a key from `takeUnreadKeys`. */
  learnKey(hash: string, record: RecordResult<UniqueRecord>): void {
    this.#gates.concurrency.learnKey(hash, record);
  }

  /** Handles a rejected assignment: the task waits again, at least `until`, unless it has changed meanwhile. */
  release(taskId: TaskId, { part }: Refusal, until: number): void {
    const view = this.#cluster.task(taskId);
    const task = view?.pending;
    if (view === undefined || task?.stage !== 'reserved') return;
    task.unreserve();
    // The write failed on the deduplication key's never-assigned marker. A replacement would have been seen already, so
    // a worker once had the task: do not expect the marker again.
    if (part > 0) task.unstarted = undefined;
    this.#backlog.leave(task);
    // Do not delay a task with a serial key, or later tasks of that key would pass it.
    if (!hasSerialKey(task)) task.notBefore = Math.max(task.notBefore, until);
    if (task.spec === 'outdated') this.#reread(view);
    else if (view.phase === 'waiting') this.#classifyWaiting(view);
    // A cancellation request may have arrived meanwhile.
    this.#repairs.mark(view);
    this.#updateConcurrency(view);
  }

  /** Registers tasks that this primary is about to submit, which saves reading them. Always follow with `endSubmit`. */
  beginSubmit(tasks: readonly NewTask[]): void {
    // The order of serial tasks depends on the zxid, which only a read reveals.
    for (const { taskId, spec } of tasks) if (!hasSerialKey(spec)) this.#submitting.set(taskId, spec);
  }

  /** Call after the write has settled and its events have been applied. */
  endSubmit(tasks: readonly NewTask[]): void {
    for (const { taskId } of tasks) this.#submitting.delete(taskId);
  }

  /**
   * Takes the next tasks to read. New submissions are read at once. Inherited tasks yield to other work while
   * `lookahead` servable tasks are ready, unless workers have capacity that none of them can use.
   */
  takeUnread(countMax: number, lookahead: number): readonly PendingTask[] {
    if (this.#backlog.unread === 0) return NONE;
    const isUrgent = this.#room === 'left' || this.#gates.serial.awaitsReads || !this.#hasEnoughReady(lookahead);
    return this.#backlog.takeUnread(countMax, isUrgent ? 'full' : 'background');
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
    if (retry?.kind === 'found') this.#countRetried(task, retry.value);
    if (retry?.kind === 'found') this.outcomes.learnRetry(task, retry.value, this.#now);
    if (spec?.kind === 'found') this.#learnSpec(task, spec);
    if (retry !== undefined) task.learnRetry(retry.kind === 'found' ? retry.value : undefined);
    const view = retry === undefined ? undefined : this.#cluster.task(task.taskId);
    if (view !== undefined) this.#gates.concurrency.update(view);
    if (view !== undefined && awaitsCancellation(view)) task.notBefore = 0;
    const current = retry?.kind === 'found' && !task.retryUnread ? retry.value : undefined;
    if (view !== undefined && current !== undefined) this.census.offerRetry(view, current, this.#now);
    const suspended = current && toTaskProgress(current).wake;
    if (view !== undefined && !task.retryUnread) this.steps.learnWaits(view, suspended?.steps);
    if (suspended === undefined) this.#enter(task);
    else {
      this.#backlog.leave(task);
      // Whether a step gets an offer depends on the workers that can resume its task.
      if (view !== undefined && suspended.steps !== undefined) this.#backlog.requireResumer(task, view);
      this.#suspended.add(task, suspended, found.signals ?? []);
    }
    this.#checkDeadlines(task);
    return 'learned';
  }

  /**
   * Counts an attempt that ended in a retry towards its worker's rate, because it frees a slot too. Ignores tasks that
   * were handed back or inherited.
   */
  #countRetried(task: PendingTask, { history }: RetryRecord): void {
    const last = history?.at(-1);
    if (task.requirements === undefined || last === undefined || last.attempt <= task.attempts) return;
    this.#workerLoads.get(last.workerId)?.countEnded();
  }

  /** Applies a spec that was read again. It may have been written while the task was assigned. */
  learnDeadlines({ pending }: TaskView, spec: TaskSpec): void {
    if (pending !== undefined) this.#deadlines.learn(pending, spec);
  }

  /** Keeps a task that has missed a deadline from being assigned, and schedules its repair. */
  #checkDeadlines(task: PendingTask): void {
    const view = this.#deadlines.has(task) ? this.#cluster.task(task.taskId) : undefined;
    if (view === undefined || this.#deadlines.findMissed(view, this.#now) === undefined) return;
    if (task.stage !== 'reserved') this.#backlog.leave(task);
    this.#repairs.mark(view);
  }

  #learnSpec(task: PendingTask, spec: StoredSpec): void {
    if (task.isUnreadArrival) this.submitted.add(spec.value.queue);
    this.#applySpec(task, spec);
    if (task.keys.length > 0) this.#gates.concurrency.keysSeen(this.#adoptedTasks());
  }

  #applySpec(task: PendingTask, spec: StoredSpec): void {
    this.#deadlines.learn(task, spec.value);
    this.#backlog.learnSpec(task, spec);
    this.#preloaded.request(task.keys);
    const earlier =
      task.after === undefined || task.after === 'none' ? undefined : this.#cluster.task(task.after)?.pending;
    if (earlier !== undefined) this.#backlog.expedite(earlier);
    this.cancellations.learnSpec(task.taskId, spec.value);
    const view = this.#cluster.task(task.taskId);
    if (view !== undefined) this.expiringTasks.learnSpec(view, spec);
    if (view !== undefined && task.spec !== 'outdated') this.census.offerSpec(view, spec.value, this.#now);
    const { parent } = spec.value;
    if (parent !== undefined) this.shares.markParent(this.#cluster.task(parent)?.pending);
  }

  /** Takes the live workers whose record must be read. Call it again once they have been read. */
  takeNewcomers(): readonly WorkerView[] {
    this.#loading = this.#newcomers.size === 0 ? NONE : [...this.#newcomers];
    if (this.#loading.length > 0) this.#newcomers.clear();
    return this.#loading;
  }

  /** Applies a worker's record. Returns whether the worker is new in this term. */
  learnWorker(worker: WorkerView, record: WorkerRecord): 'new' | 'known' {
    const isKnown = this.#workerLoads.get(worker.workerId) !== undefined;
    if (worker.alive) this.#workerLoads.learn(worker, record);
    if (worker.alive) this.#gates.concurrency.setAwaitingStore(worker.workerId, record.awaitingStore);
    return isKnown ? 'known' : 'new';
  }

  /** Treats the matching workers as draining, regardless of their records. */
  holdBack(isHeldBack: HeldBack): void {
    this.#workerLoads.isHeldBack = isHeldBack;
    for (const worker of this.#cluster.workers.values()) if (worker.alive) this.#newcomers.add(worker);
  }

  /**
   * Keeps tasks from being assigned or repaired until `unlock`. Clients may retry, delete or resubmit a task while an
   * operation of the primary is in flight; the lock ensures that the operation cannot hit a new attempt.
   */
  lock(taskIds: readonly TaskId[]): void {
    this.#repairs.lock(taskIds);
  }

  unlock(taskIds: readonly TaskId[]): void {
    this.#repairs.unlock(taskIds);
    for (const taskId of taskIds) {
      const view = this.#cluster.task(taskId);
      if (view?.phase === 'waiting') this.#onWaiting(view);
    }
  }

  /** At most `countMax` repairs. Their tasks are locked until `done` is called. */
  takeRepairs(countMax: number): readonly Repair[] {
    return this.#repairs.take(countMax);
  }

  /** Call after a repair was carried out, or was rejected because the task had changed. */
  done(repair: Repair): void {
    this.#repairs.done(repair);
    this.unlock([repair.view.taskId]);
  }

  /** Applies the spec of a cancelled task, which shows whether it is a workflow that must still clean up. */
  learnCancelled(task: PendingTask, { spec }: TaskRecords): void {
    if (spec?.kind === 'found' && this.#cluster.task(task.taskId)?.pending === task) this.#learnSpec(task, spec);
  }

  /** Whether a workflow waits for the end of a pause. */
  isPausedWorkflow(taskId: TaskId): boolean {
    const view = this.#cluster.task(taskId);
    const requirements = view?.phase === 'waiting' ? view.pending?.requirements : undefined;
    return requirements?.isWorkflow === true && this.#gates.pauses.isPaused(requirements);
  }

  /** Applies `force` of a task's cancellation request: the task does not run again to clean up. */
  learnForced(taskId: TaskId): void {
    const view = this.#cluster.task(taskId);
    if (view?.cancelRequested !== true || view.isForced) return;
    view.setFlag('isForced', 'there');
    this.taskChanged(view, view.phase);
  }

  /** Rechecks everything that events might have missed. This keeps the scheduler level-triggered. */
  sweep(): void {
    this.#repairs.sweep();
    this.#backlog.sweep();
    this.#workerLoads.sweep();
  }

  /** Returns the dead workers whose assignment folders are empty. */
  emptyFolders(): readonly string[] {
    const dead = [...this.#cluster.workers.values()].filter((worker) => !worker.alive && worker.hasFolder);
    return dead.filter((worker) => worker.tasks.size === 0).map((worker) => worker.workerId);
  }

  /** Returns the tasks seen with two assignments since the last call, which violates invariant I3. */
  takeAssignedTwice(): readonly TaskId[] {
    return this.#assignedTwice.splice(0);
  }

  taskChanged(view: TaskView, before: Phase): void {
    this.#preloaded.delete(view);
    this.census.taskChanged(view, before);
    this.outcomes.taskChanged(view, before, this.#now);
    this.expiringTasks.taskChanged(view, before);
    this.#repairs.mark(view);
    this.#suspended.taskChanged(view);
    this.requests.taskChanged(view, before);
    this.#onPhaseChange(view, before);
    this.steps.taskChanged(view);
    this.cancellations.taskChanged(view);
    for (const successor of this.#successors.takeReleased(view)) this.#onWaiting(successor);
    this.#updateConcurrency(view);
  }

  taskSucceeded(view: TaskView): void {
    this.outcomes.learnStatus(view, SUCCESS, this.#now);
    if (!this.expiringTasks.needsStatus(view)) this.census.offerSuccess(view);
  }

  #onPhaseChange(view: TaskView, before: Phase): void {
    const phase = view.phase;
    if (before === 'finished' && phase !== 'finished') this.finishedTasks.remove(view);
    if (phase === 'finished' || phase === 'absent') this.finishedTasks.release(view);
    switch (phase) {
      case 'waiting':
        if (before === 'absent') this.#arrived(ensurePending(view));
        if (before === 'assigned' && view.pending?.spec === 'outdated') return this.#reread(view);
        return this.#onWaiting(view);
      case 'assigned':
        // The dissolution of a batch can assign a task that was retried meanwhile, and has not been read since.
        if (before !== 'assigned' && view.pending?.requirements === undefined)
          this.#inherited.push(ensurePending(view));
        return this.#onAssigned(view);
      case 'finished':
        return before === 'finished' ? undefined : this.#onFinished(view, before);
      case 'absent':
        return this.#forget(view);
      default:
        return unreachable(phase);
    }
  }

  /** Handles a task that was moved to another queue, promoted or restarted. If it is being assigned, the assignment stands. */
  specWritten(view: TaskView): void {
    this.finishedTasks.release(view);
    if (this.#preloaded.has(view)) this.taskChanged(view, view.phase);
    this.census.specWritten(view);
    const task = view.pending;
    if (task === undefined) return;
    if (view.phase === 'assigned' || task.stage === 'reserved') task.spec = 'outdated';
    else if (view.phase === 'waiting') this.#reread(view);
  }

  #reread(view: TaskView): void {
    const next = newPending(view);
    if (view.pending !== undefined) next.replace(view.pending);
    this.#forget(view);
    view.pending = next;
    this.#onWaiting(view);
  }

  retryWritten(view: TaskView): void {
    this.census.retryWritten(view);
    view.pending?.retryWritten();
  }

  signalSent(view: TaskView, name: string): void {
    this.#suspended.signalSent(view, name);
  }

  workerChanged(worker: WorkerView, what: 'joined' | 'written' | 'left' | 'folder'): void {
    if (what === 'folder') return;
    if (what !== 'left') {
      this.#newcomers.add(worker);
      return;
    }
    this.#newcomers.delete(worker);
    this.#workerLoads.remove(worker.workerId);
    this.#gates.concurrency.setAwaitingStore(worker.workerId);
    for (const taskId of worker.tasks) this.#repairs.mark(this.#cluster.task(taskId));
  }

  loadChanged({ workerId }: WorkerView): void {
    this.#workerLoads.get(workerId)?.markChanged();
  }

  assignedTwice(view: TaskView): void {
    this.#assignedTwice.push(view.taskId);
  }

  #updateConcurrency(view: TaskView | undefined): void {
    if (view === undefined) return;
    this.#gates.concurrency.update(view);
    this.shares.update(view);
  }

  #hasEnoughReady(lookahead: number): boolean {
    const { ready, served } = this.counts;
    return (this.#workerLoads.isEmpty ? ready : served) >= lookahead;
  }

  /** Adds a task that exists at the start of the term. */
  #adopt(view: TaskView): void {
    view.counter = undefined;
    view.pending = undefined;
    // The request may have been replaced while this master missed events.
    view.setFlag('isForced', 'gone');
    this.requests.taskChanged(view, view.phase);
    if (this.#preloaded.has(view)) return;
    this.#repairs.mark(view);
    if (view.phase === 'finished') this.finishedTasks.find(view, this.#now);
    if (view.phase === 'waiting') this.#onWaiting(view);
    if (view.phase === 'assigned') this.#inherited.push(ensurePending(view));
  }

  /** Adds the next slice of preloaded tasks to the backlog. Returns whether more are left. */
  adoptPreloaded(): boolean {
    this.#adoptAll(this.#preloaded.takeSlice());
    return this.#preloaded.count > 0;
  }

  #adoptAll(tasks: readonly PreloadedTask[]): void {
    for (const { view, spec } of tasks) {
      const task = ensurePending(view);
      if (task.retryUnread) task.inheritRetry();
      this.#learnSpec(task, spec);
      this.#onWaiting(view);
      this.#checkDeadlines(task);
      if (view.retried) this.#updateConcurrency(view);
    }
  }

  *#adoptedTasks(): Iterable<TaskView> {
    for (const view of this.#cluster.tasks()) if (view.pending !== undefined || view.phase === 'assigned') yield view;
  }

  #arrived(task: PendingTask): void {
    this.#arrivals += 1;
    task.arrivedAs = this.#arrivals;
  }

  /** A cancelled task that has to clean up does not wait for the end of an earlier backoff or deferral. */
  #onWaiting(view: TaskView): void {
    const task = awaitsCancellation(view) ? view.pending : undefined;
    if (task?.stage === 'delayed') this.#backlog.leave(task);
    if (task?.stage === 'away' || task?.stage === 'locked') task.notBefore = 0;
    this.#classifyWaiting(view);
  }

  /** Queues or removes a waiting task according to its current state, whichever change led here. */
  #classifyWaiting(view: TaskView): void {
    const task = ensurePending(view);
    const own = this.#submitting.get(view.taskId);
    if (own !== undefined) this.#learnSpec(task, { value: own, czxid: 0, bytes: measureJson(own.work) });
    if (task.stage === 'reserved') return;
    if (isCancelled(view) || this.#deadlines.findMissed(view, this.#now)) return this.#backlog.leave(task);
    if (task.stage !== 'away' && task.stage !== 'locked') return;
    if (this.#repairs.isLocked(view.taskId)) this.#backlog.lock(task);
    else this.#enter(task);
  }

  #enter(task: PendingTask): void {
    const view = this.#cluster.task(task.taskId);
    if (view?.hasJournal || view?.hasLinks) this.#backlog.requireResumer(task, view);
    // Hold a task back for its request only once its spec is read. An unread parent holds back its children, which it
    // may be waiting for.
    const isPreparing = view !== undefined && task.requirements !== undefined && this.requests.holdBack(view);
    if (isPreparing || this.#successors.holdBack(task)) this.#backlog.lock(task);
    else this.#backlog.enter(task, this.#now);
  }

  #onAssigned(view: TaskView): void {
    const task = view.pending;
    if (task === undefined) return;
    task.unstarted = undefined;
    task.unreserve();
    this.#backlog.leave(task);
  }

  #onFinished(view: TaskView, before: Phase): void {
    if (before === 'assigned') this.#workerLoads.get(view.workerId)?.countEnded();
    this.finishedTasks.add(view, this.#now);
    this.#forget(view);
  }

  #forget(view: TaskView): void {
    this.steps.forget(view.taskId);
    const task = view.pending;
    if (task === undefined) return;
    task.unreserve();
    this.#suspended.remove(task);
    this.#gates.reservations.remove(task);
    this.#backlog.forget(task);
    this.#deadlines.forget(task);
    view.pending = undefined;
  }
}

const NONE: readonly never[] = [];
const SUCCESS = { outcome: 'succeeded' } as const;

function ensurePending(view: TaskView): PendingTask {
  view.pending ??= newPending(view);
  return view.pending;
}

function newPending(view: TaskView): PendingTask {
  const task = new PendingTask(view.taskId);
  if (view.retried) task.retryWritten();
  return task;
}
