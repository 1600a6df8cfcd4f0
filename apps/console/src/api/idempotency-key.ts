import { ReeveError, type TaskId, type TaskRequest } from '@reeve/sdk';
import { getSession } from '@reeve/sdk/following';
import { buildSpec, isSame } from '@reeve/sdk/requests';
import { TaskStore } from '@reeve/task-store';
import { isTaskId } from '@reeve/tasks';
import { ApiError } from './api-error.ts';
import type { Asked } from './route.ts';

/** So long after the submission the same key makes no second task, milliseconds. */
const KEPT_MS = 24 * 3_600_000;
const KEY = /^[ -~]{1,255}$/;

/**
 * A task as the header `Idempotency-Key` has it: a UUID of version 7 becomes its id, any other text a unique key, of which each
 * caller has its own.
 *
 * @throws ApiError `invalid_argument`
 */
export function withKey(
  { idempotencyKey, caller }: Pick<Asked<unknown, unknown>, 'idempotencyKey' | 'caller'>,
  request: TaskRequest,
): TaskRequest {
  if (idempotencyKey === undefined) return request;
  const key = idempotencyKey.trim().replace(/^"(.*)"$/, '$1');
  const id = key.toLowerCase();
  if (isTaskId(id)) return { id, ...request };
  if (!KEY.test(key)) {
    const advice = 'A UUID will do.';
    throw new ApiError({ code: 'invalid_argument', advice }, 'an Idempotency-Key is 1 to 255 characters of ASCII');
  }
  if (request.unique !== undefined) {
    const advice = 'Make the Idempotency-Key a UUID of version 7: it becomes the id of the task.';
    throw new ApiError({ code: 'invalid_argument', advice }, 'a task with "unique" takes no second key of that kind');
  }
  return { ...request, unique: { key: `Idempotency-Key of ${caller.name}: ${key}`, scope: 'all', forMs: KEPT_MS } };
}

/** @throws ReeveError `task_exists` where the task that has the key asks for something else */
export async function requireSame(
  { state, signal }: Pick<Asked<unknown, unknown>, 'state' | 'signal'>,
  request: TaskRequest,
  taskId: TaskId,
): Promise<void> {
  const { link, layout } = getSession(state.reeve);
  const [there] = await link.run((client, options) => new TaskStore(client, layout).readSpecs([taskId], options), {
    signal,
  });
  if (there?.kind !== 'found' || isSame(there.value, buildSpec(request, 0))) return;
  const advice = 'Give each task an Idempotency-Key of its own.';
  const message = `task ${taskId} has this Idempotency-Key, and asks for something else`;
  throw new ReeveError({ code: 'task_exists', taskId, advice }, message);
}
