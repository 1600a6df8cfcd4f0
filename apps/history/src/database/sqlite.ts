import { appendFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { DatabaseSync, type SQLInputValue, type StatementSync } from 'node:sqlite';
import { codeOf, MEBIBYTE, messageOf } from '@reeve/base';
import { readDiskSpace } from '@reeve/base/platform';
import { PRIVATE_FILE } from '@reeve/base/private-files';
import { type DirectoryLock, lockDirectory } from '@reeve/storage/lock';
import { HistoryError } from '../history-error.ts';
import type { Driver, Sql, SqlValue } from './driver.ts';

/** Unused pages up to this number are kept for new rows. */
const FREE_PAGES_MAX = 8_192;

/** With the exclusive lock, WAL needs no shared memory. */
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

const OWN_ENTRY = /^(history\.db|blobs$|replaced-)/;

/** Opens or creates `history.db`. @throws HistoryError `directory_locked`, `directory_unusable` */
export async function openSqlite(options: SqliteOptions): Promise<Driver> {
  const file = join(options.directory, 'history.db');
  let lock: DirectoryLock | undefined;
  let database: DatabaseSync | undefined;
  try {
    lock = await lockDirectory(options.directory, (name) => OWN_ENTRY.test(name));
    // A stored directory may have this lock. The directory lock proves that its owner is dead.
    await rm(`${file}.lock`, { recursive: true, force: true });
    // SQLite gives its other files the mode of this one.
    await appendFile(file, '', PRIVATE_FILE);
    database = new DatabaseSync(file);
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
  readonly #database: DatabaseSync;
  readonly #lock: DirectoryLock;
  readonly #options: SqliteOptions;
  readonly #sql: Sql;
  #queue: Promise<unknown> = Promise.resolve();

  constructor(database: DatabaseSync, lock: DirectoryLock, options: SqliteOptions) {
    this.#database = database;
    this.#lock = lock;
    this.#options = options;
    this.#sql = {
      query: async <Row>(text: string, values: readonly SqlValue[] = []) => selectRows<Row>(database, text, values),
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
        if (this.#database.isTransaction) this.#database.exec('ROLLBACK');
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
    if ((await readDiskSpace(directory)).freeBytes >= freeBytesMin) return;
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
    return Number(selectRows<Record<string, number>>(this.#database, `PRAGMA ${name}`, [])[0]?.[name]);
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

function selectRows<Row>(database: DatabaseSync, text: string, values: readonly SqlValue[]): Row[] {
  return withStatement(database, text, (statement) => statement.all(...values.map(toParameter)) as Row[]);
}

function insertRows(database: DatabaseSync, table: string, rows: readonly object[]): void {
  if (rows[0] === undefined) return;
  const columns = Object.keys(rows[0]);
  withStatement(database, `INSERT INTO ${table} (${columns}) VALUES (${columns.map(() => '?')})`, (statement) => {
    for (const row of rows) statement.run(...Object.values(row).map(toParameter));
  });
}

/** Frees the statement and its parameters at once. Early releases of Node.js 26 leave that to the garbage collector. */
function withStatement<T>(database: DatabaseSync, text: string, use: (statement: StatementSync) => T): T {
  const statement: StatementSync & Partial<Disposable> = database.prepare(text);
  try {
    return use(statement);
  } finally {
    statement[Symbol.dispose]?.();
  }
}

/** Node.js binds every number as a float, which would change the result of an integer division. */
function toParameter(value: SqlValue): SQLInputValue {
  return typeof value === 'number' && Number.isSafeInteger(value) ? BigInt(value) : value;
}
