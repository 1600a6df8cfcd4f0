import { randomBytes } from 'node:crypto';
import type { ReadResult, RequestOptions, TransactionPart, Znode } from '@reeve/client';
import { decodeRetried, findValue, type Layout, type TaskId, type TaskSpec } from '@reeve/tasks';
import type { WriteItems } from '../multi-write.ts';
import { PAGE_BYTES, readOutlines } from '../reads/read-pages.ts';
import { readAll, toSpecResult } from '../reads/read-records.ts';
import type { Target } from '../target.ts';
import { TaskStoreError } from '../task-store-error.ts';

/** Maximum number of times a change is replanned because the task changed between the read and the write. */
const CONFLICTS_MAX = 20;

/** A task as it was read. A run lasts from the submit, or from a manual retry, to the final status. */
export interface TaskRun {
  readonly taskId: TaskId;
  readonly znode: Znode;
  /** Undefined when the spec cannot be decoded. */
  readonly spec: TaskSpec | undefined;
}

/**
 * Counts manual retries. Both retries and moves raise the version of the task's znode, and the spec counts the moves.
 */
export function runNumber(version: number, spec: TaskSpec | undefined): number {
  return version - (spec?.moved ?? 0);
}

/**
 * Whether the task was submitted or retried after `time`. Its id does not tell, because a child's id has the time of its
 * parent's. The znode's times limit the error of a client whose clock is ahead.
 */
export function isQueuedAfter(
  { znode: { data, stat }, spec }: Omit<TaskRun, 'taskId'>,
  time: number | undefined,
): boolean {
  if (time === undefined) return false;
  if (Math.min(spec?.submittedAt ?? 0, stat.ctime) > time) return true;
  return stat.version > 0 && Math.min(decodeRetried(data)?.at ?? 0, stat.mtime) > time;
}

/** The operation that fails once the task has been retried, moved or deleted since it was read. */
export function toRunCheck(layout: Layout, { taskId, znode }: Omit<TaskRun, 'spec'>): TransactionPart {
  return { op: 'check', path: layout.task(taskId), version: znode.stat.version };
}

export function isSameRun(a: TaskRun, b: TaskRun): boolean {
  const [first, second] = [a.znode.stat, b.znode.stat];
  return first.czxid === second.czxid && runNumber(first.version, a.spec) === runNumber(second.version, b.spec);
}

/**
 * Makes a change of tasks safe to repeat after a lost reply. Pass the same guard to every repetition of one call: it
 * remembers which run each write was meant for, so that a repetition never hits a later run.
 */
export class RunGuard {
  /** Writes whose outcome is unknown. */
  readonly inDoubt = new Map<TaskId, TaskRun>();
  readonly applied = new Set<TaskId>();
  #callId: string | undefined;

  /** Tells the writes of this call from the same change by another caller. */
  get callId(): string {
    this.#callId ??= randomBytes(9).toString('base64url');
    return this.#callId;
  }
}

export interface GuardedOptions extends RequestOptions {
  readonly guard?: RunGuard;
}

/** A conditional write. One of its operations must expect the version of the task's znode as it was read. */
export interface RunWrite {
  readonly run: TaskRun;
  readonly parts: readonly TransactionPart[];
}

export interface RunChange {
  /**
   * Set if `plan` writes no spec. It then gets all tasks at once, without their large payloads. Otherwise it gets them in
   * pages of bounded size.
   */
  readonly reads?: 'outlines';
  /** Returns the writes for the tasks that the change applies to. */
  plan(runs: readonly TaskRun[]): Promise<readonly RunWrite[]>;
  /** Whether a write of unknown outcome must not be repeated, given the task then and now (undefined: deleted). */
  isDone(before: TaskRun, now: TaskRun | undefined): boolean;
}

/** The primary writes behind its fence. */
export interface WriteTarget extends Target {
  readonly write: WriteItems;
}

/** Applies a change with optimistic concurrency control: read, plan, write conditionally. Returns the changed tasks. */
export async function changeRuns(
  { client, layout, write }: WriteTarget,
  { taskIds, change }: { readonly taskIds: readonly TaskId[]; readonly change: RunChange },
  { guard = new RunGuard(), ...request }: GuardedOptions = {},
): Promise<readonly TaskId[]> {
  // A lagging server would hide acknowledged writes, including the caller's own write in doubt.
  await client.sync(layout.root, request);
  let open = [...new Set(taskIds)].filter((taskId) => !guard.applied.has(taskId));
  const conflicts = new Map<TaskId, number>();
  while (open.length > 0) {
    const paths = open.map((taskId) => layout.task(taskId));
    const results = await (change.reads === 'outlines'
      ? readOutlines(client, paths, request)
      : readAll(client, paths, { ...request, bytesMax: PAGE_BYTES }));
    const page = open.slice(0, results.length);
    const runs = toRuns(page, results);
    for (const taskId of page) {
      const before = guard.inDoubt.get(taskId);
      if (before !== undefined && change.isDone(before, runs.get(taskId))) guard.applied.add(taskId);
    }
    const writes = await change.plan([...runs.values()].filter(({ taskId }) => !guard.applied.has(taskId)));
    for (const { run } of writes) guard.inDoubt.set(run.taskId, run);
    const refusals = await write({ items: writes, toParts: ({ parts }) => parts }, request);
    for (const [at, { run }] of writes.entries()) {
      guard.inDoubt.delete(run.taskId);
      if (refusals[at] === undefined) guard.applied.add(run.taskId);
    }
    const refused = writes.map(({ run }) => run.taskId).filter((taskId) => !guard.applied.has(taskId));
    for (const taskId of refused) {
      conflicts.set(taskId, (conflicts.get(taskId) ?? 0) + 1);
      if (conflicts.get(taskId) === CONFLICTS_MAX) throw new TaskStoreError({ code: 'task_contended', taskId });
    }
    open = [...refused, ...open.slice(page.length)];
  }
  return taskIds.filter((taskId) => guard.applied.has(taskId));
}

function toRuns(taskIds: readonly TaskId[], results: readonly ReadResult[]): ReadonlyMap<TaskId, TaskRun> {
  const runs = new Map<TaskId, TaskRun>();
  for (const [at, taskId] of taskIds.entries()) {
    const result = results[at];
    const found = toSpecResult(result);
    if (result !== undefined && 'data' in result) {
      runs.set(taskId, { taskId, znode: result, spec: findValue(found) });
    } else if (found.kind === 'unreadable') throw found.error;
  }
  return runs;
}
