import { tryParseJson } from '@reeve/base';
import * as z from 'zod';
import type { Layout } from '../records/layout.ts';
import type { BlobReference, Cancellation, TaskStatus, Work } from '../records/task.ts';
import { isTaskId, type TaskId } from '../records/task-id.ts';

/** Which unfinished descendants of a finished run have to stop before the task runs again. */
export interface Stop {
  /** The number of that run. */
  readonly run: number;
  /** The czxid of the run's status. A child that an operator has retried since then keeps running. */
  readonly finishedZxid: number;
  /** Present if the run was cancelled. */
  readonly cancellation?: Cancellation;
  /** The next run discards the children, also those of children that have failed. */
  readonly fresh?: true;
}

/** Written with the retry of a parent. The primary assigns the task only after it has carried this out. */
export interface PrepareRequest {
  readonly do: 'prepare';
  /** The run that the retry has begun. */
  readonly run: number;
  readonly stop?: Stop;
}

/** The worker that runs an attempt. */
export interface AttemptHolder {
  readonly workerId: string;
  /** The batch that delivered the task. */
  readonly batch?: string | undefined;
}

/** The znodes that may hold the attempt's assignment, in the order in which to try them. The primary may split a batch. */
export function listAssignmentPaths(
  layout: Layout,
  taskId: TaskId,
  { workerId, batch }: AttemptHolder,
): readonly string[] {
  const assignment = layout.assignment(workerId, taskId);
  return batch === undefined ? [assignment] : [layout.batch(workerId, batch), assignment];
}

/** A parent asks for the retry of one of its children under the same id. */
export interface ResumeRequest {
  readonly do: 'resume';
  /** The run to retry. */
  readonly run: number;
  readonly resumedBy: { readonly taskId: string; readonly redriven: number };
  /** The request lapses with the parent's assignment to this worker. A later attempt repeats it. */
  readonly holder?: AttemptHolder | undefined;
  /** Replaces a payload that has changed. */
  readonly payload?: unknown;
  /** Replaces a command that has changed. */
  readonly command?: Extract<Work, { readonly kind: 'command' }> | undefined;
}

/** A durable handler has returned `context.restart()`. Its worker writes this with the end of the attempt. */
export interface RestartRequest {
  readonly do: 'restart';
  /** The number of the task's manual retries. */
  readonly run: number;
  /** The number of its restarts, including this one. */
  readonly count: number;
  readonly payload: unknown;
  /** Replaces a large payload, which is then null. */
  readonly payloadBlob?: BlobReference;
}

/** A request to the primary about a task, stored in the znode `requests/<bucket>/<taskId>` until it is carried out. */
export type FamilyRequest = PrepareRequest | ResumeRequest | RestartRequest;

const stop = z.looseObject({ run: z.int(), finishedZxid: z.number() });

const znodeName = z.string().regex(/^(?!\.\.?$)[^/\p{C}]+$/u);

const request = z.discriminatedUnion('do', [
  z.object({
    do: z.literal('restart'),
    run: z.int(),
    count: z.int().min(1),
    payloadBlob: z.object({ id: z.string(), bytes: z.int(), sha256: z.string() }).optional(),
  }),
  z.object({ do: z.literal('prepare'), run: z.int(), stop: stop.optional() }),
  z.object({
    do: z.literal('resume'),
    run: z.int(),
    resumedBy: z.object({ taskId: z.string(), redriven: z.int() }),
    holder: z.object({ workerId: znodeName, batch: znodeName.optional() }).optional(),
    command: z.looseObject({ argv: z.array(z.string()).min(1) }).optional(),
  }),
]);

export function encodeFamilyRequest(value: FamilyRequest): Buffer {
  return Buffer.from(JSON.stringify(value));
}

/** Returns undefined for a request that this release cannot read. */
export function decodeFamilyRequest(data: Uint8Array | null): FamilyRequest | undefined {
  const raw = tryParseJson(data);
  return request.safeParse(raw).success ? (raw as FamilyRequest) : undefined;
}

/** A finished run to delete. A task that has been retried, or deleted and submitted again, no longer matches it. */
export interface DeletedRun {
  readonly taskId: TaskId;
  readonly run: number;
  readonly submittedAt: number;
}

/** An operator's request to delete members of families, stored below `requests/deletions` until it is carried out. */
export interface DeletionRequest {
  readonly runs: readonly DeletedRun[];
}

const deletion = z.object({
  runs: z.array(z.object({ taskId: z.string().refine(isTaskId), run: z.int(), submittedAt: z.number() })),
});

export function encodeDeletionRequest(value: DeletionRequest): Buffer {
  return Buffer.from(JSON.stringify(value));
}

/** Returns undefined for a request that this release cannot read. */
export function decodeDeletionRequest(data: Uint8Array | null): DeletionRequest | undefined {
  return deletion.safeParse(tryParseJson(data)).data as DeletionRequest | undefined;
}

/**
 * Returns the cancellation that a finished run passes on to its children. An accepted `cascade` stands whatever the outcome.
 *
 * @param request the cancellation request that the run has left, if any
 */
export function findStandingCancellation(
  status: TaskStatus,
  request: Cancellation | undefined,
): Cancellation | undefined {
  if (status.outcome === 'cancelled') return { ...status.cancellation, ...request };
  return request?.cascade === true ? request : undefined;
}

/** The last run of a task. */
interface LastRun {
  readonly run: number;
  readonly status: TaskStatus | undefined;
  /** The czxid of its status. */
  readonly finishedZxid: number | undefined;
  readonly cancelRequest?: Cancellation | undefined;
  /** From `decodePendingStop`. */
  readonly pendingStop: Stop | undefined;
}

/**
 * Decides which descendants must stop before a retry. A cancelled run can finish before its children, whose clean-ups
 * would undo the work of the next run. A fresh retry would run its new children beside the old ones. Any other retry
 * takes over the children that are still running.
 */
export function decideStop(
  { run, status, finishedZxid = 0, cancelRequest, pendingStop }: LastRun,
  options: { readonly fresh?: boolean | undefined } = {},
): Stop | undefined {
  if (status === undefined) return undefined;
  const standing = findStandingCancellation(status, cancelRequest);
  const isCancelled = standing !== undefined;
  if (!isCancelled && options.fresh !== true) return pendingStop;
  const { reason: _, ...cancellation } = standing ?? {};
  const fresh = options.fresh || pendingStop?.fresh;
  return { run, finishedZxid, ...(isCancelled && { cancellation }), ...(fresh && { fresh }) };
}

const retryWithStop = z.object({ retried: z.object({ stop }) });

/**
 * Returns the stop of a retry whose run has ended before it started, for example because it expired while the children of
 * the run before it were stopping. The next retry has to wait for them instead.
 *
 * @param data the task's record
 */
export function decodePendingStop(data: Uint8Array | null, status: TaskStatus | undefined): Stop | undefined {
  // A run that a restore has marked as lost may have started although it shows no attempts.
  if (status?.attempts !== 0 || status.outcome === 'lost') return undefined;
  return retryWithStop.safeParse(tryParseJson(data)).data?.retried.stop as Stop | undefined;
}
