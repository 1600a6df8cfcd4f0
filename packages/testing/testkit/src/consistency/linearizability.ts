import type { Operation } from './history.ts';
import { type OffendingWindow, offendingWindow } from './offending-window.ts';
import { searchOrder } from './order-search.ts';
import type { SequentialModel } from './sequential-model.ts';

const CONFIGURATIONS_MAX = 50_000;

/** The result of a linearizability check. */
export type Verdict<State, Action, Answer> =
  | { readonly kind: 'linearizable' }
  | { readonly kind: 'violated'; readonly window: OffendingWindow<State, Action, Answer> }
  /** The search gave up, because one key has too many concurrent operations. */
  | { readonly kind: 'undecided'; readonly at: Operation<Action, Answer> };

/**
 * Checks that a history is linearizable: some order of its operations, each placed between its call and its return,
 * explains every response. Objects are checked separately, because linearizability is compositional (Herlihy and Wing
 * 1990).
 *
 * @example
 * const verdict = checkLinearizable(recorder.history, versionedRegister);
 * if (verdict.kind === 'violated') console.error(describeWindow(verdict.window, versionedRegister));
 */
export function checkLinearizable<State, Action, Answer>(
  history: readonly Operation<Action, Answer>[],
  model: SequentialModel<State, Action, Answer>,
): Verdict<State, Action, Answer> {
  const facts = { model, initial: model.initial, configurationsMax: CONFIGURATIONS_MAX };
  let undecided: Operation<Action, Answer> | undefined;
  for (const operations of Map.groupBy(history, ({ key }) => key).values()) {
    const found = searchOrder(operations, facts);
    if (found.kind === 'impossible') {
      return { kind: 'violated', window: offendingWindow(operations, { ...facts, found }) };
    }
    if (found.kind === 'given_up') undecided ??= found.at;
  }
  return undecided === undefined ? { kind: 'linearizable' } : { kind: 'undecided', at: undecided };
}
