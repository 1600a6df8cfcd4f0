import type { TickCounts, TickRecord } from '@reeve/schedules';
import type { PrimaryCount, TickResult } from '../../election/master-count.ts';

const RESULT_OF = {
  submitted: 'submitted',
  missed: 'missed',
  overlap: 'overlap',
  tooLate: 'too_late',
  paused: 'paused',
} as const satisfies Readonly<Record<keyof TickCounts, TickResult>>;

/** What became of the ticks of a schedule between two records of it. */
export function countTicks(record: TickRecord, before: TickRecord | undefined): readonly PrimaryCount[] {
  // One that was made anew counts from 0.
  const known = before?.czxid === record.czxid ? before.counts : undefined;
  return (Object.keys(RESULT_OF) as (keyof TickCounts)[]).flatMap((field) => {
    const count = record.counts[field] - (known?.[field] ?? 0);
    return count > 0 ? [{ kind: 'ticks' as const, result: RESULT_OF[field], count }] : [];
  });
}
