import { codeOf, type Logger, messageOf, silent } from '@reeve/base';
import { PostgresError } from '@reeve/postgres/error';
import { HistoryError } from '../history-error.ts';
import type { Driver } from './driver.ts';
import { migrateSchema } from './schema.ts';

const FREE_BYTES_MIN = 1024 ** 3;

/** Advice by the code and message of a failure. The first match applies. */
const POSTGRES_ADVICE: readonly (readonly [RegExp, string])[] = [
  [/^3D000/, 'Create the database, or correct its name in the URL.'],
  [/^(42501|3F000)/, "The user must own history's tables, and needs CREATE on a schema in its search_path."],
  [/^25006/, 'Connect to the primary, or list all servers: postgres://db-1,db-2/reeve.'],
  [/^(55P03|57014)/, "Another session holds a lock on history's tables. Find it in pg_stat_activity."],
  [/^53/, 'The server has run out of connections, memory or disk space.'],
  [/^28|SASL|password/, "Check the user and password in the URL, and the server's pg_hba.conf."],
  [/^ERR_TLS_CERT_ALTNAME/, "Use a host name from the server's certificate, or sslmode=verify-ca with sslrootcert."],
  [/certificate/, "Add sslrootcert=FILE to the URL, with the authority that issued the server's certificate."],
  [/SSL/, 'Enable TLS on the server. To connect without it over a trusted network, add sslmode=disable to the URL.'],
  [/^E[A-Z_]+ |timeout|terminated/, 'Check the host and port in the URL, and that the server is running.'],
];

/** Where history is stored. */
export type DatabaseOptions =
  | {
      readonly kind: 'sqlite';
      readonly directory: string;
      /** Archiving pauses while the disk has less free space. Default: 1 GiB. */
      readonly freeBytesMin?: number | undefined;
    }
  | { readonly kind: 'postgres'; readonly url: string };

export interface Database {
  /** A random id, which tells processes that share a database from those that do not. */
  readonly id: string;
  readonly driver: Driver;
}

/** Opens the database and updates its schema. Only the library of the chosen kind is loaded. @throws HistoryError */
export async function openDatabase(options: DatabaseOptions, logger: Logger = silent): Promise<Database> {
  const driver =
    options.kind === 'postgres'
      ? (await import('./postgres.ts')).openPostgres(options.url, logger)
      : await (await import('./sqlite.ts')).openSqlite({
          ...options,
          freeBytesMin: options.freeBytesMin ?? FREE_BYTES_MIN,
        });
  try {
    return { id: await migrateSchema(driver), driver };
  } catch (cause) {
    await driver.close();
    if (cause instanceof HistoryError || cause instanceof PostgresError) throw cause;
    const advice =
      options.kind === 'postgres' ? adviseOnPostgres(cause) : 'Check the disk and the permissions of --data-dir.';
    const message = `Cannot open the history database: ${describeFailure(cause)}`;
    throw new HistoryError({ code: 'database_unavailable', advice }, message, { cause });
  }
}

function adviseOnPostgres(error: unknown): string {
  const failure = `${codeOf(error)} ${messageOf(error)}`;
  return POSTGRES_ADVICE.find(([pattern]) => pattern.test(failure))?.[1] ?? "See the PostgreSQL server's log.";
}

/** A failure to connect to a name with several addresses has a code but no message. */
export function describeFailure(error: unknown): string {
  return messageOf(error) || (codeOf(error) ?? 'unknown error');
}
