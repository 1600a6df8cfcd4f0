import { eachLimited } from '@reeve/base';
import type { ExportedRun } from '@reeve/task-index';
import type { AuditEntry } from '@reeve/tasks/audit';
import { type BlobBackend, hasBlob, measureBlob, parseBlobId, writeBlob } from '../blobs/blob-backend.ts';
import { SqlBlobCatalog } from '../blobs/blob-catalog.ts';
import type { BlobEntry } from '../blobs/blob-fate.ts';
import { toBlobKey } from '../blobs/needed-blobs.ts';
import { openBackend } from '../blobs/open-backend.ts';
import { PostgresBackend } from '../blobs/postgres-backend.ts';
import type { S3Location } from '../blobs/s3-location.ts';
import { toMarkerKey } from '../blobs/store-guard.ts';
import { insertAudit } from '../database/audit-table.ts';
import { type Driver, type Sql, toList } from '../database/driver.ts';
import { insertRuns } from '../database/history-writer.ts';
import { type DatabaseOptions, openDatabase } from '../database/open-database.ts';
import type { ArchivePosition } from './archive-position.ts';
import { isRestoring, RESTORING } from './restore-mark.ts';

/** Each holds a whole value in memory. */
const BLOBS_IN_FLIGHT = 4;

export interface HistoryTarget {
  readonly database: DatabaseOptions;
  readonly s3?: S3Location | undefined;
}

/**
 * `empty` includes a database whose restore is unfinished. `survived`: it is the backup's own database, which may be
 * newer than the backup. `foreign`: it has the data of another cluster.
 */
export type DatabaseState = 'empty' | 'survived' | 'foreign';

export interface RestoredBlob {
  readonly namespace: string;
  readonly id: string;
  readonly bytes: number;
  /** `archived`: only an archived run refers to it. */
  readonly use: 'live' | 'archived';
  /** `deleted`: the cluster had deleted it or given it up, so no task may wait for it. `missing`: the backup lacks it. */
  readonly content: (() => Promise<Buffer>) | 'deleted' | 'missing';
}

/**
 * Fills a history database and its blob store from a backup. Every step is idempotent, and several machines may restore
 * into one PostgreSQL database at once. History refuses an empty database from `begin` until `finish`.
 */
export class HistoryRestore {
  readonly #target: HistoryTarget;
  readonly #driver: Driver;
  readonly #backend: BlobBackend;
  readonly #catalog: SqlBlobCatalog;
  readonly #databaseId: string;

  private constructor(target: HistoryTarget & { readonly databaseId: string }, driver: Driver, backend: BlobBackend) {
    this.#target = target;
    this.#driver = driver;
    this.#backend = backend;
    this.#catalog = new SqlBlobCatalog(driver);
    this.#databaseId = target.databaseId;
  }

  /** Call `close` afterwards. @param databaseId the id by which the backup's tree knows its store @throws HistoryError */
  static async open(target: HistoryTarget, databaseId: string): Promise<HistoryRestore> {
    const { driver } = await openDatabase(target.database);
    try {
      return new HistoryRestore(
        { ...target, databaseId },
        driver,
        await openBackend(driver, target.database, target.s3),
      );
    } catch (error) {
      await driver.close();
      throw error;
    }
  }

  readState(): Promise<DatabaseState> {
    return this.#driver.transaction((sql) => this.#readState(sql));
  }

  /** Gives an empty database the identity of the backup's. Returns the state in which it found the database. */
  begin(): Promise<DatabaseState> {
    return this.#driver.transaction(async (sql) => {
      const state = await this.#readState(sql);
      if (state !== 'empty') return state;
      const values = [this.#databaseId, RESTORING, this.#target.s3?.name ?? null];
      await sql.query('UPDATE reeve_database SET id = ?, archiver = ?, blobs = ?', values);
      await sql.query('DELETE FROM reeve_namespaces WHERE runs = 0');
      return state;
    });
  }

  /** Does nothing unless the restore is unfinished: a database in use must not get back the runs that it has erased. */
  async addRuns(namespace: string, runs: readonly ExportedRun[]): Promise<void> {
    await this.#driver.requireSpace();
    await this.#whileRestoring(async (sql) => {
      for (const batch of splitByTask(runs)) await insertRuns(sql, namespace, batch);
    });
  }

  /** Like `addRuns`. */
  async addAudit(namespace: string, entries: readonly AuditEntry[]): Promise<void> {
    await this.#driver.requireSpace();
    await this.#whileRestoring((sql) => insertAudit(sql, namespace, entries));
  }

  /** Stores the blobs that the store lacks, and returns their number. */
  async addBlobs(blobs: readonly RestoredBlob[]): Promise<number> {
    const now = Date.now();
    const wanted = (await isRestoring(this.#driver)) ? blobs : await this.#dropCollected(blobs);
    const entries = new Map<RestoredBlob, BlobEntry>();
    const deleted: BlobEntry[] = [];
    let added = 0;
    await eachLimited(wanted, BLOBS_IN_FLIGHT, async (blob) => {
      const { namespace, id, bytes, content } = blob;
      const taskId = parseBlobId(id)?.taskId;
      if (taskId === undefined) return;
      const entry = { namespace, id, bytes, taskId, uploadedAt: now, checkAt: now, releasedAt: null, erased: 0 };
      entries.set(blob, entry);
      if (content === 'missing' || (await measureBlob(this.#backend, toBlobKey(blob))) === blob.bytes) return;
      if (content === 'deleted') return void deleted.push(entry);
      await this.#store(toBlobKey(blob), await content());
      added += 1;
    });
    await this.#catalog.add([...entries.values()]);
    // Otherwise the blobs of archived runs would count towards the quota until the collector has checked them all.
    const released = [...entries].filter(([{ use }]) => use === 'archived');
    await this.#catalog.settle(new Map(released.map(([, entry]) => [entry, { checkAt: now, releasedAt: now }])));
    await this.#catalog.giveUp(deleted);
    return added;
  }

  /** @param positions by namespace. Without a cursor, history archives the tree again, and reports the rest as a gap. */
  async finish(positions: ReadonlyMap<string, ArchivePosition>): Promise<void> {
    const marker = toMarkerKey(this.#backend, this.#databaseId);
    if (!(await hasBlob(this.#backend, marker))) await this.#store(marker, Buffer.from('null'));
    await this.#whileRestoring(async (sql) => {
      for (const [namespace, { cursor, lastErasure, guard }] of positions) {
        const { zxid = 0, origin = 0, runs = 0, at = 0 } = cursor ?? {};
        await sql.query('INSERT INTO reeve_namespaces (namespace) VALUES (?) ON CONFLICT DO NOTHING', [namespace]);
        await sql.query(
          `UPDATE reeve_namespaces SET cursor_zxid = ?, cursor_origin = ?, cursor_runs = ?, cursor_at = ?, last_erasure = ?,
            guard = ? WHERE namespace = ?`,
          [zxid, origin, runs, at, lastErasure, guard ?? null, namespace],
        );
      }
      await sql.query('UPDATE reeve_database SET archiver = NULL');
    });
  }

  close(): Promise<void> {
    return this.#driver.close();
  }

  async #readState(sql: Sql): Promise<DatabaseState> {
    const [row] = await sql.query<{ id: string }>('SELECT id FROM reeve_database');
    if (row?.id === this.#databaseId) return (await isRestoring(sql)) ? 'empty' : 'survived';
    const hasRows = async (table: string) => (await sql.query(`SELECT task_id FROM ${table} LIMIT 1`)).length > 0;
    return (await hasRows('reeve_runs')) || (await hasRows('reeve_blobs')) ? 'foreign' : 'empty';
  }

  #whileRestoring(work: (sql: Sql) => Promise<void>): Promise<void> {
    return this.#driver.transaction(async (sql) => ((await isRestoring(sql)) ? work(sql) : undefined));
  }

  /** Leaves out the blobs of the archived runs that a surviving database has deleted since the backup. */
  async #dropCollected(blobs: readonly RestoredBlob[]): Promise<readonly RestoredBlob[]> {
    const taskIds = blobs.flatMap(({ id }) => parseBlobId(id)?.taskId ?? []);
    const rows = await this.#driver.query<Pick<BlobEntry, 'namespace' | 'id' | 'erased'>>(
      `SELECT namespace, id, erased FROM reeve_blobs WHERE task_id IN ${toList(taskIds)}`,
      taskIds,
    );
    const known = new Set(rows.filter(({ erased }) => erased === 0).map(toBlobKey));
    return blobs.filter((blob) => blob.use === 'live' || known.has(toBlobKey(blob)));
  }

  /** Replaces the part that an interrupted restore may have left. In PostgreSQL, that excludes other machines. */
  async #store(key: string, data: Buffer): Promise<void> {
    const replace = async (backend: BlobBackend) => {
      if (backend.kind !== 's3') await backend.delete(key);
      await writeBlob(backend, key, data);
    };
    if (this.#backend.kind !== 'postgres') return replace(this.#backend);
    await this.#driver.transaction((sql) => replace(new PostgresBackend(sql)));
  }
}

/** One insert takes runs of distinct tasks, so a task's second run goes into the second batch. */
function splitByTask(runs: readonly ExportedRun[]): readonly (readonly ExportedRun[])[] {
  const batches: ExportedRun[][] = [];
  const counts = new Map<string, number>();
  for (const run of runs) {
    const at = counts.get(run.taskId) ?? 0;
    counts.set(run.taskId, at + 1);
    if (batches[at]?.push(run) === undefined) batches.push([run]);
  }
  return batches;
}
