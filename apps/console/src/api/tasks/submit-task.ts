import { setImmediate } from 'node:timers/promises';
import type { HandlerRequest, SubmitSignal, TaskHandle, TaskRequest } from '@reeve/sdk';
import { SubmittedTask, withCallerTrace, withSender } from '@reeve/sdk/following';
import { toSignalSender } from '../../audit/audit.ts';
import { formatAuthor } from '../../auth/caller.ts';
import { requireSame, withKey } from '../idempotency/idempotency-key.ts';
import type { RequestContext } from '../route.ts';
import { authorizeTasks } from './authorize-submit.ts';

type SignalledRequest = HandlerRequest & { readonly signal: SubmitSignal };

/** Submits a task after checking the caller's rights. */
export async function submit(context: RequestContext, given: TaskRequest): Promise<TaskHandle> {
  const { state, caller, signal } = context;
  const request = withCallerTrace(given, context.headers);
  await authorizeTasks(context, [request]);
  if ('signal' in request) return submitWithSignal(context, request as SignalledRequest);
  await endOfIteration();
  const [task] = await state.reeve.submitAll([request], { signal, by: formatAuthor(caller) });
  return task as TaskHandle;
}

let iteration: Promise<void> | undefined;

/** Resumes all requests of one iteration of the event loop in the same tick, so that their tasks share a transaction. */
function endOfIteration(): Promise<void> {
  iteration ??= setImmediate().then(() => {
    iteration = undefined;
  });
  return iteration;
}

async function submitWithSignal(
  { state, caller }: RequestContext,
  { handler, payload, signal: given, ...options }: SignalledRequest,
): Promise<TaskHandle> {
  const signal = withSender({ ...given, by: formatAuthor(caller, given.by) }, toSignalSender(caller));
  const task = await state.reeve.submit(handler, payload, { ...options, signal });
  state.shared.forget('audit');
  return task;
}

/** Submits a task, at most once per `Idempotency-Key`. */
export async function submitByKey(context: RequestContext, given: TaskRequest) {
  const request = withKey(context, given);
  const task = await submit(context, request);
  if (task.joined && given.unique === undefined) await requireSame(context, request, task.taskId);
  if (!SubmittedTask.hasMade(task)) context.onReplay?.();
  return toSubmitResponse(task);
}

export function toSubmitResponse({ taskId, joined }: TaskHandle) {
  return { taskId, ...(joined && { joined }) };
}
