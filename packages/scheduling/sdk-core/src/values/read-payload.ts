import type { TaskDescription } from '@reeve/task-store';
import { type BlobReference, findPayloadBlob, withInput } from '@reeve/tasks';
import { invalidArgument } from '../submit/argument-checks.ts';

/** Returns a task's payload in full, whether it is inline or in the blob store. */
export async function readPayload(
  { taskId, spec: { work } }: Pick<TaskDescription, 'taskId' | 'spec'>,
  load: (blob: BlobReference) => Promise<unknown>,
): Promise<unknown> {
  const blob = findPayloadBlob(work);
  const whole = blob === undefined ? work : withInput(work, await load(blob));
  if (whole.kind === 'command') throw invalidArgument(`Task ${taskId} is a command, which has no payload.`);
  return whole.payload ?? null;
}
