import type { TaskHandle, TaskRequest } from '@reeve/sdk';
import { authorOf } from '../../auth/caller.ts';
import { requireSame, withKey } from '../idempotency/idempotency-key.ts';
import type { Asked } from '../route.ts';
import { checkSubmit } from './authorize-submit.ts';

/** Submits a task after checking the caller's rights. */
export async function submit(asked: Asked<unknown, unknown>, request: TaskRequest): Promise<TaskHandle> {
  const { state, caller, signal } = asked;
  await checkSubmit(asked, request);
  const [task] = await state.reeve.submitAll([request], { signal, by: authorOf(caller) });
  return task as TaskHandle;
}

/** Submits a task, at most once per `Idempotency-Key`. */
export async function submitByKey(asked: Asked<unknown, unknown>, given: TaskRequest) {
  const request = withKey(asked, given);
  const answer = submittedAnswer(await submit(asked, request));
  if (answer.joined === true && given.unique === undefined) await requireSame(asked, request, answer.taskId);
  return answer;
}

export function submittedAnswer({ taskId, joined }: TaskHandle) {
  return { taskId, ...(joined && { joined }) };
}
