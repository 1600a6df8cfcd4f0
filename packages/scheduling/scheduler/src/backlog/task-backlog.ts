import { TimerHeap } from '@reeve/base';
import {
  type BatchPolicy,
  type Bundling,
  needsSpecToBundle,
  type TaskId,
  type TaskRequirements,
  toBundling,
  toRequirements,
} from '@reeve/tasks';
import type { TaskView } from '../cluster/task-view.ts';
import { FairShares } from '../fairness/fair-shares.ts';
import type { Gates } from '../gates/gates.ts';
import type { WorkerLoads } from '../placement/worker-loads.ts';
import { goesFirst, type PendingTask, type Stage, type StoredSpec } from './pending-task.ts';
import type { ReadyQueue } from './ready-queue.ts';
import type { ReadyQueues } from './ready-queues.ts';
import { type ReadPace, UnreadTasks } from './unread-tasks.ts';

const ENTERS_FROM: ReadonlySet<Stage> = new Set(['away', 'locked', 'reading', 'reserved']);

interface TaskBacklogOptions {
  readonly readyQueues: ReadyQueues;
  readonly workers: WorkerLoads;
  readonly gates: Gates;
  readonly findView: (taskId: TaskId) => TaskView | undefined;
}

/** The waiting tasks, ordered for reading, for becoming due and for starting. */
export class TaskBacklog {
  readonly shares = new FairShares();
  readonly #unread = new UnreadTasks();
  readonly #delayed = new TimerHeap<PendingTask>(isDelayedUntil);
  readonly #readyQueues: ReadyQueues;
  readonly #workers: WorkerLoads;
  readonly #gates: Gates;
  readonly #findView: TaskBacklogOptions['findView'];
  /** Ready queues that have lost their last task since the last sweep. */
  readonly #emptied = new Set<ReadyQueue>();

  constructor({ readyQueues, workers, gates, findView }: TaskBacklogOptions) {
    this.#findView = findView;
    this.#readyQueues = readyQueues;
    this.#workers = workers;
    this.#gates = gates;
  }

  /** Number of waiting tasks whose spec or retry record is unread. */
  get unread(): number {
    return this.#unread.count;
  }

  /** When the next delayed task is due, if there is one. */
  get dueAt(): number | undefined {
    return this.#delayed.dueAt;
  }

  /** Adds a waiting task, unless it is in the backlog already. */
  enter(task: PendingTask, now: number): void {
    if (!ENTERS_FROM.has(task.stage)) return;
    if (task.requirements === undefined || task.retryUnread) return this.#enterUnread(task, now);
    const readyQueue = this.#readyQueues.ofTask(task);
    if (task.notBefore <= now) {
      this.#gates.serial.add(task);
      return readyQueue?.add(task);
    }
    task.stage = 'delayed';
    this.#gates.serial.remove(task);
    readyQueue?.count('delayed', 1);
    this.#delayed.push(task, task.notBefore);
  }

  /** Holds back a task that is not in the backlog. It keeps its position in its serial keys. */
  lock(task: PendingTask): void {
    task.stage = 'locked';
    this.#gates.serial.add(task);
  }

  /** Removes a task that no longer waits. */
  leave(task: PendingTask): void {
    if (task.stage === 'unread') this.#unread.drop(task);
    const readyQueue = this.#readyQueues.ofTask(task);
    if (task.stage === 'ready') readyQueue?.drop(task);
    if (task.stage === 'delayed') readyQueue?.count('delayed', -1);
    this.#gates.blocked.remove(task);
    task.stage = 'away';
    this.#gates.serial.remove(task);
  }

  /** Sets the expected size of a task's records. */
  expectTaskBytes(bytes: number): void {
    this.#unread.taskBytes = bytes;
  }

  /** Has a task read next, if it is unread. */
  expedite(task: PendingTask): void {
    this.#unread.expedite(task);
  }

  /** Takes the next tasks to read. They stay in the `reading` stage until `enter` or `leave`. */
  takeUnread(countMax: number, pace: ReadPace): readonly PendingTask[] {
    return this.#unread.take(countMax, pace);
  }

  /** Takes one unread task, like `takeUnread`. */
  beginReading(task: PendingTask): void {
    this.#unread.drop(task);
    task.beginReading();
  }

  /** @param policy that of its batch handler. It needs the whole spec, so a task with a reduced one is read again later. */
  learnSpec(task: PendingTask, spec: StoredSpec, policy?: BatchPolicy): void {
    if (task.requirements !== undefined) return;
    const own = spec.requirements ?? toRequirements(spec.value);
    const bundling = policy && spec.requirements === undefined && toBundling(spec.value, policy, spec.bytes);
    task.learnSpec(spec, this.#addMember(bundling ? { ...own, bundling } : own));
    if (spec.requirements !== undefined || needsSpecToBundle(spec.value))
      (this.#readyQueues.ofTask(task) as ReadyQueue).needsSpecsToBundle = true;
    this.shares.enrol(task, spec.value);
  }

  /** Restricts a task to the workers that can continue its journal. Call it before `enter`. */
  requireResumer(task: PendingTask): void {
    const previous = this.#readyQueues.ofTask(task);
    if (previous === undefined || !ENTERS_FROM.has(task.stage)) return;
    const { requirements } = previous;
    if (requirements.hasJournal || requirements.isWorkflow) return;
    this.#move(task, { ...requirements, hasJournal: true });
  }

  /** Moves a task to the ready queue of its half of a split bundle, or back from there. Call it before `enter`. */
  joinHalf(task: PendingTask): void {
    const { requirements, half } = task;
    if (requirements?.bundling === undefined || requirements.bundling.half?.id === half?.id) return;
    if (!ENTERS_FROM.has(task.stage)) return;
    this.setBundling(task, { ...requirements.bundling, half });
  }

  /** Changes the ready queue of a task that is not in the backlog. */
  setBundling(task: PendingTask, bundling: Bundling): void {
    this.#move(task, { ...(task.requirements as TaskRequirements), bundling });
  }

  #move(task: PendingTask, requirements: TaskRequirements): void {
    const previous = this.#readyQueues.ofTask(task) as ReadyQueue;
    task.requirements = this.#addMember(requirements);
    (this.#readyQueues.ofTask(task) as ReadyQueue).needsSpecsToBundle ||= previous.needsSpecsToBundle;
    this.#removeMember(previous);
  }

  /** Counts a task towards its limits and its tenant's share, or no longer, according to its current state. */
  updateUsage(view: TaskView): void {
    const task = view.pending;
    if (task !== undefined && view.phase !== 'assigned' && task.stage !== 'reserved') this.#leaveBundle(task);
    this.#gates.concurrency.update(view);
    this.shares.update(view);
  }

  /** Moves the delayed tasks that are due to their ready queues. */
  wake(now: number): void {
    const due: PendingTask[] = [];
    for (let task = this.#delayed.takeDue(now); task !== undefined; task = this.#delayed.takeDue(now)) due.push(task);
    // The heap yields tasks with one due time in reverse, and a ready queue takes them in O(1) only in start order.
    for (const task of due.sort((a, b) => (goesFirst(a, b) ? -1 : 1))) {
      const readyQueue = this.#readyQueues.ofTask(task);
      // A task that was delayed twice until the same time has two entries.
      if (readyQueue === undefined || task.stage !== 'delayed') continue;
      readyQueue.count('delayed', -1);
      readyQueue.add(task);
      this.#gates.serial.add(task);
    }
  }

  /** Drops a finished or deleted task. */
  forget(task: PendingTask): void {
    this.#leaveBundle(task);
    this.leave(task);
    const readyQueue = this.#readyQueues.ofTask(task);
    if (readyQueue === undefined) return;
    this.shares.forget(task);
    task.requirements = undefined;
    this.#removeMember(readyQueue);
  }

  #leaveBundle(task: PendingTask): void {
    const carrier = task.leaveBundle();
    const view = carrier && this.#findView(carrier);
    if (view !== undefined) this.updateUsage(view);
  }

  /** Returns the requirements that all members of the ready queue share. */
  #addMember(requirements: TaskRequirements): TaskRequirements {
    const readyQueue = this.#readyQueues.ensure(requirements);
    if (readyQueue.members === 0 && !this.#emptied.has(readyQueue)) this.#workers.addQueue(readyQueue);
    readyQueue.members += 1;
    return readyQueue.requirements;
  }

  #removeMember(readyQueue: ReadyQueue): void {
    readyQueue.members -= 1;
    if (readyQueue.members > 0) return;
    this.#emptied.add(readyQueue);
    this.#gates.blocked.removeQueue(readyQueue);
  }

  /**
   * Drops the ready queues without tasks. Doing so at once would rebuild one for each of a series of single tasks, and V8
   * slows down when the same key keeps entering and leaving a large map.
   */
  sweep(): void {
    for (const readyQueue of this.#emptied) {
      if (readyQueue.members > 0) continue;
      this.#readyQueues.delete(readyQueue);
      this.#workers.removeQueue(readyQueue);
      this.shares.dropIfEmpty(readyQueue.requirements.queue);
    }
    this.#emptied.clear();
  }

  #enterUnread(task: PendingTask, now: number): void {
    this.#unread.add(task);
    if (task.requirements === undefined && task.notBefore > now) this.#gates.serial.addWhenDue(task);
    else this.#gates.serial.add(task);
  }
}

/** False if the task has since left or was delayed again. */
function isDelayedUntil(task: PendingTask, until: number): boolean {
  return task.stage === 'delayed' && task.notBefore === until;
}
