import * as z from 'zod';
import { count, loading } from './response-fields.ts';

const percentiles = z
  .object({ p50: count, p95: count, p99: count })
  .meta({ id: 'Percentiles', description: 'Durations in milliseconds, within 9 % of the exact value.' });

const summary = z
  .object({
    submitted: count,
    succeeded: count,
    failed: count.describe('Tasks that finished as failed, lost or expired.'),
    cancelled: count,
    waitMs: percentiles
      .optional()
      .describe('Time from due to the start of the first attempt. A task is included once it has finished.'),
    runMs: percentiles.optional().describe('Duration of the last attempt.'),
  })
  .meta({ id: 'StatisticsSummary' });
export type StatisticsSummary = z.infer<typeof summary>;

export const statistics = z
  .object({
    stepMs: count.describe('Length of each interval.'),
    points: z
      .array(
        summary.extend({
          at: count.describe('Start of the interval, in milliseconds since the epoch.'),
          backlog: count.describe('Ready tasks at the end of the interval.'),
        }),
      )
      .describe('Oldest first. The last interval is still in progress.'),
    total: summary,
    groups: z
      .array(summary.extend({ queue: z.string().optional(), handler: z.string().optional() }))
      .describe('Totals for each value of "by", busiest first, at most 1,000. Commands have no handler.'),
    completeSince: count.optional().describe('Present when tasks that finished before this time may be missing.'),
    ...loading,
  })
  .meta({ id: 'Statistics' });
export type Statistics = z.infer<typeof statistics>;
