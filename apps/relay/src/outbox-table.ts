/** The states of a row. That of a held row ends in the name of its lane, and any other state counts as invalid. */
export const READY = 'ready';
export const HELD = 'held:';
export const INVALID = 'invalid';

/** A database may use a `seq` again, for example after a restore, so only both values identify a row. */
export interface RowKey {
  readonly seq: number;
  readonly id: string;
}

export interface StoredRow extends RowKey {
  /** Undefined if it is too large to be valid. */
  readonly request: string | undefined;
  readonly bytes: number;
  /** On the database's clock. */
  readonly ageMs: number;
}

export interface RowChange {
  readonly seq: number;
  readonly state: string;
  readonly error: string;
}

/** The rows that have one state. */
export interface StateCount {
  readonly state: string;
  readonly rows: number;
  readonly firstSeq: number;
  readonly oldestAgeMs: number;
}

/** The one row of the owner table. */
export interface Owner {
  readonly name: string;
  readonly outboxId: string;
  readonly tableId: string;
  /** Identifies the term of the relay that may read and mark rows. */
  readonly term: string;
}

export interface RowQuery {
  readonly term: string;
  readonly state: string;
  readonly limit: number;
  /** Only for held rows. A slow transaction can commit a ready row below any `seq` that was read. */
  readonly afterSeq?: number | undefined;
}

/** An outbox table and its owner table. Each call is committed before it resolves, and has a deadline. */
export interface OutboxTable {
  readOwner(): Promise<Owner | undefined>;
  /** Does nothing if the table has an owner. */
  claim(owner: Owner): Promise<void>;
  setTerm(outboxId: string, term: string): Promise<void>;
  /** Returns the first rows by `seq`, within a limit of bytes. Returns none if the term is over. */
  read(query: RowQuery): Promise<readonly StoredRow[]>;
  /** Does nothing if the term is over. */
  mark(term: string, changes: readonly RowChange[]): Promise<void>;
  /** Deletes submitted rows, whatever their state and the term. */
  remove(rows: readonly RowKey[]): Promise<void>;
  count(): Promise<readonly StateCount[]>;
  readError(seq: number): Promise<string | undefined>;
}
