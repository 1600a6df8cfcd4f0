import type { IndexRows } from './columns/index-rows.ts';
import { SUCCESS_SHARE } from './columns/shared-tags.ts';

/** The host, release or queue that a set of tasks has in common. */
export interface Place {
  readonly host?: string;
  readonly release?: string;
  readonly queue?: string;
}

const PARTS = ['host', 'release', 'queue'] as const;

/** The distribution of a set of tasks over hosts, releases and queues. */
export class PlaceCounts {
  readonly #rows: IndexRows;
  readonly #cells: readonly number[];
  readonly #tasks: Uint32Array;
  readonly #shares = new Map<keyof Place, ReadonlyMap<string, number>>();

  /** @param tasks the number of the set's tasks in each cell */
  constructor(rows: IndexRows, cells: readonly number[], tasks: Uint32Array) {
    this.#rows = rows;
    this.#cells = cells;
    this.#tasks = tasks;
  }

  /** Returns the attributes shared by all of these failures but under half of the successes: likely causes. */
  apartFrom(successes: PlaceCounts | undefined): Place {
    if (successes === undefined) return {};
    const shared = PARTS.flatMap((part) => {
      const [value] = [...this.#getShares(part)].find(([, share]) => share === 1) ?? [];
      const isRare = value !== undefined && (successes.#getShares(part).get(value) ?? 0) < SUCCESS_SHARE;
      return isRare ? [[part, value]] : [];
    });
    return Object.fromEntries(shared);
  }

  /** Returns the share of tasks for each value. Computed lazily, because most are never needed. */
  #getShares(part: keyof Place): ReadonlyMap<string, number> {
    const known = this.#shares.get(part);
    if (known !== undefined) return known;
    const counts = new Map<string, number>();
    let all = 0;
    for (const cell of this.#cells) {
      const tasks = this.#tasks[cell] as number;
      const value = readAttribute(this.#rows, cell, part);
      all += tasks;
      if (value !== undefined) counts.set(value, (counts.get(value) ?? 0) + tasks);
    }
    const shares = new Map([...counts].map(([value, tasks]) => [value, tasks / all]));
    this.#shares.set(part, shares);
    return shares;
  }
}

function readAttribute(rows: IndexRows, cell: number, part: keyof Place): string | undefined {
  if (part === 'queue') return rows.kinds.at(rows.cells.kind[cell] as number)?.queue;
  const worker = rows.workers.at(rows.cells.worker[cell] as number);
  return part === 'host' ? worker?.host : worker && rows.releaseOf(worker);
}
