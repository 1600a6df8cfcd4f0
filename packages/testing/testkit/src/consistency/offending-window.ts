import type { Operation } from './history.ts';
import { type SearchFacts, type SearchResult, searchOrder } from './order-search.ts';
import type { SequentialModel } from './sequential-model.ts';

/** Larger windows are not minimised, because each removal needs another search. */
const MINIMISED_OPERATIONS_MAX = 300;

/** The shortest part of a history that is not linearizable from any initial state. */
export interface OffendingWindow<State, Action, Answer> {
  readonly key: string;
  /** Ordered by call time. */
  readonly operations: readonly Operation<Action, Answer>[];
  /** The operation whose return left no valid order. */
  readonly last: Operation<Action, Answer>;
  /** The possible states just before that return, given the full history. */
  readonly states: readonly State[];
}

type Facts<State, Action, Answer> = SearchFacts<State, Action, Answer> & {
  readonly found: Exclude<SearchResult<State, Action, Answer>, { readonly kind: 'explained' }>;
};

/** Shrinks the non-linearizable history of one object to a minimal window. */
export function offendingWindow<State, Action, Answer>(
  history: readonly Operation<Action, Answer>[],
  { found, ...facts }: Facts<State, Action, Answer>,
): OffendingWindow<State, Action, Answer> {
  const last = found.at;
  const before = history.filter(({ calledAt }) => calledAt <= last.returnedAt);
  const contradicts = (since: number, operations: readonly Operation<Action, Answer>[]) => {
    const initial = since === Number.NEGATIVE_INFINITY ? facts.initial : facts.model.anything;
    const view = restrictToRange(operations, { since, until: last.returnedAt });
    return searchOrder(view, { ...facts, initial }).kind === 'impossible';
  };
  const since = latestStart(before, (start) => contradicts(start, before));
  const inside = before.filter(({ returnedAt }) => returnedAt > since);
  const needless = (one: Operation<Action, Answer>) => one !== last && facts.model.observes(one.action, one.answer);
  const operations = minimise(inside, { needless, contradict: (some) => contradicts(since, some) });
  return {
    key: last.key,
    operations: operations.toSorted((a, b) => a.calledAt - b.calledAt),
    last,
    states: found.states,
  };
}

/**
 * Restricts a history to a time range. Operations that overlap a boundary may take effect outside the range, so they
 * become optional. The window is therefore rejected only if the full history is.
 */
function restrictToRange<Action, Answer>(
  operations: readonly Operation<Action, Answer>[],
  { since, until }: { readonly since: number; readonly until: number },
): readonly Operation<Action, Answer>[] {
  return operations
    .filter(({ returnedAt }) => returnedAt > since)
    .map((operation) => {
      const whole = operation.calledAt > since && operation.returnedAt <= until;
      return whole ? operation : { ...operation, returnedAt: Number.POSITIVE_INFINITY };
    });
}

/**
 * Finds the latest start time from which the history is still not linearizable. Negative infinity means the full
 * history.
 */
function latestStart(
  operations: readonly Operation<unknown, unknown>[],
  contradictsSince: (start: number) => boolean,
): number {
  const returns = operations.map(({ returnedAt }) => returnedAt).filter(Number.isFinite);
  const starts = [Number.NEGATIVE_INFINITY, ...new Set(returns.sort((a, b) => a - b))];
  let low = 0;
  let high = starts.length;
  while (high - low > 1) {
    const middle = (low + high) >> 1;
    if (contradictsSince(starts[middle] as number)) low = middle;
    else high = middle;
  }
  return starts[low] as number;
}

/** Removes reads that the violation does not depend on, oldest first. */
function minimise<Action, Answer>(
  operations: readonly Operation<Action, Answer>[],
  is: {
    needless(operation: Operation<Action, Answer>): boolean;
    contradict(some: readonly Operation<Action, Answer>[]): boolean;
  },
): readonly Operation<Action, Answer>[] {
  if (operations.length > MINIMISED_OPERATIONS_MAX) return operations;
  return operations.filter(is.needless).reduce((kept, operation) => {
    const without = kept.filter((other) => other !== operation);
    return is.contradict(without) ? without : kept;
  }, operations);
}

/** Formats the window for a failure message. */
export function describeWindow<State, Action, Answer>(
  { key, operations, last, states }: OffendingWindow<State, Action, Answer>,
  model: SequentialModel<State, Action, Answer>,
): string {
  const start = operations[0]?.calledAt ?? 0;
  const time = (at: number) => (Number.isFinite(at) ? `${(at - start).toFixed(1)}` : 'never').padStart(10);
  const lines = operations.map((operation) => {
    const { client, action, answer, calledAt, returnedAt } = operation;
    const mark = operation === last ? '   <- nothing explains this' : '';
    return `${time(calledAt)}${time(returnedAt)}  ${client.padEnd(10)}${model.describeCall(action, answer)}${mark}`;
  });
  return [
    `${key} is not linearizable: no order of these operations explains their answers`,
    `${'called'.padStart(10)}${'returned'.padStart(10)}  client`,
    ...lines,
    `before the last of them returned it could be: ${states.map((state) => model.describeState(state)).join(' or ')}`,
  ].join('\n');
}
