import { createHash } from 'node:crypto';
import { ORDER_PREFIX } from '@reeve/tasks/journal';
import type { Journal } from './journal.ts';
import type { JournalEntries } from './journal-entries.ts';

/** An entry is rewritten until it lists this many outcomes. */
const ENTRY_OUTCOMES_MIN = 200;
/** Keeps an entry well below the size limit. */
const WRITE_OUTCOMES_MAX = 5_000;

/** The number of each outcome, by the hash of its key. */
type Numbers = Readonly<Record<string, number>>;

/** The entries that hold a log. Their names are `prefix` and an index. */
interface LogEntries {
  readonly prefix: string;
  readonly state: 'succeeded' | 'failed';
}

const CHILD_OUTCOMES: LogEntries = { prefix: ORDER_PREFIX, state: 'succeeded' };

interface Addition {
  readonly hash: string;
  readonly order: number;
}

/** Records the order of the outcomes that have no entry of their own, such as those of children. Many share one write. */
export class OrderLog {
  readonly #entries: JournalEntries;
  readonly #clock: Pick<Journal, 'now'>;
  readonly #log: LogEntries;
  readonly #loaded = new Map<string, number>();
  #index = 0;
  #current: Numbers = {};
  /** The additions that the next write will record. */
  #batch: { readonly additions: Addition[]; readonly written: Promise<void> } | undefined;
  #lastWrite: Promise<void> = Promise.resolve();

  constructor(entries: JournalEntries, clock: Pick<Journal, 'now'>, log = CHILD_OUTCOMES) {
    this.#log = log;
    this.#entries = entries;
    this.#clock = clock;
    for (let index = 0; ; index += 1) {
      const numbers = entries.find(log.prefix + index)?.value as Numbers | undefined;
      if (numbers === undefined) break;
      for (const [hash, order] of Object.entries(numbers)) this.#loaded.set(hash, order);
      this.#index = index;
      this.#current = numbers;
    }
  }

  /** The numbers that earlier passes have recorded. */
  get numbers(): Iterable<number> {
    return this.#loaded.values();
  }

  find(key: string): number | undefined {
    return this.#loaded.size === 0 ? undefined : this.#loaded.get(toHash(key));
  }

  /** @throws MisuseError */
  add(key: string, order: number): Promise<void> {
    if (this.#batch === undefined || this.#batch.additions.length >= WRITE_OUTCOMES_MAX) {
      const additions: Addition[] = [];
      this.#lastWrite = this.#lastWrite.then(() => this.#write(additions));
      this.#batch = { additions, written: this.#lastWrite };
    }
    this.#batch.additions.push({ hash: toHash(key), order });
    return this.#batch.written;
  }

  async #write(additions: readonly Addition[]): Promise<void> {
    if (this.#batch?.additions === additions) this.#batch = undefined;
    if (Object.keys(this.#current).length >= ENTRY_OUTCOMES_MIN) {
      this.#index += 1;
      this.#current = {};
    }
    const value = { ...this.#current, ...Object.fromEntries(additions.map(({ hash, order }) => [hash, order])) };
    this.#current = value;
    const now = this.#clock.now();
    const { prefix, state } = this.#log;
    const name = prefix + this.#index;
    await this.#entries.record({ name, kind: 'step', state, value, startedAt: now, finishedAt: now });
  }
}

/** A short, fixed-length form of a key. */
export function toHash(key: string): string {
  return createHash('sha256').update(JSON.stringify(key)).digest('base64url').slice(0, 10);
}
