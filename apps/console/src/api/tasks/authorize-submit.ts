import { ignoreCodes } from '@reeve/base';
import type { Coordination, RequestOptions } from '@reeve/client';
import type { Reeve } from '@reeve/sdk';
import { ReeveError, type TaskRequest } from '@reeve/sdk';
import { type EmitRequest, Emitter, getSession } from '@reeve/sdk/following';
import { buildSpec, listStepRequests, type StepRequest } from '@reeve/sdk/requests';
import { readKeys, TaskStore } from '@reeve/task-store';
import {
  decideClaim,
  findValue,
  isDebounced,
  isTaskId,
  type KeyHolder,
  parseWorkflowName,
  SPEC_DEFAULTS,
  type TaskSpec,
} from '@reeve/tasks';
import {
  type Caller,
  describeCaller,
  foreignTaskError,
  hasRight,
  narrowTo,
  rejectReservedQueue,
  requireAllQueues,
  requireQueue,
  requireQueueOfTask,
} from '../../auth/caller.ts';
import { rejectMask } from '../../sensitive/reveal.ts';
import { notAllowed } from '../api-error.ts';
import type { RequestContext } from '../route.ts';

type SubmitContext = Pick<RequestContext, 'state' | 'caller' | 'signal' | 'onSubmit'>;

/** Maximum depth to which nested workflows are inspected. */
const DEPTH_MAX = 8;

/** @throws ApiError `not_allowed` if the caller may not submit this task */
export async function authorizeSubmit(context: SubmitContext, request: TaskRequest): Promise<void> {
  const tasks = await authorizeTask(context, request, 0);
  // Any webhook of a workflow can report the result of any step.
  if (tasks.some(({ notify }) => notify !== undefined)) rejectJoinedResult(context.caller, tasks);
}

/** Like `authorizeSubmit`, and also checks the ids of the tasks. */
export async function authorizeTasks(context: SubmitContext, requests: readonly TaskRequest[]): Promise<void> {
  for (const request of requests) await authorizeSubmit(context, request);
  if ((await findForeignIds(context, requests)).size > 0) throw foreignTaskError(context.caller);
}

/** Returns the task and its steps at all depths. */
async function authorizeTask(
  context: SubmitContext,
  request: TaskRequest,
  depth: number,
): Promise<readonly TaskRequest[]> {
  // The route may have admitted the caller for another right, which applies in more queues.
  const caller = narrowTo(context.caller, 'submit');
  const { queue = SPEC_DEFAULTS.queue } = request;
  context.onSubmit?.(request, depth);
  if ('argv' in request || 'shell' in request) requireQueue(narrowTo(caller, 'commands'), queue);
  if (depth === 0 && 'payload' in request) rejectMask(request.payload);
  if ('signal' in request) rejectMask(request.signal);
  rejectReservedQueue(queue);
  requireQueue(caller, queue);
  if (caller.queues !== undefined) await checkReached({ ...context, caller }, request);
  const name = 'handler' in request ? parseWorkflowName(request.handler) : undefined;
  if (name === undefined) return [request];
  // Submitting a workflow requires the rights to submit each of its steps.
  const steps = depth < DEPTH_MAX ? await listStepTasks(name, request) : undefined;
  // A task that cannot be inspected could run commands in any queue.
  if (steps === undefined) requireAllQueues(narrowTo(caller, 'commands'));
  const tasks = [request];
  for (const step of steps ?? []) {
    if (caller.queues !== undefined) rejectSharedKey(step);
    // A step's `retryOf` may be computed when the step starts, so it could name a task in any queue.
    if (step.request.retryOf !== undefined) requireAllQueues(caller);
    tasks.push(...(await authorizeTask(context, step.request, depth + 1)));
  }
  return tasks;
}

/** A webhook has the result, which after a join is that of another caller's task. */
function rejectJoinedResult(caller: Caller, tasks: readonly TaskRequest[]): void {
  if (hasRight(narrowTo(caller, 'submit'), 'payloads') || !tasks.some(mayJoin)) return;
  const advice = 'Get the "payloads" right, remove "notify", or give the deduplication key then: "refuse".';
  throw notAllowed(
    `With a deduplication key, "notify" could report the result of another task. ${describeCaller(caller)} lacks the "payloads" right.`,
    advice,
  );
}

function mayJoin(request: TaskRequest): boolean {
  const { signal: _, ...task } = request as TaskRequest & { readonly signal?: unknown };
  const isRefusing = typeof task.unique === 'object' && task.unique.then === 'refuse';
  return !isRefusing && buildSpec(task, 0).unique !== undefined;
}

/**
 * Returns those of the given ids whose tasks are only in history, in a queue that the caller cannot access. A new task
 * would replace such a task. Submits do not depend on history, so there are none while it is down.
 */
export async function findForeignIds(
  { state, caller: { queues }, signal }: SubmitContext,
  requests: readonly TaskRequest[],
): Promise<ReadonlySet<string | undefined>> {
  if (queues === undefined) return new Set();
  const { history } = getSession(state.reeve);
  const taskIds = requests.flatMap(({ id }) => (id !== undefined && isTaskId(id) ? [id] : []));
  const runs = await history.getOutlines(taskIds, { signal }).catch(ignoreCodes('history_unavailable'));
  const foreign = [...(runs?.values() ?? [])].filter(({ spec }) => !queues.includes(spec.queue));
  return new Set((await history.dropLive(foreign, { signal })).map(({ taskId }) => taskId));
}

/**
 * Refuses a step with a deduplication key, for a caller that is restricted to queues. When the step starts, a task in
 * any queue may hold that key, and the step would read its result or replace it.
 */
function rejectSharedKey({ name, request }: StepRequest): void {
  if (!mayJoin(request)) return;
  const advice =
    'Put the deduplication key on the workflow, set then: "refuse", or get the "submit" right for all queues.';
  throw notAllowed(
    `The deduplication key of step ${name} could join or replace a task in a queue that the caller cannot access.`,
    advice,
  );
}

/** Returns a workflow's tasks, or `undefined` if they are unknown. A nested workflow may be computed at run time. */
async function listStepTasks(name: string, request: TaskRequest): Promise<readonly StepRequest[] | undefined> {
  const payload = 'handler' in request ? request.payload : undefined;
  const given = typeof payload === 'object' && payload !== null && 'workflow' in payload ? payload.workflow : undefined;
  try {
    return await listStepRequests(name, given);
  } catch (error) {
    if (error instanceof ReeveError && error.code === 'invalid_task') return undefined;
    throw error;
  }
}

/** Ids and deduplication keys span all queues, so a submit can affect or reveal a task that the caller cannot access. */
async function checkReached({ state, caller, signal }: SubmitContext, request: TaskRequest): Promise<void> {
  const { signal: sent, ...task } = request as TaskRequest & { readonly signal?: unknown };
  const spec = buildSpec(task, Date.now());
  const { unique, retryOf } = spec;
  if (retryOf !== undefined) {
    // This also finds a task that is only in history.
    const original = await state.reeve.task(retryOf).describe({ signal }).catch(ignoreCodes('task_unknown'));
    if (original !== undefined) requireQueueOfTask(caller, original.spec);
  }
  if (unique === undefined) return;
  const { connection, layout } = getSession(state.reeve);
  const findReached = async (client: Coordination, options: RequestOptions) => {
    const holder = (await readKeys(client, { layout, hashes: [unique.hash], now: spec.submittedAt }, options)).get(
      unique.hash,
    );
    if (holder === undefined) return undefined;
    const held = findValue((await new TaskStore(client, layout).readSpecs([holder.taskId], options))[0]);
    // A submit with a signal reaches even a finished holder, because repeating the signal returns that task.
    return held && (sent !== undefined || reachesHolder(spec, { holder, held })) ? held : undefined;
  };
  const reached = await connection.run(findReached, { signal });
  if (reached !== undefined) requireQueueOfTask(caller, reached);
}

/** Whether a submit does more to the holder of its key than learn its id. */
function reachesHolder(
  { unique, notify, submittedAt }: TaskSpec,
  { holder, held }: { readonly holder: KeyHolder; readonly held: TaskSpec },
): boolean {
  const claim = decideClaim({ ...unique }, holder, submittedAt);
  // The webhook of a join contains the holder's result.
  if (claim === 'replace' || (claim === 'taken' && notify !== undefined)) return true;
  // A debounced task that has started loses its retries to the next task with its key.
  return holder.task === 'started' && isDebounced(held);
}

const emitters = new WeakMap<Reeve, Emitter>();

export function getEmitter(reeve: Reeve): Emitter {
  const { connection, layout } = getSession(reeve);
  return emitters.getOrInsertComputed(reeve, () => new Emitter(connection, layout));
}

/** @throws ApiError `not_allowed` unless the caller may submit to the queues of all subscribers */
export async function authorizeEmit(
  { state, caller }: Pick<RequestContext, 'state' | 'caller'>,
  { event, payload }: EmitRequest,
): Promise<void> {
  const submitter = narrowTo(caller, 'submit');
  rejectMask(payload);
  if (submitter.queues === undefined) return;
  for (const target of await getEmitter(state.reeve).listTargets(event)) requireQueueOfTask(submitter, target);
}
