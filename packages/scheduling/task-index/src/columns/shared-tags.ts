import { selectRows } from '../search/row-filter.ts';
import { decodeTags, encodeTag } from '../search/tag-text.ts';
import type { IndexRows } from './index-rows.ts';

/** An attribute is common to a group if at least this share of it has the attribute. */
export const COMMON_SHARE = 0.95;
/** An attribute explains nothing if at least this share of the successes has it too. */
export const SUCCESS_SHARE = 0.5;
/** A sample holds between this many rows and twice as many. */
const SAMPLE = 32;
/** Smaller groups may share a tag by coincidence. */
const TASKS_MIN = 5;

/** An evenly spaced sample of a stream of rows. */
export class RowSample {
  rows: readonly number[] = [];
  #seen = 0;
  /** The sampling interval, a power of two. */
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

/** A failure group's sample, and the number of its handler or program. */
interface FailedRows {
  readonly sample: RowSample;
  readonly work: number;
}

/**
 * Returns, for each group, a tag that nearly all of its tasks have but under half of the same handler's successes do: a
 * likely cause. Works on samples.
 */
export function sharedTags(
  rows: IndexRows,
  groups: readonly FailedRows[],
  works: Uint16Array,
): readonly (string | undefined)[] {
  const tagShare = (sample: RowSample | undefined, tag: string) => {
    const having = sample?.rows.filter((row) => rows.tags.at(row)?.includes(tag)) ?? [];
    return having.length / (sample?.rows.length ?? 1);
  };
  const shared = groups.map(({ sample }) => {
    const [first = -1] = sample.rows;
    const tags = sample.rows.length < TASKS_MIN ? {} : decodeTags(rows.tags.at(first) ?? '');
    return Object.entries(tags).filter(([name, value]) => tagShare(sample, encodeTag(name, value)) >= COMMON_SHARE);
  });
  const asked = groups.filter((_, at) => (shared[at]?.length ?? 0) > 0).map(({ work }) => work);
  const successes = asked.length === 0 ? new Map<number, RowSample>() : sampleSuccesses(rows, new Set(asked), works);
  return groups.map(({ work }, at) => {
    const ofWork = successes.get(work);
    const rare = shared[at]?.find(([name, value]) => tagShare(ofWork, encodeTag(name, value)) < SUCCESS_SHARE);
    return rare === undefined || ofWork === undefined ? undefined : `${rare[0]}=${rare[1]}`;
  });
}

/** Samples the successes of the given handlers, within the period for which all tags are retained. */
function sampleSuccesses(
  rows: IndexRows,
  asked: ReadonlySet<number>,
  works: Uint16Array,
): ReadonlyMap<number, RowSample> {
  const { cell } = rows.columns;
  const { kind } = rows.cells;
  const ofWork = new Map([...asked].map((work) => [work, new RowSample()]));
  const samples = Array.from(works, (work) => ofWork.get(work));
  const successes = selectRows(rows, { state: ['succeeded'], since: rows.tags.missingUntil + 1 });
  const add = (block: Uint32Array) => {
    for (let at = 0; at < block.length; at += 1) {
      const row = block[at] as number;
      samples[kind[cell[row] as number] as number]?.add(row);
    }
  };
  for (const block of successes.oldestFirst()) add(block);
  return new Map([...ofWork].filter(([, sample]) => sample.rows.length > 0));
}
