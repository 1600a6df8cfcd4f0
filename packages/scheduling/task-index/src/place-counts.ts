import type { IndexRows } from './index-rows.ts';
import { COMMON_SHARE, SUCCESS_SHARE } from './shared-tags.ts';

/** Where tasks ran or waited, if that is one place; and which release ran them. */
export interface Place {
  readonly host?: string;
  readonly release?: string;
  readonly queue?: string;
}

const PARTS = ['host', 'release', 'queue'] as const;

/** How many of some tasks there are in each place. */
export class PlaceCounts {
  readonly #rows: IndexRows;
  readonly #cells: readonly number[];
  readonly #tasks: Uint32Array;
  readonly #shares = new Map<keyof Place, ReadonlyMap<string, number>>();

  /** @param tasks by cell, how many of it are among them */
  constructor(rows: IndexRows, cells: readonly number[], tasks: Uint32Array) {
    this.#rows = rows;
    this.#cells = cells;
    this.#tasks = tasks;
  }

  /** What nearly all of these failures share, where less than half of the successes do: it may be the reason. */
  apartFrom(successes: PlaceCounts | undefined): Place {
    if (successes === undefined) return {};
    const shared = PARTS.flatMap((part) => {
      const [value] = [...this.#sharesOf(part)].find(([, share]) => share >= COMMON_SHARE) ?? [];
      const isRare = value !== undefined && (successes.#sharesOf(part).get(value) ?? 0) < SUCCESS_SHARE;
      return isRare ? [[part, value]] : [];
    });
    return Object.fromEntries(shared);
  }

  /** Which share of the tasks has each value. Counted when it is first asked for: most are not. */
  #sharesOf(part: keyof Place): ReadonlyMap<string, number> {
    const known = this.#shares.get(part);
    if (known !== undefined) return known;
    const counts = new Map<string, number>();
    let all = 0;
    for (const cell of this.#cells) {
      const tasks = this.#tasks[cell] as number;
      const value = placeOf(this.#rows, cell, part);
      all += tasks;
      if (value !== undefined) counts.set(value, (counts.get(value) ?? 0) + tasks);
    }
    const shares = new Map([...counts].map(([value, tasks]) => [value, tasks / all]));
    this.#shares.set(part, shares);
    return shares;
  }
}

function placeOf(rows: IndexRows, cell: number, part: keyof Place): string | undefined {
  if (part === 'queue') return rows.kinds.at(rows.cells.kind[cell] as number)?.queue;
  const worker = rows.workers.at(rows.cells.worker[cell] as number);
  return part === 'host' ? worker?.host : worker && rows.releaseOf(worker);
}
