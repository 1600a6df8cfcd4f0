import type { AttemptSpec } from '../attempt/attempt-spec.ts';

/** Whether an execution may start now that its start was announced. */
export type StartAnswer = 'announced' | 'withheld';

/** What start notices are made of. */
export interface StartGateOptions {
  /** Tells the primary that an execution is about to start. */
  readonly announce: (execution: AttemptSpec) => Promise<StartAnswer>;
  /** Called when another one may start. */
  readonly onAnnounced: () => void;
}

/**
 * The executions whose start is announced before it happens. An attempt that may run only once is lost with its worker
 * when it had begun; one that was not announced had not, and runs elsewhere.
 */
export class StartGate {
  readonly #parts: StartGateOptions;
  readonly #answers = new WeakMap<AttemptSpec, StartAnswer | 'awaited'>();
  #awaited = 0;

  constructor(parts: StartGateOptions) {
    this.#parts = parts;
  }

  /** How many are about to start. */
  get awaited(): number {
    return this.#awaited;
  }

  /** `free`: it may start. `due`: it is to be announced as soon as there is room. `closed`: it has to wait. */
  stateOf(execution: AttemptSpec): 'free' | 'due' | 'closed' {
    const answer = this.#answers.get(execution);
    if (execution.start !== 'announced' || answer === 'announced') return 'free';
    return answer === undefined ? 'due' : 'closed';
  }

  /** Announces an execution. Whoever withholds it takes it back, too. */
  announce(execution: AttemptSpec): void {
    this.#awaited += 1;
    this.#answers.set(execution, 'awaited');
    const settle = (answer: StartAnswer) => {
      this.#awaited -= 1;
      this.#answers.set(execution, answer);
      this.#parts.onAnnounced();
    };
    this.#parts.announce(execution).then(settle, () => settle('withheld'));
  }
}
