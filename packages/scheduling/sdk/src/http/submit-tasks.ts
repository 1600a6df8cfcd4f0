import type { TaskId } from '@reeve/tasks';
import type { CallOptions } from '../connection/call.ts';
import { requireKnownOptions, takeOptions } from '../options/known-options.ts';
import { resolveOptions } from '../options/resolve-options.ts';
import { ReeveError } from '../reeve-error.ts';
import { requireCount } from '../submit/argument-checks.ts';
import { mapRequests, withRequestIndex } from '../submit/invalid-task.ts';
import type { SubmitSignal } from '../submit/signal-submitter.ts';
import type { SubmitManyOptions } from '../submit/submitter.ts';
import { newTaskId, taskIdOf } from '../submit/task-id.ts';
import type { TaskRequest } from '../submit/task-request.ts';
import { warnIfEmptied } from '../values/emptied-values.ts';
import { withFacts } from './failure.ts';
import { requireSignalName, toJson } from './task-writes.ts';
import type { Transport } from './transport.ts';

/** The response to the submit of one task. */
export interface Submitted {
  readonly taskId: TaskId;
  readonly joined?: boolean;
}

const BATCH_DEFAULT = 500;
const BATCH_MAX = 1_000;
/** With three bytes per character, a batch stays below the 1 MiB that nginx accepts by default. */
const BATCH_LENGTH_MAX = 340_000;

export async function submitOne(
  transport: Transport,
  { request, sent }: { readonly request: TaskRequest; readonly sent: SubmitSignal | undefined },
  options: CallOptions,
): Promise<Submitted> {
  const { id, ...task } = toFields(request);
  const body = toJson({ ...task, signal: sent && toSignalFields(sent) }, 'invalid_task');
  try {
    return await transport.call({ method: 'PUT', path: `/tasks/${id}`, body, isWrite: true }, options);
  } catch (error) {
    const refusal = toSubmitError(error);
    throw refusal.facts.outcomeUnknown ? withFacts(refusal, { taskId: refusal.facts.taskId ?? id }) : refusal;
  }
}

/** Submits tasks in batches, in order. If one is invalid, it submits none. */
export async function submitAll(
  transport: Transport,
  requests: Iterable<TaskRequest>,
  given: SubmitManyOptions,
): Promise<readonly Submitted[]> {
  const { by, batchMax = BATCH_DEFAULT, ...options } = takeOptions(given, 'submitAll()', ['batchMax', 'by']);
  requireCount(batchMax, 'batchMax');
  const texts = mapRequests(requests, (request) => toJson(toFields(request), 'invalid_task'));
  const batches = toBatches(texts, Math.min(batchMax, BATCH_MAX));
  const send = async ({ first, tasks }: Batch, { dryRun }: { readonly dryRun: boolean }) => {
    const body = `${toJson({ dryRun, by }, 'invalid_argument').slice(0, -1)},"tasks":[${tasks.join()}]}`;
    const request = { method: 'POST', path: '/tasks/batch', body, isWrite: !dryRun } as const;
    try {
      return (await transport.call<{ readonly tasks: readonly Submitted[] }>(request, options)).tasks;
    } catch (error) {
      const { index } = (error as ReeveError).facts ?? {};
      if (index === undefined) throw error;
      const { index: _, ...facts } = toSubmitError(error).facts;
      throw withRequestIndex(new ReeveError(facts, (error as Error).message), texts, first + index);
    }
  };
  // The console checks a batch before it submits any of it, so the first needs no dry run.
  for (const batch of batches.slice(1)) await send(batch, { dryRun: true });
  const submitted: Submitted[] = [];
  for (const batch of batches) submitted.push(...(await send(batch, { dryRun: false })));
  return submitted;
}

interface Batch {
  /** The index of its first task among all. */
  readonly first: number;
  readonly tasks: string[];
}

function toBatches(texts: readonly string[], countMax: number): readonly Batch[] {
  const batches: Batch[] = [];
  let length = 0;
  for (const [first, text] of texts.entries()) {
    const open = batches.at(-1)?.tasks;
    length += text.length + 1;
    if (open !== undefined && open.length < countMax && length <= BATCH_LENGTH_MAX) open.push(text);
    else {
      batches.push({ first, tasks: [text] });
      length = text.length;
    }
  }
  return batches;
}

/** Gives a task the id that makes its submit safe to repeat. @throws ReeveError `invalid_task` */
export function toFields(request: TaskRequest): { readonly id: TaskId } {
  if ('handler' in request) warnIfEmptied(request.payload, { what: 'payload', of: 'handler', name: request.handler });
  return { ...resolveOptions(request), id: request.id === undefined ? newTaskId() : taskIdOf(request.id) };
}

export function toSignalFields(sent: SubmitSignal): object {
  const { name, payload, id, by } = sent;
  requireKnownOptions(sent, { of: 'the signal of a submit', known: ['name', 'payload', 'id', 'by'] });
  requireSignalName(name);
  warnIfEmptied(payload, { what: 'payload', of: 'signal', name });
  return { name, payload, id, by };
}

/** The HTTP API calls a task of the wrong shape an invalid argument, and the SDK an invalid task. */
function toSubmitError(error: unknown): ReeveError {
  if (!(error instanceof ReeveError)) throw error;
  return error.code === 'invalid_argument' ? withFacts(error, { code: 'invalid_task' }) : error;
}
