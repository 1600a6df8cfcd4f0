export type SqlValue = string | number | Uint8Array | null;

/** Runs statements with `?` placeholders. */
export interface Sql {
  query<Row>(text: string, values?: readonly SqlValue[]): Promise<Row[]>;
  /** Inserts rows that all have the same keys, which name the columns. */
  insert(table: string, rows: readonly object[]): Promise<void>;
}

/** The differences between SQLite and PostgreSQL. */
export interface Driver extends Sql {
  readonly kind: 'sqlite' | 'postgres';
  /** Commits durably when `work` resolves. Write transactions run one at a time, across all processes. */
  transaction<T>(work: (sql: Sql) => Promise<T>): Promise<T>;
  /** Whether a write failed because of its values, so that it would fail again. */
  isRejection(error: unknown): boolean;
  /** The bytes in use, or undefined if the database does not report a size that shrinks when rows are deleted. */
  measure(): Promise<number | undefined>;
  /** @throws HistoryError `disk_low` */
  requireSpace(): Promise<void>;
  /** Returns some unused space to the file system. */
  compact(): Promise<void>;
  /** Removes the remains of deleted rows from the files, if the database can. */
  scrub(): Promise<void>;
  close(): Promise<void>;
}

/** Returns the placeholders of an `IN` list. An empty list matches nothing. */
export function toList(values: readonly unknown[]): string {
  return values.length === 0 ? '(NULL)' : `(${values.map(() => '?').join(',')})`;
}

/** A part of a statement, with the values of its placeholders. */
export interface Clause {
  readonly text: string;
  readonly values: readonly SqlValue[];
}

/** Matches rows by `starts_at`. The range bounds the scan when PostgreSQL applies the list only as a filter. */
export function toTimeCondition(starts: readonly number[]): Clause {
  const text = `starts_at IN ${toList(starts)} AND starts_at BETWEEN ? AND ?`;
  return { text, values: [...starts, Math.min(...starts), Math.max(...starts)] };
}

/** Replaces the characters that a text column cannot hold: NUL and unpaired surrogates. */
export function toStorable(text: string): string {
  return text.toWellFormed().replaceAll('\0', '\uFFFD');
}

/** Returns the pattern for `LIKE ? ESCAPE '!'` that matches the values which contain a text. */
export function toContainsPattern(text: string): string {
  return `%${toStorable(text).replace(/[!%_]/g, '!$&')}%`;
}
