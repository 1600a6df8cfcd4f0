import type { TaskCleanUps } from '@reeve/console/answers';
import { request } from './api.ts';

export type CleanUps = TaskCleanUps;

/** Reads the clean-up steps that the retry of a task would pass, and what it would keep after an undone step. @throws RequestError */
export function readCleanUps(taskId: string): Promise<CleanUps> {
  return request<TaskCleanUps>(`/tasks/${taskId}/clean-ups`);
}

export function needsConfirmation({ cleanUps, kept = [], awaitedAgain = [], notUndone = [] }: CleanUps): boolean {
  return cleanUps.length + kept.length + awaitedAgain.length + notUndone.length > 0;
}
