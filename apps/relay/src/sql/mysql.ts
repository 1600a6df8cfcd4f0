import mysql from 'mysql2/promise';
import type { DatabasePool } from '../relay-options.ts';
import { type Driver, type SqlRow, untilAborted } from './driver.ts';
import { parseMysqlUrl } from './mysql-url.ts';

/** A server's defaults could hide new rows from the relay, show it uncommitted ones, or leave its deletions uncommitted. */
const SESSION = [
  'SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ',
  'SET autocommit = 1, innodb_lock_wait_timeout = 10',
];

export function openMysql(url: string, onIgnored: (parameters: readonly string[]) => void): Driver {
  const { config, ignored } = parseMysqlUrl(url);
  onIgnored(ignored);
  const pool = mysql.createPool({ ...config, connectionLimit: 2, connectTimeout: 5_000, charset: 'utf8mb4' });
  const prepared = new WeakSet<object>();
  const query = async (sql: string, signal: AbortSignal) => {
    const client = await pool.getConnection();
    try {
      for (const setting of prepared.has(client.connection) ? [] : SESSION)
        await untilAborted(() => client.query(setting), signal);
      prepared.add(client.connection);
      const result = await untilAborted(() => client.query(sql), signal);
      client.release();
      return result;
    } catch (error) {
      client.destroy();
      throw error;
    }
  };
  return createDriver(query, () => pool.end());
}

export function wrapMysql(given: DatabasePool): Driver {
  const pool = (given as { promise?: () => DatabasePool }).promise?.() ?? given;
  return createDriver(
    async (sql) => pool.query(sql),
    async () => {},
  );
}

function createDriver(query: (sql: string, signal: AbortSignal) => Promise<unknown>, close: Driver['close']): Driver {
  return {
    async run(sql, signal) {
      const [result] = (await query(sql, signal)) as [SqlRow[] | object];
      return Array.isArray(result) ? result : [];
    },
    close,
    quoteName: (name) => `\`${name}\``,
    fromHex: (hex) => `_utf8mb4 X'${hex}'`,
    selectText: (column) => `CAST(CONVERT(${column} USING utf8mb4) AS BINARY)`,
    toAgeMs: (time) => `TIMESTAMPDIFF(MICROSECOND, ${time}, UTC_TIMESTAMP(3)) / 1000`,
    // A scan, which the optimizer prefers in a small table, would wait for the rows of every open transaction.
    updateBySeq: (table) => `UPDATE ${table} FORCE INDEX (PRIMARY)`,
    deleteBySeq: (table) => `DELETE o FROM ${table} AS o FORCE INDEX (PRIMARY)`,
    unlessExists: 'ON DUPLICATE KEY UPDATE id = id',
  };
}
