/* Turns the znodes of a journal into what its next attempt would load, and the calls that this attempt should repeat. */
import {
  decodePage,
  decodeStep,
  type JournalEntry,
  type JournalRecord,
  readSubmitRun,
  type TaskId,
  toResumedJournal,
} from '@reeve/tasks';
import { listCleanUp } from '@reeve/tasks/journal';
import { isInterrupted } from '../durable/durable-waits.ts';
import type { CheckedJournal, CheckedLink } from './checked-task.ts';
import { type StoredCall, toRecordedCalls, toResultCall } from './recorded-calls.ts';

export interface JournalHead {
  /** Absent if the task has not begun. */
  readonly journal: { readonly record: JournalRecord; readonly czxid: number } | undefined;
  /** The number of the task's manual retries. */
  readonly run: number;
  /** The last write of its spec. A manual retry is one. */
  readonly specZxid: number;
  /** Whether the last manual retry began from a step. */
  readonly isRewound: boolean;
  readonly lastAttemptEndedAt: number;
}

/** An entry, or a page of the links to children. */
export interface JournalZnode {
  readonly isEntry: boolean;
  readonly data: Buffer | null;
  readonly stat: { readonly czxid: number; readonly ctime: number; readonly mzxid: number };
}

/** @param awaited an unfinished child for which the task is suspended @throws RecordError */
export function toCheckedJournal(
  { journal, run, specZxid, isRewound, lastAttemptEndedAt }: JournalHead,
  { znodes, awaited }: { readonly znodes: readonly JournalZnode[]; readonly awaited: TaskId | undefined },
): CheckedJournal | undefined {
  if (journal === undefined) return undefined;
  const { record } = journal;
  const stored: StoredCall[] = [];
  const entries: JournalEntry[] = [];
  const links: CheckedLink[] = [];
  for (const { isEntry, data, stat } of znodes.toSorted((a, b) => a.stat.czxid - b.stat.czxid)) {
    const isInherited = run > 0 && stat.czxid < specZxid;
    if (isEntry) {
      const entry = decodeStep(data);
      entries.push(entry);
      stored.push({ entry, isInherited });
      continue;
    }
    // A fresh retry keeps the links of the journal that it has discarded.
    for (const link of stat.czxid > journal.czxid ? decodePage(data) : []) {
      if (link.kind !== 'child' || readSubmitRun(link) !== record.firstRun) continue;
      links.push({ key: link.key, taskId: link.taskId, isJoined: link.joined === true, submittedAt: stat.ctime });
      stored.push({ childKey: link.key, isInherited: isInherited || link.run !== record.firstRun });
    }
  }
  if (record.run !== run) {
    const resumed = toResumedJournal(entries);
    const calls = toRecordedCalls(isRewound ? [] : listKeptPrefix(entries, resumed));
    return { record, links, entries: resumed, calls, isCancelled: false, lastAttemptEndedAt };
  }
  const key = links.find(({ taskId }) => taskId === awaited)?.key;
  const calls = [...toRecordedCalls(stored), ...(awaited === undefined ? [] : [toResultCall(awaited, key)])];
  const isCancelled = stored.some((call) => 'entry' in call && !call.isInherited && isInterrupted(call.entry));
  return { record, links, entries, calls, isCancelled, lastAttemptEndedAt };
}

/** A manual retry that has not begun follows the last run up to the first outcome that it discards, or to a clean-up. */
function listKeptPrefix(entries: readonly JournalEntry[], resumed: readonly JournalEntry[]): readonly StoredCall[] {
  const kept = new Set(resumed);
  const { cleanUp, suspected } = listCleanUp(resumed);
  const discarded = entries.flatMap((entry) => (kept.has(entry) ? [] : (entry.order ?? [])));
  const end = Math.min(...discarded, ...cleanUp, ...suspected);
  return resumed.map((entry) => ({ entry, isInherited: !(entry.order !== undefined && entry.order < end) }));
}
