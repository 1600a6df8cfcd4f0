import { codeOf, type Logger } from '@reeve/base';
import { PostgresPool, parsePostgresUrl } from '@reeve/postgres';
import pg from 'pg';
import type { Driver, Sql, SqlValue } from './driver.ts';
import { adaptToEncoding } from './postgres-encoding.ts';

const STATEMENT_MS_MAX = 30_000;
/** Longer than the server's limit, because a statement that only the client abandons keeps its server process. */
const ANSWER_MS_MAX = STATEMENT_MS_MAX + 5_000;
/** Shorter than the 5 s after which clients give up on a query. */
const READ_LOCK_MS_MAX = 3_000;
/** The advisory lock of write transactions: "reev" in ASCII. */
const WRITE_LOCK = 0x72656576;

/**
 * Settings last for one transaction, because a pooler then gives the session to another client. The timeouts free the
 * locks of a process that freezes or loses its network.
 *
 * Every statement is written for one index, in that index's order. The planner settings keep missing or stale statistics
 * from choosing another plan. A plan that needs a disabled step gets a huge cost, which would trigger the JIT compiler.
 *
 * A task refers to a blob as soon as its commit is acknowledged, so that must not be asynchronous. A stricter level stays.
 */
const BEGIN = `BEGIN ISOLATION LEVEL READ COMMITTED;
  SET LOCAL statement_timeout = ${STATEMENT_MS_MAX};
  SET LOCAL idle_in_transaction_session_timeout = ${STATEMENT_MS_MAX};
  SET LOCAL enable_seqscan = off; SET LOCAL enable_bitmapscan = off; SET LOCAL enable_sort = off; SET LOCAL jit = off;
  SELECT set_config('synchronous_commit', 'on', true) WHERE current_setting('synchronous_commit') = 'off'`;
const BEGIN_READ = `${BEGIN}; SET LOCAL lock_timeout = ${READ_LOCK_MS_MAX}`;
const BEGIN_WRITE = `${BEGIN}; SELECT pg_advisory_xact_lock(${WRITE_LOCK})`;

/** Creates a pool, which connects on first use and again after an outage. @throws HistoryError for an invalid URL */
export function openPostgres(url: string, logger: Logger): Driver {
  const pool = createPool(url, logger);
  let adapt: ((sql: Sql) => Sql) | undefined;
  const withClient = <T>(work: (client: pg.PoolClient, sql: Sql) => Promise<T>): Promise<T> =>
    pool.use(async (client) => {
      adapt ??= await transact(client, BEGIN_READ, () => adaptToEncoding(toSql(client)));
      return work(client, adapt(toSql(client)));
    });
  const transaction: Driver['transaction'] = (work) =>
    withClient((client, sql) => transact(client, BEGIN_WRITE, () => work(sql)));
  return {
    kind: 'postgres',
    query: <Row>(text: string, values?: readonly SqlValue[]) =>
      withClient(async (client, sql) => {
        // The connection is pipelined, so the three statements take one round trip.
        const [, rows] = await Promise.all([
          client.query(BEGIN_READ),
          sql.query<Row>(text, values),
          client.query('COMMIT'),
        ]);
        return rows;
      }),
    insert: (table, rows) => transaction((sql) => sql.insert(table, rows)),
    transaction,
    // The classes of invalid data, constraints, size limits and triggers.
    isRejection: (error) => /^(22|23|54|P0)/.test(codeOf(error) ?? ''),
    measure: async () => undefined,
    // The server manages its own disk, and autovacuum reuses the space of deleted rows.
    requireSpace: async () => {},
    compact: async () => {},
    scrub: async () => {},
    close: () => pool.close(),
  };
}

function createPool(url: string, logger: Logger): PostgresPool {
  const targets = parsePostgresUrl(url, process.env);
  if (targets.ignored.length > 0) {
    logger.warn(
      { event: 'history_url_parameters_ignored', parameters: targets.ignored },
      'ignoring unsupported parameters of the PostgreSQL URL',
    );
  }
  const types = new pg.TypeOverrides();
  // Times, sizes and zxids fit into a double.
  for (const type of [pg.types.builtins.INT8, pg.types.builtins.NUMERIC]) types.setTypeParser(type, Number);
  return new PostgresPool(targets, {
    fallback_application_name: 'reeve-history',
    query_timeout: ANSWER_MS_MAX,
    keepAlive: true,
    pipeline: true,
    types,
  });
}

async function transact<T>(client: pg.PoolClient, begin: string, work: () => Promise<T>): Promise<T> {
  await client.query(begin);
  const result = await work();
  await client.query('COMMIT');
  return result;
}

function toSql(client: pg.PoolClient): Sql {
  return {
    async query<Row>(text: string, values: readonly SqlValue[] = []) {
      let count = 0;
      const numbered = text.replaceAll('?', () => `$${++count}`);
      return (await client.query(numbered, [...values])).rows as Row[];
    },
    async insert(table, rows) {
      if (rows[0] === undefined) return;
      const columns = Object.keys(rows[0]).join();
      const source = `json_populate_recordset(NULL::${table}, $1)`;
      await client.query(`INSERT INTO ${table} (${columns}) SELECT ${columns} FROM ${source}`, [JSON.stringify(rows)]);
    },
  };
}
