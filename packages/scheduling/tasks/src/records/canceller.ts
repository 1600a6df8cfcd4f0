import type { Cancellation, CancellationRequest, TaskId, TaskStatus } from './task.ts';

/**
 * Who cancelled a task. `operator`: a person or an application, through the SDK, the CLI or the HTTP API. `handler`: the
 * handler of another task, through the handle of its child. `parent`: its parent was cancelled, or its workflow stopped.
 * `deadline`: it passed its deadline. `replacement`: a newer task took its deduplication key.
 */
export type Canceller = (typeof CANCELLERS)[number];

const CANCELLERS = ['operator', 'handler', 'parent', 'deadline', 'replacement'] as const;

/*
 * A request without `source` identifies a deadline and a cascade by these reasons. So
 * the reasons are part of the stored format.
 */
export const DEADLINE_EXCEEDED = 'deadline_exceeded';
const PARENT_REASON = /^(?:parent task [\da-f-]{36} was cancelled|workflow [\da-f-]{36} is stopping)$/;
const STOP_REASON = /^workflow [\da-f-]{36} has failed$/;

/** The reason of a child that is cancelled with its parent. */
export function toCascadeReason(parent: TaskId): string {
  return `parent task ${parent} was cancelled`;
}

/** The reason of a step that its workflow cancels. */
export function toHaltReason(workflow: TaskId): string {
  return `workflow ${workflow} is stopping`;
}

/** The reason of a nested workflow whose outer workflow has failed. */
export function toStopReason(workflow: TaskId): string {
  return `workflow ${workflow} has failed`;
}

/** Whether a request only stops a nested workflow: it starts no further steps, and its running ones finish. */
export function isStopRequest({ source, reason = '', force, cascade }: Cancellation): boolean {
  return source === 'parent' && STOP_REASON.test(reason) && !force && !cascade;
}

/** Decodes who made a cancellation request of any release. */
export function decodeCanceller({ source, by, reason, replacedBy }: CancellationRequest): Canceller {
  const stored = CANCELLERS.find((canceller) => canceller === source);
  if (stored !== undefined) return stored;
  if (replacedBy !== undefined) return 'replacement';
  if (by === undefined && reason === DEADLINE_EXCEEDED) return 'deadline';
  return PARENT_REASON.test(reason ?? '') ? 'parent' : 'operator';
}

/** Returns who cancelled a finished task, or undefined if it has another outcome. */
export function findCanceller({ outcome, error, cancellation = {} }: TaskStatus): Canceller | undefined {
  if (outcome !== 'cancelled') return undefined;
  return error?.code === 'replaced' ? 'replacement' : decodeCanceller(cancellation);
}

/** Whether the retry of a parent leaves a child that has finished with this status as it is. */
export function isSettledChild(status: TaskStatus): boolean {
  const canceller = findCanceller(status);
  return status.outcome === 'succeeded' || canceller === 'handler' || canceller === 'replacement';
}

/** Builds a cancellation request. It has `source` only if its other fields would be decoded as another canceller. */
export function buildCancellation(canceller: Canceller, { source: _, ...details }: Cancellation): Cancellation {
  return decodeCanceller(details) === canceller ? details : { ...details, source: canceller };
}
