import { APPLICATION_VALUES } from '@reeve/base/values';
import type { TaskId } from '@reeve/tasks';
import type { CallOptions } from '../connection/call.ts';
import type { Keyring } from '../encryption/keyring.ts';
import { encryptRequest } from '../encryption/requests.ts';
import { EMIT_OPTIONS, encodeEmit, takeEmit } from '../events/emit-request.ts';
import type { EmitOptions, Emitted, EventDefinition } from '../events/event.ts';
import { requireKnownOptions, takeOptions } from '../options/known-options.ts';
import { resolveOptions } from '../options/resolve-options.ts';
import { ReeveError, type ReeveFacts } from '../reeve-error.ts';
import { mapRequests, requireCount, requireSignalName, withRequestIndex } from '../submit/argument-checks.ts';
import type { SubmitManyOptions } from '../submit/submit-many.ts';
import { newTaskId, taskIdOf } from '../submit/task-id.ts';
import type { SubmitSignal, TaskRequest } from '../submit/task-request.ts';
import { encodePayload, encodeSignalPayload } from '../values/stored-forms.ts';
import { withFacts } from './failure.ts';
import { toJson } from './task-writes.ts';
import type { Transport } from './transport.ts';

/** The response to the submit of one task. */
export interface Submitted {
  readonly taskId: TaskId;
  readonly joined?: boolean;
}

/** What the calls of one `connect()` share. */
export interface HttpClient {
  readonly transport: Transport;
  readonly keyring: Keyring | undefined;
}

/** The JSON of a task before it is encrypted. */
interface Draft {
  readonly json: string;
  readonly keyId: string | undefined;
  /** The id that the caller has given it. */
  readonly scope: string | undefined;
}

const BATCH_DEFAULT = 500;
const BATCH_MAX = 1_000;
/** With three bytes per character, a batch stays below the 1 MiB that nginx accepts by default. */
const BATCH_LENGTH_MAX = 340_000;

export async function submitOne(
  { transport, keyring }: HttpClient,
  { request, sent }: { readonly request: TaskRequest; readonly sent: SubmitSignal | undefined },
  options: CallOptions,
): Promise<Submitted> {
  const { id, ...task } = toFields(request);
  const draft = toDraft(request, toJson({ ...task, signal: sent && toSignalFields(sent) }, 'invalid_task'));
  const put = ([body]: readonly string[]) =>
    transport.call<Submitted>({ method: 'PUT', path: `/tasks/${id}`, body: body as string, isWrite: true }, options);
  const bodies = [await encryptRequest(draft.json, { ...draft, keyring })];
  try {
    return await sendWithStoredKeys({ keyring, drafts: [draft], bodies }, put);
  } catch (error) {
    const refusal = toSubmitError(error);
    throw refusal.facts.outcomeUnknown ? withFacts(refusal, { taskId: refusal.facts.taskId ?? id }) : refusal;
  }
}

/** Submits tasks in batches, in order. If one is invalid, it submits none. */
export async function submitAll(
  { transport, keyring }: HttpClient,
  requests: Iterable<TaskRequest>,
  given: SubmitManyOptions,
): Promise<readonly Submitted[]> {
  const { by, batchMax = BATCH_DEFAULT, ...options } = takeOptions(given, 'submitAll()', ['batchMax', 'by']);
  requireCount(batchMax, 'batchMax');
  const drafts = mapRequests(requests, (request) => toDraft(request, toJson(toFields(request), 'invalid_task')));
  const texts = await Promise.all(drafts.map((draft) => encryptRequest(draft.json, { ...draft, keyring })));
  const batches = toBatches(texts, Math.min(batchMax, BATCH_MAX));
  const send = async ({ first, tasks }: Batch, { dryRun }: { readonly dryRun: boolean }) => {
    const post = (bodies: readonly string[]) => {
      const body = `${toJson({ dryRun, by }, 'invalid_argument').slice(0, -1)},"tasks":[${bodies.join()}]}`;
      const request = { method: 'POST', path: '/tasks/batch', body, isWrite: !dryRun } as const;
      return transport.call<{ readonly tasks: readonly Submitted[] }>(request, options);
    };
    try {
      return (
        await sendWithStoredKeys({ keyring, drafts: drafts.slice(first, first + tasks.length), bodies: tasks }, post)
      ).tasks;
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

function toDraft({ id, encryptionKeyId }: TaskRequest, json: string): Draft {
  return { json, keyId: encryptionKeyId, scope: id === undefined ? undefined : taskIdOf(id) };
}

/**
 * A console without keys compares ciphertext, which a rotation changes. So a task whose id is taken is sent once more, with
 * the key of the stored task.
 */
async function sendWithStoredKeys<T>(
  {
    keyring,
    drafts,
    bodies,
  }: Pick<HttpClient, 'keyring'> & { readonly drafts: readonly Draft[]; readonly bodies: string[] },
  send: (bodies: readonly string[]) => Promise<T>,
): Promise<T> {
  for (const repeated = new Set<number>(); ;) {
    try {
      return await send(bodies);
    } catch (error) {
      const { code, taskId, encryptionKeyId: keyId } = error instanceof ReeveError ? error.facts : ({} as ReeveFacts);
      const at = code === 'task_exists' ? drafts.findIndex(({ scope }) => scope === taskId) : -1;
      const draft = drafts[at];
      if (
        draft === undefined ||
        keyId === undefined ||
        repeated.has(at) ||
        keyId === (draft.keyId ?? keyring?.defaultKeyId)
      )
        throw error;
      repeated.add(at);
      bodies[at] = await encryptRequest(draft.json, { ...draft, keyring, keyId }).catch(() => Promise.reject(error));
    }
  }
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

/** Encodes the payload of a task, and gives it the id that makes its submit safe to repeat. @throws ReeveError `invalid_task` */
export function toFields(request: TaskRequest): { readonly id: TaskId } {
  const stored = 'payload' in request && { payload: encodePayload(APPLICATION_VALUES, request) };
  return { ...resolveOptions(request), ...stored, id: request.id === undefined ? newTaskId() : taskIdOf(request.id) };
}

export function toSignalFields(sent: SubmitSignal): object {
  const { name, payload, id, by } = sent;
  requireKnownOptions(sent, { of: 'the signal of a submit', known: ['name', 'payload', 'id', 'by'] });
  requireSignalName(name);
  return { name, payload: encodeSignalPayload(APPLICATION_VALUES, payload), id, by };
}

/** The HTTP API calls a task of the wrong shape an invalid argument, and the SDK an invalid task. */
function toSubmitError(error: unknown): ReeveError {
  if (!(error instanceof ReeveError)) throw error;
  return error.code === 'invalid_argument' ? withFacts(error, { code: 'invalid_task' }) : error;
}

/** How long a generated id makes its request safe to repeat, however soon its tasks are deleted. */
const GENERATED_ID_FOR_MS = 300_000;

export async function postEmit(
  { transport, keyring }: HttpClient,
  { event, payload }: { readonly event: string | EventDefinition; readonly payload: unknown },
  given: (EmitOptions & CallOptions) | undefined,
): Promise<Emitted> {
  const { signal, timeoutMs, ...options } = takeOptions(given, 'emit()', EMIT_OPTIONS);
  const request = encodeEmit(APPLICATION_VALUES, await takeEmit(event, payload, options));
  const generated = request.id === undefined && { id: newTaskId(), idFor: GENERATED_ID_FOR_MS };
  const json = toJson({ ...request, ...generated }, 'invalid_task');
  const body = await encryptRequest(json, { keyring, keyId: request.encryptionKeyId, scope: undefined });
  const { tasks, duplicate } = await transport.call<Emitted>(
    { method: 'POST', path: '/emits', body, isWrite: true },
    { signal, timeoutMs },
  );
  // Only this call's own try can have used a generated id, before a lost response.
  return { tasks, duplicate: duplicate && !generated };
}
