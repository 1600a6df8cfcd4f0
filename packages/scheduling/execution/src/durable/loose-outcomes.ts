import { type EarlierRuns, listUnexpectedOutcomes, ORDER_PREFIX } from '@reeve/tasks/journal';
import type { Journal } from './journal.ts';
import type { JournalEntries } from './journal-entries.ts';
import { OrderLog } from './order-log.ts';

/** The entries are `failed`, so that the next manual retry deletes them. */
const LOG = { prefix: `${ORDER_PREFIX}of loose outcomes `, state: 'failed' } as const;

/**
 * Orders *loose* outcomes: those that a manual retry has kept, and reaches late or never: one that followed an undone
 * step is reached only when that step has run again. No pass waits for them at their old numbers. The first pass that
 * delivers one records its position, a fraction after the last number so far, and later passes wait for it there.
 */
export class LooseOutcomes {
  readonly numbers: ReadonlySet<number>;
  /** The highest number of the earlier runs. */
  readonly lastInherited: number;
  readonly #log: OrderLog;

  constructor(entries: JournalEntries, clock: Pick<Journal, 'now'>, earlier: EarlierRuns) {
    this.numbers = new Set(listUnexpectedOutcomes(earlier));
    this.lastInherited = earlier.lastOrder;
    this.#log = new OrderLog(entries, clock, LOG);
  }

  /** The positions that earlier passes of this run have recorded. */
  get positions(): Iterable<number> {
    return this.#log.numbers;
  }

  findPosition(order: number): number | undefined {
    return this.#log.find(String(order));
  }

  /** @throws MisuseError */
  recordPosition(order: number, position: number): Promise<void> {
    return this.#log.add(String(order), position);
  }
}
