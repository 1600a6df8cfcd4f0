import { toIncomplete } from '@reeve/sdk/following';
import { type Aggregate, buildTimeSeries, chooseIntervals } from '@reeve/task-index';
import type { HistoryGap } from '@reeve/tasks';
import * as z from 'zod';
import { restrictFilter } from '../../auth/caller.ts';
import { type ConsoleState, describeLoading } from '../../console-state.ts';
import { readShared, SHARED_HEADER } from '../freshness.ts';
import { type ApiRoute, route } from '../route.ts';
import { statistics } from '../schemas/statistics-responses.ts';
import { filterFields } from '../schemas/task-filter.ts';
import { parseDuration } from '../schemas/time-input.ts';
import { queryHistory } from '../tasks/archived-tasks.ts';

const MINUTE_MS = 60_000;
const RANGE_MS_MAX = 366 * 24 * 60 * MINUTE_MS;

const range = z
  .string()
  .transform((text) => parseDuration(text) ?? 0)
  .refine((ms) => ms >= MINUTE_MS && ms <= RANGE_MS_MAX, 'must be a duration from 1m to 366d, such as 6h');

const query = z.strictObject({
  range: range.prefault('1h').describe('How far back to go, such as 15m, 6h or 7d. Default: 1h.'),
  queue: filterFields.queue,
  handler: filterFields.handler,
  by: z.enum(['queue', 'handler']).optional().describe('Also return the totals of each queue or handler.'),
});

export const STATISTICS_ROUTES: readonly ApiRoute[] = [
  route({
    method: 'GET',
    path: '/statistics',
    may: 'read',
    enforcesQueues: true,
    operationId: 'getStatistics',
    summary: 'Get throughput, failures, backlog, wait times and run times over time',
    query,
    headers: SHARED_HEADER,
    response: statistics,
    run: (context) => {
      const allowed = restrictFilter(context.caller, context.query);
      return readShared(context, `statistics ${JSON.stringify(allowed)}`, async () =>
        buildStatistics(context.state, allowed, Date.now()),
      );
    },
  }),
];

async function buildStatistics(
  state: ConsoleState,
  { range: rangeMs, by, ...filter }: z.infer<typeof query>,
  now: number,
) {
  const { statistics: source } = state.index;
  const intervals = chooseIntervals(rangeMs, now);
  const { from, stepMs } = intervals;
  const inMemorySince = Math.max(state.startedAt, source.aggregates.completeSince);
  // History supplies the minutes that this console has not seen completely.
  const to = Math.ceil(inMemorySince / MINUTE_MS) * MINUTE_MS;
  const request = { ...filter, from, to, stepMs, by };
  const reply = to > from ? await queryHistory({ state }, 'statistics', request).catch(toIncomplete) : undefined;
  const archived =
    reply !== undefined && 'since' in reply && reply.since !== undefined && reply.since < inMemorySince
      ? reply
      : undefined;
  const gaps = await state.caches.membership.get().then(
    ({ value }) => value.history?.gaps ?? [],
    () => 'unknown' as const,
  );
  const completeSince = archived?.since === undefined ? inMemorySince : skipGaps({ from: archived.since, to }, gaps);
  const matches = ({ queue, handler = '' }: Aggregate) =>
    (filter.queue?.includes(queue) ?? true) && (filter.handler?.includes(handler) ?? true);
  const recent = [...source.aggregates.since(archived === undefined ? from : to)].filter(matches);
  const unfinished = source.countUnfinished(filter, intervals, now);
  return {
    stepMs,
    ...buildTimeSeries([...(archived?.aggregates ?? []), ...recent], { intervals, by, unfinished }),
    ...(completeSince > from && { completeSince }),
    ...describeLoading(state),
  };
}

/** Returns the time from which an archived period has no gap. */
export function skipGaps(
  { from, to }: { readonly from: number; readonly to: number },
  gaps: readonly Pick<HistoryGap, 'from' | 'to'>[] | 'unknown',
): number {
  if (gaps === 'unknown') return to;
  return Math.max(from, ...gaps.filter((gap) => gap.from < to).map((gap) => Math.min(gap.to + 1, to)));
}
