import { findRetainMs, parseWorkflowName, type TaskId, type TaskSpec } from '@reeve/tasks';
import { TimerHeap } from '../backlog/timer-heap.ts';
import type { Phase, TaskView } from '../cluster/task-view.ts';
import type { CensusRecords } from '../statistics/task-census.ts';

/** The interval between checks of a task that waits for history, or for the census to read its parent. */
const RECHECK_MS = 5_000;

/** What retention needs from a spec. Most tasks have none of it. */
interface Policy extends Pick<TaskSpec, 'retainMs'> {
  /** Until then, submits with its deduplication key join it, and ask for its result. */
  readonly joinedUntil: number;
  readonly isWorkflow: boolean;
}

/** A finished run that has a retention time of its own. */
interface Expiry {
  readonly view: TaskView;
  readonly czxid: number;
  readonly parent: TaskId | undefined;
}

interface TakeOptions {
  readonly countMax: number;
  /** Statuses after this zxid are not archived yet. Undefined without history. */
  readonly archivedZxid: number | undefined;
}

/** Decides when tasks with the option `retain` are deleted. The limits of `FinishedTasks` apply to them as well. */
export class ExpiringTasks {
  readonly #find: (taskId: TaskId) => TaskView | undefined;
  readonly #policies = new Map<TaskView, Policy>();
  readonly #expiries = new Map<TaskView, Expiry>();
  readonly #timers = new TimerHeap<Expiry>((expiry) => this.#expiries.get(expiry.view) === expiry);
  /** Overdue tasks, by the task that may still read their result. */
  readonly #held = new Map<TaskView, Expiry[]>();
  /** The durable tasks that were suspended for a task. One that has joined it by its key is not its parent. */
  readonly #waiters = new WeakMap<TaskView, Set<TaskView>>();

  constructor(find: (taskId: TaskId) => TaskView | undefined) {
    this.#find = find;
  }

  get dueAt(): number | undefined {
    return this.#timers.dueAt;
  }

  learnSpec(view: TaskView, spec: TaskSpec): void {
    const { retainMs, unique, submittedAt, work } = spec;
    // A preloaded spec has no payload, so only the name can tell.
    const isWorkflow = work.kind === 'handler' && parseWorkflowName(work.handler) !== undefined;
    if ((retainMs ?? unique?.forMs) === undefined && !isWorkflow) return;
    const joinedUntil = unique?.forMs === undefined ? 0 : submittedAt + unique.forMs;
    this.#policies.set(view, { ...(retainMs && { retainMs }), joinedUntil, isWorkflow });
  }

  /** Takes a task's current records. @param keepUntil the earliest time to delete it */
  learn(view: TaskView, { spec, retry, status }: CensusRecords, keepUntil: number): void {
    if (spec?.kind === 'found') this.learnSpec(view, spec.value);
    const wake = retry?.suspended;
    if (wake !== undefined)
      for (const taskId of [wake.anyOf ?? [], wake.allOf ?? []].flat()) this.#addWaiter(taskId, view);
    if (status?.kind !== 'found') return;
    const policy = this.#policies.get(view);
    const retainMs = findRetainMs(policy ?? {}, status.value);
    if (retainMs === undefined) return;
    const expiry = { view, czxid: status.czxid, parent: status.value.parent };
    this.#expiries.set(view, expiry);
    this.#timers.push(expiry, Math.max(status.ctime + retainMs, keepUntil, policy?.joinedUntil ?? 0));
  }

  taskChanged(view: TaskView, before: Phase): void {
    const { phase } = view;
    if (phase === before) return;
    if (before === 'finished') this.#expiries.delete(view);
    if (phase === 'absent') this.#policies.delete(view);
    if (this.#held.size === 0 || isUnfinished(view)) return;
    for (const expiry of this.#held.get(view) ?? []) this.#timers.push(expiry, 0);
    this.#held.delete(view);
  }

  /** Examines up to `countMax` due tasks, and returns those to delete. One that is not deleted comes up again. */
  take(now: number, { countMax, archivedZxid = Infinity }: TakeOptions): readonly TaskView[] {
    const overdue: TaskView[] = [];
    for (let examined = 0; examined < countMax; examined += 1) {
      const expiry = this.#timers.takeDue(now);
      if (expiry === undefined) break;
      const parent = expiry.parent && this.#find(expiry.parent);
      const holder =
        parent && this.#needsChildren(parent) ? parent : [...(this.#waiters.get(expiry.view) ?? [])].find(isUnfinished);
      if (holder !== undefined) {
        if (this.#held.get(holder)?.push(expiry) === undefined) this.#held.set(holder, [expiry]);
        continue;
      }
      this.#timers.push(expiry, now + RECHECK_MS);
      const isParentUnread = parent?.finished === true && parent.counter === undefined;
      if (expiry.czxid <= archivedZxid && !isParentUnread) overdue.push(expiry.view);
    }
    return overdue;
  }

  /** The retry of a durable task or workflow reuses its children. */
  #needsChildren(parent: TaskView): boolean {
    return parent.finished
      ? parent.hasJournal || this.#policies.get(parent)?.isWorkflow === true
      : isUnfinished(parent);
  }

  #addWaiter(taskId: TaskId, waiter: TaskView): void {
    const awaited = this.#find(taskId);
    if (awaited === undefined) return;
    this.#waiters.set(awaited, (this.#waiters.get(awaited) ?? new Set<TaskView>()).add(waiter));
  }
}

function isUnfinished({ phase }: TaskView): boolean {
  return phase === 'waiting' || phase === 'assigned';
}
