/** The deadline of each statement, including the wait for a connection. */
export const STATEMENT_MS = 15_000;

export type SqlRow = Readonly<Record<string, unknown>>;

/** What differs between PostgreSQL and MySQL. A statement has no parameters, so it passes through any pooler. */
export interface Driver {
  /** Runs one statement in a transaction of its own. `signal` is aborted at the deadline. */
  run(sql: string, signal: AbortSignal): Promise<readonly SqlRow[]>;
  close(): Promise<void>;
  quoteName(name: string): string;
  /** The text with these hexadecimal UTF-8 bytes. */
  fromHex(hex: string): string;
  /** Selects a text column, so that it arrives unchanged as a string or as UTF-8 bytes. */
  selectText(column: string): string;
  /** The milliseconds since a time. */
  toAgeMs(time: string): string;
  /** The start of an `UPDATE` or `DELETE` that locks only the rows whose `seq` it lists. */
  updateBySeq(table: string): string;
  deleteBySeq(table: string): string;
  /** Ends an `INSERT` that does nothing if its key exists. */
  readonly unlessExists: string;
}

/** Starts `work` unless the signal is aborted, and rejects as soon as it is. */
export function untilAborted<T>(work: () => Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted();
    signal.addEventListener('abort', () => reject(signal.reason));
    work().then(resolve, reject);
  });
}
