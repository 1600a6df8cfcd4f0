import { codeOf, messageOf } from '@reeve/base';
import { HistoryError } from '../history-error.ts';
import type { Driver } from './driver.ts';
import { migrateSchema } from './schema.ts';

const FREE_BYTES_MIN = 1024 ** 3;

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
export async function openDatabase(options: DatabaseOptions): Promise<Database> {
  const driver =
    options.kind === 'postgres'
      ? (await import('./postgres.ts')).openPostgres(options.url)
      : await (await import('./sqlite.ts')).openSqlite({
          ...options,
          freeBytesMin: options.freeBytesMin ?? FREE_BYTES_MIN,
        });
  try {
    return { id: await migrateSchema(driver), driver };
  } catch (cause) {
    await driver.close();
    const advice =
      options.kind === 'postgres'
        ? 'Check that the server is running, that the database exists, and that the user may create tables in it.'
        : 'Check the disk and the permissions of --data-dir.';
    const message = `Cannot open the history database: ${describeFailure(cause)}`;
    throw new HistoryError({ code: 'database_unavailable', advice }, message, { cause });
  }
}

/** A failure to connect to a name with several addresses has a code but no message. */
export function describeFailure(error: unknown): string {
  return messageOf(error) || (codeOf(error) ?? 'unknown error');
}
