import type { WorkflowStep } from '@reeve/console/answers';
import type { Status } from '../../data/task-status.ts';

export function countStepTasks({ tasks }: WorkflowStep): number {
  return Object.values(tasks).reduce((sum, count) => sum + count, 0);
}

export function countFailedTasks({ tasks: { failed = 0, lost = 0, expired = 0 } }: WorkflowStep): number {
  return failed + lost + expired;
}

/** Whether a step that has begun is a sleep or a signal wait. */
export function isWaitStep(step: WorkflowStep): boolean {
  return step.startedAt !== undefined && countStepTasks(step) === 0;
}

/** A failed step with one task has that task's exact state, such as lost or expired. */
export function stepStatus(step: WorkflowStep): Status {
  if (step.state === 'waiting' && isWaitStep(step)) return 'sleeping';
  if (step.cancelled) return 'cancelled';
  const [only] = Object.keys(step.tasks) as (keyof WorkflowStep['tasks'])[];
  return step.state === 'failed' && countStepTasks(step) === 1 && only !== undefined ? only : step.state;
}

/** Says that a step undoes or replaces another, or has been undone. */
export function describeRole({ undoes, undone, fallbackFor }: WorkflowStep): string | undefined {
  if (undoes !== undefined) return `undoes ${undoes}`;
  if (undone) return 'undone';
  return fallbackFor && `fallback for ${fallbackFor}`;
}

export function describeDependencies({ after, afterAny = [], fallbackFor, undoes }: WorkflowStep): string {
  if (undoes !== undefined) return `undoes ${undoes}`;
  const others = after.filter((name) => name !== fallbackFor && !afterAny.includes(name));
  const awaited = [afterAny.join(' or '), ...others].filter(Boolean).join(', ');
  return [fallbackFor && `fallback for ${fallbackFor}`, awaited && `after ${awaited}`].filter(Boolean).join(', ');
}
