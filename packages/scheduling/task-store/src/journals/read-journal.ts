import type { Coordination, RequestOptions } from '@reeve/client';
import type { JournalEntry, JournalRecord, Layout, TaskId } from '@reeve/tasks';
import { readAll, requireReadable } from '../reads/read-records.ts';
import { readFolder } from './journal-folders.ts';

/** A journal as stored. */
export interface StoredJournal {
  readonly record: JournalRecord;
  /** In the order in which they were first recorded. */
  readonly entries: readonly JournalEntry[];
}

/** An entry and its znode. */
export interface EntryZnode {
  readonly entry: JournalEntry;
  readonly path: string;
  readonly version: number;
  readonly czxid: number;
  readonly mzxid: number;
}

interface Target {
  readonly layout: Layout;
  readonly taskId: TaskId;
}

/** Reads a task's journal. Returns undefined if it has none. @throws RecordError */
export async function readJournal(
  client: Coordination,
  target: Target,
  options?: RequestOptions,
): Promise<StoredJournal | undefined> {
  const journal = await readJournalZnodes(client, target, options);
  return journal && { record: journal.record, entries: journal.znodes.map(({ entry }) => entry) };
}

/** Like `readJournal`, for a caller that makes a write conditional on an entry. */
export async function readJournalZnodes(
  client: Coordination,
  { layout, taskId }: Target,
  options?: RequestOptions,
): Promise<{ readonly record: JournalRecord; readonly znodes: readonly EntryZnode[] } | undefined> {
  const folder = layout.stepsOf(taskId);
  const { result: stored, children = [] } = await readFolder(client, folder, options);
  const record = requireReadable('journal', stored);
  if (record === undefined) return undefined;
  const paths = children.map((child) => `${folder}/${child}`);
  const znodes = (await readAll(client, paths, options)).flatMap((result, at): EntryZnode[] => {
    const found = requireReadable('step', result);
    if (found === undefined || !('stat' in result)) return [];
    const { version, czxid, mzxid } = result.stat;
    return [{ entry: found.value, path: paths[at] as string, version, czxid, mzxid }];
  });
  return { record: record.value, znodes: znodes.sort((a, b) => a.czxid - b.czxid) };
}
