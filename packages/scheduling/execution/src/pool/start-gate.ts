import type { AttemptSpec } from '@reeve/attempts/attempt/attempt-spec';

/** `withheld`: the attempt must not start, because its assignment is gone or cancelled. */
export type StartAnswer = 'announced' | 'withheld';

/**
 * Holds at-most-once attempts back until their start is recorded. If the worker dies, an announced attempt is lost, while an
 * unannounced one has certainly not started and can be reassigned.
 */
export class StartGate {
  readonly #answers = new WeakMap<AttemptSpec, StartAnswer | 'pending'>();
  #pending = 0;

  /** Announcements in flight. Each reserves a slot. */
  get pending(): number {
    return this.#pending;
  }

  state(spec: AttemptSpec): 'open' | 'unannounced' | 'closed' {
    if (spec.start !== 'announced') return 'open';
    const answer = this.#answers.get(spec);
    if (answer === undefined) return 'unannounced';
    return answer === 'announced' ? 'open' : 'closed';
  }

  /** A withheld attempt stays queued until the session aborts it or hands it back. */
  hold(spec: AttemptSpec, announced: Promise<StartAnswer>, onSettled: () => void): void {
    this.#pending += 1;
    this.#answers.set(spec, 'pending');
    const settle = (answer: StartAnswer) => {
      this.#pending -= 1;
      this.#answers.set(spec, answer);
      onSettled();
    };
    announced.then(settle, () => settle('withheld'));
  }
}
