import type { Driver } from '../src/database/driver.ts';

const TABLES = ['database', 'runs', 'tags', 'logs', 'aggregates', 'id_ranges', 'namespaces'].map(
  (name) => `reeve_${name}`,
);

/** Copies all tables. The returned function restores them, which loses every later commit. */
export async function backUp(driver: Driver): Promise<() => Promise<void>> {
  const copies = await driver.transaction((sql) =>
    Promise.all(TABLES.map((table) => sql.query<object>(`SELECT * FROM ${table}`))),
  );
  return () =>
    driver.transaction(async (sql) => {
      for (const [at, table] of TABLES.entries()) {
        await sql.query(`DELETE FROM ${table}`);
        await sql.insert(table, copies[at] ?? []);
      }
    });
}
