import type { TaskId } from '@reeve/tasks';
import { ReeveError } from '../reeve-error.ts';

/** Refuses the retry of a task with `unique.latestOnly`. @param taskId its successor, or the task itself if that is unknown */
export function supersededError(taskId: TaskId, message: string, options?: ErrorOptions): ReeveError {
  const advice = 'It was debounced, or submitted with `unique.latestOnly`. To repeat its work, submit a new task.';
  return new ReeveError({ code: 'key_taken', taskId, reason: 'superseded', advice }, message, options);
}

export function isSupersededError(error: unknown): boolean {
  return error instanceof ReeveError && error.code === 'key_taken' && error.facts.reason === 'superseded';
}
