import { tryParseJson } from '@reeve/base';
import * as z from 'zod';
import type { HandlerFailures } from '../lifecycle/handler-failures.ts';
import type { PinCount } from '../placement/pins.ts';
import type { RetryRecord, TaskSpec } from './task.ts';

/** Each task is counted under one of these: its phase while it waits, and otherwise its state. */
export const COUNTED_STATES = [
  'ready',
  'delayed',
  'retrying',
  'sleeping',
  'running',
  'succeeded',
  'failed',
  'cancelled',
  'lost',
  'expired',
] as const;

export type CountedState = (typeof COUNTED_STATES)[number];

/** Numbers of tasks. States without tasks are left out. */
export type StateTally = Partial<Record<CountedState, number>>;

/** The counts of each queue that has tasks. */
export type QueueTallies = Map<string, StateTally>;

/** Stands for the queue of a task whose spec is unreadable. */
export const UNKNOWN_QUEUE = '';

/** The tasks of one queue that wait for code with their branch of one `changed()` call. */
export interface MissingChangeCount {
  readonly queue: string;
  readonly change: string;
  readonly tasks: number;
}

/** A worker without a task's `changed()` call hands the task back after about two seconds. One that keeps it this long has the call. */
export const HAND_BACK_MS_MAX = 10_000;

/** The primary's task counts, stored in the znode `counts`. */
export interface CountsRecord {
  /** The term that wrote it. */
  readonly epoch: number;
  /** It reflects every write up to this one. */
  readonly zxid: number;
  /** Absent if they are too many to store. */
  readonly queues?: QueueTallies | undefined;
  /** The unfinished pinned tasks. Absent if they are too many to store. */
  readonly pins?: readonly PinCount[] | undefined;
  /** The largest groups of tasks that were handed back. Beside `pins`, it is absent only if there are none. */
  readonly missingChanges?: readonly MissingChangeCount[] | undefined;
  /** The handlers with recent failures. Unlike the counts, the next primary continues from them. */
  readonly failures?: readonly HandlerFailures[] | undefined;
}

/** How a task is counted. With `until`, it becomes `ready` at that time. */
export interface CountedAs {
  readonly state: CountedState;
  readonly until?: number;
}

const COUNTS_BYTES_MAX = 512 * 1024;
/** The name of a change may include a loop index, and these groups must not crowd out the pins. */
const MISSING_CHANGES_MAX = 100;

/** Returns the phase of a waiting task, as the filter `phase` defines it. */
export function classifyWaiting(
  { spec, retry }: { readonly spec?: TaskSpec | undefined; readonly retry?: RetryRecord | undefined },
  now: number,
): CountedAs {
  const isSuspended = retry?.suspended !== undefined;
  if (retry !== undefined && !isSuspended && retry.attempts > (retry.resumptions ?? 0)) return { state: 'retrying' };
  const until = (retry ?? spec)?.notBefore ?? 0;
  return until <= now ? { state: 'ready' } : { state: isSuspended ? 'sleeping' : 'delayed', until };
}

export function addToTallies(
  tallies: QueueTallies,
  { queue, state }: { readonly queue: string; readonly state: CountedState },
  tasks: number,
): void {
  const tally = tallies.get(queue) ?? {};
  tally[state] = (tally[state] ?? 0) + tasks;
  tallies.set(queue, tally);
}

/** Leaves out the queues, and then the pins, until the record fits. */
export function encodeCounts({ queues, pins, missingChanges: all = [], ...position }: CountsRecord): Buffer {
  const missingChanges =
    all.length === 0 ? undefined : all.toSorted((a, b) => b.tasks - a.tasks).slice(0, MISSING_CHANGES_MAX);
  const data = Buffer.from(JSON.stringify({ v: 1, ...position, queues: queues && [...queues], pins, missingChanges }));
  return data.length <= COUNTS_BYTES_MAX
    ? data
    : encodeCounts({ ...position, ...(queues && { pins, missingChanges }) });
}

/** Returns undefined for an unreadable record, which the primary's next write replaces. */
export function decodeCounts(data: Buffer | null): CountsRecord | undefined {
  const queues = z.array(z.tuple([z.string(), z.record(z.string(), z.int())])).transform((all) => new Map(all));
  const pin = z.object({ release: z.string(), queue: z.string(), handler: z.string().optional(), tasks: z.int() });
  const number = z.number();
  const failures = z.object({
    ...{ handler: z.string(), error: z.string(), succeeded: number, failed: number, retried: number, tasks: number },
    ...{ firstAt: number, lastAt: number, streak: number, streakSince: number },
    ...{ retryAt: number.optional(), lostAt: number.optional() },
  });
  const record = z.object({
    v: z.literal(1),
    epoch: z.int(),
    zxid: z.number(),
    queues: queues.optional(),
    pins: z.array(pin).optional(),
    failures: z.array(failures).optional(),
    missingChanges: z.array(z.object({ queue: z.string(), change: z.string(), tasks: z.int() })).optional(),
  });
  return record.safeParse(tryParseJson(data)).data;
}
