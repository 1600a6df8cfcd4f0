/* Turns the znodes of a journal into what its next attempt would load, and the calls that this attempt should repeat. */
import { findFinalFailure, resumeJournal } from '@reeve/run-log';
import {
  decodePage,
  decodeRecord,
  FamilyRecord,
  type JournalEntry,
  type JournalRecord,
  type Retried,
  readSubmitRun,
  type TaskId,
} from '@reeve/tasks';
import { isInterrupted } from '../calls/durable-waits.ts';
import type { CheckedJournal, CheckedLink } from './checked-task.ts';
import { type StoredCall, toRecordedCalls, toResultCall } from './recorded-calls.ts';

export interface JournalHead {
  readonly taskId: TaskId;
  /** Absent if the task has not begun. */
  readonly journal: { readonly record: JournalRecord; readonly czxid: number } | undefined;
  /** The number of the task's manual retries. */
  readonly run: number;
  /** The last write of its spec. A manual retry is one. */
  readonly specZxid: number;
  readonly retried: Pick<Retried, 'cuts'> | undefined;
  readonly lastAttemptEndedAt: number;
  /** Whether it has a cancellation request. */
  readonly isCancelled: boolean;
}

/** An entry, or a page of the links to children. */
export interface JournalZnode {
  readonly isEntry: boolean;
  readonly data: Buffer | null;
  readonly stat: { readonly czxid: number; readonly ctime: number; readonly mzxid: number };
}

/** @param awaited an unfinished child for which the task is suspended @throws RecordError */
export function toCheckedJournal(
  { taskId, journal, run, retried, lastAttemptEndedAt, isCancelled }: JournalHead,
  { znodes, awaited }: { readonly znodes: readonly JournalZnode[]; readonly awaited: TaskId | undefined },
): CheckedJournal | undefined {
  if (journal === undefined) return undefined;
  const { record } = journal;
  // Ignore link pages older than the journal: a fresh retry discards the journal but leaves its links.
  const decoded = znodes
    .filter(({ isEntry, stat }) => isEntry || stat.czxid > journal.czxid)
    .sort((a, b) => a.stat.czxid - b.stat.czxid)
    .map(({ isEntry, data, stat }) => ({
      stat,
      entry: isEntry && decodeRecord('step', data),
      page: isEntry ? [] : decodePage(data),
    }));
  const family = new FamilyRecord(
    { run },
    decoded.flatMap(({ page }) => page),
  );
  const standing = new Set(family.entries);
  const stored: StoredCall[] = [];
  const links: CheckedLink[] = [];
  for (const { stat, entry, page } of decoded) {
    if (entry) stored.push(entry);
    for (const link of page) {
      if (link.kind !== 'child' || !standing.has(link) || readSubmitRun(link) < record.firstRun) continue;
      links.push({
        key: link.key,
        taskId: link.taskId,
        run: readSubmitRun(link),
        isJoined: link.joined === true,
        submittedAt: stat.ctime,
      });
      stored.push(link.key);
    }
  }
  const entries = decoded.flatMap(({ entry }) => entry || []);
  const common = { record, links, childRun: family.findRewoundRun('') ?? record.firstRun, lastAttemptEndedAt };
  if (record.run !== run) {
    const resumed = resumeJournal(entries, { taskId, storedRun: record.run, run, cuts: retried?.cuts }).entries;
    return { ...common, entries: resumed, calls: toRecordedCalls(resumed, resumed), isCancelled: false };
  }
  const key = links.find(({ taskId }) => taskId === awaited)?.key;
  const calls = [...toRecordedCalls(stored, entries), ...(awaited === undefined ? [] : [toResultCall(awaited, key)])];
  return { ...common, entries, calls, isCancelled: isCancelled && hasReceivedCancellation(entries) };
}

/** For a cancelled task. A final error and a limit interrupt calls too, and a task that is undoing for them ignores the request. */
export function hasReceivedCancellation(entries: readonly JournalEntry[]): boolean {
  return entries.some(isInterrupted) && findFinalFailure(entries)?.isCancelled !== false;
}
