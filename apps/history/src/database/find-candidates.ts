import type { Clause, Sql } from './driver.ts';

const IDS_PER_STEP = 500;

/** Finds the tasks that have any of some values in an indexed column. */
export interface IndexSearch {
  /** The table and the start of the `WHERE` clause. */
  readonly from: Clause;
  readonly column: string;
  readonly values: readonly string[];
}

interface Bounds {
  readonly namespace: string;
  /** The lowest id, inclusive. */
  readonly first: string;
  /** The highest id, exclusive. */
  readonly below: string;
}

interface Step {
  /** In descending order. */
  readonly ids: readonly string[];
  /** The step covers the ids from here up. Undefined if it covers all. */
  readonly floor: string | undefined;
}

/**
 * Returns the next ids that may match every search. The search that reaches furthest leads the step, so the rarest
 * condition sets the pace without any statistics. The others rule out ids as far as they reach.
 */
export async function findCandidates(sql: Sql, searches: readonly IndexSearch[], bounds: Bounds): Promise<Step> {
  const steps: Step[] = [];
  for (const search of searches) steps.push(await scanValues(sql, search, bounds));
  const leader = steps.reduce((best, step) => ((step.floor ?? '') < (best.floor ?? '') ? step : best));
  let { ids } = leader;
  for (const { floor = '', ids: others } of steps.filter((step) => step !== leader)) {
    const found = new Set(others);
    ids = ids.filter((id) => id < floor || found.has(id));
  }
  return { ids, floor: leader.floor };
}

/** Merges the next ids of all values of a search. */
async function scanValues(sql: Sql, { from, column, values }: IndexSearch, bounds: Bounds): Promise<Step> {
  const found = new Set<string>();
  let floor = '';
  for (const value of values) {
    // With `column = ?`, the primary key would give the same order, and the database could scan that instead.
    const rows = await sql.query<{ task_id: string }>(
      `SELECT task_id FROM ${from.text} namespace = ? AND ${column} >= ? AND (${column}, task_id) < (?, ?)
        ORDER BY ${column} DESC, task_id DESC LIMIT ${IDS_PER_STEP}`,
      [...from.values, bounds.namespace, value, value, bounds.below],
    );
    for (const { task_id } of rows) found.add(task_id);
    // A value that was cut off may have more ids below its last one.
    const last = rows[IDS_PER_STEP - 1]?.task_id ?? '';
    if (last > floor) floor = last;
  }
  const ids = [...found]
    .filter((id) => id >= floor && id >= bounds.first)
    .sort()
    .reverse();
  if (ids.length > IDS_PER_STEP) return { ids: ids.slice(0, IDS_PER_STEP), floor: ids[IDS_PER_STEP - 1] };
  return { ids, floor: floor > bounds.first ? floor : undefined };
}
