import type { TickCounts, TickRecord } from '@reeve/schedules';
import type { PrimaryCount, TickResult } from '../../election/master-count.ts';

const RESULT_BY_FIELD = {
  submitted: 'submitted',
  missed: 'missed',
  overlap: 'overlap',
  tooLate: 'too_late',
  paused: 'paused',
} as const satisfies Readonly<Record<keyof TickCounts, TickResult>>;

/** Counts a schedule's tick results between two of its records. */
export function countTicks(record: TickRecord, before: TickRecord | undefined): readonly PrimaryCount[] {
  // A recreated schedule counts from 0.
  const known = before?.czxid === record.czxid ? before.counts : undefined;
  return (Object.keys(RESULT_BY_FIELD) as (keyof TickCounts)[]).flatMap((field) => {
    const count = record.counts[field] - (known?.[field] ?? 0);
    return count > 0 ? [{ kind: 'ticks' as const, result: RESULT_BY_FIELD[field], count }] : [];
  });
}
