import { NOTICE_QUEUE, OUTCOMES, type TaskId } from '@reeve/tasks';
import type { IndexRows } from './columns/index-rows.ts';
import { TaskIdList } from './columns/task-id-list.ts';
import type { IndexFilter } from './search/index-filter.ts';
import { selectRows } from './search/row-filter.ts';
import { type GroupKey, groupTasks, type TaskGroup } from './task-groups.ts';
import type { IndexedState, TaskKind } from './task-row.ts';

/** The bulk operations. */
export type Change = 'retry' | 'cancel' | 'move' | 'repin' | 'delete';

/** A bulk operation and the tasks it selects. */
export interface ChangeChoice {
  readonly do: Change;
  readonly filter: IndexFilter;
  /** Tasks submitted or finished after this time are skipped. Milliseconds since the epoch. */
  readonly upTo: number;
  /** Also retries at-most-once tasks. */
  readonly once?: 'too' | undefined;
}

/** A preview of a bulk operation. */
export interface ChangeCounts {
  readonly tasks: number;
  readonly leftOut: {
    /** Tasks that are at-most-once, or would run an at-most-once descendant again. They are retried only on request. */
    readonly once: number;
    /** Tasks that belong to the retry of an ancestor. */
    readonly children: number;
    /** Tasks that a rerun has replaced, and their descendants. */
    readonly rerun: number;
    /** Tasks whose retry by id would reject with `retry_refused`. */
    readonly refused: number;
    /** The steps and attached children of a deleted parent, which may have handled their failure, and their descendants. */
    readonly orphaned: number;
    /** Tasks with `unique.latestOnly` whose key a later task has taken, and their steps and attached children. */
    readonly superseded: number;
  };
  /** Grouped by handler or command, and queue. Largest first. */
  readonly by: readonly TaskGroup[];
}

/** A selected task that is not retried after all, because of its relatives. `unmatched`: it lacks the step to begin from. */
export interface LeftOutTask {
  readonly reason: keyof ChangeCounts['leftOut'] | 'unmatched';
}

/** The states that each operation selects by default. `POSSIBLE` lists the states it can apply to. */
const DEFAULT_STATES: Readonly<Record<Change, readonly IndexedState[]>> = {
  retry: ['failed', 'lost', 'expired'],
  cancel: ['waiting', 'running'],
  move: ['waiting'],
  repin: ['waiting', 'running'],
  delete: OUTCOMES,
};
const POSSIBLE: Readonly<Record<Change, ReadonlySet<IndexedState>>> = {
  retry: new Set(OUTCOMES),
  cancel: new Set(['waiting', 'running']),
  move: new Set(['waiting']),
  repin: new Set(['waiting', 'running', ...OUTCOMES]),
  delete: new Set(OUTCOMES),
};

/** Returns the filter for the tasks that an operation affects. */
export function chosenBy({ do: what, filter, upTo, once }: ChangeChoice): IndexFilter {
  const state = (filter.state ?? DEFAULT_STATES[what]).filter((one) => POSSIBLE[what].has(one));
  const repeat = skipsAtMostOnce({ do: what, once }) ? { repeat: 'repeatable' as const } : {};
  const later =
    what === 'retry' || what === 'delete' ? { finishedUntil: Math.min(filter.finishedUntil ?? upTo, upTo) } : {};
  const until = Math.min(filter.until ?? Number.POSITIVE_INFINITY, upTo + 1);
  // The deliveries of webhooks are Reeve's own tasks. Stopping the application's tasks must not lose their webhooks.
  const sparesNotices = (what === 'cancel' || what === 'move') && (filter.queue ?? filter.handler) === undefined;
  const pinned = what === 'repin' && { isPinned: true as const };
  return {
    ...filter,
    state,
    ...pinned,
    ...repeat,
    ...later,
    until,
    ...(sparesNotices && { exceptQueue: NOTICE_QUEUE }),
  };
}

function skipsAtMostOnce({ do: what, once }: Pick<ChangeChoice, 'do' | 'once'>): boolean {
  return what === 'retry' && once === undefined;
}

const BY: readonly GroupKey[] = ['handler', 'command', 'queue'];
/** Only the largest groups are kept, since a preview shows few. */
const GROUPS_MAX = 1_000;

/** Counts the tasks that an operation would affect, across any number of indexes. */
export class ChangeCount {
  readonly #choice: ChangeChoice;
  #groups = new Map<string, TaskGroup>();
  #tasks = 0;
  readonly #leftOut = { once: 0, children: 0, rerun: 0, refused: 0, orphaned: 0, superseded: 0 };
  /** For a retry: the id, group and submission time of each task. `leaveOut` needs them after the indexes are gone. */
  readonly #counted = { taskIds: new TaskIdList(), keys: [] as string[], times: [] as number[] };

  constructor(choice: ChangeChoice) {
    this.#choice = choice;
  }

  /** Adds the tasks of an index. The indexes must not overlap. */
  add(rows: IndexRows): this {
    const { groups, tasks } = groupTasks(rows, chosenBy(this.#choice), BY);
    this.#tasks += tasks;
    for (const group of groups) {
      const key = toGroupKey(group);
      const known = this.#groups.get(key);
      this.#groups.set(key, known === undefined ? group : mergeGroups(known, group));
    }
    if (this.#groups.size > 2 * GROUPS_MAX) this.#groups = new Map(this.#largest());
    if (this.#choice.do === 'retry') this.#remember(rows);
    if (skipsAtMostOnce(this.#choice)) {
      const all = chosenBy({ ...this.#choice, once: 'too' });
      this.#leftOut.once += groupTasks(rows, { ...all, repeat: 'once' }, []).tasks;
    }
    return this;
  }

  /** Subtracts tasks of a retry that `add` has counted. Call it once, after the last `add`. */
  leaveOut(tasks: ReadonlyMap<TaskId, LeftOutTask>): this {
    if (tasks.size === 0) return this;
    this.#tasks -= tasks.size;
    for (const { reason } of tasks.values()) if (reason !== 'unmatched') this.#leftOut[reason] += 1;
    const { taskIds, keys, times } = this.#counted;
    const remaining = new Map<string, TaskGroup>();
    let at = 0;
    for (const taskId of taskIds) {
      const [key, time] = [keys[at] as string, times[at] as number];
      at += 1;
      const group = this.#groups.get(key);
      if (group === undefined || tasks.has(taskId)) continue;
      const one = { ...group, tasks: 1, firstAt: time, lastAt: time, latest: taskId };
      const known = remaining.get(key);
      remaining.set(key, known === undefined ? one : mergeGroups(known, one));
    }
    this.#groups = remaining;
    return this;
  }

  /** Subtracts at-most-once tasks that `add` has counted as left out, but that lack the step or release to begin from. */
  dropUnmatchedOnce(tasks: number): this {
    this.#leftOut.once -= tasks;
    return this;
  }

  get counts(): ChangeCounts {
    return { tasks: this.#tasks, leftOut: { ...this.#leftOut }, by: this.#largest().map(([, group]) => group) };
  }

  #remember(rows: IndexRows): void {
    const { taskIds, keys, times } = this.#counted;
    const keyOfKind = new Map<TaskKind | undefined, string>();
    for (const block of selectRows(rows, chosenBy(this.#choice)).oldestFirst())
      for (const row of block) {
        const { kind } = rows.valuesAt(row);
        const key = keyOfKind.get(kind) ?? toGroupKey(kind ?? {});
        keyOfKind.set(kind, key);
        taskIds.add(rows.idOf(row));
        keys.push(key);
        times.push(rows.submittedAtOf(row));
      }
  }

  #largest(): readonly (readonly [string, TaskGroup])[] {
    return [...this.#groups].sort(([, a], [, b]) => b.tasks - a.tasks || a.firstAt - b.firstAt).slice(0, GROUPS_MAX);
  }
}

function toGroupKey({ handler, command, queue }: Pick<TaskGroup, 'handler' | 'command' | 'queue'>): string {
  return JSON.stringify([handler, command, queue]);
}

function mergeGroups(one: TaskGroup, other: TaskGroup): TaskGroup {
  const { lastAt, latest } = one.lastAt > other.lastAt ? one : other;
  return { ...one, tasks: one.tasks + other.tasks, firstAt: Math.min(one.firstAt, other.firstAt), lastAt, latest };
}
