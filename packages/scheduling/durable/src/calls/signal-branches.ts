import { type MisuseError, misuse } from '@reeve/attempts/journal/misuse-error';
import { quoteValue } from '@reeve/sdk-core/in-handler';
import type { OutcomeOrder } from '../engine/outcome-order.ts';
import type { DurableWaits } from './durable-waits.ts';

/** A signal without `wait`, and the wait that has taken it. */
interface Taken {
  readonly wait: string;
  /** The outcome that the wait follows, and its own. */
  readonly after: number;
  readonly order: number;
  /** The outcomes to which the wait's branch has reacted since it awaited the wait. */
  readonly branch: Set<number>;
  /** Whether the handler has awaited a call in reaction to the signal. */
  isHeeded: boolean;
}

/**
 * The branch that has lost a native race looks like one of `Promise.all`, and its waits still take signals. So a pass fails
 * rather than let one branch take a signal that another waits for. A handler reacts to each outcome before it gets the next,
 * so the code that awaits a call belongs to the branch of the latest outcome.
 */
export class SignalBranches {
  readonly #order: OutcomeOrder;
  /** By the name of the signal. */
  readonly #taken = new Map<string, Taken>();

  constructor(order: OutcomeOrder) {
    this.#order = order;
  }

  take(signal: string, { wait, after, awaitedAfter }: Pick<Taken, 'wait' | 'after'> & { awaitedAfter: number }): void {
    const order = this.#order.lastDelivered;
    this.#taken.set(signal, { wait, after, order, branch: new Set([awaitedAfter, order]), isHeeded: false });
  }

  /** Call it when the handler awaits a call. */
  noteAwait(): void {
    for (const taken of this.#taken.values()) taken.isHeeded ||= taken.order === this.#order.lastDelivered;
  }

  /** Call it when the handler receives an outcome. @param awaitedAfter undefined if nothing awaits it, so that it begins no branch */
  noteOutcome(awaitedAfter: number | undefined): void {
    for (const { branch } of this.#taken.values())
      if (awaitedAfter === undefined || branch.has(awaitedAfter)) branch.add(this.#order.lastDelivered);
  }

  /** Call it when the handler makes a wait, new or recorded. Returns an error if another branch has taken one of its signals. */
  noteWait(name: string, signals: readonly string[]): MisuseError | undefined {
    for (const signal of signals) {
      const taken = this.#taken.get(signal);
      this.#taken.delete(signal);
      if (taken?.branch.has(this.#order.lastDelivered) === false) return toMissedError(name, taken);
    }
    return undefined;
  }

  /** Returns an error if nothing has reacted to a signal for which an older wait is still open. */
  findMissed(waits: DurableWaits): MisuseError | undefined {
    for (const [signal, taken] of this.#taken) {
      const older = taken.isHeeded ? undefined : waits.findOlder(signal, taken.after);
      if (older !== undefined) return toMissedError(older, taken);
    }
    return undefined;
  }
}

export const RACE_ADVICE =
  'If it had lost a race, pass the wait itself to context.race(), which closes it. If it is meant to keep listening, as in Promise.all, pass keepOpen: true.';

function toMissedError(name: string, { wait }: Taken): MisuseError {
  return misuse(
    'step_invalid',
    `The wait ${quoteValue(name)} may have missed its signal, which the wait ${quoteValue(wait)} of another branch has taken. ${RACE_ADVICE}`,
  );
}
