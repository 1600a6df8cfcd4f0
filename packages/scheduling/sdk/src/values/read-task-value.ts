import { type BlobReference, findEntryBlob, findPayloadBlob, withInput } from '@reeve/tasks';
import type { CallOptions } from '../connection/call.ts';
import type { Reeve } from '../reeve.ts';
import { ReeveError } from '../reeve-error.ts';
import type { TaskReport } from '../results/task-handle.ts';
import { unwrapResult } from '../results/task-result.ts';
import { invalidArgument, quoteValue } from '../submit/argument-checks.ts';

type ValueRequest = CallOptions & { readonly part: 'payload' | 'result' | { readonly step: string } };

/** Returns one value of a task in full, whether it is inline or in the blob store. */
export async function readTaskValue(
  reeve: Reeve,
  { taskId, spec: { work }, status }: TaskReport,
  { part, ...options }: ValueRequest,
): Promise<unknown> {
  const load = (blob: BlobReference) => reeve.tasks.readValue(blob, options);
  if (part === 'payload') {
    const blob = findPayloadBlob(work);
    const whole = blob === undefined ? work : withInput(work, await load(blob));
    if (whole.kind === 'command') throw invalidArgument(`Task ${taskId} is a command, which has no payload.`);
    return whole.payload ?? null;
  }
  if (part === 'result') {
    if (status === undefined)
      throw new ReeveError({ code: 'task_not_finished', taskId }, `Task ${taskId} has no result yet.`);
    return status.resultBlob === undefined ? (unwrapResult(taskId, status) ?? null) : load(status.resultBlob);
  }
  const entry = (await reeve.task(taskId).steps(options)).entries.find(({ name }) => name === part.step);
  const blob = entry && findEntryBlob(entry);
  const value =
    blob === undefined ? (entry?.signal === undefined ? entry?.value : entry.signal.payload) : await load(blob);
  if (value !== undefined) return value;
  const advice = `"reeve tasks get ${taskId}" lists its steps. An archived task keeps no step results.`;
  throw invalidArgument(`Task ${taskId} has no recorded value for the step ${quoteValue(part.step)}.`, { advice });
}
