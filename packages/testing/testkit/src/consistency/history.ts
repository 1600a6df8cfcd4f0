import { type Clock, invariant } from '@reeve/base';

/** One operation on one object, as its client observed it. */
export interface Operation<Action, Answer> {
  /** The session, which has at most one operation in flight. */
  readonly client: string;
  /** The object. Objects are independent of each other. */
  readonly key: string;
  readonly action: Action;
  /** The response, or undefined if the client cannot know whether the operation took effect. */
  readonly answer: Answer | undefined;
  readonly calledAt: number;
  /**
   * When the response arrived. Without a response: the time after which the operation cannot take effect, or infinity
   * if there is no such time.
   */
  readonly returnedAt: number;
}

/** The outcome of an operation, as its client reports it. */
export type Attempt<Answer> =
  | { readonly kind: 'answered'; readonly answer: Answer }
  /** The connection was lost. The operation may have taken effect, or may still do so. */
  | { readonly kind: 'unknown' }
  /** The operation did not take effect and reveals nothing. */
  | { readonly kind: 'refused' };

/** Records the operations of clients in this process, using one clock. */
export class HistoryRecorder<Action, Answer> {
  readonly #clock: Clock;
  readonly #settles: (action: Action) => boolean;
  readonly #operations: Operation<Action, Answer>[] = [];

  /**
   * @param settles whether a response to this action proves that the client's earlier requests are no longer in flight.
   * True for requests that go through the leader, false for local reads.
   */
  constructor(clock: Clock, settles: (action: Action) => boolean) {
    this.#clock = clock;
    this.#settles = settles;
  }

  /** The operations recorded so far, ordered by call time. */
  get history(): readonly Operation<Action, Answer>[] {
    return this.#operations.toSorted((a, b) => a.calledAt - b.calledAt);
  }

  /** Creates a client that performs one operation at a time. */
  client(name: string): RecordedClient<Action, Answer> {
    const add = (operation: Operation<Action, Answer>) => void this.#operations.push(operation);
    return new RecordedClient({ name, clock: this.#clock, settles: this.#settles, add });
  }
}

/** Records one client's operations. Every operation must go through `record`. */
export class RecordedClient<Action, Answer> {
  readonly #facts: RecordedClientOptions<Action, Answer>;
  /** Operations with an unknown outcome that may still be in flight. */
  #unresolved: Operation<Action, Answer>[] = [];
  #sessions = 1;
  #busy = false;

  constructor(facts: RecordedClientOptions<Action, Answer>) {
    this.#facts = facts;
  }

  /** Starts a new session. Ordering is guaranteed only within a session. */
  renew(): void {
    this.#sessions += 1;
  }

  /** Runs `attempt`, and records its call time, return time and outcome. */
  async record(
    { key, action }: { readonly key: string; readonly action: Action },
    attempt: () => Promise<Attempt<Answer>>,
  ): Promise<Attempt<Answer>> {
    invariant(!this.#busy, 'a recorded client does one thing at a time');
    this.#busy = true;
    const { clock, name } = this.#facts;
    const calledAt = clock.now();
    const client = `${name}.${this.#sessions}`;
    const outcome = await attempt().finally(() => {
      this.#busy = false;
    });
    const returnedAt = clock.now();
    if (outcome.kind === 'unknown') {
      this.#unresolved.push({ client, key, action, answer: undefined, calledAt, returnedAt: Number.POSITIVE_INFINITY });
    } else if (outcome.kind === 'answered') {
      this.#facts.add({ client, key, action, answer: outcome.answer, calledAt, returnedAt });
      if (this.#facts.settles(action)) this.#settle(returnedAt);
    }
    return outcome;
  }

  /** Records the remaining operations with an unknown outcome. Call it when the client has finished. */
  close(): void {
    this.#settle(Number.POSITIVE_INFINITY);
  }

  #settle(returnedAt: number): void {
    for (const operation of this.#unresolved) this.#facts.add({ ...operation, returnedAt });
    this.#unresolved = [];
  }
}

interface RecordedClientOptions<Action, Answer> {
  readonly name: string;
  readonly clock: Clock;
  settles(action: Action): boolean;
  add(operation: Operation<Action, Answer>): void;
}
