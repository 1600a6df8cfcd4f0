import type { IndexFilter } from './index-filter.ts';
import type { IndexRows } from './index-rows.ts';
import type { TaskCells } from './task-cells.ts';
import { STATE_NUMBERS, STATES } from './task-row.ts';

/** A million take some 100 MB. */
const TASKS_MAX = 5_000_000;
/** So much is given up at once: to find the oldest costs a look at all. */
const GIVEN_UP_SHARE = 0.02;
/** So much of the room is left to tasks that have ended: failures are seen however many tasks wait. */
const ENDED_SHARE = 0.1;

/** How many tasks an index holds, and which it leaves out beyond. */
export class IndexRoom {
  readonly #tasksMax: number;
  /** Some tasks that were submitted until then are left out: of those that have ended, and of those that wait. */
  #endedUntil = 0;
  #waitingUntil = 0;

  constructor(tasksMax: number = TASKS_MAX) {
    this.#tasksMax = tasksMax;
  }

  /** The rows to give up before one more task comes: the oldest that have ended, then the oldest that wait. */
  toGiveUp(rows: IndexRows): readonly number[] {
    if (rows.tasks < this.#tasksMax) return [];
    const wanted = Math.ceil(this.#tasksMax * GIVEN_UP_SHARE);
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

  /** Whether there was no room for tasks that have ended and were submitted at this time. */
  leavesOut(submittedAt: number): boolean {
    return submittedAt <= this.#endedUntil;
  }

  /** All tasks are about to be told anew. */
  reset(): void {
    this.#endedUntil = 0;
    this.#waitingUntil = 0;
  }

  /** Of the tasks that a filter asks for, all are there that were submitted since then; `undefined`: simply all. */
  completeTo({ state, since = 0 }: IndexFilter): number | undefined {
    const asksFor = (has: (number: number) => boolean) =>
      state === undefined || state.some((name) => has(STATE_NUMBERS[name]));
    const until = Math.max(
      asksFor((number) => number > STATE_NUMBERS.running) ? this.#endedUntil : 0,
      asksFor((number) => number === STATE_NUMBERS.waiting) ? this.#waitingUntil : 0,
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
