import { createHash } from 'node:crypto';
import { ORDER_PREFIX } from '@reeve/tasks/journal';
import type { Journal } from './journal.ts';
import type { JournalEntries } from './journal-entries.ts';

/** An entry is rewritten until it lists this many outcomes. */
const ENTRY_OUTCOMES_MIN = 200;
/** Keeps an entry of numbers well below the size limit. */
const WRITE_OUTCOMES_MAX = 5_000;

/** The value of each outcome, by the hash of its key. */
type Values<Value> = Readonly<Record<string, Value>>;

/** The entries that hold a log. Their names are `prefix` and an index. */
export interface LogEntries {
  readonly prefix: string;
  readonly state: 'succeeded' | 'failed';
  /** The number of outcomes that one write may add. */
  readonly writeMax?: number;
}

const CHILD_OUTCOMES: LogEntries = { prefix: ORDER_PREFIX, state: 'succeeded' };

type Addition<Value> = readonly [hash: string, value: Value];

/** Records a small value for each outcome that has no entry of its own. Many share one write. The last value of a key counts. */
export class OutcomeLog<Value> {
  readonly #entries: JournalEntries;
  readonly #clock: Pick<Journal, 'now'>;
  readonly #log: LogEntries;
  readonly #loaded = new Map<string, Value>();
  #index = 0;
  #added = 0;
  #current: Values<Value> = {};
  /** The additions that the next write will record. */
  #batch: { readonly additions: Addition<Value>[]; readonly written: Promise<void> } | undefined;
  #lastWrite: Promise<void> = Promise.resolve();

  constructor(entries: JournalEntries, clock: Pick<Journal, 'now'>, log: LogEntries) {
    this.#log = log;
    this.#entries = entries;
    this.#clock = clock;
    for (let index = 0; ; index += 1) {
      const values = entries.find(log.prefix + index)?.value as Values<Value> | undefined;
      if (values === undefined) break;
      for (const [hash, value] of Object.entries(values)) this.#loaded.set(hash, value);
      this.#index = index;
      this.#current = values;
    }
  }

  /** The values that earlier passes have recorded. */
  protected get values(): Iterable<Value> {
    return this.#loaded.values();
  }

  /** The number of recorded outcomes. */
  get size(): number {
    return this.#loaded.size + this.#added;
  }

  find(key: string): Value | undefined {
    return this.#loaded.size === 0 ? undefined : this.#loaded.get(toHash(key));
  }

  /** @throws MisuseError */
  add(key: string, value: Value): Promise<void> {
    if (this.#batch === undefined || this.#batch.additions.length >= (this.#log.writeMax ?? WRITE_OUTCOMES_MAX)) {
      const additions: Addition<Value>[] = [];
      this.#lastWrite = this.#lastWrite.then(() => this.#write(additions));
      this.#batch = { additions, written: this.#lastWrite };
    }
    this.#added += 1;
    this.#batch.additions.push([toHash(key), value]);
    return this.#batch.written;
  }

  async #write(additions: readonly Addition<Value>[]): Promise<void> {
    if (this.#batch?.additions === additions) this.#batch = undefined;
    if (Object.keys(this.#current).length >= ENTRY_OUTCOMES_MIN) {
      this.#index += 1;
      this.#current = {};
    }
    const value = { ...this.#current, ...Object.fromEntries(additions) };
    this.#current = value;
    const now = this.#clock.now();
    const { prefix, state } = this.#log;
    const name = prefix + this.#index;
    await this.#entries.record({ name, kind: 'step', state, value, startedAt: now, finishedAt: now });
  }
}

/** Records the order of such outcomes, by default those of children. */
export class OrderLog extends OutcomeLog<number> {
  constructor(entries: JournalEntries, clock: Pick<Journal, 'now'>, log = CHILD_OUTCOMES) {
    super(entries, clock, log);
  }

  /** The numbers that earlier passes have recorded. */
  get numbers(): Iterable<number> {
    return this.values;
  }
}

/** A short, fixed-length form of a key. */
export function toHash(key: string): string {
  return createHash('sha256').update(JSON.stringify(key)).digest('base64url').slice(0, 10);
}
