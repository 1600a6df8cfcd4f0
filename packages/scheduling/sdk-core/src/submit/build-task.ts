/* Turns a request into the task that a submit writes. */

import { STORED_FORMS } from '@reeve/base/values';
import { parseTraceHeaders, type TaskId, type TaskSpec, type TraceContext, tagsWithin } from '@reeve/tasks';
import type { InheritedOptions } from '../children/parent-options.ts';
import { encodeSignalPayload } from '../values/stored-forms.ts';
import { withWorkflowVersion } from '../workflows/workflow-version.ts';
import type { PreparedTask } from './prepared-task.ts';
import { requireTrimmedNames } from './request-names.ts';
import { parseSubmitSignal } from './signal-submitter.ts';
import { takeRequest } from './take-request.ts';
import { newTaskId, taskIdOf } from './task-id.ts';
import type { SubmitSignal } from './task-request.ts';
import { buildSpec, type TaskRequest } from './task-request.ts';
import { parseUniqueThen } from './unique-options.ts';

export type WritableSpec = { -readonly [K in keyof TaskSpec]: TaskSpec[K] };

/** A symbol, because it must survive the copies that a submit makes of its request, and is no option. */
const CALLER_TRACE = Symbol('trace of the caller');

/** Gives a task the span in the W3C headers of an HTTP request. As that standard requires, an invalid one is ignored. */
export function withCallerTrace<Request extends object>(
  request: Request,
  { traceparent, tracestate }: Readonly<Record<string, unknown>>,
): Request {
  const trace = parseTraceHeaders(traceparent, tracestate);
  return trace === undefined ? request : { ...request, [CALLER_TRACE]: trace };
}

/** Like `buildTask`, with the rules that apply only to a new task, and not to the step of a stored run. */
export function buildNewTask(request: TaskRequest): PreparedTask {
  requireTrimmedNames(request);
  // First, because it rejects a request that is no object.
  const task = buildTask(withWorkflowVersion(request));
  return withTrace((request as { readonly [CALLER_TRACE]?: TraceContext })[CALLER_TRACE], task);
}

export function buildTask(request: TaskRequest): PreparedTask {
  const spec = buildSpec(request, Date.now());
  const ifTaken = parseUniqueThen(request.unique);
  const spans = request.trace;
  if (request.id === undefined) return { taskId: newTaskId(), spec, id: 'made', ifTaken, spans };
  // A submit that is refused has joined nothing.
  return { taskId: taskIdOf(request.id), spec, id: 'given', ifTaken, spans, needsReceipt: ifTaken !== 'refuse' };
}

/** What the process that has made a request knew besides it. */
interface RequestOrigin {
  readonly by: string | undefined;
  readonly trace: TraceContext | undefined;
  readonly signal: SubmitSignal | undefined;
}

/** Builds the task for a request of another process. @throws ReeveError `invalid_task`, `invalid_argument` */
export function prepareTask(request: TaskRequest, { by, trace, signal }: RequestOrigin): PreparedTask {
  const traced = withTrace(trace, buildNewTask(takeRequest(request, STORED_FORMS)));
  encodeSignalPayload(STORED_FORMS, signal?.payload);
  const task = by === undefined ? traced : { ...traced, spec: { by, ...traced.spec } };
  return signal === undefined ? task : withSignal(task, signal);
}

export function withSignal(task: PreparedTask, signal: SubmitSignal): PreparedTask {
  const sent = parseSubmitSignal(signal, task);
  const { by } = sent.signal;
  return { ...task, spec: { ...(by !== undefined && { by }), ...task.spec }, sent };
}

export function withTrace(trace: TraceContext | undefined, task: PreparedTask): PreparedTask {
  if (trace === undefined) return task;
  return { ...task, spec: { trace: task.spans === 'child' ? { as: 'child', ...trace } : trace, ...task.spec } };
}

export function asChild(task: PreparedTask, parent: TaskId, inherited: InheritedOptions): PreparedTask {
  const { tags, fairnessKey, retainMs, ancestors, pinnedTo } = inherited;
  const spec: WritableSpec = { parent, ...task.spec };
  // A handler's default replaces what a child inherits, but not what its submit has set.
  const own = (['tags', 'fairnessKey'] as const).filter((name) => task.spec[name] !== undefined);
  if (own.length > 0) spec.explicit = [...(spec.explicit ?? []), ...own];
  if (tags !== undefined && Object.keys(tags).length > 0) spec.tags = tagsWithin(tags, task.spec.tags);
  if (fairnessKey !== undefined) spec.fairnessKey ??= fairnessKey;
  if (retainMs !== undefined && spec.retainMs === undefined) Object.assign(spec, { retainMs, inheritsRetain: true });
  if (ancestors !== undefined && ancestors.length > 0) spec.ancestors = ancestors;
  if (pinnedTo !== undefined) spec.pinnedTo = pinnedTo;
  if (inherited.encryptionKeyId !== undefined) spec.encryptionKeyId ??= inherited.encryptionKeyId;
  if (inherited.sensitive !== undefined && spec.work.kind === 'handler')
    spec.sensitive = [...new Set([...(spec.sensitive ?? []), ...inherited.sensitive])];
  return { ...task, spec };
}
