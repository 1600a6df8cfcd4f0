import type { Driver, Sql, SqlValue } from '../src/database/driver.ts';

/** A step of a plan that reads the runs, tags or logs. */
const LARGE_TABLE = /^(?:SCAN|SEARCH) (?:reeve_runs|reeve_tags|reeve_logs|r|t)\b|Scan.* on reeve_(?:runs|tags|logs)\b/;
const SORT = /TEMP B-TREE|\bSort\b/;

/** Wraps a driver, and explains each statement before it runs. `scans` collects the steps that read a large table or sort. */
export function recordPlans(driver: Driver): { readonly driver: Driver; readonly scans: Set<string> } {
  const scans = new Set<string>();
  const explain = driver.kind === 'sqlite' ? 'EXPLAIN QUERY PLAN' : 'EXPLAIN (COSTS OFF)';
  const wrap = (sql: Sql): Sql => ({
    insert: (table, rows) => sql.insert(table, rows),
    async query<Row>(text: string, values?: readonly SqlValue[]) {
      const plan = await sql.query<Record<string, string>>(`${explain} ${text}`, values);
      const lines = plan.map((row) => row.detail ?? row['QUERY PLAN'] ?? '');
      for (const [at, line] of lines.entries()) {
        // PostgreSQL prints the index condition on the next line.
        const condition = lines[at + 1]?.includes('Index Cond') ? lines[at + 1] : '';
        if (LARGE_TABLE.test(line) || SORT.test(line)) scans.add(`${line.trim()} ${condition?.trim()}`.slice(0, 300));
      }
      return sql.query<Row>(text, values);
    },
  });
  const overrides: Sql & Pick<Driver, 'transaction' | 'measure' | 'compact' | 'scrub'> = {
    ...wrap(driver),
    transaction: (work) => driver.transaction((sql) => work(wrap(sql))),
    measure: () => driver.measure(),
    scrub: () => driver.scrub(),
    compact: () => driver.compact(),
  };
  return { driver: Object.assign(Object.create(driver) as Driver, overrides), scans };
}
