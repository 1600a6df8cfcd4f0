import type { Coordination, ReadResult, RequestOptions, TransactionPart } from '@reeve/client';
import {
  buildCancellation,
  type Cancellation,
  decodeCanceller,
  encodeRecord,
  findStandingCancellation,
  isStopRequest,
  isWorkflow,
  type Layout,
  type TaskId,
  type TaskSpec,
  toCascadeReason,
} from '@reeve/tasks';
import { readOutlines } from '../reads/read-pages.ts';
import { findRecord, readZnode, toZnode } from '../reads/read-records.ts';
import type { Target } from '../target.ts';

/** Reads a task's cancellation request. Returns undefined if there is none. */
export async function readCancellation(
  client: Coordination,
  { layout, taskId }: { readonly layout: Layout; readonly taskId: TaskId },
): Promise<Cancellation | undefined> {
  return toCancellation(await readZnode(client, layout.cancel(taskId)));
}

/** Decodes a cancellation request. Returns undefined if there is none. */
export function toCancellation(result: ReadResult | undefined): Cancellation | undefined {
  if (result?.ok !== true) return undefined;
  // A request without details has no data.
  return findRecord('cancellation', result) ?? {};
}

/**
 * Reads the requests that finished tasks have left. One `isNeeded` if only it records a cascade, because the task finished
 * before its worker received it. It then stays until the task is deleted or retried.
 */
export async function readFinishedRequests(
  { client, layout }: Target,
  tasks: readonly { readonly taskId: TaskId }[],
  options?: RequestOptions,
): Promise<ReadonlyMap<TaskId, { readonly isNeeded: boolean; readonly version: number }>> {
  const paths = tasks.flatMap(({ taskId }) => [layout.cancel(taskId), layout.status(taskId)]);
  const results = await readOutlines(client, paths, options);
  return new Map(
    tasks.map(({ taskId }, at) => {
      const request = results[2 * at];
      const status = findRecord('status', results[2 * at + 1]);
      const isRecorded = status !== undefined && findStandingCancellation(status, undefined)?.cascade === true;
      const isNeeded = toCancellation(request)?.cascade === true && !isRecorded;
      return [taskId, { isNeeded, version: toZnode(request)?.stat.version ?? 0 }];
    }),
  );
}

/**
 * Returns the write that creates a request, or adds `force` or `cascade` to the existing one, if any is needed. The first
 * canceller stands, unless it has only stopped a nested workflow.
 */
export function planCancelRequest(
  path: string,
  wanted: Cancellation,
  existing: ReadResult | undefined,
): readonly TransactionPart[] {
  if (existing === undefined || !('stat' in existing)) {
    return [
      { op: 'create', path, data: Object.keys(wanted).length === 0 ? null : encodeRecord('cancellation', wanted) },
    ];
  }
  const current = toCancellation(existing) ?? {};
  const isReplaced = isStopRequest(current) && !isStopRequest(wanted);
  const merged = isReplaced ? wanted : buildCancellation(decodeCanceller(current), { ...wanted, ...current });
  if (!isReplaced && merged.force === current.force && merged.cascade === current.cascade) return [];
  return [{ op: 'setData', path, data: encodeRecord('cancellation', merged), version: existing.stat.version }];
}

/** Returns the request of a child that is cancelled with its parent. It inherits `by`, `force` and `cascade`. */
export function toChildCancellation(
  parent: { readonly taskId: TaskId; readonly cancellation: Cancellation },
  child: TaskSpec,
): Cancellation {
  const { by, force, cascade } = parent.cancellation;
  return buildCancellation('parent', {
    ...(by !== undefined && { by }),
    reason: toCascadeReason(parent.taskId),
    ...(force && { force }),
    // `force` skips the clean-up in which a workflow cancels its steps.
    ...((cascade || (force && isWorkflow(child))) && { cascade: true as const }),
  });
}
