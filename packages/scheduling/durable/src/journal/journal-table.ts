import type { Journal } from '@reeve/attempts/journal/journal';
import { readTable, TABLES, type Table } from '@reeve/run-log';
import type { JournalEntries } from './journal-entries.ts';

/** A page is rewritten until it has this many values. */
const PAGE_VALUES_MIN = 200;
/** Keeps a page well below the size limit of an entry. */
const WRITE_VALUES_MAX: Readonly<Record<Table, number>> = {
  outcomes: 5_000,
  summaries: 200,
  children: 2_000,
  clock: 2_000,
};

type Addition<Value> = readonly [key: string, value: Value];

/** Records small values that have no entry of their own. Many share one write. */
export class JournalTable<Value> {
  readonly values: Map<string, Value>;
  readonly #entries: JournalEntries;
  readonly #clock: Pick<Journal, 'now'>;
  readonly #table: Table;
  #index = 0;
  #page: object;
  /** The additions that the next write will record. */
  #batch: { readonly additions: Addition<Value>[]; readonly written: Promise<void> } | undefined;
  #lastWrite: Promise<void> = Promise.resolve();

  constructor(entries: JournalEntries, clock: Pick<Journal, 'now'>, table: Table) {
    this.#table = table;
    this.#entries = entries;
    this.#clock = clock;
    while (entries.find(TABLES[table] + (this.#index + 1)) !== undefined) this.#index += 1;
    const last = entries.find(TABLES[table] + this.#index);
    this.#page = (last?.value as object | undefined) ?? {};
    this.values = last === undefined ? new Map() : readTable(entries.all, table);
  }

  /** @throws MisuseError */
  add(key: string, value: Value): Promise<void> {
    if (this.#batch === undefined || this.#batch.additions.length >= WRITE_VALUES_MAX[this.#table]) {
      const additions: Addition<Value>[] = [];
      this.#lastWrite = this.#lastWrite.then(() => this.#write(additions));
      this.#batch = { additions, written: this.#lastWrite };
    }
    this.values.set(key, value);
    this.#batch.additions.push([key, value]);
    return this.#batch.written;
  }

  async #write(additions: readonly Addition<Value>[]): Promise<void> {
    if (this.#batch?.additions === additions) this.#batch = undefined;
    if (Object.keys(this.#page).length >= PAGE_VALUES_MIN) {
      this.#index += 1;
      this.#page = {};
    }
    const value = { ...this.#page, ...Object.fromEntries(additions) };
    this.#page = value;
    const now = this.#clock.now();
    const name = TABLES[this.#table] + this.#index;
    await this.#entries.record({ name, kind: 'step', state: 'succeeded', value, startedAt: now, finishedAt: now });
  }
}
