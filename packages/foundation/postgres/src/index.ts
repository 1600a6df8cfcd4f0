export { PostgresPool } from './postgres-pool.ts';
export { parsePostgresUrl } from './postgres-url.ts';
