/* The text of a task token. Browsers read it too, so this file uses nothing of Node. */
import type { TaskId } from '@reeve/tasks';

const PREFIX = 'reeve_task_';
/** An API key has no dot. */
const TOKEN = /^reeve_task_([\da-f-]{36})\.([\w-]+)$/;

export function formatToken(taskId: TaskId, sealed: string): string {
  return `${PREFIX}${taskId}.${sealed}`;
}

export function splitToken(token: string): { readonly taskId: TaskId; readonly sealed: string } | undefined {
  const [, taskId, sealed] = TOKEN.exec(token) ?? [];
  return sealed === undefined ? undefined : { taskId: taskId as TaskId, sealed };
}

/** Returns the id of a token's task, or `undefined` if the text is not a task token. It does not verify the token. */
export function readTokenTaskId(token: string): TaskId | undefined {
  return splitToken(String(token).trim())?.taskId;
}
