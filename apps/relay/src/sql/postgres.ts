import { PostgresPool, parsePostgresUrl } from '@reeve/postgres';
import type { DatabasePool } from '../relay-options.ts';
import { type Driver, type SqlRow, STATEMENT_MS, untilAborted } from './driver.ts';

/**
 * These share the implicit transaction of the statement, which is one message, so a frozen relay holds no lock. A deletion must
 * be on disk before its receipt is deleted.
 */
const BEFORE_WRITE =
  "SELECT set_config('synchronous_commit', 'on', true) WHERE current_setting('synchronous_commit') = 'off';";
const BEFORE_ANY = `SET LOCAL statement_timeout = ${STATEMENT_MS - 1_000};`;

export function openPostgres(url: string, onIgnored: (parameters: readonly string[]) => void): Driver {
  const targets = parsePostgresUrl(url, process.env);
  onIgnored(targets.ignored);
  const pool = new PostgresPool(targets, { fallback_application_name: 'reeve-outbox', keepAlive: true });
  const query = async (sql: string, signal: AbortSignal) => {
    const client = await pool.connect();
    try {
      const result = await untilAborted(() => client.query(sql), signal);
      client.release();
      return result;
    } catch (error) {
      // Discard the connection, so that the next statement connects again and finds a new primary.
      client.release(true);
      throw error;
    }
  };
  return createDriver(query, () => pool.close());
}

export function wrapPostgres(pool: DatabasePool): Driver {
  return createDriver(
    async (sql) => pool.query(sql),
    async () => {},
  );
}

function createDriver(query: (sql: string, signal: AbortSignal) => Promise<unknown>, close: Driver['close']): Driver {
  return {
    async run(sql, signal) {
      const results = await query(`${BEFORE_ANY}${sql.startsWith('SELECT') ? '' : BEFORE_WRITE}${sql}`, signal);
      return (results as readonly { readonly rows: SqlRow[] }[]).at(-1)?.rows ?? [];
    },
    close,
    quoteName: (name) => `"${name}"`,
    fromHex: (hex) => `convert_from(decode('${hex}', 'hex'), 'UTF8')`,
    selectText: (column) => column,
    toAgeMs: (time) => `1000 * date_part('epoch', clock_timestamp() - ${time})`,
    toUpdate: ({ table, seqs, condition }, assignments) =>
      `UPDATE ${table} SET ${assignments} WHERE seq IN (${seqs.join()}) AND ${condition}`,
    toDelete: ({ table, seqs, condition }) => `DELETE FROM ${table} WHERE seq IN (${seqs.join()}) AND ${condition}`,
    targetRowsMax: 2_000,
    termLock: '',
    unlessExists: 'ON CONFLICT DO NOTHING',
  };
}
