import { unreachable } from '@reeve/base';
import type {
  KeyLimits,
  NewTask,
  RecordResult,
  Refusal,
  RetryRecord,
  TaskId,
  TaskRequirements,
  TaskSpec,
  WorkerRecord,
} from '@reeve/tasks';
import { hasSerialKey } from '@reeve/tasks';
import { PendingTask, type StoredSpec } from './backlog/pending-task.ts';
import { TaskBacklog } from './backlog/task-backlog.ts';
import type { ClusterState, ClusterStateListener } from './cluster/cluster-state.ts';
import { isCancelled, type Phase, type TaskView } from './cluster/task-view.ts';
import type { WorkerView } from './cluster/worker-view.ts';
import { ConcurrencyCounts, type QueueLimits } from './placement/concurrency-counts.ts';
import { type Plan, type PlanLimits, plan } from './placement/placement.ts';
import type { WorkerLoad } from './placement/worker-load.ts';
import { type HeldBack, WorkerLoads } from './placement/worker-loads.ts';
import type { Repair } from './repair.ts';
import { FinishedTasks } from './retention/finished-tasks.ts';
import { backlogsOf, type QueueBacklog } from './statistics/queue-backlog.ts';
import { type QueueSurvey, surveyQueues } from './statistics/queue-survey.ts';
import { QueueTally } from './statistics/queue-tally.ts';

export type { QueueBacklog, Repair };

/** What reading one waiting task gave: only what was asked for. */
export interface TaskRecords {
  readonly spec?: RecordResult<TaskSpec>;
  readonly retry?: RecordResult<RetryRecord>;
}

/** How many tasks stand where. */
export interface SchedulerCounts {
  readonly unread: number;
  readonly ready: number;
  /** Of the ready ones, those that some worker serves. */
  readonly served: number;
  readonly finished: number;
}

/**
 * What the primary knows and has under way: the tasks that wait, the load of workers, what is to be put right, and the
 * finished tasks. Lives as long as one term of a primary; built from the cluster state, and follows its changes.
 */
export class SchedulerState implements ClusterStateListener {
  readonly #cluster: ClusterState;
  readonly #backlog: TaskBacklog;
  readonly #workerLoads: WorkerLoads;
  readonly #taskLoads = new ConcurrencyCounts();
  /** Finished tasks, for retention. */
  readonly finishedTasks = new FinishedTasks((taskId) => this.#cluster.task(taskId));
  /** Views that may need a chore; looked at when chores are taken. */
  readonly #care = new Set<TaskView>();
  /** Views whose chore did not settle the matter: `sweep` looks at them again. */
  readonly #later = new Set<TaskView>();
  /** How many operations of the primary have locked each task; see `lock`. */
  readonly #locks = new Map<TaskId, number>();
  /** Views that may need a repair once they are unlocked. */
  readonly #blocked = new Set<TaskView>();
  /** Assigned tasks whose worker was told of the wish to cancel. */
  readonly #relayed = new Set<TaskView>();
  /** Living workers whose record is to be read. */
  readonly #newcomers = new Set<WorkerView>();
  readonly #twice: TaskId[] = [];
  /** Assigned by an earlier primary: their queues are still to be read. */
  #inherited: PendingTask[] = [];
  /** Tasks that were submitted while this primary led, once they are read. */
  readonly submitted = new QueueTally();
  /** What this primary itself submits at the moment. */
  readonly #submitting = new Map<TaskId, TaskSpec>();
  #arrivals = 0;
  #now: number;
  #room: Plan['room'] = 'none';

  constructor(cluster: ClusterState, now: number) {
    this.#cluster = cluster;
    this.#now = now;
    this.#backlog = new TaskBacklog((readyQueue) => this.#workerLoads.admit(readyQueue));
    this.#workerLoads = new WorkerLoads(() => this.#backlog.readyQueues());
    for (const worker of cluster.workers.values()) if (worker.alive) this.#newcomers.add(worker);
    for (const view of cluster.tasks()) this.#adopt(view);
    cluster.listener = this;
  }

  /** How many tasks wait, as far as they are known to suit a worker or not. */
  get counts(): SchedulerCounts {
    let ready = 0;
    let served = 0;
    for (const readyQueue of this.#backlog.readyQueues()) {
      ready += readyQueue.ready;
      if (readyQueue.workers.length > 0) served += readyQueue.ready;
    }
    return { unread: this.#backlog.unread, ready, served, finished: this.finishedTasks.count };
  }

  /** How many tasks wait or run. */
  get unfinished(): number {
    let count = this.#backlog.unread;
    for (const { ready, delayed, parked } of this.#backlog.readyQueues()) count += ready + delayed + parked;
    for (const { worker } of this.#workerLoads.all()) count += worker.tasks.size;
    return count;
  }

  /** What waits in each queue that has tasks or is served by a worker. */
  get queues(): readonly QueueBacklog[] {
    return backlogsOf(this.#workerLoads.all(), this.#backlog.readyQueues());
  }

  /** How it stands with each queue, in detail. Looks at every ready task. */
  survey(): readonly QueueSurvey[] {
    return surveyQueues({
      readyQueues: this.#backlog.readyQueues(),
      loads: [...this.#workerLoads.all()],
      pendingOf: (taskId) => this.#cluster.task(taskId)?.pending,
      rooms: this.#taskLoads.rooms(),
      isPaused: (queue) => this.#taskLoads.isPaused(queue),
    });
  }

  /** How many tasks could start if there were a worker for them, of those with requirements that `suits` admits. */
  readyWhere(suits: (requirements: TaskRequirements) => boolean): number {
    let count = 0;
    for (const { requirements, ready, isPaused } of this.#backlog.readyQueues()) {
      if (!isPaused && !this.#taskLoads.isPaused(requirements.queue) && suits(requirements)) count += ready;
    }
    return count;
  }

  /** When a delayed task becomes due next, milliseconds since the epoch. */
  get dueAt(): number | undefined {
    return this.#backlog.dueAt;
  }

  get workerLoads(): Iterable<WorkerLoad> {
    return this.#workerLoads.all();
  }

  /** Decides who runs what; see `plan`. */
  plan(limits: PlanLimits, now: number): Plan {
    this.#now = now;
    this.#backlog.wake(now);
    for (;;) {
      this.#unpark();
      const input = {
        readyQueues: this.#backlog.readyQueues(),
        workers: this.#workerLoads.all(),
        rooms: this.#taskLoads.rooms(),
        roomOfKey: (key: string) => this.#taskLoads.roomOfKey(key),
        isNext: (task: PendingTask, key: string) => this.#backlog.serialOrder.isNext(task, key),
      };
      const decided = plan(input, limits, now);
      if (this.#taskLoads.isCounting)
        for (const { taskId } of decided.decisions) this.#counted(this.#cluster.task(taskId));
      this.#room = decided.room;
      // A place that a parked task has left may be for another one.
      if (!this.#park(decided.parked) || decided.decisions.length > 0) return decided;
    }
  }

  /** Limits how many tasks of a queue are assigned at the same time; what is assigned already stays. */
  limitQueues(limits: QueueLimits): void {
    this.#taskLoads.limitQueues(limits, this.#cluster.tasks());
  }

  /** Limits how many tasks with the same key are assigned at the same time; what is assigned already stays. */
  limitKeys(limits: KeyLimits): void {
    this.#taskLoads.limitKeys(limits);
  }

  /** Has nobody be given tasks of these handlers; what is assigned already stays. */
  pauseHandlers(handlers: ReadonlySet<string>): void {
    this.#backlog.pauseHandlers(handlers);
  }

  /** Assigned tasks whose specification is to be read, as their queue is not known. */
  takeUncounted(countMax: number): readonly PendingTask[] {
    // Where tasks are counted, all are asked for that are not known.
    if (this.#taskLoads.isCounting) return this.#taskLoads.takeUnknown(countMax).map(pendingTaskOf);
    return this.#inherited.splice(0, countMax).filter(({ requirements }) => requirements === undefined);
  }

  /** What reading an uncounted task gave. */
  learnQueue(task: PendingTask, { spec }: TaskRecords): void {
    const view = this.#cluster.task(task.taskId);
    // Otherwise the task has finished meanwhile, and this is of another time.
    if (view?.pending !== task) return;
    if (spec?.kind === 'found') this.#backlog.learnSpec(task, spec);
    // It may have lost its worker meanwhile.
    if (view.phase === 'waiting') this.#backlog.serialOrder.add(task);
    this.#taskLoads.learned(view);
  }

  /** The write of a decision was refused: the task waits again, at least `until`, unless it changed meanwhile. */
  release(taskId: TaskId, { part }: Refusal, until: number): void {
    const view = this.#cluster.task(taskId);
    const task = view?.pending;
    if (view === undefined || task?.stage !== 'reserved') return;
    task.unreserve();
    // The mark was gone, and that another took its place would have been seen before: some worker was given it.
    if (part > 0) task.unstarted = undefined;
    this.#backlog.leave(task);
    // A delay would let later tasks of a serial key pass.
    if (!hasSerialKey(task)) task.notBefore = Math.max(task.notBefore, until);
    if (task.spec === 'outdated') this.#readAnew(view);
    else if (view.phase === 'waiting') this.#waits(view);
    // Somebody may have wished it cancelled meanwhile.
    this.#consider(view);
    this.#counted(view);
  }

  /** This primary is about to submit these tasks: they need not be read. Call `endSubmit` when they are written, or not. */
  beginSubmit(tasks: readonly NewTask[]): void {
    // The order of serial tasks depends on the zxid, which only a read tells.
    for (const { taskId, spec } of tasks) if (!hasSerialKey(spec)) this.#submitting.set(taskId, spec);
  }

  /** The write is over, and its events were taken. */
  endSubmit(tasks: readonly NewTask[]): void {
    for (const { taskId } of tasks) this.#submitting.delete(taskId);
  }

  /**
   * The tasks to be read next, oldest first. Nobody needs more while `lookahead` tasks that some worker serves are
   * ready, unless workers have room that none of these suits.
   */
  takeUnread(countMax: number, lookahead: number): readonly PendingTask[] {
    if (this.#backlog.unread === 0) return NONE;
    if (this.#room === 'none' && !this.#backlog.serialOrder.awaitsReads && this.#isEnough(lookahead)) return NONE;
    return this.#backlog.takeUnread(countMax);
  }

  /** What reading a task gave. A task that cannot be read stays away; says whether that is for good. */
  learnTask(task: PendingTask, found: TaskRecords): 'learned' | 'set aside' {
    // Whatever happened to the task meanwhile has ended its stage of being read.
    if (task.stage !== 'reading') return 'learned';
    const { spec, retry } = found;
    if (spec?.kind === 'unreadable' || retry?.kind === 'unreadable') {
      this.#backlog.leave(task);
      return 'set aside';
    }
    if (spec?.kind === 'found') this.#learnSpec(task, spec);
    if (retry !== undefined) task.learnRetry(retry.kind === 'found' ? retry.value : undefined);
    this.#backlog.enter(task, this.#now);
    return 'learned';
  }

  #learnSpec(task: PendingTask, spec: StoredSpec): void {
    this.#backlog.learnSpec(task, spec);
    if (task.arrival === 'to_count') {
      task.arrival = 'earlier';
      this.submitted.add(spec.value.queue);
    }
    if (task.keys.length > 0) this.#taskLoads.keysSeen(this.#cluster.tasks());
  }

  /** Living workers whose record is to be read now. */
  takeNewcomers(): readonly WorkerView[] {
    if (this.#newcomers.size === 0) return NONE;
    const taken = [...this.#newcomers];
    this.#newcomers.clear();
    return taken;
  }

  /** What a worker says of itself; says whether it is new to this term. */
  learnWorker(worker: WorkerView, record: WorkerRecord): 'new' | 'known' {
    const isKnown = this.#workerLoads.get(worker.workerId) !== undefined;
    if (worker.alive) this.#workerLoads.learn(worker, record);
    return isKnown ? 'known' : 'new';
  }

  /** Has some workers take nothing new, whatever they say of themselves; they finish what they have. */
  holdBack(isHeldBack: HeldBack): void {
    this.#workerLoads.isHeldBack = isHeldBack;
    for (const worker of this.#cluster.workers.values()) if (worker.alive) this.#newcomers.add(worker);
  }

  /**
   * Keeps tasks from being assigned or repaired until `unlock`. Clients may retry, delete or resubmit a task while an
   * operation of the primary is in flight; the lock ensures that the operation cannot hit a new attempt.
   */
  lock(taskIds: readonly TaskId[]): void {
    for (const taskId of taskIds) this.#locks.set(taskId, (this.#locks.get(taskId) ?? 0) + 1);
  }

  unlock(taskIds: readonly TaskId[]): void {
    for (const taskId of taskIds) {
      const locks = (this.#locks.get(taskId) ?? 1) - 1;
      if (locks > 0) this.#locks.set(taskId, locks);
      else this.#locks.delete(taskId);
      const view = this.#cluster.task(taskId);
      if (view?.phase === 'waiting') this.#waits(view);
    }
    for (const view of this.#blocked) this.#care.add(view);
    this.#blocked.clear();
  }

  /** At most `countMax` repairs. Their tasks are locked until `done` is called. */
  takeChores(countMax: number): readonly Repair[] {
    if (this.#care.size === 0) return NONE;
    const repairs: Repair[] = [];
    for (const view of this.#care) {
      if (repairs.length >= countMax) break;
      this.#care.delete(view);
      const repair = this.#choreOf(view);
      if (repair === undefined) continue;
      if (this.#locks.has(view.taskId)) this.#blocked.add(view);
      else repairs.push(repair);
    }
    this.lock(repairs.map(({ view }) => view.taskId));
    return repairs;
  }

  /** A repair was carried out, or was refused because the task had changed. */
  done({ kind, view }: Repair): void {
    // A task that is still in a batch has no assignment that could carry the cancellation.
    const isRelayed =
      kind === 'relay_cancel' && view.phase === 'assigned' && this.#cluster.batches.of([view.taskId]).length === 0;
    if (isRelayed) this.#relayed.add(view);
    else if (this.#needsCare(view)) this.#later.add(view);
    this.unlock([view.taskId]);
  }

  /** Takes the spec of a cancelled task, which tells whether it is a workflow that must still clean up. */
  learnCancelled(task: PendingTask, { spec }: TaskRecords): void {
    if (spec?.kind === 'found' && this.#cluster.task(task.taskId)?.pending === task) this.#learnSpec(task, spec);
  }

  /** Looks again at all that might have been overlooked: level-triggered, whatever events there were. */
  sweep(): void {
    for (const worker of this.#cluster.workers.values()) {
      for (const taskId of worker.tasks) this.#lookAgain(this.#cluster.task(taskId));
    }
    for (const view of this.#later) this.#lookAgain(view);
    this.#later.clear();
    // Whoever was let in for a free place may have been cancelled since, or wait for a worker that is busy.
    if (this.#room === 'left') this.#taskLoads.freeAll();
  }

  /** Folders that dead workers left behind, empty. */
  emptyFolders(): readonly string[] {
    const dead = [...this.#cluster.workers.values()].filter((worker) => !worker.alive && worker.hasFolder);
    return dead.filter((worker) => worker.tasks.size === 0).map((worker) => worker.workerId);
  }

  /** Tasks that were seen with two assignments since the last call: invariant I3 is broken. */
  takeAssignedTwice(): readonly TaskId[] {
    return this.#twice.splice(0);
  }

  taskChanged(view: TaskView, before: Phase): void {
    this.#consider(view);
    this.#moved(view, before);
    this.#counted(view);
  }

  #moved(view: TaskView, before: Phase): void {
    const phase = view.phase;
    if (before === 'finished' && phase !== 'finished') this.finishedTasks.remove(view);
    if (phase === 'finished' || phase === 'absent') this.finishedTasks.release(view);
    switch (phase) {
      case 'waiting':
        if (before === 'absent') this.#arrived(pendingTaskOf(view));
        if (before === 'assigned' && view.pending?.spec === 'outdated') return this.#readAnew(view);
        return this.#waits(view);
      case 'assigned':
        return this.#isAssigned(view);
      case 'finished':
        return before === 'finished' ? undefined : this.#hasFinished(view, before);
      case 'absent':
        return this.#forget(view);
      default:
        return unreachable(phase);
    }
  }

  /** It was put into another queue or is to start at once, perhaps while it was given to a worker: that has it then. */
  specWritten(view: TaskView): void {
    const task = view.pending;
    if (task === undefined) return;
    if (view.phase === 'assigned' || task.stage === 'reserved') task.spec = 'outdated';
    else if (view.phase === 'waiting') this.#readAnew(view);
  }

  #readAnew(view: TaskView): void {
    const { arrival = 'earlier', arrivedAs = 0 } = view.pending ?? {};
    this.#forget(view);
    Object.assign(pendingTaskOf(view), { arrival, arrivedAs });
    this.#waits(view);
  }

  retryWritten(view: TaskView): void {
    view.pending?.retryWritten();
  }

  workerChanged(worker: WorkerView, what: 'came' | 'written' | 'went' | 'folder'): void {
    if (what === 'folder') return;
    if (what !== 'went') {
      this.#newcomers.add(worker);
      return;
    }
    this.#newcomers.delete(worker);
    this.#workerLoads.remove(worker.workerId);
    for (const taskId of worker.tasks) this.#consider(this.#cluster.task(taskId));
  }

  assignedTwice(view: TaskView): void {
    this.#twice.push(view.taskId);
  }

  #counted(view: TaskView | undefined): void {
    if (view !== undefined) this.#taskLoads.update(view);
  }

  /** Puts tasks aside whose keys are full; says whether that may let others start. */
  #park(parked: Plan['parked']): boolean {
    let isFreeing = false;
    for (const { task, key } of parked) {
      this.#backlog.park(task, key);
      for (const other of task.keys) {
        if (other === key) continue;
        this.#taskLoads.free(other);
        isFreeing = true;
      }
    }
    return isFreeing;
  }

  /** Lets tasks take part again for which a place may be free. */
  #unpark(): void {
    const freed = this.#taskLoads.takeFreed();
    const isHeld = (queue: string) => this.#taskLoads.isHeld(queue);
    for (const key of freed === 'all' ? this.#backlog.parkedKeys : freed) {
      this.#backlog.unpark(key, { countMax: this.#taskLoads.roomOfKey(key), isHeld, now: this.#now });
    }
    this.#backlog.unparkSerial((key) => this.#taskLoads.roomOfKey(key) > 0, this.#now);
  }

  #isEnough(lookahead: number): boolean {
    const { ready, served } = this.counts;
    return (this.#workerLoads.isEmpty ? ready : served) >= lookahead;
  }

  /** Takes a task as it is found when the term begins. */
  #adopt(view: TaskView): void {
    view.pending = undefined;
    this.#consider(view);
    if (view.phase === 'finished') this.finishedTasks.find(view, this.#now);
    if (view.phase === 'waiting') this.#waits(view);
    if (view.phase === 'assigned') this.#inherited.push(pendingTaskOf(view));
  }

  #arrived(task: PendingTask): void {
    this.#arrivals += 1;
    task.arrival = 'to_count';
    task.arrivedAs = this.#arrivals;
  }

  /** Puts a waiting task where its current state says, whichever change led here. */
  #waits(view: TaskView): void {
    const task = pendingTaskOf(view);
    const own = this.#submitting.get(view.taskId);
    if (own !== undefined) this.#learnSpec(task, { value: own, czxid: 0 });
    if (task.stage === 'reserved') return;
    if (isCancelled(view)) return this.#backlog.leave(task);
    if (task.stage !== 'away' && task.stage !== 'locked') return;
    if (this.#locks.has(view.taskId)) this.#backlog.lock(task);
    else this.#backlog.enter(task, this.#now);
  }

  #isAssigned(view: TaskView): void {
    const task = view.pending;
    if (task === undefined) return;
    task.unstarted = undefined;
    task.unreserve();
    this.#backlog.leave(task);
  }

  #hasFinished(view: TaskView, before: Phase): void {
    const load = before === 'assigned' ? this.#workerLoads.get(view.workerId) : undefined;
    if (load !== undefined) load.ended += 1;
    this.finishedTasks.add(view, this.#now);
    this.#forget(view);
  }

  #forget(view: TaskView): void {
    const task = view.pending;
    if (task === undefined) return;
    task.unreserve();
    this.#backlog.forget(task);
    view.pending = undefined;
  }

  /** Marks a task that may need a chore. Cheap: called at every change of every task. */
  #consider(view: TaskView | undefined): void {
    if (view === undefined) return;
    if (this.#relayed.size > 0 && view.phase !== 'assigned') this.#relayed.delete(view);
    if (this.#needsCare(view)) this.#care.add(view);
  }

  #lookAgain(view: TaskView | undefined): void {
    if (view !== undefined && this.#choreOf(view) !== undefined) this.#care.add(view);
  }

  /** Cheap and generous; an assignment that outlives its task by the events of one write is left to `sweep`. */
  #needsCare(view: TaskView): boolean {
    if (view.cancelWanted) return true;
    if (view.finished) return view.retried || view.saved;
    if (view.workerId === undefined) return (view.retried || view.saved) && !view.asked;
    return this.#cluster.workers.get(view.workerId)?.alive !== true;
  }

  #choreOf(view: TaskView): Repair | undefined {
    const { phase, workerId } = view;
    switch (phase) {
      case 'waiting':
        return isCancelled(view) && view.pending?.stage !== 'reserved' ? { kind: 'end_waiting', view } : undefined;
      case 'assigned':
        return workerId === undefined ? undefined : this.#choreOfAssigned(view, workerId);
      case 'finished':
      case 'absent':
        return view.cancelWanted || view.retried || view.saved || workerId !== undefined
          ? { kind: 'tidy', view }
          : undefined;
      default:
        return unreachable(phase);
    }
  }

  #choreOfAssigned(view: TaskView, workerId: string): Repair | undefined {
    const worker = this.#cluster.workers.get(workerId);
    if (worker?.alive !== true) return { kind: 'move', view, workerId, place: worker?.place };
    return view.cancelWanted && !this.#relayed.has(view) ? { kind: 'relay_cancel', view, workerId } : undefined;
  }
}

const NONE: readonly never[] = [];

function pendingTaskOf(view: TaskView): PendingTask {
  if (view.pending !== undefined) return view.pending;
  const task = new PendingTask(view.taskId);
  if (view.retried) task.retryWritten();
  view.pending = task;
  return task;
}
