import type { Operation } from './history.ts';
import type { SequentialModel } from './sequential-model.ts';

/** One possible linearization of the operations that have returned. */
interface Configuration<State> {
  readonly state: State;
  /** Positions of the in-flight operations that have already taken effect, ascending. */
  readonly done: readonly number[];
}

export interface SearchFacts<State, Action, Answer> {
  readonly model: SequentialModel<State, Action, Answer>;
  readonly initial: State;
  /** The search gives up after this many configurations for one return. */
  readonly configurationsMax: number;
}

/** Whether some order explains the responses. */
export type SearchResult<State, Action, Answer> =
  | { readonly kind: 'explained' }
  | {
      readonly kind: 'impossible' | 'given_up';
      /** The operation at whose return the search failed. */
      readonly at: Operation<Action, Answer>;
      /** The possible states just before that return. */
      readonly states: readonly State[];
    };

/**
 * Searches for an order of one object's operations that explains their responses, with each operation between its call
 * and its return. It walks the history in time order and keeps every configuration that is still possible. An operation
 * is linearized only when a return requires it (Wing and Gong 1993; just-in-time linearization, Lowe 2017). The search
 * stops at the first return that no configuration explains.
 */
export function searchOrder<State, Action, Answer>(
  operations: readonly Operation<Action, Answer>[],
  facts: SearchFacts<State, Action, Answer>,
): SearchResult<State, Action, Answer> {
  const search = new OrderSearch(operations, facts);
  for (const { type, position } of sortEvents(operations)) {
    if (type === 'call') search.call(position);
    else {
      const failure = search.return(position);
      if (failure !== undefined) return failure;
    }
  }
  return { kind: 'explained' };
}

interface HistoryEvent {
  readonly at: number;
  readonly type: 'call' | 'return';
  readonly position: number;
}

/** Orders calls and returns by time. On a tie calls come first, so simultaneous operations count as concurrent. */
function sortEvents(operations: readonly Operation<unknown, unknown>[]): readonly HistoryEvent[] {
  const events = operations.flatMap(({ calledAt, returnedAt }, position): HistoryEvent[] => {
    const call: HistoryEvent = { at: calledAt, type: 'call', position };
    return returnedAt === Number.POSITIVE_INFINITY ? [call] : [call, { at: returnedAt, type: 'return', position }];
  });
  return events.sort((a, b) => a.at - b.at || a.type.localeCompare(b.type));
}

class OrderSearch<State, Action, Answer> {
  readonly #operations: readonly Operation<Action, Answer>[];
  readonly #facts: SearchFacts<State, Action, Answer>;
  readonly #inFlight = new Set<number>();
  #configurations: readonly Configuration<State>[];

  constructor(operations: readonly Operation<Action, Answer>[], facts: SearchFacts<State, Action, Answer>) {
    this.#operations = operations;
    this.#facts = facts;
    this.#configurations = [{ state: facts.initial, done: [] }];
  }

  call(position: number): void {
    this.#inFlight.add(position);
  }

  return(position: number): SearchResult<State, Action, Answer> | undefined {
    const { answer } = this.#operations[position] as Operation<Action, Answer>;
    const reached = new ConfigurationSet(this.#operations, this.#facts);
    // An operation without a response may never have taken effect.
    if (answer === undefined)
      for (const now of this.#configurations) if (!now.done.includes(position)) reached.add(now);
    const searched = this.#linearize(position, reached);
    this.#inFlight.delete(position);
    if (searched === 'given_up') return this.#failure('given_up', position);
    if (reached.all.length === 0) return this.#failure('impossible', position);
    this.#configurations = reached.all;
    return undefined;
  }

  /** Finds every configuration in which the operation has taken effect, linearizing others before it as needed. */
  #linearize(position: number, reached: ConfigurationSet<State, Action, Answer>): 'searched' | 'given_up' {
    const seen = new ConfigurationSet(this.#operations, this.#facts);
    for (const now of this.#configurations) seen.add(now);
    for (const now of seen.all) {
      if (seen.all.length > this.#facts.configurationsMax) return 'given_up';
      if (now.done.includes(position)) reached.add({ ...now, done: now.done.filter((other) => other !== position) });
      else for (const after of this.#steps(now)) seen.add(after);
    }
    return 'searched';
  }

  *#steps({ state, done }: Configuration<State>): Generator<Configuration<State>> {
    for (const position of this.#inFlight) {
      if (done.includes(position)) continue;
      const { action, answer } = this.#operations[position] as Operation<Action, Answer>;
      const after = this.#facts.model.next(state, action, answer);
      if (after !== undefined) yield { state: after, done: [...done, position].sort((a, b) => a - b) };
    }
  }

  #failure(kind: 'impossible' | 'given_up', position: number): SearchResult<State, Action, Answer> {
    const states = new Map(this.#configurations.map(({ state }) => [this.#facts.model.describeState(state), state]));
    return { kind, at: this.#operations[position] as Operation<Action, Answer>, states: [...states.values()] };
  }
}

/**
 * A set of configurations in insertion order, without redundant ones. A configuration is redundant if another has the
 * same state and the same answered operations, but has applied fewer unanswered ones. Unanswered operations are
 * optional, so the other configuration allows every continuation.
 */
class ConfigurationSet<State, Action, Answer> {
  readonly all: Configuration<State>[] = [];
  readonly #unanswered = new Map<string, (readonly number[])[]>();
  readonly #operations: readonly Operation<Action, Answer>[];
  readonly #model: SequentialModel<State, Action, Answer>;

  constructor(
    operations: readonly Operation<Action, Answer>[],
    { model }: { readonly model: SequentialModel<State, Action, Answer> },
  ) {
    this.#operations = operations;
    this.#model = model;
  }

  add(configuration: Configuration<State>): void {
    const { state, done } = configuration;
    const unanswered = done.filter((position) => this.#operations[position]?.answer === undefined);
    const answered = unanswered.length === 0 ? done : done.filter((position) => !unanswered.includes(position));
    const key = `${answered.join()} ${this.#model.describeState(state)}`;
    const known = this.#unanswered.getOrInsert(key, []);
    if (known.some((fewer) => fewer.every((position) => unanswered.includes(position)))) return;
    known.push(unanswered);
    this.all.push(configuration);
  }
}
