import { selectRows } from '../search/row-filter.ts';
import { decodeTags, encodeTag } from '../search/tag-text.ts';
import type { IndexRows } from './index-rows.ts';

/** An attribute explains nothing if at least this share of the successes has it too. */
export const SUCCESS_SHARE = 0.5;
/** Smaller groups may share a tag by coincidence. */
const TASKS_MIN = 5;

/** A failure group's rows, and the number of its handler or program. */
interface FailedRows {
  readonly failed: readonly number[];
  readonly work: number;
}

/** The successes of a handler or program, and how many of them have each encoded tag. */
interface Successes {
  all: number;
  readonly tags: { readonly tag: string; having: number }[];
}

/**
 * Returns, for each group, a tag that all of its tasks have but under half of the same handler's successes do: a likely
 * cause. It counts every task, because tags that rotate can mislead a sample.
 */
export function sharedTags(
  rows: IndexRows,
  groups: readonly FailedRows[],
  works: Uint16Array,
): readonly (string | undefined)[] {
  const ofWork = new Map<number, Successes>();
  const candidates = groups.map(({ failed, work }) =>
    listShared(rows, failed).map((tag) => {
      const successes = ofWork.getOrInsert(work, { all: 0, tags: [] });
      const known = successes.tags.find((one) => one.tag === tag);
      const count = known ?? { tag, having: 0 };
      if (known === undefined) successes.tags.push(count);
      return { successes, count };
    }),
  );
  if (ofWork.size > 0) countSuccesses(rows, ofWork, works);
  return candidates.map((shared) =>
    shared.find(({ successes, count }) => count.having < successes.all * SUCCESS_SHARE)?.count.tag.slice(1, -1),
  );
}

/** Returns the encoded tags that all of these rows have. */
function listShared(rows: IndexRows, failed: readonly number[]): readonly string[] {
  if (failed.length < TASKS_MIN) return [];
  const first = decodeTags(rows.tags.at(failed[0] as number) ?? '');
  let shared = Object.entries(first).map(([name, value]) => encodeTag(name, value));
  for (let at = 1; at < failed.length && shared.length > 0; at += 1) {
    const text = rows.tags.at(failed[at] as number) ?? '';
    shared = shared.filter((tag) => text.includes(tag));
  }
  return shared;
}

/** Counts the successes of the given handlers, within the period for which all tags are retained. */
function countSuccesses(rows: IndexRows, ofWork: ReadonlyMap<number, Successes>, works: Uint16Array): void {
  const { cell } = rows.columns;
  const { kind } = rows.cells;
  const ofKind = Array.from(works, (work) => ofWork.get(work));
  for (const block of selectRows(rows, { state: ['succeeded'], since: rows.tags.missingUntil + 1 }).oldestFirst())
    for (const row of block) {
      const successes = ofKind[kind[cell[row] as number] as number];
      if (successes === undefined) continue;
      const text = rows.tags.at(row) ?? '';
      successes.all += 1;
      for (const count of successes.tags) if (text.includes(count.tag)) count.having += 1;
    }
}
