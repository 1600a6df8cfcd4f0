/** The deadline of each statement, including the wait for a connection. */
export const STATEMENT_MS = 15_000;

export type SqlRow = Readonly<Record<string, unknown>>;

/** Those of the listed rows that meet a condition. */
export interface RowTarget {
  readonly table: string;
  readonly seqs: readonly number[];
  readonly condition: string;
}

/** What differs between PostgreSQL and MySQL. A statement has no parameters, so it passes through any pooler. */
export interface Driver {
  /** The schema of a table whose name has none, if the URL names one. */
  readonly schema?: string | undefined;
  /**
   * Runs one statement in a transaction of its own. `signal` is aborted at the deadline.
   *
   * @param tables text literals with the quoted names of the tables. The statement fails if it may not see all their rows.
   */
  run(sql: string, signal: AbortSignal, tables: readonly string[]): Promise<readonly SqlRow[]>;
  close(): Promise<void>;
  quoteName(name: string): string;
  /** The text with these hexadecimal UTF-8 bytes. */
  fromHex(hex: string): string;
  /** Selects a text column, so that it arrives unchanged as a string or as UTF-8 bytes. */
  selectText(column: string): string;
  /** The milliseconds since a time. */
  toAgeMs(time: string): string;
  /** An `UPDATE` that visits only the rows with these `seq`s, under any plan. It would wait for any other that is uncommitted. */
  toUpdate(target: RowTarget, assignments: string): string;
  /** Like `toUpdate`. Its result has a row if a trigger or rule has kept one. */
  toDelete(target: RowTarget): string;
  /** The most rows of one `RowTarget`. */
  readonly targetRowsMax: number;
  /** Ends the subquery that checks the term of an `UPDATE`. */
  readonly termLock: string;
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
