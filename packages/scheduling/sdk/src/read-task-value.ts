import type { CallOptions } from '@reeve/sdk-core/connection/call';
import { getSession } from '@reeve/sdk-core/connection/session-access';
import { decryptStored } from '@reeve/sdk-core/encryption/tasks';
import { ReeveError } from '@reeve/sdk-core/reeve-error';
import type { TaskReport } from '@reeve/sdk-core/results/task-handle';
import { unwrapResult } from '@reeve/sdk-core/results/task-result';
import { invalidArgument, quoteValue } from '@reeve/sdk-core/submit/argument-checks';
import { readPayload } from '@reeve/sdk-core/values/large-values';
import { type BlobReference, findEntryBlob } from '@reeve/tasks';
import type { Reeve } from './reeve.ts';

type ValueRequest = CallOptions & { readonly part: 'payload' | 'result' | { readonly step: string } };

/** Returns one value of a task in full, whether it is inline or in the blob store. */
export async function readTaskValue(reeve: Reeve, report: TaskReport, request: ValueRequest): Promise<unknown> {
  // A report keeps a value whose key is missing, but a caller that asks for the value gets the error.
  return decryptStored(getSession(reeve).connection, await readValue(reeve, report, request));
}

async function readValue(
  reeve: Reeve,
  { taskId, spec, status }: TaskReport,
  { part, ...options }: ValueRequest,
): Promise<unknown> {
  const load = (blob: BlobReference) => reeve.tasks.readValue(blob, options);
  if (part === 'payload') return readPayload({ taskId, spec }, load);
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
