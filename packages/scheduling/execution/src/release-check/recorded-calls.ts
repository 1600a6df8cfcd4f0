import type { JournalEntry, TaskId } from '@reeve/tasks';
import { parseChildEntryName, toChildLabel } from '@reeve/tasks/journal';
import { RESERVED_PREFIX } from '../durable/arguments.ts';

/** `result` is the wait for a child. */
export type CallKind = JournalEntry['kind'] | 'child' | 'result';

/** A call that the handler of a task has made. */
export interface RecordedCall {
  readonly kind: CallKind;
  /** Unique within the task. */
  readonly id: string;
  readonly name: string;
  /** The number of its outcome, if that is recorded. */
  readonly order?: number | undefined;
  /** Whether unchanged code makes the call on every replay. */
  readonly isExpected: boolean;
  readonly isUndoable?: boolean | undefined;
}

/** An entry or a child. `isInherited`: it stems from the run before a manual retry, whose path the retry may leave. */
export type StoredCall = { readonly isInherited: boolean } & (
  | { readonly entry: JournalEntry }
  | { readonly childKey: string }
);

/** @param stored in the order in which they were first written */
export function toRecordedCalls(stored: readonly StoredCall[]): readonly RecordedCall[] {
  const calls = new Map<string, RecordedCall>();
  for (const call of stored) {
    const recorded = toRecordedCall(call);
    if (recorded !== undefined && !calls.has(recorded.id)) calls.set(recorded.id, recorded);
  }
  return [...calls.values()];
}

function toRecordedCall(call: StoredCall): RecordedCall | undefined {
  if ('childKey' in call)
    return { kind: 'child', id: toChildLabel(call.childKey), name: call.childKey, isExpected: !call.isInherited };
  const { kind, name, state, order, closed, undoable } = call.entry;
  const isClosed = closed === true && state === 'pending';
  const key = parseChildEntryName(name);
  if (key !== undefined)
    return {
      kind: 'child',
      id: toChildLabel(key),
      name: key,
      order,
      isExpected: !call.isInherited,
      isUndoable: undoable,
    };
  if (name.startsWith(RESERVED_PREFIX)) return undefined;
  // A closed wait is not expected: it may have been closed because the deployed code no longer reaches it.
  return { kind, id: name, name, order, isExpected: !call.isInherited && !isClosed, isUndoable: undoable };
}

export function toResultId(taskId: TaskId): string {
  return `${RESERVED_PREFIX}wait for ${taskId}`;
}

/** The wait for an unfinished child has no entry. Only the suspension of its parent shows it. */
export function toResultCall(taskId: TaskId, key: string = taskId): RecordedCall {
  return { kind: 'result', id: toResultId(taskId), name: key, isExpected: true };
}
