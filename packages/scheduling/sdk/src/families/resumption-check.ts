import type { FamilyTask } from '@reeve/task-store';
import {
  CHANGED_CHILD_ENTRY,
  type ChangedChild,
  describeCaughtFailures,
  describeChangedChild,
  describeKeptTimeouts,
  describeRepeatedFailures,
  type JournalEntry,
} from '@reeve/tasks/journal';
import { ReeveError } from '../reeve-error.ts';

interface Resumption {
  readonly entries: readonly JournalEntry[];
  readonly repeatCaught: boolean;
}

/** Finds in the journal of a durable task why it cannot resume, and what its retry does with the caught failures. */
export function checkResumption(
  task: FamilyTask,
  { entries, repeatCaught }: Resumption,
): { readonly refusal: ReeveError | undefined; readonly caughtWarning: string | undefined } {
  const refusal = changedChildError(task, entries);
  const optionError = undoableSuccessError(task, entries);
  const facts = { wasRetried: task.run > 0, canRepeat: optionError === undefined };
  return repeatCaught
    ? { refusal: refusal ?? optionError, caughtWarning: describeRepeatedFailures(entries) }
    : {
        refusal,
        caughtWarning:
          [describeCaughtFailures(entries, facts), describeKeptTimeouts(entries)].filter(Boolean).join(' ') ||
          undefined,
      };
}

/** The retry would run the undone steps again, only to fail at the same child and undo them once more. */
function changedChildError({ taskId, status }: FamilyTask, entries: readonly JournalEntry[]): ReeveError | undefined {
  const changed = entries.find(({ name }) => name === CHANGED_CHILD_ENTRY)?.value as ChangedChild | undefined;
  if (changed === undefined || status?.error?.code !== 'step_changed') return undefined;
  const message = `Task ${taskId} would fail with step_changed again. ${describeChangedChild(taskId, changed)}`;
  return new ReeveError({ code: 'task_not_resumable', taskId }, message);
}

function undoableSuccessError(
  { taskId, status }: FamilyTask,
  entries: readonly JournalEntry[],
): ReeveError | undefined {
  if (status?.outcome !== 'succeeded' || !entries.some(({ undoable }) => undoable)) return undefined;
  const message = `Cannot retry task ${taskId} with \`repeatCaught\` (--repeat-caught): it has succeeded, and a retry that failed would undo its completed steps.`;
  return new ReeveError(
    { code: 'invalid_argument', taskId, advice: 'Submit a new task for the failed items.' },
    message,
  );
}
