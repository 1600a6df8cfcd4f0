import { ORDER_PREFIX } from '@reeve/tasks/journal';
import type { JournalEntries } from './journal-entries.ts';

const NAME = `${ORDER_PREFIX}of the timers`;
/** Random delays never repeat, and would let the entry grow. The oldest are dropped. */
const DELAYS_MAX = 100;

type Counts = readonly (readonly [delayMs: number, count: number])[];

/**
 * Counts the plain timers of a handler that have fired, by their delay. From the recorded counts, a replay can tell a
 * timer that leads to a recorded call from a timeout that never fired. See ADR 94.
 */
export class FiredTimers {
  readonly #entries: JournalEntries;
  /** The highest count that any pass has reached. */
  readonly #highest: Map<number, number>;
  readonly #inThisPass = new Map<number, number>();
  #isUnrecorded = false;

  constructor(entries: JournalEntries) {
    this.#entries = entries;
    this.#highest = new Map(entries.find(NAME)?.value as Counts | undefined);
  }

  /** Whether this pass has got further than the record. */
  get isUnrecorded(): boolean {
    return this.#isUnrecorded;
  }

  /** Whether more timers with this delay have fired in an earlier pass than in this one. */
  isExpected(delayMs: number): boolean {
    return (this.#highest.get(delayMs) ?? 0) > (this.#inThisPass.get(delayMs) ?? 0);
  }

  add(delayMs: number): void {
    const isNew = !this.isExpected(delayMs);
    const count = (this.#inThisPass.get(delayMs) ?? 0) + 1;
    this.#inThisPass.set(delayMs, count);
    if (!isNew) return;
    this.#isUnrecorded = true;
    this.#highest.set(delayMs, count);
    if (this.#highest.size <= DELAYS_MAX) return;
    const [oldest = delayMs] = this.#highest.keys();
    this.#highest.delete(oldest);
    this.#inThisPass.delete(oldest);
  }

  async record(now: number): Promise<void> {
    this.#isUnrecorded = false;
    const value: Counts = [...this.#highest];
    await this.#entries.record({ name: NAME, kind: 'step', state: 'succeeded', value, startedAt: now });
  }
}
