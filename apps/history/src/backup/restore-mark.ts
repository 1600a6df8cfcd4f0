import type { Sql } from '../database/driver.ts';

/** An unfinished restore holds the claim that otherwise names the archiver. */
export const RESTORING = 'restore';

export async function isRestoring(sql: Sql): Promise<boolean> {
  const [row] = await sql.query<{ archiver: string | null }>('SELECT archiver FROM reeve_database');
  return row?.archiver === RESTORING;
}
