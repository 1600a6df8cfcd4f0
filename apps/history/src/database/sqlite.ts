import { mkdir, rm, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { codeOf, MEBIBYTE, messageOf } from '@reeve/base';
import { type DirectoryLock, lockDirectory } from '@reeve/storage/lock';
import sqlite from 'node-sqlite3-wasm';
import { HistoryError } from '../history-error.ts';
import type { Driver, Sql, SqlValue } from './driver.ts';

/** Unused pages up to this number are kept for new rows. */
const FREE_PAGES_MAX = 8_192;

/** Without shared memory, WAL needs the exclusive lock. In other journal modes, this build does not survive a crash. */
const PRAGMAS = `
  PRAGMA locking_mode = EXCLUSIVE;
  PRAGMA auto_vacuum = INCREMENTAL;
  PRAGMA journal_mode = WAL;
  PRAGMA synchronous = FULL;
  PRAGMA secure_delete = ON;
  PRAGMA cache_size = -24000;
  PRAGMA wal_autocheckpoint = 8000;
  PRAGMA journal_size_limit = ${64 * MEBIBYTE};`;

export interface SqliteOptions {
  readonly directory: string;
  /** Archiving pauses while the disk has less free space. */
  readonly freeBytesMin: number;
}

/** Opens or creates `history.db`. @throws HistoryError `directory_locked`, `directory_unusable` */
export async function openSqlite(options: SqliteOptions): Promise<Driver> {
  const file = join(options.directory, 'history.db');
  let lock: DirectoryLock | undefined;
  let database: sqlite.Database | undefined;
  try {
    await mkdir(options.directory, { recursive: true, mode: 0o700 });
    lock = await lockDirectory(options.directory);
    // The directory lock proves that the process that left SQLite's own lock is dead.
    await rm(`${file}.lock`, { recursive: true, force: true });
    database = new sqlite.Database(file);
    database.exec(PRAGMAS);
    return new SqliteDriver(database, lock, options);
  } catch (cause) {
    database?.close();
    await lock?.release();
    if (codeOf(cause) === 'directory_locked') {
      const facts = { code: 'directory_locked', advice: 'Stop that process or choose another --data-dir.' } as const;
      throw new HistoryError(facts, `${options.directory} is in use by another process`, { cause });
    }
    const advice = 'Check the file and its permissions, or choose another --data-dir.';
    const reason = messageOf(cause instanceof Error ? (cause.cause ?? cause) : cause);
    throw new HistoryError({ code: 'directory_unusable', advice }, `Cannot open ${file}: ${reason}`, { cause });
  }
}

class SqliteDriver implements Driver {
  readonly kind = 'sqlite';
  readonly #database: sqlite.Database;
  readonly #lock: DirectoryLock;
  readonly #options: SqliteOptions;
  readonly #sql: Sql;
  #queue: Promise<unknown> = Promise.resolve();

  constructor(database: sqlite.Database, lock: DirectoryLock, options: SqliteOptions) {
    this.#database = database;
    this.#lock = lock;
    this.#options = options;
    this.#sql = {
      query: async <Row>(text: string, values: readonly SqlValue[] = []) => database.all(text, [...values]) as Row[],
      insert: async (table, rows) => insertRows(database, table, rows),
    };
  }

  query<Row>(text: string, values?: readonly SqlValue[]): Promise<Row[]> {
    return this.#inTurn(() => this.#sql.query<Row>(text, values));
  }

  insert(table: string, rows: readonly object[]): Promise<void> {
    return this.transaction((sql) => sql.insert(table, rows));
  }

  transaction<T>(work: (sql: Sql) => Promise<T>): Promise<T> {
    return this.#inTurn(async () => {
      this.#database.exec('BEGIN IMMEDIATE');
      try {
        const result = await work(this.#sql);
        this.#database.exec('COMMIT');
        return result;
      } finally {
        if (this.#database.inTransaction) this.#database.exec('ROLLBACK');
      }
    });
  }

  isRejection(error: unknown): boolean {
    return /constraint failed|too big|datatype mismatch/.test(messageOf(error));
  }

  measure(): Promise<number> {
    return this.#inTurn(
      async () => (this.#pragma('page_count') - this.#pragma('freelist_count')) * this.#pragma('page_size'),
    );
  }

  async requireSpace(): Promise<void> {
    const { directory, freeBytesMin } = this.#options;
    const { bavail, bsize } = await statfs(directory);
    if (bavail * bsize >= freeBytesMin) return;
    throw new HistoryError(
      { code: 'disk_low' },
      `The disk of ${directory} has less than ${Math.ceil(freeBytesMin / MEBIBYTE)} MiB free. Free some space, or lower --retain-size or --min-free.`,
    );
  }

  compact(): Promise<void> {
    return this.#inTurn(async () => {
      if (this.#pragma('freelist_count') > FREE_PAGES_MAX) this.#database.exec('PRAGMA incremental_vacuum(2048)');
    });
  }

  scrub(): Promise<void> {
    return this.#inTurn(async () => this.#database.exec('PRAGMA wal_checkpoint(TRUNCATE)'));
  }

  close(): Promise<void> {
    return this.#inTurn(async () => {
      if (this.#database.isOpen) this.#database.close();
      await this.#lock.release();
    });
  }

  #pragma(name: string): number {
    return Number(this.#database.all(`PRAGMA ${name}`)[0]?.[name]);
  }

  /**
   * There is one connection, so a query must not run inside another caller's transaction. Statements block the thread,
   * so each turn first lets the event loop answer heartbeats and requests.
   */
  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#queue.then(() => new Promise((resolve) => setImmediate(resolve))).then(work);
    this.#queue = result.catch(() => undefined);
    return result;
  }
}

function insertRows(database: sqlite.Database, table: string, rows: readonly object[]): void {
  if (rows[0] === undefined) return;
  const columns = Object.keys(rows[0]);
  const statement = database.prepare(`INSERT INTO ${table} (${columns}) VALUES (${columns.map(() => '?')})`);
  try {
    for (const row of rows) statement.run(Object.values(row));
  } finally {
    statement.finalize();
  }
}
