import { tryParseJson } from '@reeve/base';
import * as z from 'zod';
import type { Cancellation, TaskStatus } from '../records/task.ts';

/** Which unfinished descendants of a finished run have to stop before the task runs again. */
export interface Stop {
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

/** A workflow asks for the retry of one of its tasks under the same id. */
export interface ResumeRequest {
  readonly do: 'resume';
  /** The run to retry. */
  readonly run: number;
  readonly resumedBy: { readonly taskId: string; readonly redriven: number };
  /** Replaces the payload of a nested workflow whose input has changed. */
  readonly payload?: unknown;
}

/** A request to the primary about a task, stored in the znode `requests/<bucket>/<taskId>` until it is carried out. */
export type FamilyRequest = PrepareRequest | ResumeRequest;

const request = z.discriminatedUnion('do', [
  z.object({ do: z.literal('prepare'), run: z.int(), stop: z.object({ finishedZxid: z.number() }).optional() }),
  z.object({ do: z.literal('resume'), run: z.int(), resumedBy: z.object({ taskId: z.string(), redriven: z.int() }) }),
]);

export function encodeFamilyRequest(value: FamilyRequest): Buffer {
  return Buffer.from(JSON.stringify(value));
}

/** Returns undefined for a request that this release cannot read. */
export function decodeFamilyRequest(data: Uint8Array | null): FamilyRequest | undefined {
  const raw = tryParseJson(data);
  return request.safeParse(raw).success ? (raw as FamilyRequest) : undefined;
}

/**
 * A cancelled run can finish before its children, whose clean-ups would undo the work of the next run. A fresh retry would
 * run its new children beside the old ones. Any other retry takes over the children that are still running.
 */
export function decideStop(
  { outcome, cancellation = {} }: TaskStatus,
  { finishedZxid, fresh }: { readonly finishedZxid: number; readonly fresh?: boolean | undefined },
): Stop | undefined {
  if (outcome !== 'cancelled' && fresh !== true) return undefined;
  return { finishedZxid, ...(outcome === 'cancelled' && { cancellation }), ...(fresh && { fresh }) };
}
