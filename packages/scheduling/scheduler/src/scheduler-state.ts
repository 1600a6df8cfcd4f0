import { unreachable } from '@reeve/base';
import type { GrantedLane, KeyLimits, Refusal, TaskId } from '@reeve/tasks';
import { GrantedTasks } from './backlog/granted-tasks.ts';
import { HandlerDeclarations } from './backlog/handler-declarations.ts';
import { KeptRecords } from './backlog/kept-records.ts';
import { ReadyQueues } from './backlog/ready-queues.ts';
import { TaskBacklog } from './backlog/task-backlog.ts';
import { TaskReads } from './backlog/task-reads.ts';
import { TaskSpecs } from './backlog/task-specs.ts';
import { WaitingTasks } from './backlog/waiting-tasks.ts';
import { ensurePending, listAdoptedTasks } from './cluster/adopted-tasks.ts';
import type { ClusterState, ClusterStateListener } from './cluster/cluster-state.ts';
import type { Phase, TaskView } from './cluster/task-view.ts';
import type { WorkerView } from './cluster/worker-view.ts';
import { Deadlines } from './deadlines.ts';
import { TaskLoader } from './delay-index/task-loader.ts';
import { Cancellations } from './durable/cancellations.ts';
import { FamilyRequests } from './durable/family-requests.ts';
import type { FairShares } from './fairness/fair-shares.ts';
import type { BreakerGate } from './gates/breaker-gate.ts';
import type { QueueLimits } from './gates/concurrency-gate.ts';
import { Gates } from './gates/gates.ts';
import type { RateGate } from './gates/rate-gate.ts';
import { PendingRepairs } from './pending-repairs.ts';
import { LastStarts } from './placement/last-starts.ts';
import { type Plan, type PlanLimits, plan } from './placement/placement.ts';
import { ResourceLedger } from './placement/resource-plan.ts';
import { SlotGrants } from './placement/slot-grants.ts';
import type { WorkerLoad } from './placement/worker-load.ts';
import { WorkerLoads } from './placement/worker-loads.ts';
import { WorkerRoster } from './placement/worker-roster.ts';
import type { Repair } from './repair.ts';
import { ExpiringTasks } from './retention/expiring-tasks.ts';
import { FinishedTasks } from './retention/finished-tasks.ts';
import { PreloadedRecords } from './standby/preloaded-records.ts';
import { BacklogStatistics } from './statistics/backlog-statistics.ts';
import { HandlerOutcomes } from './statistics/handler-outcomes.ts';
import { TaskCensus } from './statistics/task-census.ts';
import { LimitedSteps } from './steps/limited-steps.ts';

const SUCCESS = { outcome: 'succeeded' } as const;

/**
 * The primary's in-memory state. It lives for one term, builds its parts from the cluster state, tells them of each change
 * in a fixed order, and makes plans from them.
 */
export class SchedulerState implements ClusterStateListener {
  readonly specs: TaskSpecs;
  readonly reads: TaskReads;
  readonly granted: GrantedTasks;
  readonly records: KeptRecords;
  readonly workers: WorkerRoster;
  readonly statistics: BacklogStatistics;
  readonly resources = new ResourceLedger((taskId) => this.#cluster.task(taskId)?.pending);
  /** Finished tasks, for retention. */
  readonly finishedTasks = new FinishedTasks((taskId) => this.#cluster.task(taskId));
  readonly expiringTasks = new ExpiringTasks((taskId) => this.#cluster.task(taskId));
  readonly census: TaskCensus;
  readonly outcomes: HandlerOutcomes;
  readonly cancellations = new Cancellations({
    find: (taskId) => this.#cluster.task(taskId),
    isOverdue: (view) => this.#deadlines.findMissed(view, this.#clock.now) === 'cancel_overdue',
  });
  readonly requests = new FamilyRequests((taskId) => this.#cluster.task(taskId));
  /** The steps that wait for the limits of their keys, or use them. */
  readonly steps: LimitedSteps;
  readonly #cluster: ClusterState;
  readonly #clock: { now: number };
  readonly #waiting: WaitingTasks;
  readonly #backlog: TaskBacklog;
  readonly #loader: TaskLoader;
  readonly #readyQueues = new ReadyQueues();
  readonly #workerLoads = new WorkerLoads(this.#readyQueues);
  readonly #gates: Gates;
  readonly #grants: SlotGrants;
  readonly #deadlines = new Deadlines();
  readonly #repairs: PendingRepairs;
  readonly #assignedTwice: TaskId[] = [];
  /** Waiting tasks that this master read before this term, and has yet to adopt. */
  readonly #preloaded: PreloadedRecords;
  readonly #declarations = new HandlerDeclarations();
  readonly #lastStarts = new LastStarts();
  /** Whether the last plan reached its bound before it had decided anything. */
  #isPlanUnfinished = false;

  constructor(cluster: ClusterState, now: number, preloaded = new PreloadedRecords()) {
    this.census = new TaskCensus(cluster);
    this.outcomes = new HandlerOutcomes(now);
    this.#cluster = cluster;
    this.#preloaded = preloaded;
    this.records = new KeptRecords(preloaded);
    this.#clock = { now };
    this.#repairs = new PendingRepairs(cluster, (view) => this.#deadlines.findMissed(view, this.#clock.now));
    this.#gates = new Gates({
      now,
      findView: (taskId) => cluster.task(taskId),
      findReadyQueue: (task) => this.#readyQueues.ofTask(task),
      isServed: (task) => this.#readyQueues.ofTask(task)?.isServed === true,
      listAncestors: (taskId) => this.cancellations.listAncestors(taskId),
      mayWaitForParents: (task) => this.#readyQueues.ofTask(task)?.mayWaitForParents === true,
    });
    this.#loader = new TaskLoader(cluster);
    this.#backlog = this.#createBacklog();
    this.steps = new LimitedSteps({
      awake: this.#readyQueues.awake,
      gates: this.#gates,
      shares: this.shares,
      find: (taskId) => cluster.task(taskId),
      findReadyQueue: (task) => this.#readyQueues.ofTask(task),
      onKeys: () => this.#gates.concurrency.keysSeen(listAdoptedTasks(cluster)),
    });
    const { census, outcomes, cancellations, requests, steps, expiringTasks, finishedTasks, resources } = this;
    const shared = {
      cluster,
      clock: this.#clock,
      backlog: this.#backlog,
      gates: this.#gates,
      deadlines: this.#deadlines,
      records: this.records,
      declarations: this.#declarations,
    };
    const [repairs, readyQueues, workerLoads] = [this.#repairs, this.#readyQueues, this.#workerLoads];
    const grants = new SlotGrants({ ...shared, awake: readyQueues.awake, workers: workerLoads });
    this.#grants = grants;
    const specs = new TaskSpecs({ ...shared, grants, preloaded, cancellations, expiringTasks, census });
    const waiting = new WaitingTasks({ ...shared, specs, steps, repairs, cancellations, requests });
    this.specs = specs;
    this.#waiting = waiting;
    this.reads = new TaskReads({
      ...shared,
      readyQueues,
      waiting,
      specs,
      preloaded,
      workerLoads,
      steps,
      census,
      outcomes,
    });
    this.granted = new GrantedTasks({ ...shared, grants, waiting, specs, reads: this.reads, census, outcomes });
    this.workers = new WorkerRoster({
      ...shared,
      loads: workerLoads,
      repairs,
      onDeclared: () => this.#checkDefaults(),
    });
    this.statistics = new BacklogStatistics({
      ...shared,
      readyQueues,
      suspended: waiting.suspended,
      preloaded,
      finishedTasks,
      workers: this.workers,
      workerLoads,
      resources,
      census,
    });
    for (const view of cluster.tasks()) this.#adopt(view);
    cluster.listener = this;
  }

  #checkDefaults(): void {
    for (const view of listAdoptedTasks(this.#cluster)) this.reads.checkDefaults(view);
  }

  #createBacklog(): TaskBacklog {
    const findView = (taskId: TaskId) => this.#cluster.task(taskId);
    return new TaskBacklog({
      readyQueues: this.#readyQueues,
      workers: this.#workerLoads,
      gates: this.#gates,
      findView,
    });
  }

  /** When the next delayed, suspended or rate-limited task or deadline is due, in milliseconds since the epoch. */
  get dueAt(): number | undefined {
    if (this.#isPlanUnfinished) return this.#clock.now;
    const dueAt = Math.min(
      this.#backlog.dueAt ?? Infinity,
      this.#loader.dueAt,
      this.#gates.dueAt,
      this.#waiting.suspended.dueAt ?? Infinity,
      this.steps.dueAt ?? Infinity,
      this.#deadlines.dueAt ?? Infinity,
    );
    return dueAt === Infinity ? undefined : dueAt;
  }

  /** Rate limits and holds. */
  get rates(): RateGate {
    return this.#gates.rates;
  }

  get breakers(): BreakerGate {
    return this.#gates.breakers;
  }

  get shares(): FairShares {
    return this.#backlog.shares;
  }

  get workerLoads(): Iterable<WorkerLoad> {
    return this.#workerLoads.all();
  }

  /** Assigns ready tasks to workers; see `plan`. */
  plan(limits: PlanLimits, now: number): Plan {
    this.#clock.now = now;
    this.reads.adoptRequested();
    this.#loader.load(now);
    this.#waiting.wake(now);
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
      holdBack: this.#waiting.holdBack,
      requestRegroup: this.reads.requestRegroup,
    };
    const decided = plan(input, limits, now);
    this.reads.regroup();
    this.reads.room = decided.room;
    this.#isPlanUnfinished = decided.decisions.length === 0 && awake.size > 0;
    return decided;
  }

  /** Returns the tasks that their submitters may assign; see `SlotGrants.update`. */
  updateGrants(now: number): readonly GrantedLane[] {
    return this.#grants.update(now, () => this.#backlog.unread + this.#preloaded.count > 0 || this.workers.hasUnread);
  }

  /** Sets the queue concurrency limits. Existing assignments are unaffected. */
  limitQueues(limits: QueueLimits): void {
    this.#gates.pauses.pauseQueues(limits);
    this.#gates.concurrency.limitQueues(limits, listAdoptedTasks(this.#cluster));
    this.granted.limitsChanged();
  }

  /** Sets the per-key concurrency limits. Existing assignments are unaffected. */
  limitKeys(limits: KeyLimits): void {
    this.#gates.concurrency.limitKeys(limits);
  }

  /** Sets the paused handlers. Existing assignments are unaffected. */
  pauseHandlers(handlers: ReadonlySet<string>): void {
    this.#gates.pauses.pauseHandlers(handlers);
  }

  /** Handles a rejected assignment; see `WaitingTasks.release`. */
  release(taskId: TaskId, refusal: Refusal, until: number): void {
    this.#gates.breakers.endTrial(taskId, 'unfinished');
    this.#waiting.release(taskId, refusal, until);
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
      if (view?.phase === 'waiting') this.#waiting.update(view);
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
    this.#gates.breakers.sweep();
  }

  /** Returns the tasks seen with two assignments since the last call, which violates invariant I3. */
  takeAssignedTwice(): readonly TaskId[] {
    return this.#assignedTwice.splice(0);
  }

  taskChanged(view: TaskView, before: Phase): void {
    this.#preloaded.delete(view);
    this.census.taskChanged(view, before);
    this.outcomes.taskChanged(view, before, this.#clock.now);
    this.#gates.breakers.taskChanged(view, before);
    this.expiringTasks.taskChanged(view, before);
    this.#repairs.mark(view);
    this.#waiting.suspended.taskChanged(view);
    this.requests.taskChanged(view, before);
    this.#onPhaseChange(view, before);
    this.steps.taskChanged(view);
    this.cancellations.taskChanged(view);
    this.#waiting.releaseSuccessors(view);
    this.#backlog.updateUsage(view);
  }

  /** The task continues like an inherited one whose spec is unread. */
  taskLoaded(view: TaskView, dueAt: number): void {
    ensurePending(view).notBefore = dueAt;
    this.census.specWritten(view);
    this.#waiting.update(view);
  }

  taskEvicted(view: TaskView): void {
    this.taskChanged(view, 'waiting');
  }

  taskSucceeded(view: TaskView): void {
    // The census reads the status of a task whose spec is unread.
    if (view.counter === undefined) return;
    this.outcomes.learnStatus(view, SUCCESS, this.#clock.now);
    if (!this.expiringTasks.needsStatus(view)) this.census.offerSuccess(view);
  }

  #onPhaseChange(view: TaskView, before: Phase): void {
    const phase = view.phase;
    if (before === 'finished' && phase !== 'finished') this.finishedTasks.remove(view);
    if (phase === 'finished' || phase === 'absent') this.finishedTasks.release(view);
    switch (phase) {
      case 'waiting':
        if (before === 'absent') this.#waiting.arrived(ensurePending(view));
        if (before === 'assigned' && view.pending?.spec === 'outdated') return this.#waiting.reread(view);
        return this.#waiting.update(view);
      case 'assigned':
        // The dissolution of a batch locks its tasks. It can assign one that was deleted or retried meanwhile.
        if (before === 'absent' && !this.#repairs.isLocked(view.taskId)) return this.granted.add(view);
        if (before !== 'assigned' && view.pending?.requirements === undefined) this.reads.inherit(view);
        return this.#waiting.assigned(view);
      case 'finished':
        return before === 'finished' ? undefined : this.#onFinished(view, before);
      case 'absent':
        return this.#waiting.forget(view);
      default:
        return unreachable(phase);
    }
  }

  #onFinished(view: TaskView, before: Phase): void {
    if (before === 'assigned' && view.pending?.freesSlot !== false) {
      this.#workerLoads.get(view.workerId)?.countEnded();
      this.shares.countEnded(view.pending, this.#clock.now);
    }
    this.finishedTasks.add(view, this.#clock.now);
    this.#waiting.forget(view);
  }

  /** Handles a task that was moved to another queue, promoted or restarted. If it is being assigned, the assignment stands. */
  specWritten(view: TaskView): void {
    this.finishedTasks.release(view);
    this.#dropPreloaded(view);
    this.census.specWritten(view);
    const task = view.pending;
    if (task === undefined) return;
    if (view.phase === 'assigned' || task.stage === 'reserved') task.spec = 'outdated';
    else if (view.phase === 'waiting') this.#waiting.reread(view);
  }

  retryWritten(view: TaskView): void {
    this.#dropPreloaded(view);
    this.census.retryWritten(view);
    view.pending?.retryWritten();
  }

  /** A repair that has read the old request will fail its version check, so queue another one now. */
  cancelWritten(view: TaskView): void {
    this.#repairs.mark(view);
  }

  signalSent(view: TaskView, name: string): void {
    this.#dropPreloaded(view);
    this.#waiting.suspended.signalSent(view, name);
  }

  /** Has a task read again if it is only preloaded. */
  #dropPreloaded(view: TaskView): void {
    if (this.#preloaded.has(view)) this.taskChanged(view, view.phase);
  }

  workerChanged(worker: WorkerView, what: 'joined' | 'written' | 'left' | 'folder'): void {
    this.workers.changed(worker, what);
  }

  loadChanged({ workerId }: WorkerView): void {
    this.#workerLoads.get(workerId)?.markChanged();
  }

  assignedTwice(view: TaskView): void {
    this.#assignedTwice.push(view.taskId);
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
    if (view.phase === 'finished') this.finishedTasks.find(view, this.#clock.now);
    if (view.phase === 'waiting') this.#waiting.update(view);
    if (view.phase === 'assigned') this.reads.inherit(view);
  }
}
