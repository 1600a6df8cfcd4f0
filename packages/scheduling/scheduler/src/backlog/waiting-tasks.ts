import { hasSerialKey, type Refusal, type TaskId } from '@reeve/tasks';
import { ensurePending, newPending } from '../cluster/adopted-tasks.ts';
import type { ClusterState } from '../cluster/cluster-state.ts';
import { awaitsCancellation, isCancelled, type TaskView } from '../cluster/task-view.ts';
import type { Deadlines } from '../deadlines.ts';
import type { Cancellations } from '../durable/cancellations.ts';
import type { FamilyRequests } from '../durable/family-requests.ts';
import { SuspendedTasks } from '../durable/suspended-tasks.ts';
import type { Gates } from '../gates/gates.ts';
import type { PendingRepairs } from '../pending-repairs.ts';
import type { PlanClock } from '../plan-clock.ts';
import type { LimitedSteps } from '../steps/limited-steps.ts';
import type { KeptRecords } from './kept-records.ts';
import type { PendingTask } from './pending-task.ts';
import { Successors } from './successors.ts';
import type { TaskBacklog } from './task-backlog.ts';
import type { TaskSpecs } from './task-specs.ts';

interface WaitingTasksOptions {
  readonly cluster: ClusterState;
  readonly clock: PlanClock;
  readonly backlog: TaskBacklog;
  readonly specs: TaskSpecs;
  readonly records: KeptRecords;
  readonly gates: Gates;
  readonly steps: LimitedSteps;
  readonly deadlines: Deadlines;
  readonly repairs: PendingRepairs;
  readonly cancellations: Cancellations;
  readonly requests: FamilyRequests;
}

/** Decides where each waiting task is: in the backlog, locked, suspended, behind its predecessor, or gone. */
export class WaitingTasks {
  readonly suspended = new SuspendedTasks({
    find: (taskId) => this.#cluster.task(taskId),
    now: () => this.#clock.now,
    onWake: (view) => this.update(view),
  });
  readonly #cluster: ClusterState;
  readonly #clock: PlanClock;
  readonly #backlog: TaskBacklog;
  readonly #specs: TaskSpecs;
  readonly #records: KeptRecords;
  readonly #gates: Gates;
  readonly #steps: LimitedSteps;
  readonly #deadlines: Deadlines;
  readonly #repairs: PendingRepairs;
  readonly #cancellations: Cancellations;
  readonly #requests: FamilyRequests;
  readonly #successors = new Successors((taskId) => this.#cluster.task(taskId));
  #arrivals = 0;

  constructor(options: WaitingTasksOptions) {
    this.#cluster = options.cluster;
    this.#clock = options.clock;
    this.#backlog = options.backlog;
    this.#specs = options.specs;
    this.#records = options.records;
    this.#gates = options.gates;
    this.#steps = options.steps;
    this.#deadlines = options.deadlines;
    this.#repairs = options.repairs;
    this.#cancellations = options.cancellations;
    this.#requests = options.requests;
  }

  /** Moves on the tasks whose wait has ended since the last plan. */
  wake(now: number): void {
    this.suspended.wakeDue(now);
    for (const taskId of this.#steps.takeWoken()) this.suspended.wake(this.#cluster.task(taskId)?.pending);
    this.#backlog.wake(now);
    for (let task = this.#deadlines.takeDue(now); task !== undefined; task = this.#deadlines.takeDue(now))
      this.checkDeadlines(task);
    for (const view of this.#cancellations.takeReleased()) this.update(view);
    for (const view of this.#requests.takeReleased()) this.update(view);
  }

  /** Numbers a task that was submitted in this term. */
  arrived(task: PendingTask): void {
    this.#arrivals += 1;
    task.arrivedAs = this.#arrivals;
  }

  /** Call after any change to a waiting task. A cancelled one that has to clean up skips an earlier backoff or deferral. */
  update(view: TaskView): void {
    const task = awaitsCancellation(view) ? view.pending : undefined;
    if (task?.stage === 'delayed') this.#backlog.leave(task);
    if (task?.stage === 'away' || task?.stage === 'locked') task.notBefore = 0;
    this.#classifyWaiting(view);
  }

  /** Queues or removes a waiting task according to its current state, whichever change led here. */
  #classifyWaiting(view: TaskView): void {
    const task = ensurePending(view);
    this.#specs.learnOwn(task);
    if (task.stage === 'reserved') return;
    if (isCancelled(view) || this.#deadlines.findMissed(view, this.#clock.now)) return this.#backlog.leave(task);
    if (task.stage !== 'away' && task.stage !== 'locked') return;
    if (this.#repairs.isLocked(view.taskId)) this.#backlog.lock(task);
    else this.enter(task);
  }

  /** Moves on the tasks that had to wait for this one. */
  releaseSuccessors(view: TaskView): void {
    for (const successor of this.#successors.takeReleased(view)) this.update(successor);
  }

  /** Adds a task to the backlog, unless it has to wait for a request on its family or for its predecessor. */
  enter(task: PendingTask): void {
    const view = this.#cluster.task(task.taskId);
    if (view?.hasJournal) this.#backlog.requireResumer(task);
    this.#backlog.joinHalf(task);
    // Hold a task back for its request only once its spec is read. An unread parent holds back its children, which it
    // may be waiting for.
    const isPreparing = view !== undefined && task.requirements !== undefined && this.#requests.holdBack(view);
    if (isPreparing || this.#successors.holdBack(task)) this.#backlog.lock(task);
    else this.#backlog.enter(task, this.#clock.now);
  }

  /** Keeps a task that has missed a deadline from being assigned, and schedules its repair. */
  checkDeadlines(task: PendingTask): void {
    const view = this.#deadlines.has(task) ? this.#cluster.task(task.taskId) : undefined;
    if (view === undefined || this.#deadlines.findMissed(view, this.#clock.now) === undefined) return;
    if (task.stage !== 'reserved') this.#backlog.leave(task);
    this.#repairs.mark(view);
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
    if (task.spec === 'outdated') this.reread(view);
    else if (view.phase === 'waiting') this.#classifyWaiting(view);
    // A cancellation request may have arrived meanwhile.
    this.#repairs.mark(view);
    this.#backlog.updateUsage(view);
  }

  /** Locks a ready task that a cancellation may reach. Returns whether it did. */
  readonly holdBack = (task: PendingTask): boolean => {
    if (!this.#cancellations.holdBack(task.taskId)) return false;
    this.#backlog.leave(task);
    this.#backlog.lock(task);
    return true;
  };

  /** Discards what was read of a task, and queues it for reading. */
  reread(view: TaskView): void {
    const next = newPending(view);
    if (view.pending !== undefined) next.replace(view.pending);
    this.forget(view);
    view.pending = next;
    this.update(view);
  }

  assigned(view: TaskView): void {
    const task = view.pending;
    if (task === undefined) return;
    task.unstarted = undefined;
    task.unreserve();
    this.#backlog.leave(task);
  }

  forget(view: TaskView): void {
    this.#steps.forget(view.taskId);
    const task = view.pending;
    if (task === undefined) return;
    task.unreserve();
    this.suspended.remove(task);
    this.#gates.reservations.remove(task);
    this.#backlog.forget(task);
    this.#deadlines.forget(task);
    this.#records.forget(task);
    view.pending = undefined;
  }
}
