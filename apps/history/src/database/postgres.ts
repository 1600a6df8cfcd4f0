import pg from 'pg';
import type { Driver, Sql, SqlValue } from './driver.ts';

const CONNECTIONS_MAX = 6;
const CONNECT_MS_MAX = 5_000;
const STATEMENT_MS_MAX = 30_000;
/** The advisory lock of write transactions: "reev" in ASCII. */
const WRITE_LOCK = 0x72656576;

/** The timeouts free the lock if its holder freezes or loses its network. */
const BEGIN = `BEGIN;
  SET LOCAL statement_timeout = ${STATEMENT_MS_MAX};
  SET LOCAL idle_in_transaction_session_timeout = ${STATEMENT_MS_MAX};
  SELECT pg_advisory_xact_lock(${WRITE_LOCK})`;

/**
 * Every statement is written for one index, in that index's order. These settings keep missing or stale statistics from
 * choosing another plan. A plan that needs a disabled step gets a huge cost, which would trigger the JIT compiler.
 */
const PLANNER = 'SET enable_seqscan = off; SET enable_bitmapscan = off; SET enable_sort = off; SET jit = off';

/** Creates a pool, which connects on first use and again after an outage. */
export function openPostgres(url: string): Driver {
  const types = new pg.TypeOverrides();
  // Times, sizes and zxids fit into a double.
  for (const type of [pg.types.builtins.INT8, pg.types.builtins.NUMERIC]) types.setTypeParser(type, Number);
  const pool = new pg.Pool({
    connectionString: url,
    fallback_application_name: 'reeve-history',
    max: CONNECTIONS_MAX,
    connectionTimeoutMillis: CONNECT_MS_MAX,
    query_timeout: STATEMENT_MS_MAX,
    keepAlive: true,
    types,
    onConnect: (client) => client.query(PLANNER),
  });
  // A broken connection also fails its next statement, where the caller handles it.
  pool.on('error', () => {});
  pool.on('connect', (client) => client.on('error', () => {}));
  return {
    kind: 'postgres',
    ...toSql(pool),
    async transaction(work) {
      const client = await pool.connect();
      try {
        await client.query(BEGIN);
        const result = await work(toSql(client));
        await client.query('COMMIT');
        client.release();
        return result;
      } catch (error) {
        // Closing the connection rolls back, even if the server does not answer.
        client.release(true);
        throw error;
      }
    },
    measure: async () => undefined,
    // The server manages its own disk, and autovacuum reuses the space of deleted rows.
    requireSpace: async () => {},
    compact: async () => {},
    close: () => pool.end(),
  };
}

function toSql(client: pg.Pool | pg.PoolClient): Sql {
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
