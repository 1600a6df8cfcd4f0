import { codeOf } from '@reeve/base';
import type { TaskHandle } from '@reeve/sdk';
import type { Recorder } from '../recorder.ts';
import type { Submission } from './observations.ts';

/** Records a submit of a client or a handler. Resolves to undefined if it is refused as a duplicate. */
export async function recordSubmission(
  recorder: Recorder,
  request: Pick<Submission, 'job' | 'pass'>,
  submit: () => Promise<TaskHandle>,
): Promise<TaskHandle | undefined> {
  const submission: Submission = { ...request, start: recorder.now() };
  const settle = (how: NonNullable<Submission['how']>, taskId: string) => {
    Object.assign(submission, { how, taskId, end: recorder.now() });
    recorder.trace(request.pass?.process ?? 'c', `submit of ${request.job.name}: ${how} ${taskId}`);
  };
  recorder.observations.submissions.push(submission);
  try {
    const task = await submit();
    settle(task.joined ? 'joined' : 'created', task.taskId);
    return task;
  } catch (error) {
    submission.rejected = recorder.now();
    if (codeOf(error) !== 'task_duplicate') throw error;
    settle('refused', (error as { readonly facts: { readonly taskId: string } }).facts.taskId);
    return undefined;
  }
}
