import type { AttemptGroup, AttemptSummary } from '@reeve/fleets';
import { parseWorkflowName } from '@reeve/tasks';
import type { AttemptReport } from '@reeve/worker';

/** These ends of an attempt are neither a success nor a failure of the release. */
const NEUTRAL_CODES: ReadonlySet<string | undefined> = new Set(['deferred', 'suspended', 'worker_stopped']);
/** A fallback handler can have any number of names. Further ones count only in the total. */
const GROUPS_MAX = 500;

type Counter = { -readonly [Key in keyof AttemptGroup]: AttemptGroup[Key] };

/** Counts the attempts by which a fleet judges the release of this worker. */
export class AttemptTally {
  readonly #startedAt: number;
  readonly #total = { succeeded: 0, failed: 0 };
  readonly #groups = new Map<string, Counter>();

  constructor(startedAt: number) {
    this.#startedAt = startedAt;
  }

  get summary(): AttemptSummary {
    return { ...this.#total, durable: [...this.#groups.values()] };
  }

  count({ result, error, handler, durable }: AttemptReport): void {
    if (result === 'cancelled' || NEUTRAL_CODES.has(error)) return;
    // A workflow runs no code of the release. Its steps count on the workers that run them.
    if (handler !== undefined && parseWorkflowName(handler) !== undefined) return;
    this.#total[result] += 1;
    if (handler === undefined || durable === undefined) return;
    const isInherited = durable.isResumed && durable.submittedAt < this.#startedAt;
    const key = `${isInherited} ${handler}`;
    const group = this.#groups.get(key) ?? { handler, ...(isInherited && { isInherited }), succeeded: 0, failed: 0 };
    group[result] += 1;
    if (this.#groups.size < GROUPS_MAX) this.#groups.set(key, group);
  }
}
