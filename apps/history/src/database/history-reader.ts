import type { ArchivedLog, HistoryCalls } from '@reeve/task-index';
import { readAggregates } from './aggregates.ts';
import type { Driver } from './driver.ts';
import { exportRuns } from './export-runs.ts';
import { listRuns, readLatestRuns } from './list-runs.ts';
import { STORED_RUN_COLUMNS, type StoredJournalRun, type StoredRun, toArchivedRun, toReplayableRun } from './rows.ts';

const RUNS_MAX = 20;
/** The earliest finish time of a namespace. Unlike `min()`, this form always reads one index entry. */
export const OLDEST_FINISH =
  '(SELECT finished_at FROM reeve_runs WHERE namespace = ? AND finished_at >= 0 ORDER BY finished_at LIMIT 1)';

type Request<Call extends keyof HistoryCalls> = HistoryCalls[Call]['request'];
type Response<Call extends keyof HistoryCalls> = Promise<HistoryCalls[Call]['response']>;

/** The queries about one namespace. `HistoryCalls` describes them. */
export class HistoryReader {
  readonly #driver: Driver;
  readonly #namespace: string;

  constructor(driver: Driver, namespace: string) {
    this.#driver = driver;
    this.#namespace = namespace;
  }

  async get({ taskIds }: Request<'get'>): Response<'get'> {
    return { runs: await readLatestRuns(this.#driver, this.#namespace, taskIds) };
  }

  async runs({ taskId }: Request<'runs'>): Response<'runs'> {
    const rows = await this.#driver.query<StoredRun>(
      `SELECT ${STORED_RUN_COLUMNS} FROM reeve_runs WHERE namespace = ? AND task_id = ? ORDER BY run DESC LIMIT ${RUNS_MAX}`,
      [this.#namespace, taskId],
    );
    const logs = await this.#driver.query<ArchivedLog & { run: number }>(
      'SELECT run, attempt, state, bytes FROM reeve_logs WHERE namespace = ? AND task_id = ? AND run >= ? ORDER BY run, attempt',
      [this.#namespace, taskId, rows.at(-1)?.run ?? 0],
    );
    const listLogs = (run: number) => logs.filter((log) => log.run === run).map(({ run: _, ...log }) => log);
    return { runs: rows.map((row) => ({ ...toArchivedRun(row), logs: listLogs(row.run) })) };
  }

  async journal({ taskId }: Request<'journal'>): Response<'journal'> {
    const rows = await this.#driver.query<StoredJournalRun>(
      `SELECT ${STORED_RUN_COLUMNS}, journal FROM reeve_runs WHERE namespace = ? AND task_id = ? ORDER BY run DESC LIMIT 1`,
      [this.#namespace, taskId],
    );
    return { runs: rows.map(toReplayableRun) };
  }

  list(request: Request<'list'>): Response<'list'> {
    return listRuns(this.#driver, this.#namespace, request);
  }

  async log({ taskId, run, attempt }: Request<'log'>): Response<'log'> {
    const [log] = await this.#driver.query<ArchivedLog & { text: string }>(
      'SELECT attempt, state, bytes, text FROM reeve_logs WHERE namespace = ? AND task_id = ? AND run = ? AND attempt = ?',
      [this.#namespace, taskId, run, attempt],
    );
    return log === undefined ? {} : { log };
  }

  export(request: Request<'export'>): Response<'export'> {
    return exportRuns(this.#driver, this.#namespace, request);
  }

  statistics(request: Request<'statistics'>): Response<'statistics'> {
    return readAggregates(this.#driver, this.#namespace, request);
  }

  /** Returns the value by which `ArchiveGuard` has bound these runs, if any. */
  async readGuard(): Promise<string | undefined> {
    const text = 'SELECT guard AS id FROM reeve_namespaces WHERE namespace = ?';
    return (await this.#driver.query<{ id: string | null }>(text, [this.#namespace]))[0]?.id ?? undefined;
  }

  /** Returns the number of runs and the earliest finish time. */
  async summarize(): Promise<{ readonly runs: number; readonly oldestFinishedAt?: number }> {
    const [found] = await this.#driver.query<{ runs: number; oldest: number | null }>(
      `SELECT runs, ${OLDEST_FINISH} AS oldest FROM reeve_namespaces WHERE namespace = ?`,
      [this.#namespace, this.#namespace],
    );
    return { runs: found?.runs ?? 0, ...(typeof found?.oldest === 'number' && { oldestFinishedAt: found.oldest }) };
  }
}

/**
 * Returns the size that retention limits: the pages in use on SQLite, or an estimate from the rows on PostgreSQL, and
 * the blobs of the runs. The audit log has its own limit.
 */
export async function measureDatabase(driver: Driver): Promise<number> {
  const [sum] = await driver.query<{ bytes: number | null; blobs: number | null; audit: number | null }>(
    `SELECT sum(bytes) AS bytes, sum(blob_bytes) AS blobs, (SELECT sum(bytes) FROM reeve_audit_totals) AS audit
      FROM reeve_namespaces`,
  );
  const measured = await driver.measure();
  const bytes = measured === undefined ? (sum?.bytes ?? 0) : Math.max(0, measured - (sum?.audit ?? 0));
  return bytes + (sum?.blobs ?? 0);
}
