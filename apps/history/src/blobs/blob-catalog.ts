import { chunk, GroupCommit } from '@reeve/base';
import { findPayloadBlob, type TaskId } from '@reeve/tasks';
import { type Driver, type Sql, toList } from '../database/driver.ts';
import { STORED_RUN_COLUMNS, type StoredRun, toArchivedRun } from '../database/rows.ts';
import type { BlobEntry, BlobFate } from './blob-fate.ts';
import { type NeededBlob, toBlobKey } from './needed-blobs.ts';

const ROWS_PER_STATEMENT = 200;
const ROWS_PER_PAGE = 1_000;
const NEEDED = 'SELECT namespace, task_id AS "taskId", id, bytes FROM reeve_blobs';
const COLUMNS = `namespace, task_id AS "taskId", id, bytes, uploaded_at AS "uploadedAt", check_at AS "checkAt",
  released_at AS "releasedAt", erased`;
/** `check_at + 0` keeps the planner on the primary key instead of the index of `check_at`. */
const VERSION = 'task_id, namespace, id, check_at + 0';
/** PostgreSQL would take a parameter in `VALUES` for text. */
const BIGINT = 'CAST(? AS BIGINT)';

interface Update {
  readonly entry: BlobEntry;
  readonly fate: Exclude<BlobFate, 'delete'>;
}

export interface BlobTotals {
  readonly namespace: string;
  readonly count: number;
  readonly bytes: number;
  /** The part of `bytes` that is not released. */
  readonly liveBytes: number;
}

type AdoptedEntry = Pick<BlobEntry, 'namespace' | 'uploadedAt' | 'checkAt'>;

/** Without the private members, so that the simulator can keep one in memory. */
export type BlobCatalog = Pick<SqlBlobCatalog, keyof SqlBlobCatalog>;

/** The collector's list of blobs. Downloads do not need it, and a listing of the store repairs it. */
export class SqlBlobCatalog {
  readonly #driver: Driver;
  readonly #additions: GroupCommit<BlobEntry, void>;

  constructor(driver: Driver) {
    this.#driver = driver;
    this.#additions = new GroupCommit((entries) => driver.transaction((sql) => insertEntries(sql, entries)));
  }

  /** An entry that exists only takes a larger size, because a listing can find a blob during its upload. */
  add(entries: readonly BlobEntry[]): Promise<void> {
    return this.#additions.add(entries);
  }

  /** Marks the entries of these tasks that have this `uploadedAt` as erased, and sets their `checkAt`. */
  markErased(taskIds: readonly TaskId[], { namespace, uploadedAt, checkAt }: AdoptedEntry): Promise<void> {
    return this.#driver.transaction(async (sql) => {
      for (const some of chunk(taskIds, ROWS_PER_STATEMENT)) {
        const where = `task_id IN ${toList(some)} AND namespace = ? AND uploaded_at = ?`;
        const values = [checkAt, ...some, namespace, uploadedAt];
        await sql.query(`UPDATE reeve_blobs SET erased = 1, check_at = ? WHERE ${where}`, values);
      }
    });
  }

  /** Returns some of the entries to check, the most overdue first. */
  listDue(now: number): Promise<readonly BlobEntry[]> {
    return this.#driver.query(
      `SELECT ${COLUMNS} FROM reeve_blobs WHERE check_at <= ? ORDER BY check_at LIMIT ${ROWS_PER_STATEMENT}`,
      [now],
    );
  }

  /** Skips the entries that have changed since they were listed. */
  settle(fates: ReadonlyMap<BlobEntry, BlobFate>): Promise<void> {
    // Uploads wait for this transaction, so it takes a few statements instead of one round trip for each entry.
    return this.#driver.transaction(async (sql) => {
      for (const some of chunk([...fates], ROWS_PER_STATEMENT)) {
        const deleted = await deleteUnchanged(
          sql,
          some.flatMap(([entry, fate]) => (fate === 'delete' ? entry : [])),
        );
        const updated = await updateUnchanged(
          sql,
          some.flatMap(([entry, fate]) => (fate === 'delete' ? [] : { entry, fate })),
        );
        const releasedAt = new Map(some.map(([entry]) => [toBlobKey(entry), entry.releasedAt]));
        const before = [...deleted, ...updated].map((row) => ({
          ...row,
          releasedAt: releasedAt.get(toBlobKey(row)) ?? null,
        }));
        await addToTotals(sql, before, -1);
        await addToTotals(sql, updated, 1);
      }
    });
  }

  /** Returns the ids of the blobs that the archived runs of these tasks refer to. */
  async listArchived(namespace: string, taskIds: readonly TaskId[]): Promise<ReadonlySet<string>> {
    const rows = await this.#driver.query<StoredRun>(
      `SELECT ${STORED_RUN_COLUMNS} FROM reeve_runs WHERE namespace = ? AND task_id IN ${toList(taskIds)} AND blob_bytes > 0`,
      [namespace, ...taskIds],
    );
    const blobs = rows
      .map(toArchivedRun)
      .flatMap(({ spec, status }) => [findPayloadBlob(spec.work), status.resultBlob]);
    return new Set(blobs.flatMap((blob) => blob?.id ?? []));
  }

  readTotals(): Promise<readonly BlobTotals[]> {
    return this.#driver.query(
      'SELECT namespace, blobs AS count, bytes, live_bytes AS "liveBytes" FROM reeve_blob_totals',
    );
  }

  /** Lists the entries of all namespaces that are not given up, in pages. */
  async *listAll(): AsyncIterable<readonly NeededBlob[]> {
    const text = `${NEEDED} WHERE (task_id, namespace, id) > (?, ?, ?) AND given_up IS NULL
      ORDER BY task_id, namespace, id LIMIT ${ROWS_PER_PAGE}`;
    for (let after = ['', '', '']; ;) {
      const page = await this.#driver.query<NeededBlob>(text, after);
      yield page;
      const last = page[ROWS_PER_PAGE - 1];
      if (last === undefined) return;
      after = [last.taskId, last.namespace, last.id];
    }
  }

  /** Returns the entries of the newest tasks that are not given up. */
  listNewest(count: number): Promise<readonly NeededBlob[]> {
    return this.#driver.query(`${NEEDED} WHERE given_up IS NULL ORDER BY task_id DESC LIMIT ${count}`);
  }

  /** Records that an operator has accepted the loss of these entries, so that no task waits for them. */
  giveUp(blobs: readonly NeededBlob[]): Promise<void> {
    const text = 'UPDATE reeve_blobs SET given_up = 1 WHERE task_id = ? AND namespace = ? AND id = ?';
    return this.#driver.transaction(async (sql) => {
      for (const { taskId, namespace, id } of blobs) await sql.query(text, [taskId, namespace, id]);
    });
  }

  async listGivenUp(namespace: string, taskIds: readonly TaskId[]): Promise<ReadonlySet<string>> {
    const rows = await this.#driver.query<{ id: string }>(
      `SELECT id FROM reeve_blobs WHERE namespace = ? AND task_id IN ${toList(taskIds)} AND given_up = 1`,
      [namespace, ...taskIds],
    );
    return new Set(rows.map(({ id }) => id));
  }
}

/** The values of `VERSION`, which select an entry unless it has changed since it was listed. */
function toVersion({ taskId, namespace, id, checkAt }: BlobEntry) {
  return [taskId, namespace, id, checkAt];
}

async function deleteUnchanged(sql: Sql, entries: readonly BlobEntry[]): Promise<readonly BlobEntry[]> {
  if (entries.length === 0) return [];
  return sql.query(
    `DELETE FROM reeve_blobs WHERE task_id IN ${toList(entries)}
      AND (${VERSION}) IN (VALUES ${entries.map(() => `(?, ?, ?, ${BIGINT})`)}) RETURNING ${COLUMNS}`,
    [...entries.map(({ taskId }) => taskId), ...entries.flatMap(toVersion)],
  );
}

async function updateUnchanged(sql: Sql, updates: readonly Update[]): Promise<readonly BlobEntry[]> {
  if (updates.length === 0) return [];
  const rows = updates.flatMap(({ entry, fate }) => [...toVersion(entry), fate.checkAt, fate.releasedAt]);
  return sql.query(
    `UPDATE reeve_blobs SET check_at = column5, released_at = column6
      FROM (VALUES ${updates.map(() => `(?, ?, ?, ${BIGINT}, ${BIGINT}, ${BIGINT})`)}) AS fates
      WHERE task_id IN ${toList(updates)} AND (${VERSION}) = (column1, column2, column3, column4) RETURNING ${COLUMNS}`,
    [...rows, ...updates.map(({ entry }) => entry.taskId)],
  );
}

async function insertEntries(sql: Sql, entries: readonly BlobEntry[]): Promise<void> {
  for (const some of chunk(entries, ROWS_PER_STATEMENT)) {
    const rows = some.map((one) => [one.namespace, one.taskId, one.id, one.bytes, one.uploadedAt, one.checkAt]);
    const text = `INSERT INTO reeve_blobs (namespace, task_id, id, bytes, uploaded_at, check_at) VALUES ${rows.map(toList)}
      ON CONFLICT DO NOTHING RETURNING ${COLUMNS}`;
    const inserted = await sql.query<BlobEntry>(text, rows.flat());
    await addToTotals(sql, inserted, 1);
    if (inserted.length < some.length) await raiseSizes(sql, some);
  }
}

async function raiseSizes(sql: Sql, entries: readonly BlobEntry[]): Promise<void> {
  const taskIds = entries.map(({ taskId }) => taskId);
  const rows = await sql.query<BlobEntry>(
    `SELECT ${COLUMNS} FROM reeve_blobs WHERE task_id IN ${toList(taskIds)}`,
    taskIds,
  );
  const sizes = new Map(rows.map((row) => [toBlobKey(row), row.bytes]));
  const text = `UPDATE reeve_blobs SET bytes = ? WHERE task_id = ? AND namespace = ? AND id = ? AND bytes = ? RETURNING ${COLUMNS}`;
  for (const entry of entries) {
    const known = sizes.get(toBlobKey(entry));
    if (known === undefined || known >= entry.bytes) continue;
    const [raised] = await sql.query<BlobEntry>(text, [entry.bytes, entry.taskId, entry.namespace, entry.id, known]);
    if (raised === undefined) continue;
    await addToTotals(sql, [{ ...raised, bytes: known }], -1);
    await addToTotals(sql, [raised], 1);
    sizes.set(toBlobKey(entry), entry.bytes);
  }
}

async function addToTotals(sql: Sql, entries: readonly BlobEntry[], sign: 1 | -1): Promise<void> {
  const sum = (some: readonly BlobEntry[]) => some.reduce((total, { bytes }) => total + sign * bytes, 0);
  const changes = ['blobs', 'bytes', 'live_bytes'].map(
    (name) => `${name} = reeve_blob_totals.${name} + excluded.${name}`,
  );
  for (const [namespace, own] of Map.groupBy(entries, (entry) => entry.namespace)) {
    await sql.query(
      `INSERT INTO reeve_blob_totals (namespace, blobs, bytes, live_bytes) VALUES (?, ?, ?, ?)
        ON CONFLICT (namespace) DO UPDATE SET ${changes}`,
      [namespace, sign * own.length, sum(own), sum(own.filter(({ releasedAt }) => releasedAt === null))],
    );
  }
}
