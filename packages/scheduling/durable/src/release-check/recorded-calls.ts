import { listChildren, parseRunKey, toChildRef } from '@reeve/run-log';
import type { JournalEntry, TaskId } from '@reeve/tasks';
import { parseChildEntryName, toChildLabel } from '@reeve/tasks/journal';
import { RESERVED_PREFIX } from '../calls/arguments.ts';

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

/** An entry, or the key of a child's link. */
export type StoredCall = JournalEntry | string;

/** A manual retry may leave the path of the calls that it has kept or discarded. @param stored in the order of their writes */
export function toRecordedCalls(
  stored: readonly StoredCall[],
  entries: readonly JournalEntry[],
): readonly RecordedCall[] {
  const children = listChildren(entries);
  const toChild = (name: string, { order, undoable }: Partial<JournalEntry> = {}): RecordedCall => {
    const mark = children.get(toChildRef(name));
    const isExpected = mark === undefined || mark.after !== undefined;
    return { kind: 'child', id: toChildLabel(name), name, order, isExpected, isUndoable: undoable };
  };
  const calls = stored.flatMap((call): RecordedCall | [] => {
    if (typeof call === 'string') return toChild(children.has(toChildRef(call)) ? call : parseRunKey(call).key);
    const { kind, name, state, order, after, closed, undoable } = call;
    const key = parseChildEntryName(name);
    if (key !== undefined) return toChild(key, call);
    if (name.startsWith(RESERVED_PREFIX)) return [];
    // A wait may have been closed because the deployed code no longer reaches it.
    const isExpected = after !== undefined && !(closed === true && state === 'pending');
    return { kind, id: name, name, order, isExpected, isUndoable: undoable };
  });
  return [...Map.groupBy(calls, ({ id }) => id).values()].map(([first]) => first as RecordedCall);
}

export function toResultId(taskId: TaskId): string {
  return `${RESERVED_PREFIX}wait for ${taskId}`;
}

/** The wait for an unfinished child has no entry. Only the suspension of its parent shows it. */
export function toResultCall(taskId: TaskId, key: string = taskId): RecordedCall {
  return { kind: 'result', id: toResultId(taskId), name: key, isExpected: true };
}
