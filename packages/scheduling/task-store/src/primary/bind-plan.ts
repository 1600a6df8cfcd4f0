import type { RequestOptions } from '@reeve/client';
import { addBucket } from '../journals/journal-folders.ts';
import { writeOne } from '../multi-write.ts';
import { existAll } from '../reads/read-records.ts';
import type { Target } from '../target.ts';
import type { RunChange, RunWrite, TaskRun } from '../tasks/run-guard.ts';

interface Binding extends Target {
  readonly submittedAt: number;
}

/**
 * Makes a plan's writes conditional on the task that was submitted at this time. A check of the task's version would also pass
 * for a later task with the same id, so they check a receipt that is deleted with the task.
 *
 * @param plan must skip finished tasks, whose deletion may have been planned without the receipt
 */
export function bindPlan(plan: RunChange['plan'], binding: Binding, options: RequestOptions): RunChange['plan'] {
  const { client, layout, submittedAt } = binding;
  const planOne = async (run: TaskRun): Promise<readonly RunWrite[]> => {
    if (run.spec?.submittedAt !== submittedAt) return [];
    const check = { op: 'check', path: await addReceipt(binding, run, options) } as const;
    const writes = await plan([run]);
    const now = await client.exists(layout.task(run.taskId), options);
    return now?.czxid === run.znode.stat.czxid ? writes.map(({ parts }) => ({ run, parts: [...parts, check] })) : [];
  };
  return async (runs) => (await Promise.all(runs.map(planOne))).flat();
}

/** Returns its path. After a conflict it is missing, so the write is refused and planned again. */
async function addReceipt({ client, layout }: Target, { taskId, znode }: TaskRun, options: RequestOptions) {
  const folder = layout.signalsOf(taskId);
  const path = `${folder}/~task-${znode.stat.czxid}`;
  const [hasFolder, hasReceipt, isFinished] = await existAll(client, [folder, path, layout.status(taskId)], options);
  if (hasReceipt || isFinished) return path;
  if (!hasFolder) await addBucket(client, layout.signals, taskId);
  const creates = (hasFolder ? [path] : [folder, path]).map(
    (one) => ({ op: 'create', path: one, data: null }) as const,
  );
  await writeOne(client, [{ op: 'check', path: layout.task(taskId) }, ...creates], options);
  return path;
}
