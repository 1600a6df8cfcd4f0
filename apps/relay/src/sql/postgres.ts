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

/**
 * Row-level security hides rows without an error. With `row_security` off, the server raises one instead. It stays on only for a
 * user whose policies allow every row for SELECT, UPDATE and DELETE. An INSERT that is not allowed always fails.
 */
function toRowSecurityGuard(tables: readonly string[]): string {
  return `SELECT set_config('row_security', 'off', true) FROM unnest(ARRAY[${tables.join()}]::regclass[]) AS t
    WHERE row_security_active(t) AND NOT (
      SELECT count(DISTINCT command) FILTER (WHERE polpermissive AND allows) = 3 AND bool_and(polpermissive OR allows IS NOT FALSE)
      FROM pg_policy, unnest('{r,w,d}'::"char"[]) AS command, LATERAL (SELECT pg_get_expr(polqual, t) = 'true' AS allows) AS a
      WHERE polrelid = t AND polcmd IN ('*', command)
        AND EXISTS (SELECT FROM unnest(polroles) AS r WHERE CASE r WHEN 0 THEN true ELSE pg_has_role(r, 'USAGE') END));`;
}

export function openPostgres(url: string, onIgnored: (parameters: readonly string[]) => void): Driver {
  const targets = parsePostgresUrl(url, process.env);
  onIgnored(targets.ignored.filter((name) => name !== 'schema'));
  const pool = new PostgresPool(targets, { fallback_application_name: 'reeve-outbox', keepAlive: true });
  const query = (sql: string, signal: AbortSignal) =>
    pool.use((client) => untilAborted(() => client.query(sql), signal));
  return { ...createDriver(query, () => pool.close()), schema: targets.schema };
}

export function wrapPostgres(pool: DatabasePool): Driver {
  return createDriver(
    async (sql) => pool.query(sql),
    async () => {},
  );
}

function createDriver(query: (sql: string, signal: AbortSignal) => Promise<unknown>, close: Driver['close']): Driver {
  return {
    async run(sql, signal, tables) {
      const before = BEFORE_ANY + toRowSecurityGuard(tables) + (sql.startsWith('SELECT') ? '' : BEFORE_WRITE);
      const results = await query(before + sql, signal);
      return (results as readonly { readonly rows: SqlRow[] }[]).at(-1)?.rows ?? [];
    },
    close,
    quoteName: (name) => `"${name.replaceAll('"', '""')}"`,
    fromHex: (hex) => `convert_from(decode('${hex}', 'hex'), 'UTF8')`,
    selectText: (column) => column,
    toAgeMs: (time) => `1000 * date_part('epoch', clock_timestamp() - ${time})`,
    toUpdate: ({ table, seqs, condition }, assignments) =>
      `UPDATE ${table} SET ${assignments} WHERE seq IN (${seqs.join()}) AND ${condition}`,
    toDelete: ({ table, seqs, condition }) => {
      const rows = `FROM ${table} WHERE seq IN (${seqs.join()}) AND ${condition}`;
      return `DELETE ${rows}; SELECT seq ${rows} LIMIT 1`;
    },
    targetRowsMax: 2_000,
    termLock: '',
    unlessExists: 'ON CONFLICT DO NOTHING',
  };
}
