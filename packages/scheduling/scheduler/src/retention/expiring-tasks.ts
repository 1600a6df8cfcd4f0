import { TimerHeap } from '@reeve/base';
import { findNeed, findRetainMs, parseWorkflowName, type TaskId, type TaskSpec } from '@reeve/tasks';
import type { StoredSpec } from '../backlog/pending-task.ts';
import { isUnfinished, type Phase, type TaskView } from '../cluster/task-view.ts';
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
  /** The task that may still read its result, while it is overdue. */
  holder: TaskView | undefined;
  /** When to examine it next. Undefined while it has a holder. */
  dueAt: number | undefined;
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
  readonly #timers = new TimerHeap<Expiry>(
    (expiry, at) => this.#expiries.get(expiry.view) === expiry && expiry.dueAt === at,
  );
  /** Overdue tasks, by the task that may still read their result. */
  readonly #held = new Map<TaskView, Expiry[]>();

  constructor(find: (taskId: TaskId) => TaskView | undefined) {
    this.#find = find;
  }

  get dueAt(): number | undefined {
    return this.#timers.dueAt;
  }

  learnSpec(view: TaskView, { value: spec, ctime = spec.submittedAt }: StoredSpec): void {
    const { retainMs, unique, work } = spec;
    // A preloaded spec has no payload, so only the name can tell.
    const isWorkflow = work.kind === 'handler' && parseWorkflowName(work.handler) !== undefined;
    if ((retainMs ?? unique?.forMs) === undefined && !isWorkflow) return;
    const joinedUntil = unique?.forMs === undefined ? 0 : ctime + unique.forMs;
    this.#policies.set(view, { ...(retainMs && { retainMs }), joinedUntil, isWorkflow });
  }

  /** Whether the task's spec has a retention time, which counts from its status. */
  needsStatus(view: TaskView): boolean {
    return this.#policies.get(view)?.retainMs !== undefined;
  }

  /** Takes a task's current records. @param keepUntil the earliest time to delete it */
  learn(view: TaskView, { spec, status }: CensusRecords, keepUntil: number): void {
    if (spec?.kind === 'found') this.learnSpec(view, spec);
    if (status?.kind !== 'found') return;
    const policy = this.#policies.get(view);
    const retainMs = findRetainMs(policy ?? {}, status.value);
    if (retainMs === undefined) return;
    const expiry = { view, czxid: status.czxid, parent: status.value.parent, holder: undefined, dueAt: undefined };
    this.#expiries.set(view, expiry);
    this.#schedule(expiry, Math.max(status.ctime + retainMs, keepUntil, policy?.joinedUntil ?? 0));
  }

  taskChanged(view: TaskView, before: Phase): void {
    const { phase } = view;
    if (phase === before) return;
    if (before === 'finished') this.#expiries.delete(view);
    if (phase === 'absent') this.#policies.delete(view);
    if (this.#held.size === 0 || isUnfinished(view)) return;
    for (const expiry of this.#held.get(view) ?? []) this.#schedule(expiry, 0);
    this.#held.delete(view);
  }

  /** Examines up to `countMax` due tasks, and returns those that no parent needs. One that is not deleted comes up again. */
  take(now: number, { countMax, archivedZxid = Infinity }: TakeOptions): readonly TaskView[] {
    const overdue: TaskView[] = [];
    for (let examined = 0; examined < countMax; examined += 1) {
      const expiry = this.#timers.takeDue(now);
      if (expiry === undefined) break;
      this.#schedule(expiry, now + RECHECK_MS);
      const isKept = expiry.parent !== undefined && this.keepFor(expiry.view, [expiry.parent]);
      if (!isKept && expiry.czxid <= archivedZxid) overdue.push(expiry.view);
    }
    return overdue;
  }

  /** Keeps a due task if one of `readers`, its parent or the tasks that have joined it, may need it. Returns whether it stays. */
  keepFor(view: TaskView, readers: readonly TaskId[]): boolean {
    const expiry = this.#expiries.get(view);
    if (expiry === undefined) return true;
    const views = readers.flatMap((taskId) => this.#find(taskId) ?? []);
    const holder = views.find((reader) => this.#needsChildren(reader) && !this.#isKeptFor(reader, view));
    // Keep it while a finished reader is uncounted, because the census has yet to read whether that reader is a
    // workflow, or has failed.
    if (holder === undefined) return views.some((reader) => reader.finished && !isCounted(reader));
    expiry.holder = holder;
    expiry.dueAt = undefined;
    if (this.#held.get(holder)?.push(expiry) === undefined) this.#held.set(holder, [expiry]);
    return true;
  }

  #schedule(expiry: Expiry, dueAt: number): void {
    expiry.holder = undefined;
    expiry.dueAt = dueAt;
    this.#timers.push(expiry, dueAt);
  }

  /**
   * Whether `view` is kept, directly or not, for `holder`. Tasks that have joined each other must not keep each other
   * for ever.
   */
  #isKeptFor(view: TaskView, holder: TaskView): boolean {
    for (let next: TaskView | undefined = view; next !== undefined; next = this.#expiries.get(next)?.holder)
      if (next === holder) return true;
    return false;
  }

  #needsChildren(parent: TaskView): boolean {
    // The retry of a plain parent reuses its children too, but is rare after a success.
    const hasFailed = isCounted(parent) && parent.counter?.state !== 'succeeded';
    const isResumable = hasFailed || parent.hasJournal || this.#policies.get(parent)?.isWorkflow === true;
    return parent.phase !== 'absent' && findNeed({ isFinished: parent.finished, isResumable }) !== undefined;
  }
}

function isCounted({ counter }: TaskView): boolean {
  return counter !== undefined && counter.state !== 'unread';
}
