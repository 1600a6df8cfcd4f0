/**
 * A workflow runs as a task whose handler is this prefix plus its name, so that lists, groups and pauses can tell
 * workflows apart.
 */
const PREFIX = 'workflow:';

/** Returns the handler name for a workflow's task. */
export function workflowHandler(workflow: string): string {
  return `${PREFIX}${workflow}`;
}

/** Returns the workflow name in a handler name, for listings that have no payload. Elsewhere, use `classifyWork`. */
export function parseWorkflowName(handler: string): string | undefined {
  return handler.startsWith(PREFIX) ? handler.slice(PREFIX.length) : undefined;
}

/** A workflow that Reeve builds from one task: it runs the task once per shard, or once on each host. */
export type FanOutKind = 'shards' | 'hosts';

/** Returns the handler name of a fan-out. The name of a user's workflow has no colon, so the two cannot collide. */
export function fanOutHandler(kind: FanOutKind, name: string): string {
  return `${PREFIX}${kind}:${name}`;
}

/** Returns the kind of fan-out that a handler name stands for, or undefined for any other handler. */
export function parseFanOutKind(handler: string): FanOutKind | undefined {
  if (!handler.startsWith(PREFIX)) return undefined;
  return (['shards', 'hosts'] as const).find((kind) => handler.startsWith(`${kind}:`, PREFIX.length));
}

/** Maximum number of shards or hosts in a fan-out. */
export const FAN_OUT_ITEMS_MAX = 10_000;

/** The handler and payload of a stored task, of a request or of a step. They may be unvalidated. */
export interface HandlerCall {
  readonly handler?: unknown;
  readonly payload?: unknown;
}

/** What a task runs. A durable handler is a `handler`: only a worker that has loaded it can tell. */
export type WorkClass =
  | { readonly kind: 'command' | 'handler' }
  | { readonly kind: 'workflow'; readonly name: string; readonly fanOut: FanOutKind | undefined };

const COMMAND: WorkClass = { kind: 'command' };
const HANDLER: WorkClass = { kind: 'handler' };

/** A workflow has both the name and the payload of one. An ordinary handler may have such a name too. */
export function classifyWork(work: HandlerCall | { readonly kind: 'command' }): WorkClass {
  const { handler, payload } = work as HandlerCall;
  if (handler === undefined) return COMMAND;
  if (typeof handler !== 'string') return HANDLER;
  const name = parseWorkflowName(handler);
  if (name === undefined || read(payload, 'workflow') === undefined) return HANDLER;
  return { kind: 'workflow', name, fanOut: parseFanOutKind(handler) };
}

export function isWorkflow({ work }: { readonly work: Parameters<typeof classifyWork>[0] }): boolean {
  return classifyWork(work).kind === 'workflow';
}

/** Returns the kind of fan-out, or undefined for any other work. */
export function findFanOutKind(work: Parameters<typeof classifyWork>[0]): FanOutKind | undefined {
  const found = classifyWork(work);
  return found.kind === 'workflow' ? found.fanOut : undefined;
}

/** Returns the concurrency keys of each part of a fan-out, unvalidated. Any other work has none. */
export function listPartKeys(work: Parameters<typeof classifyWork>[0]): readonly unknown[] {
  const kind = findFanOutKind(work);
  if (kind === undefined) return [];
  const keys = ['payload', 'workflow', 'steps', kind, 'task', 'keys'].reduce<unknown>(read, work);
  return Array.isArray(keys) ? keys : [];
}

/** Whether this is a workflow or fan-out in which a task has `sensitive`, at any depth. */
export function hasSensitiveSteps(task: HandlerCall): boolean {
  return listSteps(task)
    .map((step) => read(step, 'task') ?? {})
    .some((step) => read(step, 'sensitive') !== undefined || hasSensitiveSteps(step));
}

/** Returns the queues of a workflow's tasks at any depth, unvalidated. Any other work has none. */
export function listStepQueues(task: HandlerCall): readonly unknown[] {
  return listSteps(task)
    .flatMap((step) => read(step, 'task') ?? [])
    .flatMap((step) => [read(step, 'queue') ?? 'default', ...listStepQueues(step as HandlerCall)]);
}

/** Whether this is a workflow with an undo step, at any depth. */
export function hasUndoSteps(task: HandlerCall): boolean {
  return listSteps(task).some((step) => read(step, 'undoes') !== undefined || hasUndoSteps(read(step, 'task') ?? {}));
}

/** The first workflow format in which a skip passes to later steps. */
export const BRANCHING_VERSION = 3;

/** Whether this is a workflow with a clean-up or undo step of its own. */
export function hasCleanUpSteps(task: HandlerCall): boolean {
  return listSteps(task).some(
    (step) => (read(step, 'run') ?? 'succeeded') !== 'succeeded' || read(step, 'undoes') !== undefined,
  );
}

function listSteps(task: HandlerCall): readonly unknown[] {
  const steps = isWorkflow({ work: task }) ? read(read(task.payload, 'workflow'), 'steps') : undefined;
  return typeof steps === 'object' ? Object.values({ ...steps }) : [];
}

/** A payload may be any JSON. */
function read(value: unknown, key: string): unknown {
  return typeof value === 'object' && value !== null ? Reflect.get(value, key) : undefined;
}
