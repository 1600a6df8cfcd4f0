/* Compares what a replay on new code did with what the task has recorded. */
import { quoteValue } from '@reeve/sdk-core/in-handler';
import type { AttemptResult } from '@reeve/tasks';
import { RESERVED_PREFIX } from '../calls/arguments.ts';
import type { CallKind, RecordedCall } from './recorded-calls.ts';
import { toRefusedPayload, toUnchecked, toVerdict, type Verdict } from './verdict.ts';

/** A point in a replay. */
export interface Position {
  /** The number of calls that the handler had made. */
  readonly calls: number;
  /** The number of the last outcome that it had received. */
  readonly outcome: number;
}

/** A call without a record that a worker would carry out. `change` cancels, starts or retries a child. */
export interface NewCall {
  readonly kind: CallKind | 'change';
  readonly name: string;
  readonly at: Position;
}

/** A child that exists, and that the replay has submitted differently. */
export interface ChangedChild {
  readonly key: string;
  readonly what: 'handler' | 'payload' | 'id';
}

/** A replay that has ended, or can get no further without doing something new. */
export interface ObservedReplay {
  /** In the order in which they were first written. */
  readonly recorded: readonly RecordedCall[];
  /** Where the handler has made each call, by its id. */
  readonly reached: ReadonlyMap<string, Position>;
  readonly newCalls: readonly NewCall[];
  readonly changedChild?: ChangedChild | undefined;
  /** A change of which the task has taken a branch that the replay has not. */
  readonly missingChange?: string | undefined;
  /** A step that was recorded with an `undo`, and that the replay has called without one. */
  readonly lostUndo?: RecordedCall | undefined;
  /** A signal that an open wait has stopped accepting. */
  readonly droppedSignal?: { readonly wait: string; readonly signal: string } | undefined;
  readonly position: Position;
  /** `waiting`: in a call of the context. `busy`: in code outside steps. */
  readonly end: AttemptResult | 'waiting' | 'busy';
  /** Whether the task has ended, and is replayed only to undo its steps. */
  readonly isUndoing: boolean;
}

/** The codes with which the engine refuses a handler's calls. A task that had got one would not be unfinished. */
const MISUSE_CODES: ReadonlySet<string | undefined> = new Set([
  'restart_refused',
  'step_changed',
  'step_duplicate',
  'step_invalid',
  'step_nested',
]);

const NOUNS: Readonly<Record<NewCall['kind'], string>> = {
  step: 'step',
  sleep: 'sleep',
  signal: 'signal wait',
  child: 'child',
  result: 'wait for the child',
  change: 'request to the child',
};

const UNCHANGED = toVerdict('unchanged', 'replay unchanged');

export function judgeReplay(replay: ObservedReplay): Verdict {
  const { recorded, reached, changedChild, isUndoing, missingChange, lostUndo, droppedSignal } = replay;
  if (missingChange !== undefined) return toMissingChange(replay, missingChange);
  const unreached = recorded.filter(({ id, isExpected }) => isExpected && !reached.has(id));
  const divergence = isUndoing ? undefined : findDivergence(replay, unreached);
  if (divergence !== undefined) return divergence;
  const undoable = unreached.find(({ isUndoable }) => isUndoable === true);
  if (undoable !== undefined)
    return toVerdict(
      'undo_unreached',
      `would not reach the recorded ${describeCall(undoable)}, and so could not undo it`,
    );
  if (lostUndo !== undefined)
    return toVerdict('undo_unreached', `would lose the undo of the recorded ${describeCall(lostUndo)}`);
  if (isUndoing) return UNCHANGED;
  if (droppedSignal !== undefined) {
    const { wait, signal } = droppedSignal;
    return toVerdict(
      'signal_dropped',
      `would stop accepting the signal ${quoteValue(signal)} in the open wait ${quoteValue(wait)}`,
    );
  }
  if (changedChild !== undefined) {
    const { key, what } = changedChild;
    return toVerdict('child_changed', `would submit the existing child ${quoteValue(key)} with another ${what}`);
  }
  // The replay stops where the journal ends, so it cannot tell a removed step from one that was renamed and moved
  // later.
  const work = unreached.find(({ kind }) => kind === 'step' || kind === 'child');
  if (work !== undefined)
    return toVerdict(
      'step_skipped',
      `would skip the recorded ${describeCall(work)}, and repeat it if it has moved under a new name`,
    );
  // The old code may throw here as well: the task may be about to fail, or be waiting for a retry.
  const thrown = findThrown(replay);
  if (thrown !== undefined) return toVerdict('throws_later', 'would throw after the last recorded call', thrown);
  const [skipped] = unreached;
  return skipped === undefined
    ? UNCHANGED
    : toVerdict('call_skipped', `would skip the recorded ${describeCall(skipped)}`);
}

/** A call that is added in front of `changed()` looks the same as the first call of the old branch, so the message covers both. */
function toMissingChange({ recorded, reached, isUndoing }: ObservedReplay, change: string): Verdict {
  const known = new Set(recorded.map(({ id }) => id));
  const first = isUndoing
    ? undefined
    : [...reached.keys()].find((id) => !known.has(id) && !id.startsWith(RESERVED_PREFIX));
  const lack = `would wait for other code, because this lacks the branch taken at changed(${quoteValue(change)})`;
  const added =
    first === undefined ? '' : `, or adds ${quoteValue(first)} in front of it without a changed() of its own`;
  return toVerdict('change_missing', lack + added);
}

/** Returns a verdict if the replay fails, stops or does something new at a point that the task has passed. */
function findDivergence(replay: ObservedReplay, unreached: readonly RecordedCall[]): Verdict | undefined {
  const { end, newCalls, position } = replay;
  const failure = typeof end === 'object' && end.kind === 'failed' ? end : undefined;
  if (failure?.error.code === 'payload_invalid')
    return toRefusedPayload(failure.error.message.replace(/^Invalid payload: /, ''));
  if (failure !== undefined && (MISUSE_CODES.has(failure.error.code) || MISUSE_CODES.has(failure.error.cause?.code)))
    return toVerdict('would_fail', 'would fail', failure.error.message);
  if (unreached.length === 0) return undefined;
  for (const call of newCalls) {
    const ahead = findAhead(replay, unreached, call.at);
    if (ahead === undefined) continue;
    const verb = call.kind === 'step' ? 'run' : call.kind === 'child' ? 'submit' : 'begin';
    return toVerdict(
      'new_call',
      `would ${verb} the new ${describeCall(call)} before or instead of the recorded ${describeCall(ahead)}`,
    );
  }
  const ahead = findAhead(replay, unreached, position);
  if (ahead === undefined) return undefined;
  const open = unreached.find(({ kind, order }) => kind !== 'child' && order === undefined);
  if (typeof end === 'object' && end.kind === 'succeeded' && open !== undefined)
    return toVerdict('ends_early', `would return or restart before the open ${describeCall(open)}`);
  if (end === 'busy') return toVerdict('hangs', `would hang before the recorded ${describeCall(ahead)}`);
  if (failure?.retry === 'later') return toUnchecked('the handler has deferred the task with RetryAfter');
  const thrown = findThrown(replay);
  return thrown === undefined
    ? undefined
    : toVerdict('would_fail', `would throw before the recorded ${describeCall(ahead)}`, thrown);
}

/**
 * Returns the first unreached call that the task made at or after this position. The replay has left the others behind, as
 * it does if the code has only dropped them. A call without a numbered outcome is placed by the order of the records.
 */
function findAhead(
  { recorded, reached }: ObservedReplay,
  unreached: readonly RecordedCall[],
  at: Position,
): RecordedCall | undefined {
  const isPassed = ({ id, kind, order = Number.POSITIVE_INFINITY }: RecordedCall) =>
    (reached.get(id)?.calls ?? Number.POSITIVE_INFINITY) < at.calls && (kind === 'child' || order <= at.outcome);
  const later = new Set(recorded.slice(recorded.findLastIndex(isPassed) + 1));
  return unreached.find((call) => (call.order === undefined ? later.has(call) : call.order > at.outcome));
}

/** A suspension, a deferral and a cancellation are no errors of the handler. */
function findThrown({ end }: ObservedReplay): string | undefined {
  if (typeof end !== 'object' || end.kind !== 'failed' || end.retry === 'resume' || end.retry === 'later')
    return undefined;
  return end.error.code === 'cancelled' ? undefined : end.error.message;
}

export function describeCall({ kind, name }: Pick<NewCall, 'kind' | 'name'>): string {
  return `${NOUNS[kind]} ${quoteValue(name)}`;
}
