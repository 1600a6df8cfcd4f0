/* Stops what a finished run has left running, before the next run begins. */

import type { RequestOptions, TransactionPart } from '@reeve/client';
import { buildCancellation, type Cancellation, decideStop, type Stop, type TaskId } from '@reeve/tasks';
import { readAll } from '../reads/read-records.ts';
import { toRunCheck } from '../tasks/run-guard.ts';
import { planCancelRequest, toChildCancellation } from '../workers/cancel-requests.ts';
import { isResumedFor } from './due-children.ts';
import { type FamilyTask, mayBeParent, readFamilyOutlines } from './family-task.ts';
import type { FamilyTarget } from './id-scan.ts';
import { readFamily } from './stored-family.ts';

export interface StopPlan {
  /** The descendants to wait for. */
  readonly unfinished: readonly TaskId[];
  /** One write for each of them that has no sufficient cancellation request yet. */
  readonly writes: readonly (readonly TransactionPart[])[];
}

interface StoppedRun {
  readonly parent: FamilyTask;
  readonly stop: Stop;
}

/** Plans the cancellation of what a finished run has left running. The writes fail if the parent has changed since its read. */
export async function planStop(
  target: FamilyTarget,
  { parent, stop }: StoppedRun,
  options?: RequestOptions,
): Promise<StopPlan> {
  const { client, layout } = target;
  const [unfinished, writes] = [[] as TaskId[], [] as TransactionPart[][]];
  // The map visits each task once, because deleting and resubmitting ids can make a task its own ancestor.
  const runs = new Map([[parent.taskId, { task: parent, stop }]]);
  for (const { task, stop: own } of runs.values()) {
    const children = await listStopped(target, { parent: task, stop: own }, options);
    for (const child of children) {
      if (child.status?.outcome === 'succeeded' || !mayBeParent(child)) continue;
      const next = decideStop(child, own);
      if (next !== undefined && !runs.has(child.taskId)) runs.set(child.taskId, { task: child, stop: next });
    }
    const running = children.filter((child) => child.finishedZxid === undefined && !isSpared(child, task, own));
    const paths = running.map(({ taskId }) => layout.cancel(taskId));
    for (const [at, request] of (await readAll(client, paths, options)).entries()) {
      const child = running[at] as FamilyTask;
      unfinished.push(child.taskId);
      // Wait for a clean-up step without cancelling it, unless the cancellation is forced.
      if (child.spec.cleanUp && own.cancellation?.force !== true) continue;
      const parts = planCancelRequest(paths[at] as string, toStopRequest(task.taskId, own, child), request);
      if (parts.length > 0) writes.push([toRunCheck(layout, parent), toRunCheck(layout, child), ...parts]);
    }
  }
  return { unfinished, writes };
}

/** A record lacks the children of a plain task, and those that were submitted inside a step. Only `cascade` reaches them. */
async function listStopped(
  target: FamilyTarget,
  { parent, stop }: StoppedRun,
  options?: RequestOptions,
): Promise<readonly FamilyTask[]> {
  const isCascading = stop.cancellation?.cascade === true && parent.kind !== 'workflow';
  const { children } = await readFamily(target, parent, options);
  const loose = isCascading ? await target.scan.listCandidates(parent.taskId, options) : [];
  return (await readFamilyOutlines(target, [...new Set([...children, ...loose])], options)).filter(
    ({ spec }) => spec.parent === parent.taskId && (spec.cleanUp ?? spec.attached ?? isCascading),
  );
}

/**
 * Whether an operator has retried the child since the parent's run finished, so that it keeps running. A retry that the
 * run itself requested can be applied that late too, and does not count.
 */
function isSpared(child: FamilyTask, parent: FamilyTask, { run, finishedZxid }: Stop): boolean {
  return child.run > 0 && child.znode.stat.mzxid > finishedZxid && !isResumedFor(child, { taskId: parent.taskId, run });
}

function toStopRequest(parent: TaskId, { cancellation }: Stop, child: FamilyTask): Cancellation {
  if (cancellation !== undefined) return toChildCancellation({ taskId: parent, cancellation }, child.spec);
  return buildCancellation('parent', { reason: `parent task ${parent} was retried from the start` });
}
