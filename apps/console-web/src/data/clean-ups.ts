import type { TaskCleanUps } from '@reeve/console/answers';
import { request } from './api.ts';

export type CleanUps = TaskCleanUps['cleanUps'];

/** Reads the clean-up steps that the retry of a task would pass. @throws RequestError */
export async function readCleanUps(taskId: string): Promise<CleanUps> {
  return (await request<TaskCleanUps>(`/tasks/${taskId}/clean-ups`)).cleanUps;
}
