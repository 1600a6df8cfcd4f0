import type { LazySignal } from '../attempt/lazy-abort.ts';
import type { Journal } from './journal.ts';
import type { OutcomeOrder } from './outcome-order.ts';
import type { RaceListener } from './races.ts';
import type { Interest } from './wait-promise.ts';

/**
 * How often lost waits are checked again. The handler may await one again after I/O outside steps, which raises no
 * event.
 */
const REPEAT_MS = 1_000;

export interface LoserSearchOptions {
  readonly journal: Pick<Journal, 'now' | 'wait'>;
  readonly order?: Pick<OutcomeOrder, 'until'>;
  readonly over?: LazySignal;
}

/** Finds the signal waits of a pass that have lost a race inside an `async` function, and those that are awaited again. */
export class LoserSearch implements RaceListener {
  readonly interests = new Set<Interest>();
  readonly #options: LoserSearchOptions;
  #hasEndedRace = false;
  #isScheduled = false;
  #isRepeating = false;

  constructor(options: LoserSearchOptions) {
    this.#options = options;
  }

  get hasEndedRace(): boolean {
    return this.#hasEndedRace;
  }

  onRaceEnd(): void {
    this.#hasEndedRace = true;
    this.schedule();
  }

  /** Inspects all waits once the handler has reacted to the outcomes that are ready. A replay thus needs only one search. */
  schedule(): void {
    if (!this.#hasEndedRace || this.#isScheduled || this.interests.size === 0) return;
    this.#isScheduled = true;
    void this.#options.order
      ?.until(() => true)
      .then(() => {
        this.#isScheduled = false;
        for (const interest of this.interests) void this.inspect(interest);
      });
  }

  async inspect(interest: Interest | undefined): Promise<void> {
    if (!this.#hasEndedRace || interest === undefined) return;
    await interest.inspect();
    if (!interest.hasLostIndirectly || this.#isRepeating) return;
    const { journal, over } = this.#options;
    this.#isRepeating = true;
    void journal.wait({ until: journal.now() + REPEAT_MS }, over?.signal).then(() => {
      this.#isRepeating = false;
      this.schedule();
    });
  }
}
