import type { JournalEntry } from '@reeve/tasks';
import type { EarlierRuns } from '@reeve/tasks/journal';
import type { CallHistory, PastCall } from './call-history.ts';

/** The members of `Replay` that this file uses. */
interface RetryPass {
  readonly history: CallHistory;
  readonly order: { readonly lastDelivered: number };
  readonly isCleaningUp: boolean;
}

interface ChildKey {
  readonly childKey: string;
}

/**
 * Decides which clean-ups of earlier runs a manual retry runs again: those that it reaches in a `catch` or `finally` block,
 * in reaction to an outcome of its own. In a loop that unlocks each item, that is only the item which the retry has repeated.
 */
export class RepeatedCleanUps {
  readonly #pass: RetryPass;
  readonly #earlier: EarlierRuns;
  readonly #certain: ReadonlySet<number>;
  readonly #named: ReadonlySet<number>;
  /** The highest number of an outcome at the time when the handler last received a result of an earlier run. */
  #lastOld: number;

  constructor(pass: RetryPass, earlier: EarlierRuns) {
    this.#pass = pass;
    this.#earlier = earlier;
    this.#certain = new Set(earlier.cleanUp);
    this.#named = new Set([...earlier.cleanUp, ...earlier.suspected]);
    this.#lastOld = earlier.lastOrder;
  }

  repeatsStep({ order = 0 }: JournalEntry, call: PastCall): boolean {
    if (!this.#named.has(order) || !this.#isReacting) return false;
    const place = this.#pass.history.findPlace(call);
    if (!this.#certain.has(order)) return place === 'clean-up';
    return place === 'unknown' ? this.#pass.isCleaningUp : place !== 'plain';
  }

  /** A child that has to run again gets a key, and so an id, of its own. */
  async submit<T>(call: PastCall, options: ChildKey, send: (options: ChildKey) => Promise<T>): Promise<T> {
    const { children, count } = this.#earlier;
    const { childKey } = options;
    const isReacting = this.#isReacting;
    const repeats = isReacting && children.includes(childKey) && this.#pass.history.findPlace(call) === 'clean-up';
    const child = await send(repeats ? { ...options, childKey: `${childKey} (run ${count + 1})` } : options);
    // A replayed submit may get a new number too.
    if (!isReacting) this.#onOldResult();
    return child;
  }

  /** Call it when the handler receives the outcome of a step. */
  onStepOutcome({ order = 0 }: JournalEntry): void {
    if (order <= this.#earlier.lastOrder && !this.#named.has(order)) this.#onOldResult();
  }

  /** Call it when the handler receives the outcome of a child. */
  onChildResult(finishedAt: number): void {
    if (finishedAt < this.#earlier.endedAt) this.#onOldResult();
  }

  #onOldResult(): void {
    this.#lastOld = Math.max(this.#lastOld, this.#pass.order.lastDelivered);
  }

  get #isReacting(): boolean {
    return this.#pass.isCleaningUp || this.#pass.order.lastDelivered > this.#lastOld;
  }
}
