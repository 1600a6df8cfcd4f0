/** The relay of an outbox, and the operations on its table. */
export { forgetOutbox } from './forget-outbox.ts';
export { openTable, runOutbox } from './run-outbox.ts';
export type { SqlTable } from './sql/sql-table.ts';
