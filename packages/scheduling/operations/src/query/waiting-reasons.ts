import type { Coordination } from '@reeve/client';
import { parentsByWorker } from '@reeve/sdk-core/waiting/explain-tasks';
import type { PrimarySummary, WorkerSummary } from '@reeve/sdk-core/waiting/membership-reader';
import { listTaskIds } from '@reeve/sdk-core/waiting/task-records';
import type { Running, ScanOptions } from '@reeve/sdk-core/waiting/task-scan';
import { buildExplainer, NO_PRIMARY, readWaitingFacts } from '@reeve/sdk-core/waiting/waiting-facts';
import type { RetryRecord, TaskId, TaskSpec, WaitingReason } from '@reeve/tasks';

export interface Waiting {
  readonly taskId: TaskId;
  readonly spec: TaskSpec;
  readonly retry?: RetryRecord;
}

/** The cluster state that waiting reasons depend on. */
export interface ClusterView {
  readonly workers: readonly WorkerSummary[];
  readonly running: Running;
  readonly primary: PrimarySummary | undefined;
}

/** Returns the waiting reason of each task. */
export async function reasonOfEach(
  client: Coordination,
  scan: ScanOptions,
  { waiting, workers, running, primary }: ClusterView & { readonly waiting: readonly Waiting[] },
): Promise<readonly (WaitingReason | typeof NO_PRIMARY)[]> {
  if (waiting.length === 0) return [];
  if (primary === undefined) return waiting.map(() => NO_PRIMARY);
  const specs = waiting.map(({ spec }) => spec);
  const parents = parentsByWorker(running, specs);
  const cancels = await listTaskIds(client, scan, { folder: scan.layout.cancels, near: waiting });
  const tasks = waiting.map((task) => ({ ...task, ...(cancels.has(task.taskId) && { cancel: 'requested' as const }) }));
  const facts = await readWaitingFacts(client, scan, { tasks, workers, primary, parents });
  return tasks.map(buildExplainer(facts, Date.now()));
}
