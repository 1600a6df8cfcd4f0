import { CodedError } from '@reeve/base';
import { decodeSpec, encodeSpec, type TaskId } from '@reeve/tasks';
import * as z from 'zod';
import type { Schedule, ScheduledTask, TickRecord } from './schedule.ts';

/** The format version of both the schedule record and the tick record. */
export const SCHEDULE_RECORD_VERSION = 1;

export interface ScheduleRecordFacts {
  readonly code: 'schedule_unreadable';
  readonly record: 'schedule' | 'ticks';
  readonly issue: string;
}

/** A schedule's znode holds data that this release cannot read. */
export class ScheduleRecordError extends CodedError<ScheduleRecordFacts> {
  constructor(record: ScheduleRecordFacts['record'], issue: string) {
    super({ code: 'schedule_unreadable', record, issue }, `Cannot read the ${record} record of a schedule: ${issue}`);
  }
}

const count = z.int().min(0);
const taskId = z.string().transform((text) => text as TaskId);

const schedule = z.object({
  name: z.string(),
  cron: z.array(z.string()),
  everyMs: count,
  phaseMs: count,
  timeZone: z.string(),
  spreadMs: count,
  from: z.number().exactOptional(),
  except: z.array(z.string()).exactOptional(),
  until: z.number().exactOptional(),
  times: count.exactOptional(),
  overlap: z.enum(['skip', 'wait', 'replace', 'allow']),
  missed: z.enum(['latest', 'all']),
  lateMs: count.exactOptional(),
  pauseAfterFailures: count.exactOptional(),
  paused: z.object({ since: z.number(), reason: z.string().exactOptional() }).exactOptional(),
  afterPause: z.literal('missed').exactOptional(),
  source: z.string().exactOptional(),
  by: z.array(z.string()).exactOptional(),
  task: z.record(z.string(), z.unknown()).transform(decodeTask),
});

const outcome = z.object({
  at: z.number(),
  taskId: taskId.exactOptional(),
  skipped: z.enum(['overlap', 'too_late', 'paused']).exactOptional(),
  because: taskId.exactOptional(),
  missed: count,
});

const ticks = z.object({
  czxid: z.number(),
  rule: z.string(),
  cursor: z.number(),
  lastSubmitted: z.number().exactOptional(),
  next: z.number().exactOptional(),
  unfinished: z.array(taskId),
  recent: z.array(outcome),
  counts: z.object({ submitted: count, missed: count, overlap: count, tooLate: count, paused: count }),
  earlierRuns: count.exactOptional(),
  pausedAt: z.number().exactOptional(),
  merged: count.exactOptional(),
  failures: count.exactOptional(),
  manual: z.object({ runs: count, taskId }).exactOptional(),
});

/** Encodes a schedule canonically: equal schedules have equal bytes. */
export function encodeSchedule({ task, ...rest }: Schedule): Buffer {
  // The task uses the task codec, so that both formats gain fields together.
  const { submittedAt: _, ...own } = JSON.parse(encodeSpec({ ...task, submittedAt: 0, notBefore: 0 }).toString('utf8'));
  return encode(schedule, { ...rest, task: own });
}

/** @throws ScheduleRecordError */
export function decodeSchedule(data: Uint8Array | null): Schedule {
  return read(schedule, 'schedule', data);
}

export function encodeTicks(record: TickRecord): Buffer {
  return encode(ticks, record);
}

/** @throws ScheduleRecordError */
export function decodeTicks(data: Uint8Array | null): TickRecord {
  return read(ticks, 'ticks', data);
}

function decodeTask(raw: Readonly<Record<string, unknown>>): ScheduledTask {
  const bytes = Buffer.from(JSON.stringify({ ...raw, submittedAt: 0 }));
  const { submittedAt: _, notBefore: __, schedule: ___, ...task } = decodeSpec(bytes);
  return task;
}

/** Writes the fields in schema order. */
function encode({ shape }: { readonly shape: object }, record: object): Buffer {
  const fields = new Map(Object.entries(record));
  const inOrder = Object.keys(shape).map((name) => [name, fields.get(name)]);
  return Buffer.from(JSON.stringify({ v: SCHEDULE_RECORD_VERSION, ...Object.fromEntries(inOrder) }));
}

function read<T>(type: z.ZodType<T>, record: ScheduleRecordFacts['record'], data: Uint8Array | null): T {
  if (data === null) throw new ScheduleRecordError(record, 'the znode is empty');
  try {
    const raw = JSON.parse(Buffer.from(data).toString('utf8')) as { readonly v?: unknown };
    if (raw.v !== SCHEDULE_RECORD_VERSION)
      throw new ScheduleRecordError(
        record,
        `unsupported version ${JSON.stringify(raw.v)}; expected ${SCHEDULE_RECORD_VERSION}`,
      );
    return type.parse(raw);
  } catch (error) {
    if (error instanceof ScheduleRecordError) throw error;
    const [issue] = error instanceof z.ZodError ? error.issues : [];
    const text = issue === undefined ? String(error) : `${issue.path.join('.')}: ${issue.message}`;
    throw new ScheduleRecordError(record, text);
  }
}
