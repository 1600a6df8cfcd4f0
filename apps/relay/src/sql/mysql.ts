import { codeOf, toMissingPeer } from '@reeve/base';
import type mysql from 'mysql2/promise';
import type { DatabasePool } from '../relay-options.ts';
import { type Driver, type RowTarget, type SqlRow, untilAborted } from './driver.ts';
import { parseMysqlUrl } from './mysql-url.ts';

/** A server's defaults could hide new rows from the relay, show it uncommitted ones, or leave its deletions uncommitted. */
const SESSION = [
  'SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ',
  'SET autocommit = 1, innodb_lock_wait_timeout = 10',
];

/** Applies to the next statement only. It then locks no gap, which would block inserts, if one of its rows is already gone. */
const BEFORE_WRITE = 'SET TRANSACTION ISOLATION LEVEL READ COMMITTED';
/** A server with `binlog_format = STATEMENT` refuses writes at that level. */
const LEVEL_REFUSED = 'ER_BINLOG_STMT_MODE_AND_ROW_ENGINE';

export async function openMysql(url: string, onIgnored: (parameters: readonly string[]) => void): Promise<Driver> {
  const { config, ignored } = parseMysqlUrl(url);
  onIgnored(ignored);
  const { createPool } = await loadDriver();
  const pool = createPool({ ...config, connectionLimit: 2, connectTimeout: 5_000, charset: 'utf8mb4' });
  return createDriver(pool, SESSION, () => pool.end());
}

async function loadDriver(): Promise<typeof import('mysql2/promise')> {
  try {
    return await import('mysql2/promise');
  } catch (error) {
    throw toMissingPeer(error, { name: 'mysql2', user: 'An outbox in MySQL' });
  }
}

export function wrapMysql(given: DatabasePool): Driver {
  const pool = (given as { promise?: () => DatabasePool }).promise?.() ?? given;
  return createDriver(pool as mysql.Pool, [], async () => {});
}

/** @param session the statements that prepare each connection */
function createDriver(pool: mysql.Pool, session: readonly string[], close: Driver['close']): Driver {
  const prepared = new WeakSet<object>();
  let beforeWrite = [BEFORE_WRITE];
  const query = async (before: readonly string[], sql: string, signal: AbortSignal) => {
    const client = await pool.getConnection();
    try {
      for (const setting of [...(prepared.has(client.connection) ? [] : session), ...before])
        await untilAborted(() => client.query(setting), signal);
      prepared.add(client.connection);
      const [result] = await untilAborted(() => client.query(sql), signal);
      client.release();
      return Array.isArray(result) ? (result as SqlRow[]) : [];
    } catch (error) {
      client.destroy();
      throw error;
    }
  };
  return {
    run: (sql, signal) =>
      query(sql.startsWith('SELECT') ? [] : beforeWrite, sql, signal).catch((error: unknown) => {
        if (codeOf(error) !== LEVEL_REFUSED) throw error;
        beforeWrite = [];
        return query([], sql, signal);
      }),
    close,
    quoteName: (name) => `\`${name}\``,
    fromHex: (hex) => `_utf8mb4 X'${hex}'`,
    selectText: (column) => `CAST(CONVERT(${column} USING utf8mb4) AS BINARY)`,
    toAgeMs: (time) => `TIMESTAMPDIFF(MICROSECOND, ${time}, UTC_TIMESTAMP(3)) / 1000`,
    toUpdate: (target, assignments) => `UPDATE ${joinRows(target)} SET ${assignments} WHERE ${target.condition}`,
    toDelete: (target) => `DELETE o FROM ${joinRows(target)} WHERE ${target.condition}`,
    targetRowsMax: 500,
    termLock: 'LOCK IN SHARE MODE',
    unlessExists: 'ON DUPLICATE KEY UPDATE id = id',
  };
}

/**
 * Looks up each row by its key. With `seq IN (…)`, the optimizer may scan a small table, or for a long list, and a scan waits for
 * the rows of every open transaction.
 */
function joinRows({ table, seqs }: RowTarget): string {
  const list = seqs.map((seq) => `SELECT ${seq} AS wanted`).join(' UNION ALL ');
  return `(${list}) AS k STRAIGHT_JOIN ${table} AS o FORCE INDEX (PRIMARY) ON o.seq = k.wanted`;
}
