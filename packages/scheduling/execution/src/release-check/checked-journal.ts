/* Turns the znodes of a journal into what its next attempt would load, and the calls that this attempt should repeat. */
import {
  applyRepeatCaught,
  decodePage,
  decodeStep,
  FamilyRecord,
  type JournalEntry,
  type JournalRecord,
  type Retried,
  readSubmitRun,
  rewindJournal,
  type TaskId,
  toResumedJournal,
} from '@reeve/tasks';
import { listCleanUp } from '@reeve/tasks/journal';
import { isInterrupted } from '../durable/durable-waits.ts';
import { toHash } from '../durable/order-log.ts';
import type { CheckedJournal, CheckedLink } from './checked-task.ts';
import { type StoredCall, toRecordedCalls, toResultCall } from './recorded-calls.ts';

export interface JournalHead {
  /** Absent if the task has not begun. */
  readonly journal: { readonly record: JournalRecord; readonly czxid: number } | undefined;
  /** The number of the task's manual retries. */
  readonly run: number;
  /** The last write of its spec. A manual retry is one. */
  readonly specZxid: number;
  readonly retried: Pick<Retried, 'from' | 'repeatCaughtRun'> | undefined;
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
  { journal, run, specZxid, retried, lastAttemptEndedAt }: JournalHead,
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
      entry: isEntry && decodeStep(data),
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
    const isInherited = run > 0 && stat.czxid < specZxid;
    if (entry) stored.push({ entry, isInherited });
    for (const link of page) {
      if (link.kind !== 'child' || !standing.has(link) || readSubmitRun(link) < record.firstRun) continue;
      links.push({
        key: link.key,
        taskId: link.taskId,
        run: readSubmitRun(link),
        isJoined: link.joined === true,
        submittedAt: stat.ctime,
      });
      // A manual retry writes new links for the children that it retries. Those submits still come from an earlier run.
      stored.push({ childKey: link.key, isInherited: isInherited || link.submittedIn !== undefined });
    }
  }
  const entries = decoded.flatMap(({ entry }) => entry || []);
  const common = { record, links, childRun: family.findRewoundRun('') ?? record.firstRun, lastAttemptEndedAt };
  if (record.run !== run) {
    const from = retried?.from;
    const isRewound = from !== undefined && from.run > record.run;
    const released = applyRepeatCaught(entries, { loadedRun: record.run, retried });
    const resumed = toResumedJournal(isRewound ? rewindJournal(released, { ...from, toHash }) : released);
    return {
      ...common,
      entries: resumed,
      calls: toRecordedCalls(listKeptPrefix(entries, resumed)),
      isCancelled: false,
    };
  }
  const key = links.find(({ taskId }) => taskId === awaited)?.key;
  const calls = [...toRecordedCalls(stored), ...(awaited === undefined ? [] : [toResultCall(awaited, key)])];
  const isCancelled = stored.some((call) => 'entry' in call && !call.isInherited && isInterrupted(call.entry));
  return { ...common, entries, calls, isCancelled };
}

/**
 * For a manual retry that has not begun: expects the calls of the last run only up to the first outcome that the retry
 * discards or the first clean-up, because the handler may take another path from there.
 */
function listKeptPrefix(entries: readonly JournalEntry[], resumed: readonly JournalEntry[]): readonly StoredCall[] {
  const kept = new Set(resumed);
  const { cleanUp, suspected } = listCleanUp(resumed);
  const discarded = entries.flatMap((entry) => (kept.has(entry) ? [] : (entry.order ?? [])));
  const end = Math.min(...discarded, ...cleanUp, ...suspected);
  return resumed.map((entry) => ({ entry, isInherited: !(entry.order !== undefined && entry.order < end) }));
}
