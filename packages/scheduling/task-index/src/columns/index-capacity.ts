import type { IndexFilter } from '../search/index-filter.ts';
import { STATE_NUMBERS, STATES } from '../task-row.ts';
import type { IndexRows } from './index-rows.ts';
import type { TaskCells } from './task-cells.ts';

/** A million tasks take about 100 MB. */
const TASKS_MAX = 5_000_000;
/** Eviction works in batches, because finding the oldest tasks takes a full scan. */
const EVICTION_SHARE = 0.02;
/** The share reserved for finished tasks, so that failures stay visible under any backlog. */
const ENDED_SHARE = 0.1;

/** Enforces the capacity of an index, and tracks what was evicted. */
export class IndexCapacity {
  readonly #tasksMax: number;
  /** The latest submission time among the evicted finished tasks, and among the evicted waiting tasks. */
  #endedUntil = 0;
  #waitingUntil = 0;

  constructor(tasksMax: number = TASKS_MAX) {
    this.#tasksMax = tasksMax;
  }

  /** Returns the rows to evict before adding a task: the oldest finished tasks first, then the oldest waiting ones. */
  selectEvictions(rows: IndexRows): readonly number[] {
    if (rows.tasks < this.#tasksMax) return [];
    const wanted = Math.ceil(this.#tasksMax * EVICTION_SHARE);
    const [ended, waiting]: [number[], number[]] = [[], []];
    let spare = endedTasks(rows.cells) - Math.floor(this.#tasksMax * ENDED_SHARE);
    for (const row of rows.oldestFirst()) {
      if (ended.length === wanted) break;
      const number = rows.stateAt(row);
      if (number === STATE_NUMBERS.waiting && waiting.length < wanted) waiting.push(row);
      if (number <= STATE_NUMBERS.running || spare <= 0) continue;
      ended.push(row);
      spare -= 1;
    }
    waiting.length = Math.min(waiting.length, wanted - ended.length);
    this.#endedUntil = latest(rows, ended, this.#endedUntil);
    this.#waitingUntil = latest(rows, waiting, this.#waitingUntil);
    return [...ended, ...waiting];
  }

  /** Whether finished tasks submitted at this time have been evicted. */
  isEvicted(submittedAt: number): boolean {
    return submittedAt <= this.#endedUntil;
  }

  /** Clears the eviction marks before all tasks are listed again. */
  reset(): void {
    this.#endedUntil = 0;
    this.#waitingUntil = 0;
  }

  /** Returns the submission time from which the matches of a filter are complete, or `undefined` if all are present. */
  completeTo({ state, since = 0 }: IndexFilter): number | undefined {
    const includesState = (has: (number: number) => boolean) =>
      state === undefined || state.some((name) => has(STATE_NUMBERS[name]));
    const until = Math.max(
      includesState((number) => number > STATE_NUMBERS.running) ? this.#endedUntil : 0,
      includesState((number) => number === STATE_NUMBERS.waiting) ? this.#waitingUntil : 0,
    );
    return until === 0 || since > until ? undefined : until + 1;
  }
}

function endedTasks(cells: TaskCells): number {
  const ended = cells.tasksBy('state').subarray(STATE_NUMBERS.running + 1, STATES.length);
  return ended.reduce((sum, tasks) => sum + tasks, 0);
}

function latest(rows: IndexRows, given: readonly number[], before: number): number {
  const last = given.at(-1);
  return last === undefined ? before : Math.max(before, rows.timeOf(last));
}
