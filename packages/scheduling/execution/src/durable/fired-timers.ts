import { JOURNAL_ENTRIES_MAX, ORDER_PREFIX } from '@reeve/tasks/journal';
import type { JournalEntries } from './journal-entries.ts';

const NAME = `${ORDER_PREFIX}of the timers`;

/** What identifies a timer across passes. */
export interface TimerKind {
  /** The number of the outcome that led to the timer, directly or through other timers. */
  readonly origin: number;
  readonly delayMs: number;
}

type Counts = Readonly<Record<string, number>>;

/**
 * Counts the plain timers of a handler that have fired. From the recorded counts, a replay can tell a timer that leads to
 * a recorded call from a timeout that never fired. See ADR 94.
 */
export class FiredTimers {
  readonly #entries: JournalEntries;
  readonly #recorded: Map<string, number>;
  readonly #inThisPass = new Map<string, number>();
  #hasChanged = false;

  constructor(entries: JournalEntries) {
    this.#entries = entries;
    this.#recorded = new Map(Object.entries((entries.find(NAME)?.value ?? {}) as Counts));
  }

  /** Whether `record` has anything new to write. */
  get hasChanged(): boolean {
    return this.#hasChanged;
  }

  /** Whether more timers of this kind have fired in an earlier pass than in this one. */
  isExpected(kind: TimerKind): boolean {
    const key = toKey(kind);
    return (this.#recorded.get(key) ?? 0) > (this.#inThisPass.get(key) ?? 0);
  }

  /** @param isNeeded whether a replay may have to wait for the timer */
  add(kind: TimerKind, { isNeeded }: { readonly isNeeded: boolean }): void {
    const key = toKey(kind);
    const count = (this.#inThisPass.get(key) ?? 0) + 1;
    this.#inThisPass.set(key, count);
    const recorded = this.#recorded.get(key);
    if (!isNeeded || (recorded === undefined ? this.#recorded.size >= JOURNAL_ENTRIES_MAX : recorded >= count)) return;
    this.#recorded.set(key, count);
    this.#hasChanged = true;
  }

  async record(now: number): Promise<void> {
    this.#hasChanged = false;
    const value: Counts = Object.fromEntries(this.#recorded);
    await this.#entries.record({ name: NAME, kind: 'step', state: 'succeeded', value, startedAt: now });
  }
}

function toKey({ origin, delayMs }: TimerKind): string {
  return `${origin} ${delayMs}`;
}
