/*
 * Lists are ordered by task id, but filtered by time. An id does not prove a time, because children, schedules and
 * applications choose their own. So `reeve_id_ranges` records the lowest and highest id per minute, which bounds a scan.
 */

import type { HistoryFilter } from '@reeve/task-index';
import { floorTo, MINUTE_MS } from './aggregates.ts';
import { type Sql, toTimeCondition } from './driver.ts';
import { type NewRun, toTime } from './rows.ts';

interface RangeRow {
  readonly starts_at: number;
  first_id: string;
  last_id: string;
  last_finished_at: number;
}

/** Inclusive bounds of task ids. */
export interface IdRange {
  readonly first: string;
  readonly last: string;
}

export async function addToIdRanges(sql: Sql, namespace: string, runs: readonly NewRun[]): Promise<void> {
  for (const event of ['submitted', 'finished']) {
    const ranges = new Map<number, RangeRow>();
    for (const { taskId, spec, status } of runs) {
      const at = floorTo(toTime(event === 'submitted' ? spec.submittedAt : status.finishedAt), MINUTE_MS);
      widen(ranges, { starts_at: at, first_id: taskId, last_id: taskId, last_finished_at: toTime(status.finishedAt) });
    }
    const starts = toTimeCondition([...ranges.keys()]);
    const stored = await sql.query<RangeRow>(
      `DELETE FROM reeve_id_ranges WHERE namespace = ? AND event = ? AND ${starts.text} RETURNING *`,
      [namespace, event, ...starts.values],
    );
    for (const row of stored) widen(ranges, row);
    await sql.insert(
      'reeve_id_ranges',
      [...ranges.values()].map((row) => ({ namespace, event, ...row })),
    );
  }
}

function widen(ranges: Map<number, RangeRow>, row: RangeRow): void {
  const range = ranges.get(row.starts_at);
  if (range === undefined) return void ranges.set(row.starts_at, row);
  if (row.first_id < range.first_id) range.first_id = row.first_id;
  if (row.last_id > range.last_id) range.last_id = row.last_id;
  range.last_finished_at = Math.max(range.last_finished_at, row.last_finished_at);
}

/** Returns the ids that can match the times of a filter, or undefined if none can. */
export async function findIdRange(sql: Sql, namespace: string, filter: HistoryFilter): Promise<IdRange | undefined> {
  let [first, last] = ['', '~'];
  const periods = [
    { event: 'submitted', from: filter.since, to: filter.until },
    { event: 'finished', from: filter.finishedSince, to: filter.finishedUntil },
  ];
  for (const { event, from, to } of periods) {
    if (from === undefined && to === undefined) continue;
    const [found] = await sql.query<{ first_id: string | null; last_id: string }>(
      `SELECT min(first_id) AS first_id, max(last_id) AS last_id FROM reeve_id_ranges
        WHERE namespace = ? AND event = ? AND starts_at BETWEEN ? AND ?`,
      [namespace, event, floorTo(from ?? 0, MINUTE_MS), to ?? Number.MAX_SAFE_INTEGER],
    );
    if (found === undefined || found.first_id === null) return undefined;
    if (found.first_id > first) first = found.first_id;
    if (found.last_id < last) last = found.last_id;
  }
  return { first, last };
}
