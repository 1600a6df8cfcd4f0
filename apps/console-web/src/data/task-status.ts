import type { TaskSummary } from '@reeve/console/answers';
import type { TaskCounts } from '@reeve/console/run-answers';

type Phase = keyof TaskCounts['phases'];
/** A task's state, with `waiting` replaced by its phase. */
export type TaskStatus = Exclude<TaskSummary['state'], 'waiting'> | Phase;
/** The status of a task, a workflow step or a resource. */
export type Status = TaskStatus | 'waiting' | 'open' | 'skipped' | 'paused' | 'warning' | 'signal';

/** The fields that determine a task's status. */
export type StatusFields = Pick<TaskSummary, 'state' | 'notBefore' | 'attempts' | 'suspended' | 'signals'>;

const PHASES: readonly Phase[] = ['ready', 'delayed', 'retrying', 'sleeping'];
/** In the order of a task's life. */
export const TASK_STATUSES: readonly TaskStatus[] = [
  ...PHASES,
  'running',
  'succeeded',
  'failed',
  'cancelled',
  'lost',
  'expired',
];

/** Returns a task's status, by the same rules as the API's `phase` filter. */
export function statusOf({ state, notBefore = 0, attempts, suspended }: StatusFields, now: number): TaskStatus {
  if (state !== 'waiting') return state;
  const isDue = notBefore <= now;
  if (suspended) return isDue ? 'ready' : 'sleeping';
  if (attempts > 0) return 'retrying';
  return isDue ? 'ready' : 'delayed';
}

/** Like `statusOf`, but tells a wait for a signal from other suspensions. */
export function toBadgeStatus(task: StatusFields, now: number): Status {
  const status = statusOf(task, now);
  return status === 'sleeping' && (task.signals?.length ?? 0) > 0 ? 'signal' : status;
}

function isPhase(status: string): status is Phase {
  return PHASES.some((phase) => phase === status);
}

/** Returns the filter that selects the tasks with a status. */
export function statusFilter(status: TaskStatus): Readonly<Record<string, string>> {
  return isPhase(status) ? { phase: status } : { state: status };
}

export function countOf({ states, phases }: Pick<TaskCounts, 'states' | 'phases'>, status: TaskStatus): number {
  return isPhase(status) ? phases[status] : states[status];
}
