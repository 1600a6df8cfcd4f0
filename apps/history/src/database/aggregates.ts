import {
  type Aggregate,
  createHistogram,
  createTotals,
  getDueAt,
  getFirstStartedAt,
  type Histogram,
  type HistoryCalls,
  MinuteAggregates,
  mergeHistogram,
  mergeTotals,
  type Totals,
} from '@reeve/task-index';
import { type Sql, toList, toTimeCondition } from './driver.ts';
import { type NewRun, toIndexed, toTime } from './rows.ts';

export const MINUTE_MS = 60_000;
/** Hours are stored beside minutes, so that a chart of a month reads few rows. */
const HOUR_MS = 60 * MINUTE_MS;
export const SPANS_MS = [MINUTE_MS, HOUR_MS];
const ROWS_PER_READ = 5_000;
const SUMS = [
  ...['submitted', 'due', 'dequeued', 'succeeded', 'failed', 'cancelled'].map((name) => `sum(${name}) AS ${name}`),
  ...['wait_histogram', 'run_histogram'].map((name) => `string_agg(${name}, ',') AS ${name}`),
];

type Request = HistoryCalls['statistics']['request'];

/** A row of `reeve_aggregates`. The `handler` of commands is the empty string. */
interface AggregateRow extends Omit<Totals, 'wait' | 'run'> {
  readonly starts_at: number;
  readonly queue: string;
  readonly handler: string;
  readonly wait_histogram: string;
  readonly run_histogram: string;
}

/** The rows of one step of a chart. Its histograms are lists. */
type SumRow = Omit<AggregateRow, 'starts_at'> & { readonly step: number };

/** Sums totals by interval, queue and handler. */
class Sums {
  readonly #sums = new Map<string, Aggregate>();

  add({ at, queue, handler }: Pick<Aggregate, 'at' | 'queue' | 'handler'>, totals: Totals): void {
    const key = `${at}\n${queue}\n${handler ?? ''}`;
    const sum = this.#sums.get(key) ?? { at, queue, ...(handler ? { handler } : {}), ...createTotals() };
    mergeTotals(sum, totals);
    this.#sums.set(key, sum);
  }

  list(): Aggregate[] {
    return [...this.#sums.values()];
  }
}

export function floorTo(time: number, stepMs: number): number {
  return Math.floor(time / stepMs) * stepMs;
}

/** Counts runs. It is not idempotent: call it only for new rows, in their transaction. */
export async function addToAggregates(sql: Sql, namespace: string, runs: readonly NewRun[]): Promise<void> {
  const minutes = new MinuteAggregates({ sizeMax: Number.POSITIVE_INFINITY });
  for (const { run, spec, status, retriedAt } of runs) {
    const key = { queue: spec.queue, handler: spec.work.kind === 'handler' ? toIndexed(spec.work.handler) : undefined };
    if (run === 0 || retriedAt === undefined) minutes.addSubmitted(key, spec.submittedAt);
    const { outcome, attempts, startedAt, finishedAt } = status;
    const [dueAt, firstStartedAt] = [getDueAt(spec, retriedAt), getFirstStartedAt(status)];
    minutes.addFinished(key, { outcome, attempts, dueAt, firstStartedAt, startedAt, finishedAt });
  }
  for (const spanMs of SPANS_MS) {
    const sums = new Sums();
    for (const minute of minutes.since(0)) sums.add({ ...minute, at: floorTo(toTime(minute.at), spanMs) }, minute);
    const added = sums.list();
    const starts = toTimeCondition([...new Set(added.map(({ at }) => at))]);
    const queues = [...new Set(added.map(({ queue }) => queue))];
    const handlers = [...new Set(added.map(({ handler }) => handler ?? ''))];
    const stored = await sql.query<AggregateRow>(
      `DELETE FROM reeve_aggregates WHERE namespace = ? AND span_ms = ? AND ${starts.text}
        AND queue IN ${toList(queues)} AND handler IN ${toList(handlers)} RETURNING *`,
      [namespace, spanMs, ...starts.values, ...queues, ...handlers],
    );
    for (const row of stored) sums.add({ ...row, at: row.starts_at }, toTotals(row));
    await sql.insert(
      'reeve_aggregates',
      sums.list().map((sum) => ({ namespace, span_ms: spanMs, ...toRow(sum) })),
    );
  }
}

export async function readAggregates(
  sql: Sql,
  namespace: string,
  request: Request,
): Promise<HistoryCalls['statistics']['response']> {
  const { from, to, stepMs } = request;
  const sums = new Sums();
  const [firstHour, afterHours] = [floorTo(from + HOUR_MS - 1, HOUR_MS), floorTo(to, HOUR_MS)];
  const ranges =
    stepMs % HOUR_MS === 0 && firstHour < afterHours
      ? [
          { spanMs: MINUTE_MS, from, to: firstHour },
          { spanMs: HOUR_MS, from: firstHour, to: afterHours },
          { spanMs: MINUTE_MS, from: afterHours, to },
        ]
      : [{ spanMs: MINUTE_MS, from, to }];
  for (const range of ranges) {
    for await (const row of scanSums(sql, namespace, { ...request, ...range })) {
      const totals = { ...row, wait: mergeAll(row.wait_histogram), run: mergeAll(row.run_histogram) };
      sums.add({ ...row, at: row.step * stepMs }, totals);
    }
  }
  const [first] = await sql.query<{ since: number }>(
    'SELECT starts_at AS since FROM reeve_aggregates WHERE namespace = ? AND span_ms = ? ORDER BY starts_at LIMIT 1',
    [namespace, MINUTE_MS],
  );
  return { aggregates: sums.list(), ...first };
}

/** The database adds up the counts, because reading a row costs far more than adding it. It works in short steps. */
async function* scanSums(
  sql: Sql,
  namespace: string,
  request: Request & { readonly spanMs: number },
): AsyncGenerator<SumRow> {
  const { spanMs, to, stepMs, by } = request;
  const names = ['queue', 'handler'] as const;
  const keys = names.map((name) => `${name === by ? name : "''"} AS ${name}`);
  const filters = names.flatMap((name) => (request[name] ? `AND ${name} || '' IN ${toList(request[name])}` : []));
  const values = names.flatMap((name) => request[name]?.map(toIndexed) ?? []);
  const rows = 'FROM reeve_aggregates WHERE namespace = ? AND span_ms = ?';
  for (let { from } = request; from < to;) {
    const [cut] = await sql.query<{ starts_at: number }>(
      `SELECT starts_at ${rows} AND starts_at > ? AND starts_at < ? ORDER BY starts_at LIMIT 1 OFFSET ${ROWS_PER_READ}`,
      [namespace, spanMs, from, to],
    );
    const end = cut?.starts_at ?? to;
    yield* await sql.query<SumRow>(
      `SELECT starts_at / CAST(? AS BIGINT) AS step, ${keys}, ${SUMS} ${rows} AND starts_at >= ? AND starts_at < ?
        ${filters.join(' ')} GROUP BY 1, 2, 3 ORDER BY 1`,
      [stepMs, namespace, spanMs, from, end, ...values],
    );
    from = end;
  }
}

/** Merges histograms in JSON that are separated by commas. */
function mergeAll(histograms: string): Histogram {
  const sum = createHistogram();
  for (const histogram of JSON.parse(`[${histograms}]`) as Histogram[]) mergeHistogram(sum, histogram);
  return sum;
}

function toTotals(row: AggregateRow): Totals {
  return { ...row, wait: JSON.parse(row.wait_histogram), run: JSON.parse(row.run_histogram) };
}

function toRow({ at, queue, handler = '', wait, run, ...counts }: Aggregate): AggregateRow {
  const histograms = { wait_histogram: JSON.stringify(wait), run_histogram: JSON.stringify(run) };
  return { starts_at: at, queue, handler, ...counts, ...histograms };
}
