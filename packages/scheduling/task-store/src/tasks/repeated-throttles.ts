/* A manual retry that runs a throttled child or step again must not be joined to the task of the earlier run. */

import type { RequestOptions } from '@reeve/client';
import { decodeRetried, findValue, type NewTask, type TaskId } from '@reeve/tasks';
import { readZnode, toSpecResult } from '../reads/read-records.ts';
import type { Target } from '../target.ts';
import { isQueuedAfter, runNumber, type TaskRun } from './run-guard.ts';

const ANCESTORS_MAX = 16;

/** A task to submit. */
export interface RepeatingTask extends NewTask {
  /** For a child, its counterparts from earlier runs of its parent. */
  readonly replaces?: readonly TaskId[] | undefined;
}

/** Whether a task repeats `holder`: as its counterpart, or below a common ancestor whose fresh retry has discarded it. */
export async function isRepeatOf(
  target: Target,
  { task, holder }: { readonly task: RepeatingTask; readonly holder: TaskId },
  options?: RequestOptions,
): Promise<boolean> {
  if (task.replaces?.includes(holder) === true) return true;
  const fresh = (await readLineage(target, task.spec.parent, options)).filter(isFreshRun);
  if (fresh.length === 0) return false;
  const [held, ...ancestors] = await readLineage(target, holder, options);
  return fresh.some(
    (run) => ancestors.some(({ taskId }) => taskId === run.taskId) && isQueuedAfter(run, held?.znode.stat.ctime),
  );
}

function isFreshRun({ znode, spec }: TaskRun): boolean {
  if (spec?.restarted?.version === znode.stat.version) return false;
  return decodeRetried(znode.data)?.freshRun === runNumber(znode.stat.version, spec);
}

/** Reads a task and its ancestors, up to the first that is deleted. */
async function readLineage(
  { client, layout }: Target,
  first: TaskId | undefined,
  options?: RequestOptions,
): Promise<readonly TaskRun[]> {
  const runs: TaskRun[] = [];
  for (let taskId = first; taskId !== undefined && runs.length < ANCESTORS_MAX; taskId = runs.at(-1)?.spec?.parent) {
    const znode = await readZnode(client, layout.task(taskId), options);
    if (znode === undefined) break;
    runs.push({ taskId, znode, spec: findValue(toSpecResult(znode)) });
  }
  return runs;
}
