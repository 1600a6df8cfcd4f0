import type { IndexRows } from './index-rows.ts';
import { rowsOf } from './row-filter.ts';
import { tagsOfText, textOfTag } from './tag-text.ts';

/** So much of a group makes a thing common. */
export const COMMON_SHARE = 0.95;
/** What more of the successes share explains nothing. */
export const SUCCESS_SHARE = 0.5;
/** So many tasks stand for all of a group, or twice as many. */
const SAMPLE = 32;
/** Fewer have the same tag by chance. */
const TASKS_MIN = 5;

/** Some rows of many, spread evenly over them. */
export class RowSample {
  rows: readonly number[] = [];
  #seen = 0;
  /** One of so many is taken: a power of two. */
  #step = 1;

  add(row: number): void {
    const isTaken = (this.#seen & (this.#step - 1)) === 0;
    this.#seen += 1;
    if (!isTaken) return;
    this.rows = [...this.rows, row];
    if (this.rows.length < 2 * SAMPLE) return;
    this.rows = this.rows.filter((_, at) => at % 2 === 0);
    this.#step *= 2;
  }
}

/** Failures that belong together, and the number of the handler or program that they are of. */
interface FailedRows {
  readonly sample: RowSample;
  readonly work: number;
}

/**
 * For each group the tag that nearly all of it have, and less than half of the successes of the same work: it may be the
 * reason. Some tasks of each are looked at.
 */
export function sharedTags(
  rows: IndexRows,
  groups: readonly FailedRows[],
  works: Uint16Array,
): readonly (string | undefined)[] {
  const shareOf = (sample: RowSample | undefined, tag: string) => {
    const having = sample?.rows.filter((row) => rows.tags.at(row)?.includes(tag)) ?? [];
    return having.length / (sample?.rows.length ?? 1);
  };
  const shared = groups.map(({ sample }) => {
    const [first = -1] = sample.rows;
    const tags = sample.rows.length < TASKS_MIN ? {} : tagsOfText(rows.tags.at(first) ?? '');
    return Object.entries(tags).filter(([name, value]) => shareOf(sample, textOfTag(name, value)) >= COMMON_SHARE);
  });
  const asked = groups.filter((_, at) => (shared[at]?.length ?? 0) > 0).map(({ work }) => work);
  const successes = asked.length === 0 ? new Map<number, RowSample>() : successesOf(rows, new Set(asked), works);
  return groups.map(({ work }, at) => {
    const ofWork = successes.get(work);
    const rare = shared[at]?.find(([name, value]) => shareOf(ofWork, textOfTag(name, value)) < SUCCESS_SHARE);
    return rare === undefined || ofWork === undefined ? undefined : `${rare[0]}=${rare[1]}`;
  });
}

/** Successes of these works, of the time since when the tags of all are kept. */
function successesOf(rows: IndexRows, asked: ReadonlySet<number>, works: Uint16Array): ReadonlyMap<number, RowSample> {
  const { cell } = rows.columns;
  const { kind } = rows.cells;
  const ofWork = new Map([...asked].map((work) => [work, new RowSample()]));
  const samples = Array.from(works, (work) => ofWork.get(work));
  const successes = rowsOf(rows, { state: ['succeeded'], since: rows.tags.missingUntil + 1 });
  const add = (block: Uint32Array) => {
    for (let at = 0; at < block.length; at += 1) {
      const row = block[at] as number;
      samples[kind[cell[row] as number] as number]?.add(row);
    }
  };
  for (const block of successes.oldestFirst()) add(block);
  return new Map([...ofWork].filter(([, sample]) => sample.rows.length > 0));
}
