import { createHash, createHmac } from 'node:crypto';
import { ReeveError, type TaskId, type TaskRequest } from '@reeve/sdk';
import { getSession } from '@reeve/sdk/following';
import { buildSpec, isSameTask, LargeValues, withWorkflowVersion } from '@reeve/sdk/requests';
import { TaskStore } from '@reeve/task-store';
import { IDEMPOTENCY_KEY_PREFIX, isTaskId, newTaskId, type TaskSpec } from '@reeve/tasks';
import { invalidArgument } from '../api-error.ts';
import { excerpt } from '../excerpt.ts';
import type { RequestContext } from '../route.ts';
import { IDEMPOTENCY_MS } from './idempotency-store.ts';

const KEY = /^[ -~]{1,255}$/;

/** OpenAPI description of the header. */
export const KEY_HEADER = {
  'Idempotency-Key':
    'Makes the request safe to retry: for 24 hours, repeating it with the same key has no further effect. 1 to 255 ASCII characters, scoped to the caller.',
};

/** OpenAPI description of the header of a submit. */
export const SUBMIT_KEY_HEADER = {
  'Idempotency-Key': `${KEY_HEADER['Idempotency-Key']} For a single task, a UUIDv7 becomes the task id instead, and lasts as long as the task is retained or in history.`,
};

/** Returns the request's key without the quotes of a structured header. @throws ApiError `invalid_argument` */
function readKey({ idempotencyKey }: Pick<RequestContext, 'idempotencyKey'>): string | undefined {
  const key = idempotencyKey?.trim().replace(/^"(.*)"$/, '$1');
  if (key === undefined || KEY.test(key)) return key;
  const advice = 'Use a random UUID, such as 8e03978e-40d5-43e8-bc93-6894a57f9324.';
  const message = `Invalid Idempotency-Key "${excerpt(key)}": expected 1 to 255 ASCII characters.`;
  throw invalidArgument(message, advice);
}

/**
 * Applies the key to a single task. A UUIDv7 becomes the task id, and any other key a deduplication key.
 *
 * @throws ApiError `invalid_argument`
 */
export function withKey(context: RequestContext, request: TaskRequest): TaskRequest {
  const key = readKey(context);
  if (key === undefined) return request;
  const id = key.toLowerCase();
  if (isTaskId(id)) return { id, ...request };
  if (hasOwnKey(request)) {
    const advice = 'Use a UUIDv7 as the Idempotency-Key. It becomes the task id.';
    throw invalidArgument('A task with "unique" or "debounce" requires a UUIDv7 as its Idempotency-Key.', advice);
  }
  return withDeduplicationKey(request, `${IDEMPOTENCY_KEY_PREFIX}of ${context.caller.id}: ${key}`);
}

/** Returns the function that applies the key to each line of a batch. @throws ApiError `invalid_argument` */
export function keyLines(context: RequestContext): (request: TaskRequest, line: number) => Promise<TaskRequest> {
  const key = readKey(context);
  let firstUse: Promise<number> | undefined;
  return async (request, line) => {
    if (key === undefined || request.id !== undefined) return request;
    const lineKey = `${IDEMPOTENCY_KEY_PREFIX}line ${line} of ${context.caller.id}: ${key}`;
    if (!hasOwnKey(request)) return withDeduplicationKey(request, lineKey);
    // A task has only one deduplication key, so this line gets a reproducible id instead.
    firstUse ??= readFirstUse({ ...context, body: undefined });
    return { ...request, id: deriveTaskId(await firstUse, lineKey) };
  };
}

/** Gives each task of a batch an id that is the same on every try, if the request has a key. */
export async function withDerivedIds(
  context: RequestContext,
  requests: readonly TaskRequest[],
): Promise<readonly TaskRequest[]> {
  const key = scopedKey(context);
  if (key === undefined) return requests;
  const firstUse = await readFirstUse(context);
  return requests.map((request, index) => ({
    ...request,
    id: request.id ?? deriveTaskId(firstUse, `${index} ${key}`),
  }));
}

/** Returns the spec of a task, unless it has left the coordinators. */
export async function readStoredSpec({ state, signal }: RequestContext, taskId: TaskId): Promise<TaskSpec | undefined> {
  const { connection, layout } = getSession(state.reeve);
  const [stored] = await connection.run(
    (client, options) => new TaskStore(client, layout).readSpecs([taskId], options),
    { signal },
  );
  return stored?.kind === 'found' ? stored.value : undefined;
}

/** @throws ReeveError `task_exists` if the task that holds the key differs from the request */
export async function requireSame(context: RequestContext, request: TaskRequest, taskId: TaskId): Promise<void> {
  const { state, signal } = context;
  const stored = await readStoredSpec(context, taskId);
  if (stored === undefined) return;
  const spec = buildSpec(withWorkflowVersion(request), 0);
  if (await isSameTask([stored, spec], LargeValues.of(getSession(state.reeve)), { signal })) return;
  const advice = 'Use a new Idempotency-Key for each distinct request.';
  const message = `This Idempotency-Key was already used for a different task: ${taskId}.`;
  throw new ReeveError({ code: 'task_exists', taskId, advice }, message);
}

/**
 * Runs an operation once per key, and replays its response afterwards. The operation receives a task id that is the
 * same on every try, which covers concurrent duplicates and a crash before the response is stored.
 */
export async function runOnce(
  context: RequestContext,
  operation: (taskId?: TaskId) => Promise<Readonly<Record<string, unknown>>>,
): Promise<object> {
  const key = scopedKey(context);
  if (key === undefined) return operation();
  const { idempotency } = context.state;
  const claimed = await idempotency.claim(key, JSON.stringify(context.body), Date.now());
  if (claimed.response !== undefined) {
    context.onReplay?.();
    return claimed.response;
  }
  const response = await operation(deriveTaskId(claimed.at, key));
  await idempotency.complete(key, { ...claimed, response });
  return response;
}

/** Returns when the request's key was first used, or the current time if it has none. */
export async function readFirstUse(context: RequestContext): Promise<number> {
  const key = scopedKey(context);
  if (key === undefined) return Date.now();
  return (await context.state.idempotency.claim(key, JSON.stringify(context.body ?? null), Date.now())).at;
}

/**
 * Derives the secret of a new API key, so that a retry can return it although only its hash is stored. The creation time
 * is an input, so a revoked key never comes back. Returns `undefined` for a request without a key.
 */
export function deriveApiKey(context: RequestContext, createdAt: number): string | undefined {
  const key = scopedKey(context);
  if (key === undefined) return undefined;
  const input = JSON.stringify(['api key', key, context.body, createdAt]);
  return `reeve_${createHmac('sha256', context.state.secret).update(input).digest('base64url')}`;
}

/** Identifies a key together with its caller and its target. */
export function scopedKey(context: RequestContext): string | undefined {
  const key = readKey(context);
  return key && JSON.stringify([context.caller.id, context.operationId, context.params, key]);
}

/** Whether the task's one deduplication key is in use. */
function hasOwnKey({ unique, debounce }: TaskRequest): boolean {
  return unique !== undefined || debounce !== undefined;
}

function withDeduplicationKey(request: TaskRequest, key: string): TaskRequest {
  return { ...request, unique: { key, scope: 'all', forMs: IDEMPOTENCY_MS } };
}

function deriveTaskId(time: number, key: string): TaskId {
  return newTaskId(time, createHash('sha256').update(key).digest());
}
