import type { Sql } from '../database/driver.ts';

/** The value of the `archiver` column while a restore is unfinished. */
export const RESTORING = 'restore';

export async function isRestoring(sql: Sql): Promise<boolean> {
  const [row] = await sql.query<{ archiver: string | null }>('SELECT archiver FROM reeve_database');
  return row?.archiver === RESTORING;
}
