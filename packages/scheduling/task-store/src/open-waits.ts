import type { Coordination, ReadResult, RequestOptions } from '@reeve/client';
import {
  isOpenWait,
  isWorkflow,
  type JournalRecord,
  type Layout,
  type OpenWait,
  parseAnswerName,
  type TaskId,
  type TaskSpec,
} from '@reeve/tasks';
import { hashEntryName } from './entry-hash.ts';
import { toChildren } from './journal-folders.ts';
import { type EntryZnode, readJournalZnodes } from './read-journal.ts';
import { toSpecResult } from './read-records.ts';
import { runNumber } from './run-guard.ts';

/** The records that tell which waits of an unfinished task are open. Read the journal first. */
export interface WaitRecords {
  readonly journal: { readonly record: JournalRecord; readonly znodes: readonly EntryZnode[] } | undefined;
  readonly spec: TaskSpec;
  readonly run: number;
  readonly cancel: ReadResult | undefined;
  /** The children of the task's folder of signals. */
  readonly children: readonly string[];
  readonly now: number;
}

/** Lists the open waits of an unfinished task, oldest first. */
export function listOpenWaits({
  journal,
  spec,
  run,
  cancel,
  children,
  now,
}: WaitRecords): readonly { readonly wait: OpenWait; readonly znode: EntryZnode }[] {
  if (journal?.record.submittedAt !== spec.submittedAt || journal.record.run !== run) return [];
  const answered = new Set(children.map(parseAnswerName));
  // The clean-up of a workflow may begin a wait after the cancellation.
  const cancelZxid = cancel !== undefined && 'stat' in cancel ? cancel.stat.czxid : 0;
  return journal.znodes.flatMap((znode) => {
    const { entry, czxid } = znode;
    const { signals = [], startedAt, wakeAt } = entry;
    const isOver = czxid < cancelZxid || (wakeAt !== undefined && wakeAt <= now);
    if (!isOpenWait(entry) || isOver || answered.has(hashEntryName(entry.name))) return [];
    // The entry of a workflow's step has the number of its run after a space.
    const name = isWorkflow(spec) ? (entry.name.split(' ', 1)[0] as string) : entry.name;
    return [{ wait: { name, signals, startedAt, ...(wakeAt !== undefined && { timeoutAt: wakeAt }) }, znode }];
  });
}

/** Reads the open waits of a task, oldest first. @throws RecordError */
export async function readOpenWaits(
  client: Coordination,
  { layout, taskId, now }: { readonly layout: Layout; readonly taskId: TaskId; readonly now: number },
  options?: RequestOptions,
): Promise<readonly OpenWait[]> {
  const journal = await readJournalZnodes(client, { layout, taskId }, options);
  if (!journal?.znodes.some(({ entry }) => isOpenWait(entry))) return [];
  const [task, status, cancel, listing] = await client.multiRead(
    [
      { op: 'getData', path: layout.task(taskId) },
      { op: 'getChildren', path: layout.status(taskId) },
      { op: 'getData', path: layout.cancel(taskId) },
      { op: 'getChildren', path: layout.signalsOf(taskId) },
    ],
    options,
  );
  const found = toSpecResult(task);
  if (found.kind !== 'found' || status?.ok === true) return [];
  const { value: spec, version } = found;
  const children = toChildren(listing as ReadResult) ?? [];
  return listOpenWaits({ journal, spec, run: runNumber(version, spec), cancel, children, now }).map(({ wait }) => wait);
}
