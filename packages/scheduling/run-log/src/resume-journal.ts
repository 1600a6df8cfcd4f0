import type { JournalEntry, Retried, TaskId } from '@reeve/tasks';
import { readCalls } from './journal-calls.ts';
import { planRetry } from './plan-retry.ts';
import { applyCuts, reopenUndos } from './undo-progress.ts';

interface Resumption {
  readonly taskId: TaskId;
  /** The run that the journal belongs to, and the later one that loads it. */
  readonly storedRun: number;
  readonly run: number;
  readonly cuts: Retried['cuts'];
}

/** Returns the journal with which a manual retry begins, and the run that this belongs to. */
export function resumeJournal(
  entries: readonly JournalEntry[],
  { taskId, storedRun, run, cuts = [] }: Resumption,
): { readonly entries: readonly JournalEntry[]; readonly run: number } {
  const pending = cuts.filter((cut) => cut.run > storedRun);
  // A retry without a plan repeats no work.
  const plan =
    pending.length > 0 ? undefined : planRetry({ taskId, kind: 'durable', calls: readCalls(entries) }, { keep: true });
  const own = plan?.refused === undefined ? plan?.tasks[0]?.cut : undefined;
  const cut = applyCuts(entries, own === undefined ? pending : [own]);
  return cut === undefined ? { entries: reopenUndos(entries, run), run: storedRun } : { entries: cut, run };
}
