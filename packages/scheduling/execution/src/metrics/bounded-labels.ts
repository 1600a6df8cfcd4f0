import type { Logger } from '@reeve/base';

const OTHER = 'other';

/** So many queues, handlers and so on have series of their own, each process for itself. */
const NAMES_MAX = { queue: 100, handler: 200, fleet: 100, error: 50 };

/** A label whose values people choose. */
export type BoundedLabel = keyof typeof NAMES_MAX;

/** Keeps the number of series within bounds, whatever names people give: those that come too late are one, `other`. */
export class BoundedLabels {
  readonly #known = new Map<BoundedLabel, Set<string>>();
  readonly #full = new Set<BoundedLabel>();
  readonly #logger: Logger;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** What stands for `name` in a metric. */
  of(label: BoundedLabel, name: string): string {
    const known = this.#known.get(label) ?? new Set();
    if (known.has(name) || name === OTHER) return name;
    if (known.size >= NAMES_MAX[label]) return this.#other(label, name);
    this.#known.set(label, known.add(name));
    return name;
  }

  #other(label: BoundedLabel, name: string): string {
    if (!this.#full.has(label)) {
      this.#full.add(label);
      const facts = { label, known: NAMES_MAX[label], name };
      this.#logger.warn(
        { event: 'metrics_names_full', ...facts },
        'there are more names than metrics tell apart; this and all further ones count as "other"',
      );
    }
    return OTHER;
  }
}
