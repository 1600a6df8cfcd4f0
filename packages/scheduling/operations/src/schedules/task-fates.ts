import type { Coordination } from '@reeve/client';
import type { TaskState } from '@reeve/sdk-core/results/task-filter';
import { MembershipReader } from '@reeve/sdk-core/waiting/membership-reader';
import { addRetries, readSpecs } from '@reeve/sdk-core/waiting/task-records';
import { type Running, type ScanOptions, scanAssignments } from '@reeve/sdk-core/waiting/task-scan';
import { TaskStore } from '@reeve/task-store';
import type { TaskId } from '@reeve/tasks';
import { reasonOfEach, type Waiting } from '../query/waiting-reasons.ts';

/** A short summary of a task's state. */
export interface TaskFate {
  readonly taskId: TaskId;
  readonly state: TaskState;
  /** Present once the task has finished. */
  readonly finishedAt?: number;
  /** Present while the task is running. */
  readonly workerId?: string;
  /** The waiting reason or the error message. */
  readonly message?: string;
}

/** Summarizes the state of tasks. Omits tasks that no longer exist. */
export async function readTaskFates(
  client: Coordination,
  scan: ScanOptions,
  taskIds: readonly TaskId[],
): Promise<ReadonlyMap<TaskId, TaskFate>> {
  if (taskIds.length === 0) return new Map();
  // Read the assignments first: a task that finishes afterwards has a status by the next read.
  const running = await scanAssignments(client, scan);
  const statuses = await new TaskStore(client, scan.layout).readStatusOutlines(taskIds, scan.request);
  const fates = statuses.flatMap((status, at): readonly TaskFate[] => {
    if (status.kind !== 'found') return [];
    const { outcome, finishedAt, error } = status.value;
    return [{ taskId: taskIds[at] as TaskId, state: outcome, finishedAt, ...(error && { message: error.message }) }];
  });
  const unfinished = taskIds.filter((_, at) => statuses[at]?.kind === 'missing');
  const others = await readUnfinishedFates(client, scan, { unfinished, running });
  return new Map([...fates, ...others].map((fate) => [fate.taskId, fate]));
}

async function readUnfinishedFates(
  client: Coordination,
  scan: ScanOptions,
  { unfinished, running }: { readonly unfinished: readonly TaskId[]; readonly running: Running },
): Promise<readonly TaskFate[]> {
  const specs = await readSpecs(client, scan, unfinished);
  const fates: TaskFate[] = [];
  const waiting: Waiting[] = [];
  for (const taskId of unfinished) {
    const [spec, workerId] = [specs.get(taskId), running.get(taskId)];
    if (workerId !== undefined) fates.push({ taskId, state: 'running', workerId });
    else if (spec !== undefined) waiting.push({ taskId, spec });
  }
  if (waiting.length === 0) return fates;
  const members = new MembershipReader(client, scan.layout, scan.request);
  const [workers, primary, tasks] = await Promise.all([
    members.workers(),
    members.primary(),
    addRetries(client, scan, waiting),
  ]);
  const reasons = await reasonOfEach(client, scan, { waiting: tasks, workers, running, primary });
  for (const [at, { taskId }] of waiting.entries())
    fates.push({ taskId, state: 'waiting', message: reasons[at]?.message ?? '' });
  return fates;
}
