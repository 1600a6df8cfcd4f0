import { CodedError } from '@reeve/base';
import { type OutboxTable, type Owner, READY, type StateCount } from '@reeve/relay/table';
import type { SimProcess } from '../runtime/process.ts';

/** The database is healthy after this time, so that a run can end. */
const FAULTS_UNTIL_MS = 8_000;
const FAULT_ODDS = 0.01;
const DEADLINE_MS = 200;
/** A statement that has timed out may still run this much later, in another relay's term. */
const LATE_MS = 3_000;
/** The limit of bytes makes pages of any length. */
const PAGE_ROWS = [2, 7, 2_000];

/** A row that a story has inserted. It stays in this list after it is deleted. */
export interface InsertedRow {
  readonly seq: number;
  readonly id: string;
  readonly request: string;
  readonly transaction: object;
  /** `joins`: it may join another task. */
  readonly kind: 'task' | 'joins' | 'signal' | 'emit' | 'invalid';
  readonly serialKey: string | undefined;
  /** The rows that had been committed when it was inserted have a lower `committed` than this. */
  readonly inserted: number;
  committed?: number;
  isDeleted?: true;
  state: string;
  error?: string;
}

/** An outbox table in memory. Statements take time, fail before or after their effect, and outlive their relay. */
export class SimulatedTable {
  readonly rows: InsertedRow[] = [];
  #owner: Owner | undefined;
  #clock = 0;

  insert(row: Pick<InsertedRow, 'id' | 'request' | 'transaction' | 'kind' | 'serialKey'>): InsertedRow {
    this.#clock += 1;
    const inserted = { ...row, seq: this.rows.length + 1, inserted: this.#clock, state: READY };
    this.rows.push(inserted);
    return inserted;
  }

  commit(rows: readonly InsertedRow[]): void {
    this.#clock += 1;
    for (const row of rows) row.committed = this.#clock;
  }

  /** The connection of one relay. */
  open(process: SimProcess): OutboxTable {
    const run = <T>(statement: () => T) => runStatement(process, statement);
    const listVisible = () => this.rows.filter((row) => row.committed !== undefined && !row.isDeleted);
    return {
      readOwner: () => run(() => this.#owner),
      claim: (owner) =>
        run(() => {
          this.#owner ??= owner;
        }),
      setTerm: (outboxId, term) =>
        run(() => {
          if (this.#owner?.outboxId === outboxId) this.#owner = { ...this.#owner, term };
        }),
      read: ({ term, state, limit, afterSeq = 0 }) =>
        run(() =>
          listVisible()
            .filter((row) => this.#owner?.term === term && row.state === state && row.seq > afterSeq)
            .slice(0, Math.min(limit, process.random.pick(PAGE_ROWS)))
            .map(({ seq, id, request }) => ({ seq, id, request, bytes: request.length, ageMs: 0 })),
        ),
      mark: (term, changes) =>
        run(() => {
          if (this.#owner?.term === term)
            for (const change of changes) Object.assign(this.rows[change.seq - 1] ?? {}, change);
        }),
      remove: (rows) =>
        run(() => {
          for (const { seq } of rows) Object.assign(this.rows[seq - 1] ?? {}, { isDeleted: true });
        }),
      count: () => run(() => countStates(listVisible())),
      readError: (seq) => run(() => this.rows[seq - 1]?.error),
    };
  }
}

function countStates(rows: readonly InsertedRow[]): readonly StateCount[] {
  return [...new Set(rows.map(({ state }) => state))].map((state) => {
    const own = rows.filter((row) => row.state === state);
    // Far older than any wait for a result.
    return { state, rows: own.length, firstSeq: own[0]?.seq ?? 0, oldestAgeMs: 1e7 };
  });
}

function runStatement<T>(process: SimProcess, statement: () => T): Promise<T> {
  const { random, world } = process;
  const isFaulty = world.timeline.nowMs < FAULTS_UNTIL_MS && random.exponential(1) < FAULT_ODDS;
  return new Promise((resolve, reject) => {
    if (!isFaulty) {
      world.timeline.after(random.exponential(3), () => {
        const result = statement();
        process.after(random.exponential(3), () => resolve(result));
      });
      return;
    }
    const delayMs = random.pick([undefined, 1, random.integer(DEADLINE_MS, LATE_MS)]);
    if (delayMs !== undefined) world.timeline.after(delayMs, statement);
    process.after(DEADLINE_MS, () =>
      reject(new CodedError({ code: 'database_unavailable' }, 'The statement timed out')),
    );
  });
}
