import type { Logger } from '@reeve/base';

const OTHER = 'other';

/** The maximum number of distinct values of each label, per process. */
const NAMES_MAX = { queue: 100, handler: 200, fleet: 100, tenant: 100, resource: 100, error: 50 };

/** A label whose values come from users. */
export type BoundedLabel = keyof typeof NAMES_MAX;

/** Bounds label cardinality. Values beyond the limit are reported as `other`. */
export class BoundedLabels {
  readonly #known = new Map<BoundedLabel, Set<string>>();
  readonly #full = new Set<BoundedLabel>();
  readonly #logger: Logger;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** The label value to use for `name`. */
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
        'metric label has too many distinct values; further values are reported as "other"',
      );
    }
    return OTHER;
  }
}
