import { JOURNAL_ENTRIES_MAX, ORDER_PREFIX } from '@reeve/tasks/journal';
import type { JournalEntries } from './journal-entries.ts';

const NAME = `${ORDER_PREFIX}of the timers`;
const FIRINGS_MAX = JOURNAL_ENTRIES_MAX;

/** What identifies a timer across passes. Timers of one kind fire in the order in which they were set. */
export interface TimerKind {
  /** The number of the outcome that led to the timer, directly or through other timers. */
  readonly origin: number;
  readonly delayMs: number;
}

/** The first `count` timers of a kind had fired when the handler's last outcome had the number `position`. */
type Firing = readonly [count: number, position: number];

type Firings = Readonly<Record<string, readonly Firing[]>>;

/**
 * Records where in the order of outcomes a handler's plain timers have fired. A timer that has fired before an outcome
 * cannot be a timeout that this outcome has beaten, so a replay may wait for it. See ADR 94.
 */
export class FiredTimers {
  readonly #entries: JournalEntries;
  readonly #recorded: Map<string, readonly Firing[]>;
  readonly #inThisPass = new Map<string, number>();
  #size = 0;
  #hasChanged = false;

  constructor(entries: JournalEntries) {
    this.#entries = entries;
    this.#recorded = new Map(Object.entries((entries.find(NAME)?.value ?? {}) as Firings));
    for (const { length } of this.#recorded.values()) this.#size += length;
  }

  /** Whether `record` has anything new to write. */
  get hasChanged(): boolean {
    return this.#hasChanged;
  }

  /**
   * Selects the timers that an earlier pass has seen fire before the outcome with the number `order`.
   *
   * @param pending in the order in which they were set
   */
  selectExpected<T extends TimerKind>(pending: Iterable<T>, order: number): readonly T[] {
    const counts = new Map<string, number>();
    return [...pending].filter((timer) => {
      const key = toKey(timer);
      const count = (counts.get(key) ?? this.#inThisPass.get(key) ?? 0) + 1;
      counts.set(key, count);
      return (this.#findPosition(key, count) ?? order) < order;
    });
  }

  /** Reports a timer that has fired. Give a `position` only if a replay may have to wait for the timer. */
  add(kind: TimerKind, position: number | undefined): void {
    const key = toKey(kind);
    const count = (this.#inThisPass.get(key) ?? 0) + 1;
    this.#inThisPass.set(key, count);
    if (position === undefined || position === this.#findPosition(key, count)) return;
    // The latest pass counts, because a manual retry gives the repeated outcomes new numbers.
    const old = this.#recorded.get(key) ?? [];
    const firings: readonly Firing[] = [
      ...old.filter(([earlier, at]) => earlier < count && at < position),
      [count, position],
      ...old.flatMap(([later, at]) => (later > count ? [[later, Math.max(at, position)] as const] : [])),
    ];
    const size = this.#size + firings.length - old.length;
    if (size > FIRINGS_MAX) return;
    this.#size = size;
    this.#recorded.set(key, firings);
    this.#hasChanged = true;
  }

  async record(now: number): Promise<void> {
    this.#hasChanged = false;
    const value: Firings = Object.fromEntries(this.#recorded);
    await this.#entries.record({ name: NAME, kind: 'step', state: 'succeeded', value, startedAt: now });
  }

  #findPosition(key: string, count: number): number | undefined {
    return this.#recorded.get(key)?.find(([reached]) => reached >= count)?.[1];
  }
}

function toKey({ origin, delayMs }: TimerKind): string {
  return `${origin} ${delayMs}`;
}
