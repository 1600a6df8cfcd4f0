import {
  type Aggregate,
  createTotals,
  getDueAt,
  getFirstStartedAt,
  type HistoryCalls,
  MinuteAggregates,
  mergeTotals,
  type Totals,
} from '@reeve/task-index';
import { type Sql, toList } from './driver.ts';
import { type NewRun, toIndexed, toTime } from './rows.ts';

export const MINUTE_MS = 60_000;
/** Hours are stored beside minutes, so that a chart of a month reads few rows. */
const HOUR_MS = 60 * MINUTE_MS;
export const SPANS_MS = [MINUTE_MS, HOUR_MS];
const ROWS_PER_READ = 2_000;

type Request = HistoryCalls['statistics']['request'];

/** A row of `reeve_aggregates`. The `handler` of commands is the empty string. */
interface AggregateRow extends Omit<Totals, 'wait' | 'run'> {
  readonly starts_at: number;
  readonly queue: string;
  readonly handler: string;
  readonly wait_histogram: string;
  readonly run_histogram: string;
}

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
  for (const { run, spec, status, rerunAt } of runs) {
    const key = { queue: spec.queue, handler: spec.work.kind === 'handler' ? toIndexed(spec.work.handler) : undefined };
    if (run === 0 || rerunAt === undefined) minutes.addSubmitted(key, spec.submittedAt);
    const { outcome, attempts, startedAt, finishedAt } = status;
    const [dueAt, firstStartedAt] = [getDueAt(spec, rerunAt), getFirstStartedAt(status)];
    minutes.addFinished(key, { outcome, attempts, dueAt, firstStartedAt, startedAt, finishedAt });
  }
  for (const spanMs of SPANS_MS) {
    const sums = new Sums();
    for (const minute of minutes.since(0)) sums.add({ ...minute, at: floorTo(toTime(minute.at), spanMs) }, minute);
    const added = sums.list();
    const [starts, queues] = [[...new Set(added.map(({ at }) => at))], [...new Set(added.map(({ queue }) => queue))]];
    const handlers = [...new Set(added.map(({ handler }) => handler ?? ''))];
    const stored = await sql.query<AggregateRow>(
      `DELETE FROM reeve_aggregates WHERE namespace = ? AND span_ms = ? AND starts_at IN ${toList(starts)}
        AND queue IN ${toList(queues)} AND handler IN ${toList(handlers)} RETURNING *`,
      [namespace, spanMs, ...starts, ...queues, ...handlers],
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
  const { from, to, stepMs, by } = request;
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
    for await (const row of scanRows(sql, namespace, { ...request, ...range })) {
      const key = { queue: by === 'queue' ? row.queue : '', handler: by === 'handler' ? row.handler : undefined };
      sums.add({ ...key, at: floorTo(row.starts_at, stepMs) }, toTotals(row));
    }
  }
  const [first] = await sql.query<{ since: number | null }>(
    'SELECT min(starts_at) AS since FROM reeve_aggregates WHERE namespace = ? AND span_ms = ?',
    [namespace, MINUTE_MS],
  );
  return { aggregates: sums.list(), ...(typeof first?.since === 'number' && { since: first.since }) };
}

async function* scanRows(
  sql: Sql,
  namespace: string,
  { spanMs, from, to, queue, handler }: Request & { readonly spanMs: number },
): AsyncGenerator<AggregateRow> {
  // No queue has an empty name, so this key precedes every row at `from`.
  let after = [from, '', ''];
  for (;;) {
    const rows = await sql.query<AggregateRow>(
      `SELECT * FROM reeve_aggregates WHERE namespace = ? AND span_ms = ? AND (starts_at, queue, handler) > (?, ?, ?)
        AND starts_at < ? ORDER BY starts_at, queue, handler LIMIT ${ROWS_PER_READ}`,
      [namespace, spanMs, ...after, to],
    );
    yield* rows.filter((row) => (queue?.includes(row.queue) ?? true) && (handler?.includes(row.handler) ?? true));
    const last = rows[ROWS_PER_READ - 1];
    if (last === undefined) return;
    after = [last.starts_at, last.queue, last.handler];
  }
}

function toTotals(row: AggregateRow): Totals {
  return { ...row, wait: JSON.parse(row.wait_histogram), run: JSON.parse(row.run_histogram) };
}

function toRow({ at, queue, handler = '', wait, run, ...counts }: Aggregate): AggregateRow {
  const histograms = { wait_histogram: JSON.stringify(wait), run_histogram: JSON.stringify(run) };
  return { starts_at: at, queue, handler, ...counts, ...histograms };
}
