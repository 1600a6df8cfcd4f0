/* What a task that has not succeeded leaves behind. */

import type { RequestOptions } from '@reeve/client';
import { isInPlace, planUndo } from '@reeve/run-log';
import type { TaskId, TaskStatus } from '@reeve/tasks';
import type { Target } from '../target.ts';
import { FamilyLog, hasBegun, type TaskLog } from './family-log.ts';
import { readFamilyOutlines } from './family-task.ts';
import type { FamilyTarget } from './id-scan.ts';

export interface LeftWork {
  /** Whether it may have had an effect that nothing has reversed. */
  readonly isInPlace: boolean;
  /** Whether an undo in it, or in a descendant that has not succeeded, has failed or never ran. */
  readonly hasOpenUndo: boolean;
  /** Whether work in place was cut off, by a timeout, a cancellation or the loss of its worker, and did not end by itself. */
  readonly wasInterrupted: boolean;
  /** An unfinished child that a plain parent in it has left behind. Only a read for an undo looks for one. */
  readonly straggler?: TaskId | undefined;
}

/** The codes of attempts that have ended with their own error. */
const THROWN_CODES = new Set<string | undefined>([
  'handler_failed',
  'handler_unknown',
  'payload_invalid',
  'deferred_too_often',
]);

/** A deleted task may have left anything. */
export async function readLeftWork(target: Target, taskId: TaskId, options: RequestOptions): Promise<LeftWork> {
  const [task] = await readFamilyOutlines(target, [taskId], options);
  if (task === undefined) return { isInPlace: true, hasOpenUndo: false, wasInterrupted: true };
  if (task.status?.outcome === 'succeeded') return { isInPlace: true, hasOpenUndo: false, wasInterrupted: false };
  const log = await new FamilyLog(target, options).read(task);
  return {
    isInPlace: isInPlace({ name: '', kind: 'child', state: 'failed', began: hasBegun(task), task: log }),
    hasOpenUndo: task.status !== undefined && (task.status.error?.undoFailed === true || listOpenUndos(log).length > 0),
    wasInterrupted: wasInterrupted(log),
  };
}

/** The children of a plain parent outlive it. Finding them takes a listing of all tasks, if there is such a parent. */
export async function findStraggler(
  target: FamilyTarget,
  taskId: TaskId,
  options: RequestOptions,
): Promise<TaskId | undefined> {
  const [task] = await readFamilyOutlines(target, [taskId], options);
  const logs = task === undefined ? [] : [await new FamilyLog(target, options).read(task)];
  for (const { kind, calls } of logs)
    for (const child of calls.flatMap((call) => call.task ?? [])) {
      if (child.stored.status !== undefined) logs.push(child);
      else if (kind === 'plain') return child.taskId;
    }
  return undefined;
}

/** For a task that has not succeeded: lists the calls whose undo has failed or never ran, also in its descendants. */
export function listOpenUndos({ taskId, calls, stored }: TaskLog): readonly { taskId: TaskId; name: string }[] {
  const isForced = stored.status?.cancellation?.force === true;
  const inside = calls.flatMap(({ state, undo, task }) => {
    if (task === undefined || state === 'succeeded' || state === 'open' || undo === 'done') return [];
    // A child that is still stopping runs its own undos.
    return task.stored.status !== undefined || isForced ? listOpenUndos(task) : [];
  });
  return [...planUndo(calls).map(({ name }) => ({ taskId, name })), ...inside];
}

function wasInterrupted({ kind, calls, stored: { status }, timedOut }: TaskLog): boolean {
  if (kind === 'plain') return status === undefined || !hasOnlyThrown(status);
  return calls.some((call) => {
    if (call.state === 'succeeded' || !isInPlace(call)) return false;
    return call.task ? wasInterrupted(call.task) : call.state !== 'failed' || timedOut?.has(call.name) === true;
  });
}

/** An attempt that the bounded history has dropped may have been interrupted. So was a command without an exit code. */
function hasOnlyThrown(status: TaskStatus): boolean {
  const { outcome, attempts, deferrals = 0, resumptions = 0, history = [], error } = status;
  const ends = [...history, { attempt: attempts, ...error }];
  const thrown = ends.filter(
    ({ code, exitCode }) => THROWN_CODES.has(code) || (code === 'command_failed' && exitCode !== undefined),
  );
  return (
    outcome === 'succeeded' || new Set(thrown.map(({ attempt }) => attempt)).size + deferrals + resumptions >= attempts
  );
}
