import { hash32 } from '@reeve/base';
import { newTaskId, scheduleLimitKey, TASK_ID_RANDOM_BYTES, type TaskId, type TaskSpec } from '@reeve/tasks';
import type { Schedule } from './schedule.ts';
import type { PlannedTick } from './tick-plan.ts';

const WORD_BYTES = 4;
const SEED_STEP = 0x9e3779b9;

/** The scheduled run that a task belongs to. */
export type ScheduleTick = NonNullable<TaskSpec['schedule']>;

interface TickIdentity {
  readonly name: string;
  readonly czxid: number;
  readonly at: number;
}

/**
 * The task id of a tick. It is deterministic, so a tick creates one task even if several masters try. It includes the
 * czxid, so a schedule that is deleted and recreated fires again.
 */
export function tickTaskId({ name, czxid, at }: TickIdentity): TaskId {
  return newTaskId(at, hashBytes(`${name} ${czxid} ${at}`, TASK_ID_RANDOM_BYTES));
}

/** The other id that a stored task of a backfilled tick may have. It depends on the backfilled range. */
export function rangeBackfillTaskId(
  { name, czxid, at }: TickIdentity,
  { from, until, index }: { readonly from: number; readonly until: number; readonly index: number },
): TaskId {
  return newTaskId(until + index, hashBytes(`${name} ${czxid} ${at} ${from} ${until}`, TASK_ID_RANDOM_BYTES));
}

/** The task id of the nth backfill of a tick. It does not depend on the range, so overlapping backfills find each other. */
export function backfillTaskId({ name, czxid, at }: TickIdentity, nth: number): TaskId {
  return newTaskId(at, hashBytes(`${name} ${czxid} ${at} backfill ${nth}`, TASK_ID_RANDOM_BYTES));
}

export function buildTickSpec(schedule: Schedule, tick: ScheduleTick, now: number): TaskSpec {
  const keys = [
    ...(schedule.task.keys ?? []),
    ...(schedule.overlap === 'allow' ? [] : [scheduleLimitKey(schedule.name)]),
  ];
  const { keys: _, ...task } = schedule.task;
  const waitMs = tick.reason === 'tick' ? (task.unique?.debounceMs ?? 0) : 0;
  const notBefore = waitMs === 0 ? 0 : now + waitMs;
  return { ...task, notBefore, submittedAt: now, ...(keys.length > 0 && { keys }), schedule: tick };
}

/**
 * Builds the spec of a task in one of several parallel lanes. Each lane runs serially, and lane 0 also waits for the
 * schedule's regular tasks.
 */
export function buildLaneSpec(
  schedule: Schedule,
  lane: number,
  { tick, now }: { tick: ScheduleTick; now: number },
): TaskSpec {
  const spec = buildTickSpec({ ...schedule, overlap: 'allow' }, tick, now);
  const key = scheduleLimitKey(lane === 0 ? schedule.name : `${schedule.name}/${lane}`);
  return { ...spec, keys: [...(spec.keys ?? []), key] };
}

export function toScheduleTick(schedule: Schedule, tick: PlannedTick, now: number): ScheduleTick {
  return { name: schedule.name, ...tick, lateMs: Math.max(0, now - tick.at), reason: 'tick' };
}

/** Derives `count` deterministic bytes from a string. */
function hashBytes(text: string, count: number): Uint8Array {
  const bytes = new Uint8Array(Math.ceil(count / WORD_BYTES) * WORD_BYTES);
  const view = new DataView(bytes.buffer);
  for (let at = 0; at < bytes.length; at += WORD_BYTES) view.setUint32(at, hash32(text, Math.imul(at + 1, SEED_STEP)));
  return bytes.subarray(0, count);
}
