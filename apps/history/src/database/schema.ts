import { randomUUID } from 'node:crypto';
import type { Driver } from './driver.ts';

/** The columns of `reeve_runs` by which lists are filtered. */
const LISTED_COLUMNS = [
  'queue',
  'outcome',
  'error_code',
  'cause',
  'parent',
  'retry_of',
  'schedule',
  'command',
  'handler',
];

/**
 * The statements of each schema version. A version may only add tables, indexes and optional columns, because users
 * query these tables, and history processes are upgraded one at a time. See docs/reference/history-schema.md.
 *
 * Each statement of history can use only one index, so that no plan depends on statistics. A planner that has not seen
 * a namespace takes it for tiny, and would scan all of it. So the primary keys start with the task id, and the other
 * indexes are partial, even on required columns: a statement can use one only if it compares that column.
 */
function listMigrations(kind: Driver['kind']): readonly (readonly string[])[] {
  // Ids must sort by their bytes, whatever the locale of the database.
  const key = kind === 'postgres' ? 'TEXT COLLATE "C"' : 'TEXT';
  const clustered = kind === 'sqlite' ? 'WITHOUT ROWID' : '';
  const run = `namespace ${key} NOT NULL, task_id ${key} NOT NULL, run INTEGER NOT NULL`;
  return [
    [
      `CREATE TABLE reeve_runs (${run}, is_latest INTEGER NOT NULL, queue ${key} NOT NULL, handler ${key},
        command ${key}, outcome ${key} NOT NULL, error_code ${key}, cause ${key}, parent ${key}, retry_of ${key},
        schedule ${key}, worker_id TEXT, host TEXT, worker_release TEXT, repeat_mode TEXT NOT NULL,
        attempts INTEGER NOT NULL, submitted_at BIGINT NOT NULL, started_at BIGINT, finished_at BIGINT NOT NULL,
        bytes BIGINT NOT NULL, search_text TEXT NOT NULL, spec TEXT NOT NULL, status TEXT NOT NULL, steps TEXT,
        PRIMARY KEY (task_id, namespace, run))`,
      'CREATE INDEX reeve_runs_finished_at ON reeve_runs (namespace, finished_at) WHERE finished_at IS NOT NULL',
      ...LISTED_COLUMNS.map(
        (name) =>
          `CREATE INDEX reeve_runs_${name} ON reeve_runs (namespace, ${name}, task_id) WHERE ${name} IS NOT NULL`,
      ),
      `CREATE TABLE reeve_tags (${run}, name ${key} NOT NULL, value ${key} NOT NULL,
        PRIMARY KEY (task_id, namespace, run, name)) ${clustered}`,
      'CREATE INDEX reeve_tags_value ON reeve_tags (namespace, name, value, task_id) WHERE value IS NOT NULL',
      `CREATE TABLE reeve_logs (${run}, attempt INTEGER NOT NULL, state TEXT NOT NULL, bytes BIGINT NOT NULL,
        text TEXT NOT NULL, PRIMARY KEY (task_id, namespace, run, attempt))`,
      `CREATE TABLE reeve_aggregates (namespace ${key} NOT NULL, span_ms INTEGER NOT NULL, starts_at BIGINT NOT NULL,
        queue ${key} NOT NULL, handler ${key} NOT NULL, submitted BIGINT NOT NULL, due BIGINT NOT NULL,
        dequeued BIGINT NOT NULL, succeeded BIGINT NOT NULL, failed BIGINT NOT NULL, cancelled BIGINT NOT NULL,
        wait_histogram TEXT NOT NULL, run_histogram TEXT NOT NULL,
        PRIMARY KEY (namespace, span_ms, starts_at, queue, handler))`,
      `CREATE TABLE reeve_id_ranges (namespace ${key} NOT NULL, event ${key} NOT NULL, starts_at BIGINT NOT NULL,
        first_id ${key} NOT NULL, last_id ${key} NOT NULL, last_finished_at BIGINT NOT NULL,
        PRIMARY KEY (namespace, event, starts_at)) ${clustered}`,
      `CREATE TABLE reeve_namespaces (namespace ${key} PRIMARY KEY, runs BIGINT NOT NULL DEFAULT 0,
        bytes BIGINT NOT NULL DEFAULT 0, cursor_zxid BIGINT NOT NULL DEFAULT 0, cursor_origin BIGINT NOT NULL DEFAULT 0)`,
    ],
    [
      // A table in a publication cannot be updated without a primary key or a replica identity.
      ...(kind === 'postgres' ? ['ALTER TABLE reeve_database REPLICA IDENTITY FULL'] : []),
      'ALTER TABLE reeve_database ADD COLUMN retention TEXT',
      ...['cursor_runs', 'cursor_at', 'last_erasure'].map(
        (name) => `ALTER TABLE reeve_namespaces ADD COLUMN ${name} BIGINT`,
      ),
    ],
    [
      // Expiries have their own table, because building a new index on a large `reeve_runs` could exceed the statement
      // timeout.
      `CREATE TABLE reeve_expiries (${run}, expires_at BIGINT NOT NULL,
        PRIMARY KEY (task_id, namespace, run, expires_at)) ${clustered}`,
      'CREATE INDEX reeve_expiries_expires_at ON reeve_expiries (namespace, expires_at) WHERE expires_at IS NOT NULL',
    ],
    listBlobStatements(kind, { key, clustered }),
    ['ALTER TABLE reeve_namespaces ADD COLUMN guard TEXT'],
    ['ALTER TABLE reeve_blobs ADD COLUMN given_up INTEGER'],
    ['ALTER TABLE reeve_runs ADD COLUMN step_tries TEXT'],
    listAuditStatements(key),
    ['ALTER TABLE reeve_runs ADD COLUMN journal TEXT'],
  ];
}

function listAuditStatements(key: string): string[] {
  return [
    `CREATE TABLE reeve_audit (namespace ${key} NOT NULL, id ${key} NOT NULL, category ${key} NOT NULL,
      first_at BIGINT NOT NULL, times BIGINT NOT NULL, actor_key ${key} NOT NULL, object_key ${key},
      bytes BIGINT NOT NULL, entry TEXT NOT NULL, PRIMARY KEY (id, namespace))`,
    ...['category', 'actor_key', 'object_key'].map(
      (name) =>
        `CREATE INDEX reeve_audit_${name} ON reeve_audit (namespace, ${name}, first_at, id) WHERE ${name} IS NOT NULL`,
    ),
    `CREATE TABLE reeve_audit_totals (namespace ${key} NOT NULL, category ${key} NOT NULL,
      bytes BIGINT NOT NULL DEFAULT 0, ends_at BIGINT NOT NULL DEFAULT 0, origin TEXT, archived BIGINT NOT NULL DEFAULT 0,
      PRIMARY KEY (namespace, category))`,
  ];
}

function listBlobStatements(kind: Driver['kind'], { key, clustered }: Record<'key' | 'clustered', string>): string[] {
  const chunks = [
    `CREATE TABLE reeve_blob_chunks (key ${key} NOT NULL, chunk INTEGER NOT NULL, data BYTEA NOT NULL,
      PRIMARY KEY (key, chunk))`,
    // Compression would take longer than the write.
    'ALTER TABLE reeve_blob_chunks ALTER COLUMN data SET STORAGE EXTERNAL',
  ];
  return [
    `CREATE TABLE reeve_blobs (namespace ${key} NOT NULL, task_id ${key} NOT NULL, id ${key} NOT NULL,
      bytes BIGINT NOT NULL, uploaded_at BIGINT NOT NULL, check_at BIGINT NOT NULL, released_at BIGINT,
      erased INTEGER NOT NULL DEFAULT 0, PRIMARY KEY (task_id, namespace, id)) ${clustered}`,
    'CREATE INDEX reeve_blobs_check_at ON reeve_blobs (check_at) WHERE check_at IS NOT NULL',
    'CREATE INDEX reeve_blobs_namespace ON reeve_blobs (namespace) WHERE erased = 0',
    `CREATE TABLE reeve_blob_totals (namespace ${key} PRIMARY KEY, blobs BIGINT NOT NULL, bytes BIGINT NOT NULL,
      live_bytes BIGINT NOT NULL)`,
    'ALTER TABLE reeve_database ADD COLUMN blobs TEXT',
    'ALTER TABLE reeve_runs ADD COLUMN blob_bytes BIGINT',
    'ALTER TABLE reeve_namespaces ADD COLUMN blob_bytes BIGINT NOT NULL DEFAULT 0',
    ...(kind === 'postgres' ? chunks : []),
  ];
}

/** Brings the schema up to date, and returns the id of the database. */
export function migrateSchema(driver: Driver): Promise<string> {
  return driver.transaction(async (sql) => {
    await sql.query(
      'CREATE TABLE IF NOT EXISTS reeve_database (id TEXT NOT NULL, version INTEGER NOT NULL, archiver TEXT)',
    );
    const [stored] = await sql.query<{ id: string; version: number }>('SELECT id, version FROM reeve_database');
    const { id, version } = stored ?? { id: randomUUID(), version: 0 };
    if (stored === undefined) await sql.insert('reeve_database', [{ id, version }]);
    const migrations = listMigrations(driver.kind);
    for (const statement of migrations.slice(version).flat()) await sql.query(statement);
    if (version < migrations.length) await sql.query('UPDATE reeve_database SET version = ?', [migrations.length]);
    return id;
  });
}
