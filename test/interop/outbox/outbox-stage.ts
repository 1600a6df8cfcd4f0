import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { formatSchema } from '@reeve/relay/schema';
import { connect, type Reeve } from '@reeve/sdk';
import { atTestEnd, eventually, freePort, startProcess, TestProcess, temporaryDirectory } from '@reeve/testkit';
import mysql from 'mysql2/promise';
import pg from 'pg';
import { reeve as command } from '../../e2e/fleet.ts';
import { startPgBouncer, startPostgres } from '../postgres.ts';

export const MARIADB = '/usr/sbin/mariadbd';
export const PASSWORD = 'hunter2secret';
export const WAIT = { deadlineMs: 40_000, intervalMs: 100 };

interface Row {
  readonly id: string;
  readonly request: string;
}

type Query = (sql: string, values?: readonly unknown[]) => Promise<Record<string, unknown>[]>;

export type DatabaseKind = 'postgres' | 'pgbouncer' | 'mariadb';

/** An application's database. Its statements use `?` for values. */
export class Database {
  readonly url: string;
  readonly pool: pg.Pool | mysql.Pool;

  private constructor(url: string) {
    this.url = url;
    // The application's connections use a character set that has no emoji.
    this.pool = url.startsWith('mysql')
      ? mysql.createPool({ uri: url, charset: 'latin1' })
      : new pg.Pool({ connectionString: url });
    // The server may stop before the pool does.
    if (this.pool instanceof pg.Pool) this.pool.on('error', () => {});
    atTestEnd(() => this.pool.end());
  }

  static async start(kind: DatabaseKind): Promise<Database> {
    if (kind === 'mariadb') return new Database(await startMariaDb());
    const port = await startPostgres();
    return new Database(
      `postgres://postgres:${PASSWORD}@127.0.0.1:${kind === 'postgres' ? port : await startPgBouncer(port, 6)}/postgres`,
    );
  }

  async createTables(table?: string): Promise<void> {
    const schema = formatSchema(this.pool instanceof pg.Pool ? 'postgres' : 'mysql', table);
    for (const statement of schema.split(';').filter(Boolean)) await this.query(statement);
  }

  readonly query: Query = (sql, values) => toQuery(this.pool)(sql, values);

  async transact(work: (query: Query) => Promise<'COMMIT' | 'ROLLBACK'>): Promise<void> {
    const client = await (this.pool instanceof pg.Pool ? this.pool.connect() : this.pool.getConnection());
    const query = toQuery(client);
    await query('BEGIN');
    await query(await work(query));
    client.release();
  }

  async insert(rows: readonly Row[], { table = 'reeve_outbox', query = this.query } = {}): Promise<void> {
    const values = rows.flatMap(({ id, request }) => [id, request]);
    await query(`INSERT INTO ${table} (id, request) VALUES ${rows.map(() => '(?, ?)').join()}`, values);
  }

  async countStates(table = 'reeve_outbox'): Promise<Record<string, number>> {
    const counts = await this.query(`SELECT state, count(*) AS total FROM ${table} GROUP BY state`);
    return Object.fromEntries(counts.map(({ state, total }) => [state, Number(total)]));
  }
}

function toQuery(client: pg.Pool | pg.PoolClient | mysql.Pool | mysql.PoolConnection): Query {
  return async (sql, values = []) => {
    if ('execute' in client) return (await client.query(sql, [...values]))[0] as Record<string, unknown>[];
    let count = 0;
    return (
      await client.query(
        sql.replaceAll('?', () => `$${++count}`),
        [...values],
      )
    ).rows;
  };
}

async function startMariaDb(): Promise<string> {
  const [directory, port] = [temporaryDirectory(), await freePort()];
  const common = ['--no-defaults', `--datadir=${directory}/data`, ...(process.getuid?.() === 0 ? ['--user=root'] : [])];
  await promisify(execFile)('mariadb-install-db', [...common, '--skip-test-db', '--innodb-log-file-size=8M']);
  const setUp = `CREATE DATABASE shop;\nCREATE USER app IDENTIFIED BY '${PASSWORD}';\nGRANT ALL ON shop.* TO app;\n`;
  writeFileSync(join(directory, 'init.sql'), setUp);
  const address = ['--bind-address=127.0.0.1', `--port=${port}`, `--socket=${directory}/socket`, '--skip-name-resolve'];
  // Not strict, so that a column that is too small would truncate.
  const settings = [
    '--sql-mode=',
    '--default-time-zone=+05:00',
    '--innodb-log-file-size=8M',
    `--init-file=${directory}/init.sql`,
  ];
  const server = await startProcess([MARIADB, ...common, ...address, ...settings]);
  await server.until(() => server.stderr.includes('ready for connections'), { what: 'MariaDB is ready', ...WAIT });
  return `mysql://app:${PASSWORD}@127.0.0.1:${port}/shop`;
}

export interface Server {
  readonly process: TestProcess;
  readonly connect: string;
  readonly origin: string;
  readonly reeve: Reeve;
}

/** Starts `reeve serve`, and connects to it. */
export async function startServer(config: object, env: Record<string, string> = {}): Promise<Server> {
  const file = join(temporaryDirectory(), 'reeve.yaml');
  const coordinator = { port: await freePort(), tick: '200ms' };
  writeFileSync(file, JSON.stringify({ dataDir: 'data', http: { port: 0 }, coordinator, ...config }));
  const process = new TestProcess(command('serve', '--config', file, '--json'), { env });
  // Its components have their own process groups.
  atTestEnd(async () => void (await process.stop(30_000)));
  const facts = JSON.parse((await process.line(/^\{"connect".*\n/m, WAIT.deadlineMs))[0]);
  const reeve = await connect({ connect: facts.connect, connectTimeoutMs: 30_000 });
  atTestEnd(() => reeve.close());
  await eventually(async () => (await reeve.status()).primary, { what: 'a primary', ...WAIT });
  return { process, connect: facts.connect, origin: `http://127.0.0.1:${facts.httpPort}`, reeve };
}
