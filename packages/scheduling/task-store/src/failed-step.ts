import type { Coordination, RequestOptions } from '@reeve/client';
import { decodeRetried, decodeStatus, isWorkflow, type Layout, type Retried } from '@reeve/tasks';
import { existAll, readAll, toRecordResult, toSpecResult } from './read-records.ts';
import { runNumber, type TaskRun } from './run-guard.ts';

/** Returns what the retry of a step's task records, so that the workflow's retry reruns the steps that saw it fail. */
export async function readFailedStep(
  { client, layout }: { readonly client: Coordination; readonly layout: Layout },
  { taskId, spec, znode }: TaskRun,
  options: RequestOptions,
): Promise<Pick<Retried, 'failedInRun'>> {
  if (spec?.parent === undefined) return {};
  const [[own, task], [isParentFinished]] = await Promise.all([
    readAll(client, [layout.status(taskId), layout.task(spec.parent)], options),
    existAll(client, [layout.status(spec.parent)], options),
  ]);
  const [status, parent] = [toRecordResult('status', own, decodeStatus), toSpecResult(task)];
  const hasFailed = status.kind === 'found' && status.value.outcome !== 'succeeded';
  if (hasFailed && isParentFinished && parent.kind === 'found' && isWorkflow(parent.value))
    return { failedInRun: runNumber(parent.version, parent.value) };
  const { failedInRun } = decodeRetried(znode.data) ?? {};
  return failedInRun === undefined ? {} : { failedInRun };
}
