/* The primary's part of `context.restart()`. */

import { codeOf, messageOf } from '@reeve/base';
import type { TransactionPart } from '@reeve/client';
import {
  changedSpec,
  decodePage,
  findValue,
  listOwnTasks,
  parseAnswerName,
  type RestartRequest,
  SIGNAL_RECEIPTS_KEPT,
  type TaskId,
  type TaskSpec,
  type TaskStatus,
  withInput,
} from '@reeve/tasks';
import { listFolders } from '../journals/journal-folders.ts';
import type { TimedTarget } from '../primary/primary-store.ts';
import { readAll, readZnodes, selectExisting, toSpecResult, toZnode } from '../reads/read-records.ts';
import type { Target } from '../target.ts';
import { withWork } from '../tasks/spec-bytes.ts';
import type { FamilyTask } from './family-task.ts';

const RECEIPT = /^~[\w-]{22}$/;
/** Sorting the receipts takes a read of each, so they are deleted only once there are this many too many. */
const SURPLUS_RECEIPTS_MIN = 200;
/** Errors that fail only the task. If they were thrown, one task would end the term of every primary. */
const TASK_ERRORS: ReadonlySet<string | undefined> = new Set(['no_auth', 'spec_too_large', 'spec_invalid']);

interface Restart {
  readonly task: FamilyTask;
  readonly request: RestartRequest;
  /** When the last run ended, on the coordinators' clock. */
  readonly at: number;
}

/**
 * Replaces the payload and deletes the journal in one transaction, and then deletes what else the last run has left. The task
 * gets no worker meanwhile. Idempotent. Returns false after a conflict.
 */
export async function restartTask(target: TimedTarget, restart: Restart): Promise<boolean> {
  const { task, request } = restart;
  if ((task.spec.restarted?.count ?? 0) < request.count) {
    // The task has finished since the request, by a forced cancellation. If it is retried, its replay requests the
    // restart again.
    if (task.kind !== 'durable' || task.finishedZxid !== undefined) return true;
    try {
      if (!(await beginRun(target, restart))) return false;
    } catch (error) {
      if (!TASK_ERRORS.has(codeOf(error))) throw error;
      await failTask(target, task.taskId, error);
      return true;
    }
  }
  const paths = await Promise.all([listSpentSignals(target, task.taskId), listSpentPages(target, task.taskId)]);
  await target.store.write({ items: paths.flat(), toParts: (path) => [{ op: 'delete', path }], skipsDenied: true });
  return true;
}

async function beginRun({ client, layout, store }: TimedTarget, { task, request, at }: Restart): Promise<boolean> {
  const { taskId, znode, spec, run } = task;
  const { count, payload, payloadBlob } = request;
  const { version } = znode.stat;
  const dueAt = findValue(toSpecResult({ ok: true, ...znode }))?.notBefore ?? 0;
  const restarted: TaskSpec['restarted'] = { count, at, firstRun: run + count, version: version + 1, dueAt };
  const changed = changedSpec(znode.data, { restarted, pinnedTo: undefined });
  const data = withWork(taskId, changed, withInput(spec.work, payload, payloadBlob));
  const folder = layout.stepsOf(taskId);
  const [entries = []] = await listFolders(client, [folder]);
  const parts: TransactionPart[] = [
    { op: 'setData', path: layout.task(taskId), data, version },
    ...entries.map((name) => ({ op: 'delete' as const, path: `${folder}/${name}` })),
    { op: 'delete', path: folder },
  ];
  const [refusal] = await store.write({ items: [parts], toParts: (own) => own });
  return refusal === undefined;
}

/** Fails a task that cannot restart. Its journal stays, so a manual retry replays it and repeats only the restart. */
async function failTask({ store, now }: TimedTarget, taskId: TaskId, cause: unknown): Promise<void> {
  const [retry] = await store.readRetries([taskId]);
  const { attempts = 1, resumptions } = retry ?? {};
  const advice = codeOf(cause) === 'no_auth' ? ' Apply the roles again, then retry the task.' : '';
  const message = `The primary cannot restart the task: ${messageOf(cause)}.${advice}`;
  const error = { code: 'restart_refused', message };
  const status: TaskStatus = {
    outcome: 'failed',
    error,
    attempts,
    ...(resumptions && { resumptions }),
    finishedAt: now(),
  };
  await store.endWaiting([{ taskId, status, hasCancelRequest: false }]);
}

/** Lists the answers to the waits of the last run, the markers about its children, and the oldest receipts. */
async function listSpentSignals({ client, layout }: Target, taskId: TaskId): Promise<readonly string[]> {
  const folder = layout.signalsOf(taskId);
  const [names = []] = await listFolders(client, [folder]);
  const toPath = (name: string) => `${folder}/${name}`;
  const isMarker = (path: string) => path === layout.incomplete(taskId) || path.startsWith(layout.blockedBy(taskId));
  const spent = names.filter((name) => parseAnswerName(name) !== undefined || isMarker(toPath(name))).map(toPath);
  const pending = new Set(names.flatMap((name) => (name.startsWith('~') ? [] : `~${name.split('~')[1]}`)));
  const receipts = names.filter((name) => RECEIPT.test(name) && !pending.has(name)).map(toPath);
  if (receipts.length < SIGNAL_RECEIPTS_KEPT + SURPLUS_RECEIPTS_MIN) return spent;
  const oldest = (await readZnodes(client, receipts))
    .sort((a, b) => a.stat.czxid - b.stat.czxid)
    .slice(0, -SIGNAL_RECEIPTS_KEPT);
  return [...spent, ...oldest.map(({ path }) => path)];
}

/** Lists the pages of the family record that name no unfinished child. A retry has to find the others, to wait for them. */
async function listSpentPages({ client, layout }: Target, taskId: TaskId): Promise<readonly string[]> {
  const folder = layout.linksOf(taskId);
  const [names = []] = await listFolders(client, [folder]);
  const paths = names.map((name) => `${folder}/${name}`);
  const pages = (await readAll(client, paths)).map((page) => listOwnTasks(decodePage(toZnode(page)?.data ?? null)));
  const finished = await selectExisting(client, { items: pages.flat(), toPath: layout.status });
  const others = pages.flat().filter((child) => !finished.has(child));
  const unfinished = await selectExisting(client, { items: others, toPath: layout.task });
  return paths.filter((_, at) => !pages[at]?.some((child) => unfinished.has(child)));
}
