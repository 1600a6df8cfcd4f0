import { isRecord, tryParseJson } from '@reeve/base';
import * as z from 'zod';
import type { Stop } from '../families/family-request.ts';

/** Where a manual retry cuts the journal of a durable task. The numbers are those of its outcomes. */
export interface Cut {
  /** The first outcome that is reopened. */
  readonly at?: number;
  /** Failures from here on are reopened, as are those that the error names. 0 reopens all failed steps and children. */
  readonly failuresFrom: number;
  /** These calls are repeated with new keys, and so are those that follow the outcome `repeatFrom`. */
  readonly repeat?: readonly string[];
  readonly repeatFrom?: number;
  /** The other calls that follow `at` retain their outcomes. */
  readonly keep?: true;
  /** The undos that have begun are given up. */
  readonly force?: true;
}

/** The time and author of a manual retry. */
export interface Retried {
  readonly at: number;
  readonly by?: string;
  /** The run that the last `fresh` retry began. Nothing that an earlier run did is reused. */
  readonly freshRun?: number;
  /** The signals for which the runs before `freshRun` have waited. Links to those requests may still be around. */
  readonly askedBefore?: readonly string[];
  /** The cuts that a worker may not have applied yet, oldest first, each with the run that its retry began. */
  readonly cuts?: readonly (Cut & { readonly run: number })[];
  /** The flags of the retry that the descendants inherit when they resume. */
  readonly flags?: { readonly keep?: true; readonly force?: true; readonly fromRelease?: string };
  /** For a plain handler: the run from which the ids of its children derive. Default: the current run. */
  readonly childRun?: number;
  /** The latest run that has waited again for each of these signals. The ids of earlier runs can be used again. */
  readonly awaited?: readonly { readonly signal: string; readonly run: number }[];
  /** In a restored cluster, the zxid of the outcome that was retried. It shows whether that came from the backup. */
  readonly finishedZxid?: number;
  /** Only the migration reads it. For the task of a step: the last run that its workflow finished while this task had not succeeded. */
  readonly failedInRun?: number;
  /** The run of the workflow or durable parent for which this task was retried. */
  readonly resumedBy?: { readonly taskId: string; readonly redriven: number };
}

const cut = z.object({
  run: z.int(),
  at: z.int().exactOptional(),
  failuresFrom: z.number(),
  repeat: z.array(z.string()).exactOptional(),
  repeatFrom: z.int().exactOptional(),
  keep: z.literal(true).exactOptional(),
  force: z.literal(true).exactOptional(),
});

/** Stored in the same record as the spec, which itself is unchanged. */
const record = z.object({
  retried: z.object({
    at: z.number(),
    by: z.string().exactOptional(),
    freshRun: z.int().exactOptional(),
    askedBefore: z.array(z.string()).exactOptional(),
    cuts: z.array(cut).exactOptional(),
    flags: z
      .object({ keep: cut.shape.keep, force: cut.shape.force, fromRelease: z.string().exactOptional() })
      .exactOptional(),
    childRun: z.int().exactOptional(),
    awaited: z.array(z.object({ signal: z.string(), run: z.int() })).exactOptional(),
    finishedZxid: z.int().exactOptional(),
    failedInRun: z.int().exactOptional(),
    resumedBy: z.object({ taskId: z.string(), redriven: z.int() }).exactOptional(),
  }),
});

const call = z.object({ retried: z.object({ callId: z.string() }) });

const earlierRuns = z.object({ retried: z.object({ hadOpenUndo: z.literal(true).optional() }) });

/** Returns a task's last manual retry, if any. */
export function decodeRetried(data: Uint8Array | null): Retried | undefined {
  return record.safeParse(tryParseObject(data)).data?.retried;
}

/** The id of the call that wrote the manual retry. The primary writes none. */
export function decodeRetryCall(data: Uint8Array | null): string | undefined {
  return call.safeParse(tryParseObject(data)).data?.retried.callId;
}

/** What a manual retry keeps of the status that it deletes. */
export interface EarlierOutcomes {
  /** For a workflow: the last run ended with `undoFailed`, which still holds if the retry ends before it starts. */
  readonly hadOpenUndo?: true | undefined;
}

export function decodeEarlierOutcomes(data: Uint8Array | null): EarlierOutcomes {
  return earlierRuns.safeParse(tryParseObject(data)).data?.retried ?? {};
}

/** Stored with a manual retry, but not shown to users. */
interface RetryNotes extends EarlierOutcomes {
  readonly callId?: string | undefined;
  readonly stop?: Stop | undefined;
}

/** Replaces the manual retry in an encoded task record. An unreadable record is returned unchanged. */
export function withRetried(data: Buffer | null, retried: Retried | undefined, notes: RetryNotes = {}): Buffer | null {
  const raw = tryParseObject(data);
  if (raw === undefined) return data;
  const { retried: _, ...rest } = raw;
  return Buffer.from(JSON.stringify({ ...rest, ...(retried && { retried: { ...retried, ...notes } }) }));
}

/** Removes the pin from an encoded task record, for a run that keeps no work of that release. */
export function withoutPin(data: Buffer | null): Buffer | null {
  const { pinnedTo, ...rest } = tryParseObject(data) ?? {};
  return pinnedTo === undefined ? data : Buffer.from(JSON.stringify(rest));
}

function tryParseObject(data: Uint8Array | null): Record<string, unknown> | undefined {
  const raw = tryParseJson(data);
  return isRecord(raw) ? raw : undefined;
}
