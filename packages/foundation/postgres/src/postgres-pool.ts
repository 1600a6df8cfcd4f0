import { codeOf, messageOf } from '@reeve/base';
import pg from 'pg';
import { PostgresError } from './postgres-error.ts';
import type { PostgresTargets } from './postgres-url.ts';

const CONNECTIONS_MAX = 6;
const NO_TLS = 'The server does not support SSL connections';

/** Connects to the first server that accepts writes, and stays with it until it fails. */
export class PostgresPool {
  readonly #servers: readonly (readonly pg.Pool[])[];
  #current: pg.Pool | undefined;

  constructor({ servers, needsPrimary }: PostgresTargets, config: pg.PoolConfig) {
    const shared = { ...config, ...(needsPrimary && { onConnect: requirePrimary }) };
    this.#servers = servers.map((transports) => transports.map((one) => createPool({ ...shared, ...one })));
  }

  /** Lends a connection. A failure closes it, which rolls back even if the server does not answer, and finds a new primary. */
  async use<T>(work: (client: pg.PoolClient) => Promise<T>): Promise<T> {
    const client = await this.#connect();
    try {
      const result = await work(client);
      client.release();
      return result;
    } catch (error) {
      client.release(true);
      throw error;
    }
  }

  async #connect(): Promise<pg.PoolClient> {
    const failures = new Map<pg.Pool, unknown>();
    const tryPool = async (pool: pg.Pool | undefined) => {
      if (pool === undefined || failures.has(pool)) return undefined;
      const client = await pool.connect().catch((error: unknown) => void failures.set(pool, error));
      if (client !== undefined) this.#current = pool;
      return client;
    };
    const known = await tryPool(this.#current);
    if (known !== undefined) return known;
    for (const transports of this.#servers) {
      for (const pool of transports) {
        const client = await tryPool(pool);
        if (client !== undefined) return client;
        if (!isTransportRefused(failures.get(pool))) break;
      }
    }
    const errors = [...failures.values()];
    // The answer of a server explains more than a refused connection does.
    throw (
      errors.find((error) => error instanceof pg.DatabaseError) ??
      errors.find((error) => messageOf(error) !== NO_TLS) ??
      errors[0]
    );
  }

  async close(): Promise<void> {
    await Promise.all(this.#servers.flat().map((pool) => pool.end()));
  }
}

function createPool(config: pg.PoolConfig): pg.Pool {
  const pool = new pg.Pool({ ...config, max: CONNECTIONS_MAX });
  // A broken connection also fails its next statement, where the caller handles it.
  pool.on('error', () => {});
  pool.on('connect', (client) => client.on('error', () => {}));
  return pool;
}

async function requirePrimary(client: pg.ClientBase): Promise<void> {
  const { rows } = await client.query<{ transaction_read_only: string }>('SHOW transaction_read_only');
  if (rows[0]?.transaction_read_only === 'off') return;
  const advice = 'Add the primary to the hosts of the URL.';
  throw new PostgresError({ code: 'database_unavailable', advice }, 'The PostgreSQL server is read-only');
}

/** Whether the server refuses connections with TLS, or those without. 28000 is a refusal by `pg_hba.conf`. */
function isTransportRefused(error: unknown): boolean {
  return messageOf(error) === NO_TLS || /^(28000|EPROTO|ERR_SSL_)/.test(codeOf(error) ?? '');
}
