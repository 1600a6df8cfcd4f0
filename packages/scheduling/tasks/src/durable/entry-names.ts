/** The names of the journal entries that Reeve records for itself. */

/** Starts the names of the entries that only steer a replay. They are not steps, and are not displayed. */
export const ORDER_PREFIX = 'reeve:order ';

/** The entry that holds the output of the payload schema. Its prefix hides it. */
export const PAYLOAD_ENTRY = `${ORDER_PREFIX}of the payload`;

/** Places a cancellation among the outcomes. */
export const INTERRUPTION_ENTRY = `${ORDER_PREFIX}of the interruption`;

/** Says which failures the handler's last error names. */
export const RUN_END_ENTRY = `${ORDER_PREFIX}of the end`;

/** Exists once a task has failed for good or is cancelled, and has steps to undo. */
export const UNDOING_ENTRY = `${ORDER_PREFIX}of the undo`;

/** By the hash of a step's name, the run that is part of its idempotency key. Only stored journals have it. */
export const REWIND_ENTRY = `${ORDER_PREFIX}of the rewind`;

const UNDO_PREFIX = 'reeve:undo ';
const CHILD_PREFIX = 'reeve:child ';

/** Whether an entry stands for a step or a wait, and so counts towards `JOURNAL_ENTRIES_MAX`. */
export function isStepEntry({ name }: { readonly name: string }): boolean {
  return !name.startsWith(ORDER_PREFIX);
}

/** The name of the entry that records the undo of a step. */
export function toUndoName(step: string): string {
  return UNDO_PREFIX + step;
}

/** Returns the step that the entry with this name undoes, if it is an undo. */
export function parseUndoName(name: string): string | undefined {
  return name.startsWith(UNDO_PREFIX) ? name.slice(UNDO_PREFIX.length) : undefined;
}

/** The name of the entry that stands for a child with an `undo`. */
export function toChildEntryName(childKey: string): string {
  return CHILD_PREFIX + childKey;
}

/** Returns the key of the child that the entry with this name stands for, if any. */
export function parseChildEntryName(name: string): string | undefined {
  return name.startsWith(CHILD_PREFIX) ? name.slice(CHILD_PREFIX.length) : undefined;
}

/** How a child appears among the names of steps. */
export function toChildLabel(key: string): string {
  return `child ${key}`;
}

/** The name of an entry in tables and messages. */
export function toStepLabel(name: string): string {
  const undone = parseUndoName(name);
  if (undone !== undefined) return `undo ${toStepLabel(undone)}`;
  const childKey = parseChildEntryName(name);
  return childKey === undefined ? name : toChildLabel(childKey);
}
