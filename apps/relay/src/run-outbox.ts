import { hostname } from 'node:os';
import { silent, withoutPasswords } from '@reeve/base';
import { quoteValue, requireKnownOptions } from '@reeve/sdk-core/relaying';
import { isNamespaceName, NAMESPACE_NAME_RULE } from '@reeve/tasks';
import { OutboxError } from './outbox-error.ts';
import { startRelay } from './relay.ts';
import type { OutboxOptions, OutboxRelay } from './relay-options.ts';
import { parseTableName } from './sql/schema.ts';
import { SqlTable } from './sql/sql-table.ts';

const NUMBERS = ['pollMs', 'lateAfterMs', 'sessionTimeoutMs'] as const;
const CONNECTION = ['connect', 'root', 'namespace', 'auth', 'tls', 'logger'] as const;
const KNOWN: readonly (keyof OutboxOptions)[] = [
  'name',
  'database',
  'pool',
  'table',
  'commands',
  ...CONNECTION,
  ...NUMBERS,
];
const EXAMPLE = 'Example: postgres://app:PASSWORD@db.example.com/shop, or mysql://app:PASSWORD@db.example.com/shop.';

/** Starts a relay for a table in PostgreSQL or MySQL. */
export async function runOutbox(options: OutboxOptions): Promise<OutboxRelay> {
  checkOptions(options);
  const table = await openTable(options);
  const relay = await startRelay(table, { ...options, relayId: `${hostname()}-${process.pid}` }).catch(
    async (error: unknown) => {
      await table.close();
      throw error;
    },
  );
  let stopping: Promise<void> | undefined;
  return {
    get role() {
      return relay.role;
    },
    wake: relay.wake,
    stop() {
      stopping ??= relay.stop().then(() => table.close());
      return stopping;
    },
  };
}

/** Loads the driver of the database, without connecting yet. No error quotes the URL. @throws OutboxError */
export async function openTable(
  options: Pick<OutboxOptions, 'database' | 'pool' | 'table' | 'logger'>,
): Promise<SqlTable> {
  const { pool, database, logger = silent } = options;
  const name = parseTableName(options.table);
  if (pool !== undefined && database !== undefined)
    throw invalidOption('Only one of `database` and `pool` can be used');
  if (pool !== undefined && typeof pool?.query !== 'function')
    throw invalidOption('`pool` must be a pool of pg or mysql2');
  const url = String(database ?? process.env.REEVE_OUTBOX_DATABASE ?? '')
    .trim()
    .replace(/^(["'])(.*)\1$/, '$2');
  const onIgnored = (parameters: readonly string[]) => {
    if (parameters.length > 0)
      logger.warn(
        { event: 'outbox_parameters_ignored', parameters },
        'these parameters of the database URL have no effect',
      );
  };
  if (pool === undefined ? /^(mysql|mariadb):\/\//.test(url) : 'getConnection' in pool) {
    const { openMysql, wrapMysql } = await import('./sql/mysql.ts');
    return new SqlTable(pool === undefined ? await openMysql(url, onIgnored) : wrapMysql(pool), name);
  }
  if (pool === undefined && !/^postgres(ql)?:\/\//.test(url)) {
    const problem = url === '' ? 'No database is given' : 'The database is not a PostgreSQL or MySQL URL';
    throw invalidOption(problem, `Set \`database\` (--database) or REEVE_OUTBOX_DATABASE. ${EXAMPLE}`);
  }
  const { openPostgres, wrapPostgres } = await import('./sql/postgres.ts');
  return new SqlTable(pool === undefined ? openPostgres(url, onIgnored) : wrapPostgres(pool), name);
}

function checkOptions(options: OutboxOptions): void {
  const name: unknown = options?.name;
  if (typeof name !== 'string' || !isNamespaceName(name))
    throw invalidOption(`Invalid outbox name ${withoutPasswords(quoteValue(name))}`, `Use ${NAMESPACE_NAME_RULE}.`);
  requireKnownOptions(options, { of: 'runOutbox()', known: KNOWN });
  if (typeof (options.commands ?? false) !== 'boolean') throw invalidOption('`commands` must be true or false');
  for (const option of NUMBERS) {
    const value = options[option] ?? 1;
    if (!Number.isFinite(value) || value < 1)
      throw invalidOption(`\`${option}\` must be a positive number of milliseconds; got ${quoteValue(value)}`);
  }
}

function invalidOption(message: string, advice?: string): OutboxError {
  return new OutboxError({ code: 'invalid_argument', ...(advice && { advice }) }, message);
}
