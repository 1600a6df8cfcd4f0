import type { Sql } from '../database/driver.ts';
import { HistoryError } from '../history-error.ts';

/** The value of the `archiver` column while a restore is unfinished. */
export const RESTORING = 'restore';

export async function isRestoring(sql: Sql): Promise<boolean> {
  const [row] = await sql.query<{ archiver: string | null }>('SELECT archiver FROM reeve_database');
  return row?.archiver === RESTORING;
}

/** @throws HistoryError `database_conflict` */
export async function refuseWhileRestoring(sql: Sql): Promise<void> {
  if (!(await isRestoring(sql))) return;
  const facts = { code: 'database_conflict', advice: 'Wait for "reeve restore" to finish, or repeat it.' } as const;
  throw new HistoryError(facts, 'A restore into the history database is unfinished');
}
