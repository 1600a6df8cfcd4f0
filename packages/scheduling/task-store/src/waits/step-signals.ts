/* Which pending signals the signal step of a workflow may take. See ADR 61. */

import type { RequestOptions, TransactionPart } from '@reeve/client';
import { FamilyRecord, findFanOutKind, type SignalRecord, type TaskId } from '@reeve/tasks';
import { type FamilyTask, readFamilyTask } from '../families/family-task.ts';
import { readStoredRecord } from '../families/record-pages.ts';
import { addBucket } from '../journals/journal-folders.ts';
import { writeOne } from '../multi-write.ts';
import type { Target } from '../target.ts';

/** Deleting and resubmitting ids can form a cycle. */
const DEPTH_MAX = 100;

/** A signal and the zxid at which it was sent. */
interface Sent {
  readonly record: SignalRecord;
  readonly czxid: number;
}

/** Returns a workflow, and then the unfinished workflows around it, from the inside out. */
export async function readEnclosing(target: Target, taskId: TaskId): Promise<readonly FamilyTask[]> {
  const chain: FamilyTask[] = [];
  for (let next: TaskId | undefined = taskId; next !== undefined && chain.length < DEPTH_MAX;) {
    const task: FamilyTask | undefined = await readFamilyTask(target, next);
    if (task?.kind !== 'workflow' || task.finishedZxid !== undefined || findFanOutKind(task.spec.work)) break;
    chain.push(task);
    next = task.spec.parent;
  }
  return chain;
}

/** Returns the run in which a workflow was sent a signal. */
export function findSendingRun({ run, sentIn }: SignalRecord): number {
  return run ?? sentIn ?? 0;
}

/**
 * Returns the signals that a nested step may take of those that were sent to the last workflow of a chain. A step in front of
 * it that has run again at any level, or an operator's retry of a workflow inside, may have replaced what the sender has seen.
 *
 * @param sinceRun see `WaitTerms`
 */
export async function selectCurrent<Signal extends Sent>(
  target: Target,
  { chain, sinceRun }: { readonly chain: readonly FamilyTask[]; readonly sinceRun: number },
  signals: readonly Signal[],
): Promise<readonly Signal[]> {
  const holder = chain.at(-1) as FamilyTask;
  const own = signals.filter((signal) => isOwn(chain, signal));
  if (own.every((signal) => findSendingRun(signal.record) === holder.run)) return own;
  let since = sinceRun;
  for (const [at, outer] of chain.slice(1).entries()) {
    const record = await readRunRecord(target, outer);
    since = toOuterRun(record, { taskId: (chain[at] as FamilyTask).taskId, sinceRun: since });
  }
  return own.filter((signal) => findSendingRun(signal.record) >= since);
}

/** Reads the family record of a workflow's current run. */
export async function readRunRecord(target: Target, task: FamilyTask, options?: RequestOptions): Promise<FamilyRecord> {
  const stored = await readStoredRecord(target, task, options);
  return new FamilyRecord({ run: task.run, freshRun: task.retried?.freshRun }, stored?.entries);
}

/** Translates the earliest run of a nested workflow whose signals a step takes into a run of the workflow around it. */
function toOuterRun(record: FamilyRecord, inner: { readonly taskId: TaskId; readonly sinceRun: number }): number {
  const link = record.listLinksTo(inner.taskId).find(({ joined, taskRun = 0 }) => !joined && taskRun >= inner.sinceRun);
  const scope = link && record.list('signals', link.key).at(-1);
  if (link === undefined || scope?.run !== record.run) return record.run;
  return Math.max(scope.sinceRun ?? -1, inner.sinceRun < 0 ? -1 : link.run);
}

function isOwn(chain: readonly FamilyTask[], signal: Sent): boolean {
  const holder = chain.at(-1) as FamilyTask;
  const isRetriedSince = ({ run, retried, znode }: FamilyTask) =>
    run > 0 && retried?.resumedBy === undefined && znode.stat.mzxid > signal.czxid;
  return signal.record.submittedAt === holder.spec.submittedAt && !chain.slice(0, -1).some(isRetriedSince);
}

/** Raises the version of a task's folder of signals, which fails the write of a sender that has read it before. */
export function toTouch({ layout }: Target, { taskId }: FamilyTask): TransactionPart {
  return { op: 'setData', path: layout.signalsOf(taskId), data: null };
}

/** Like `toTouch`, and creates the folder if it is missing. */
export async function touchFolder(target: Target, task: FamilyTask): Promise<void> {
  const { client, layout } = target;
  if ((await writeOne(client, [toTouch(target, task)])) === undefined) return;
  await addBucket(client, layout.signals, task.taskId);
  const refusal = await writeOne(client, [
    { op: 'check', path: layout.task(task.taskId) },
    { op: 'create', path: layout.signalsOf(task.taskId), data: null },
  ]);
  // A sender may have read the folder since another writer created it.
  if (refusal?.part === 1) await writeOne(client, [toTouch(target, task)]);
}
