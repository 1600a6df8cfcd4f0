import { randomUUID } from 'node:crypto';
import { newTaskId, SPEC_DEFAULTS, type TaskId } from '@reeve/tasks';
import { refuseWhileRestoring } from '../backup/restore-mark.ts';
import { HistoryError } from '../history-error.ts';
import { addToAggregates, SPANS_MS } from './aggregates.ts';
import { type AuditRetention, eraseAudit, pruneAudit } from './audit-table.ts';
import { type Driver, type Sql, type SqlValue, toList } from './driver.ts';
import { measureDatabase, OLDEST_FINISH } from './history-reader.ts';
import { addToIdRanges } from './id-ranges.ts';
import { type NewRun, toExpiryRows, toLogRows, toRunRow, toTagRows, toTime } from './rows.ts';

const DELETED_PER_STEP = 1_000;
/**
 * Makes the collector check these blobs at once. `check_at` always changes, so that a check in progress cannot
 * overwrite it.
 */
const RECHECK_BLOBS = 'UPDATE reeve_blobs SET check_at = CASE WHEN check_at > 0 THEN 0 ELSE check_at - 1 END';
const ERASE_BLOBS = `${RECHECK_BLOBS}, erased = 1 WHERE namespace = ?`;
/** A blob that is this much younger than a run belongs to a later task or run with the same id. */
const CLOCK_SKEW_MS = 2_000;

const LOST_CLAIMS = {
  deposed: 'The database was restored, or another history process writes to it. Each cluster needs its own database.',
  commits_lost: 'The database has lost commits, as after a failover or a restore.',
};

/** How much history to keep. */
export interface HistoryRetention {
  readonly retainMs: number;
  readonly retainBytes: number;
}

interface RunKey {
  readonly task_id: TaskId;
  readonly run: number;
  readonly finished_at: number;
  readonly bytes: number;
}

interface RunSize extends Pick<RunKey, 'task_id' | 'bytes'> {
  readonly blob_bytes: number | null;
}

/** The database's copy of a `HistoryCursor`. */
export interface StoredCursor {
  readonly zxid: number;
  readonly origin: number;
  readonly runs: number;
  /** When the last status that it has passed was created, or 0. */
  readonly at: number;
}

/**
 * The archiver's writes. Each is one idempotent transaction, which fails once another writer has called `claim`, or
 * the database has lost one of this writer's commits. Calls must not overlap.
 */
export class HistoryWriter {
  readonly #driver: Driver;
  readonly #id = randomUUID();
  /** Numbers the write transactions. The database stores the latest number after the id. */
  #started = 0;
  #acknowledged = 0;
  #epoch = 0;

  constructor(driver: Driver) {
    this.#driver = driver;
  }

  /** Changes when `claim` finds that the database is not as this writer left it. Callers must then read it again. */
  get epoch(): number {
    return this.#epoch;
  }

  /**
   * Fences off earlier writers, which could otherwise restore erased rows.
   *
   * @throws HistoryError `database_conflict` during a restore, whose mark the claim would overwrite
   */
  async claim(): Promise<void> {
    await this.#driver.transaction(async (sql) => {
      await refuseWhileRestoring(sql);
      if ((await this.#readClaim(sql)) !== 'held') this.#epoch += 1;
      await this.#stamp(sql);
    });
    this.#acknowledged = this.#started;
  }

  /** @throws HistoryError `disk_low` */
  requireSpace(): Promise<void> {
    return this.#driver.requireSpace();
  }

  /**
   * Stores runs of distinct tasks, and returns how many were new. A run is recognized by its finish time, because run
   * numbers start again when an id is reused or the tree is copied. Such a run gets the task's next number.
   */
  insert(namespace: string, runs: readonly NewRun[]): Promise<number> {
    return this.transact((sql) => insertRuns(sql, namespace, runs));
  }

  /** Like `insert`, but leaves out the runs that cannot be stored, so that they do not block the others. */
  async insertStorable(
    namespace: string,
    runs: readonly NewRun[],
    onRejected: (run: NewRun, error: unknown) => Promise<void>,
  ): Promise<number> {
    const [first] = runs;
    if (first === undefined) return 0;
    try {
      return await this.insert(namespace, runs);
    } catch (error) {
      // A value that is nested too deeply fails before it reaches the database.
      if (!(error instanceof RangeError) && !this.#driver.isRejection(error)) throw error;
      if (runs.length > 1) {
        const added = await this.insertStorable(namespace, runs.slice(0, runs.length >> 1), onRejected);
        return added + (await this.insertStorable(namespace, runs.slice(runs.length >> 1), onRejected));
      }
      await this.#probe(namespace);
      await onRejected(first, error);
      return 0;
    }
  }

  /** Returns the number of runs that precede each of these and are not stored. */
  async countSkipped(namespace: string, runs: readonly NewRun[]): Promise<readonly number[]> {
    const stored = await readKeys(this.#driver, namespace, runs);
    return runs.map(({ taskId, run, spec, status }) => {
      // Report no gap for a task with its own `retain`, because its earlier runs may have expired.
      if ((spec.retainMs ?? status.retainMs) !== undefined) return 0;
      const next = (stored.get(taskId) ?? []).reduce((highest, key) => Math.max(highest, key.run + 1), 0);
      return Math.max(0, run - next);
    });
  }

  async readCursor(namespace: string): Promise<StoredCursor | undefined> {
    const text = `SELECT cursor_zxid AS zxid, cursor_origin AS origin, coalesce(cursor_runs, runs) AS runs,
      coalesce(cursor_at, 0) AS at FROM reeve_namespaces WHERE namespace = ? AND cursor_origin > 0`;
    return (await this.#whileClaimed((sql) => sql.query<StoredCursor>(text, [namespace])))[0];
  }

  saveCursor(namespace: string, { zxid, origin, runs, at }: StoredCursor): Promise<void> {
    return this.#saveColumns(namespace, { cursor_zxid: zxid, cursor_origin: origin, cursor_runs: runs, cursor_at: at });
  }

  saveGuard(namespace: string, guard: string | undefined): Promise<void> {
    return this.#saveColumns(namespace, { guard: guard ?? null });
  }

  /** Returns the serial number of the last erasure that the database has seen, or 0. */
  async readLastErasure(namespace: string): Promise<number> {
    const text = 'SELECT last_erasure AS serial FROM reeve_namespaces WHERE namespace = ?';
    return (await this.#whileClaimed((sql) => sql.query<{ serial: number | null }>(text, [namespace])))[0]?.serial ?? 0;
  }

  /** Call after erasing. */
  async saveLastErasure(namespace: string, serial: number): Promise<void> {
    await this.#driver.scrub();
    await this.#saveColumns(namespace, { last_erasure: serial });
  }

  /** Returns those of the tasks that have no run which finished after `time`. */
  async dropFinishedAfter(namespace: string, taskIds: readonly TaskId[], time: number): Promise<readonly TaskId[]> {
    const text = `SELECT task_id FROM reeve_runs WHERE namespace = ? AND task_id IN ${toList(taskIds)} AND finished_at > ?`;
    const rows = await this.#whileClaimed((sql) => sql.query<{ task_id: TaskId }>(text, [namespace, ...taskIds, time]));
    const later = new Set(rows.map(({ task_id }) => task_id));
    return taskIds.filter((taskId) => !later.has(taskId));
  }

  /** Deletes all runs of the tasks. They stay counted in the aggregates. */
  async eraseTasks(namespace: string, taskIds: readonly TaskId[]): Promise<void> {
    await this.transact(async (sql) => {
      const where = `task_id IN ${toList(taskIds)}`;
      await deleteRuns(sql, namespace, { where, values: taskIds });
      await sql.query(`${ERASE_BLOBS} AND ${where}`, [namespace, ...taskIds]);
    });
  }

  /** Deletes a part of a namespace. Call it again until it returns `done`. */
  eraseNamespace(namespace: string): Promise<'more' | 'done'> {
    return this.transact(async (sql) => {
      const keys = await readOldest(sql, namespace);
      await deleteKeys(sql, namespace, keys);
      if (keys.length === DELETED_PER_STEP) return 'more';
      const owners = await sql.query<{ task_id: TaskId }>(
        `SELECT task_id FROM reeve_blobs WHERE namespace = ? AND erased = 0 LIMIT ${DELETED_PER_STEP}`,
        [namespace],
      );
      if (owners.length > 0)
        await sql.query(`${ERASE_BLOBS} AND task_id IN ${toList(owners)}`, [
          namespace,
          ...owners.map(({ task_id }) => task_id),
        ]);
      if (owners.length === DELETED_PER_STEP) return 'more';
      if ((await eraseAudit(sql, namespace)) === 'more') return 'more';
      for (const table of ['reeve_aggregates', 'reeve_id_ranges', 'reeve_namespaces'])
        await sql.query(`DELETE FROM ${table} WHERE namespace = ?`, [namespace]);
      return 'done';
    });
  }

  /** Deletes some expired runs, and the oldest of all namespaces if a limit is exceeded. Call it again until it returns `done`. */
  async prune({ retainMs, retainBytes }: HistoryRetention, now: number): Promise<'more' | 'done'> {
    const namespaces = await this.#driver.query<{ namespace: string }>('SELECT namespace FROM reeve_namespaces');
    const expired = await this.#whileClaimed(async (sql) => {
      const counts: number[] = [];
      for (const { namespace } of namespaces) counts.push(await deleteExpired(sql, namespace, now));
      return Math.max(0, ...counts);
    });
    if (expired > 0) await this.#driver.scrub();
    let surplus = (await measureDatabase(this.#driver)) - retainBytes;
    const expiry = toTime(now - retainMs);
    const hasMore = await this.#whileClaimed(async (sql) => {
      const oldest: (RunKey & { readonly namespace: string })[] = [];
      for (const { namespace } of namespaces) {
        const keys = await readOldest(sql, namespace, surplus > 0 ? undefined : expiry);
        oldest.push(...keys.map((key) => ({ ...key, namespace })));
      }
      oldest.sort((a, b) => a.finished_at - b.finished_at);
      const overdue = oldest.slice(0, DELETED_PER_STEP).filter(({ finished_at, bytes }) => {
        const isOverdue = finished_at < expiry || surplus > 0;
        surplus -= bytes;
        return isOverdue;
      });
      const before = Math.max(expiry, overdue.at(-1)?.finished_at ?? 0);
      for (const { namespace } of namespaces) {
        const keys = overdue.filter((key) => key.namespace === namespace);
        await deleteKeys(sql, namespace, keys);
        await deleteSummaries(sql, namespace, before);
      }
      return expired === DELETED_PER_STEP || overdue.length > 0;
    });
    await this.#driver.compact();
    return hasMore ? 'more' : 'done';
  }

  /** Deletes some entries of the audit log that exceed its limits. Call it again until it returns `done`. */
  pruneAudit(retention: AuditRetention, now: number): Promise<'more' | 'done'> {
    return this.#whileClaimed((sql) => pruneAudit(sql, retention, now));
  }

  /** Fails if the database rejects even a plain run. Then no task is at fault, and all must wait for a repair. */
  async #probe(namespace: string): Promise<void> {
    const now = Date.now();
    const run: NewRun = {
      taskId: newTaskId(now, new Uint8Array(10)),
      run: 0,
      spec: { ...SPEC_DEFAULTS, work: { kind: 'command', argv: ['true'] }, submittedAt: now },
      status: { outcome: 'succeeded', attempts: 1, finishedAt: now },
    };
    await this.#whileClaimed(async (sql) => {
      await sql.query('SAVEPOINT probe');
      await insertRuns(sql, namespace, [run]);
      await sql.query('ROLLBACK TO SAVEPOINT probe');
    });
  }

  async #saveColumns(namespace: string, columns: Readonly<Record<string, number | string | null>>): Promise<void> {
    const [names, values] = [Object.keys(columns), [namespace, ...Object.values(columns)]];
    const text = `INSERT INTO reeve_namespaces (namespace, ${names}) VALUES ${toList(values)}
      ON CONFLICT (namespace) DO UPDATE SET ${names.map((name) => `${name} = excluded.${name}`)}`;
    await this.transact((sql) => sql.query(text, values));
  }

  /** Commits `work` so that the next transaction notices its loss. */
  async transact<T>(work: (sql: Sql) => Promise<T>): Promise<T> {
    const result = await this.#whileClaimed((sql) => this.#stamp(sql).then(() => work(sql)));
    this.#acknowledged = this.#started;
    return result;
  }

  #whileClaimed<T>(work: (sql: Sql) => Promise<T>): Promise<T> {
    return this.#driver.transaction(async (sql) => {
      const claim = await this.#readClaim(sql);
      if (claim === 'held') return work(sql);
      throw new HistoryError({ code: claim }, LOST_CLAIMS[claim]);
    });
  }

  async #readClaim(sql: Sql): Promise<'held' | keyof typeof LOST_CLAIMS> {
    const [row] = await sql.query<{ archiver: string | null }>('SELECT archiver FROM reeve_database');
    const [id, stamp] = row?.archiver?.split(' ') ?? [];
    if (id !== this.#id) return 'deposed';
    return Number(stamp) >= this.#acknowledged ? 'held' : 'commits_lost';
  }

  async #stamp(sql: Sql): Promise<void> {
    await sql.query('UPDATE reeve_database SET archiver = ?', [`${this.#id} ${++this.#started}`]);
  }
}

export async function insertRuns(sql: Sql, namespace: string, runs: readonly NewRun[]): Promise<number> {
  const stored = await readKeys(sql, namespace, runs);
  const added = runs.flatMap((run) => {
    const earlier = stored.get(run.taskId) ?? [];
    if (earlier.length === 0 && run.run >= 0) return run;
    if (earlier.some(({ finished_at }) => finished_at === toTime(run.status.finishedAt))) return [];
    return [{ ...run, run: earlier.reduce((next, key) => Math.max(next, key.run + 1), Math.max(0, run.run)) }];
  });
  if (added.length === 0) return 0;
  const retried = added.map(({ taskId }) => taskId).filter((taskId) => stored.has(taskId));
  if (retried.length > 0) {
    const text = `UPDATE reeve_runs SET is_latest = 0 WHERE namespace = ? AND task_id IN ${toList(retried)}`;
    await sql.query(text, [namespace, ...retried]);
  }
  const rows = added.map((run) => toRunRow(namespace, run));
  const [tags, logs] = [toTagRows, toLogRows].map((toRows) => added.flatMap((run) => toRows(namespace, run)));
  await sql.insert('reeve_runs', rows);
  await sql.insert('reeve_tags', tags ?? []);
  await sql.insert(
    'reeve_expiries',
    added.flatMap((run) => toExpiryRows(namespace, run)),
  );
  await sql.insert('reeve_logs', logs ?? []);
  await addToAggregates(sql, namespace, added);
  await addToIdRanges(sql, namespace, added);
  await addToTotals(sql, namespace, { rows, sign: 1 });
  return rows.length;
}

async function readKeys(sql: Sql, namespace: string, runs: readonly NewRun[]): Promise<Map<TaskId, RunKey[]>> {
  const keys = await sql.query<RunKey>(
    `SELECT task_id, run, finished_at, bytes FROM reeve_runs WHERE namespace = ? AND task_id IN ${toList(runs)}`,
    [namespace, ...runs.map(({ taskId }) => taskId)],
  );
  return Map.groupBy(keys, (key) => key.task_id);
}

function readOldest(sql: Sql, namespace: string, before = Number.MAX_SAFE_INTEGER + 1): Promise<RunKey[]> {
  return sql.query<RunKey>(
    `SELECT task_id, run, finished_at, bytes + coalesce(blob_bytes, 0) AS bytes FROM reeve_runs
      WHERE namespace = ? AND finished_at < ? ORDER BY finished_at LIMIT ${DELETED_PER_STEP}`,
    [namespace, before],
  );
}

/** Deletes runs whose `retain` has passed, with the earlier runs of their tasks, which have the same payload. */
async function deleteExpired(sql: Sql, namespace: string, now: number): Promise<number> {
  const keys = await sql.query<Pick<RunKey, 'task_id' | 'run'>>(
    `SELECT task_id, run FROM reeve_expiries WHERE namespace = ? AND expires_at < ?
      ORDER BY expires_at LIMIT ${DELETED_PER_STEP}`,
    [namespace, toTime(now)],
  );
  for (const [run, own] of Map.groupBy(keys, (key) => key.run)) {
    const taskIds = own.map((key) => key.task_id);
    await sql.query(
      `${ERASE_BLOBS} AND task_id IN ${toList(taskIds)} AND uploaded_at <= ${CLOCK_SKEW_MS} + (SELECT finished_at
        FROM reeve_runs WHERE task_id = reeve_blobs.task_id AND namespace = reeve_blobs.namespace AND run = ?)`,
      [namespace, ...taskIds, run],
    );
    await deleteRuns(sql, namespace, {
      where: `task_id IN ${toList(taskIds)} AND run <= ?`,
      values: [...taskIds, run],
    });
  }
  return keys.length;
}

async function deleteKeys(sql: Sql, namespace: string, keys: readonly RunKey[]): Promise<void> {
  for (const [run, own] of Map.groupBy(keys, (key) => key.run)) {
    const taskIds = own.map((key) => key.task_id);
    await deleteRuns(sql, namespace, { where: `task_id IN ${toList(taskIds)} AND run = ?`, values: [...taskIds, run] });
  }
}

async function deleteRuns(
  sql: Sql,
  namespace: string,
  { where, values }: { readonly where: string; readonly values: readonly SqlValue[] },
): Promise<void> {
  const remove = <Row>(table: string, returning = '') =>
    sql.query<Row>(`DELETE FROM ${table} WHERE namespace = ? AND ${where} ${returning}`, [namespace, ...values]);
  await remove('reeve_tags');
  await remove('reeve_logs');
  await remove('reeve_expiries');
  const rows = await remove<RunSize>('reeve_runs', 'RETURNING task_id, bytes, blob_bytes');
  await addToTotals(sql, namespace, { rows, sign: -1 });
  const owners = rows.filter(({ blob_bytes }) => blob_bytes).map(({ task_id }) => task_id);
  if (owners.length > 0)
    await sql.query(`${RECHECK_BLOBS} WHERE namespace = ? AND task_id IN ${toList(owners)}`, [namespace, ...owners]);
}

/** Deletes the aggregates and id ranges that end before a time. */
async function deleteSummaries(sql: Sql, namespace: string, before: number): Promise<void> {
  for (const spanMs of SPANS_MS) {
    const text = 'DELETE FROM reeve_aggregates WHERE namespace = ? AND span_ms = ? AND starts_at <= ?';
    await sql.query(text, [namespace, spanMs, before - spanMs]);
  }
  // Keep an id range as long as any of its runs exists. Expired runs are deleted in steps, so some may remain.
  await sql.query(
    `DELETE FROM reeve_id_ranges WHERE namespace = ? AND event IN ('submitted', 'finished') AND starts_at < ?
      AND last_finished_at < coalesce(${OLDEST_FINISH}, ?)`,
    [namespace, before, namespace, before + 1],
  );
}

async function addToTotals(
  sql: Sql,
  namespace: string,
  { rows, sign }: { rows: readonly RunSize[]; sign: 1 | -1 },
): Promise<void> {
  const sum = (column: 'bytes' | 'blob_bytes') => rows.reduce((total, row) => total + sign * (row[column] ?? 0), 0);
  await sql.query(
    `INSERT INTO reeve_namespaces (namespace, runs, bytes, blob_bytes) VALUES (?, ?, ?, ?) ON CONFLICT (namespace)
      DO UPDATE SET runs = reeve_namespaces.runs + excluded.runs, bytes = reeve_namespaces.bytes + excluded.bytes,
        blob_bytes = reeve_namespaces.blob_bytes + excluded.blob_bytes`,
    [namespace, sign * rows.length, sum('bytes'), sum('blob_bytes')],
  );
}
