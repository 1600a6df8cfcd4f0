import type { TaskId } from '@reeve/tasks';
import { findTickBefore, hasSameTiming, type NextTick, ruleText, spreadDelay } from './rule.ts';
import { COPIED_CZXID, type Schedule, type TickCounts, type TickOutcome, type TickRecord } from './schedule.ts';

/** Maximum number of tasks that catching up submits. Older ticks count as missed. */
const CATCH_UP_MAX = 1_000;
/** Maximum number of ticks in one plan. A long outage takes several plans, so that other schedules are not starved. */
export const TICKS_PER_PLAN = 10_000;
const RECENT_MAX = 10;
/** A cursor that is further in the future than this was set by a wrong clock. */
export const AHEAD_MAX_MS = 3_600_000;

/** A tick to submit as a task. */
export interface PlannedTick {
  readonly at: number;
  /** The start of the period that the task covers; see `findPeriodStart`. */
  readonly previousAt?: number;
  /** The number of missed ticks that are merged into this one. */
  readonly missed: number;
}

/** The decision about the due ticks of a schedule. */
export interface TickPlan {
  readonly record: TickRecord;
  readonly made: readonly PlannedTick[];
  /** The ticks stay due until this task has finished. */
  readonly waitsFor?: TaskId;
  readonly clock: 'right' | 'went_back';
}

export interface TickPlanInput {
  readonly schedule: Schedule;
  readonly record: TickRecord;
  readonly next: NextTick;
  readonly now: number;
  /** Maximum number of tasks in this plan. The rest follow in the next one. */
  readonly tasksMax: number;
  /** The task that holds the schedule's unique key, which blocks new tasks. */
  readonly taken?: TakenKey | undefined;
}

/** The holder of a unique key. A finished task holds it only for a limited time. */
export interface TakenKey {
  readonly taskId: TaskId;
  readonly task: 'unfinished' | 'finished';
}

/** The initial progress of a schedule that was created, or whose rule changed, at the coordinator time `at`. */
export function initialProgress(
  schedule: Schedule,
  { czxid, at, before }: { readonly czxid: number; readonly at: number; readonly before?: TickRecord | undefined },
): TickRecord {
  const counts = { submitted: 0, missed: 0, overlap: 0, tooLate: 0, paused: 0 };
  const rule = ruleText(schedule);
  if (before?.czxid !== czxid) return { unfinished: [], recent: [], counts, cursor: at, czxid, rule };
  const earlier = hasSameTiming(before.rule, schedule) ? {} : { earlierRuns: before.counts.submitted };
  // The cursor never moves back, or ticks would be submitted twice.
  return { ...before, ...earlier, rule, cursor: Math.max(before.cursor, at) };
}

/** Returns how many more tasks `times` allows. */
export function countRunsLeft(
  { times = Number.POSITIVE_INFINITY }: Schedule,
  { counts, earlierRuns = 0 }: TickRecord,
): number {
  return Math.max(0, times - (counts.submitted - earlierRuns));
}

/**
 * Returns a schedule's progress. It restarts at the last change if that altered the rule or extended an ended schedule.
 */
export function currentProgress(
  schedule: Schedule,
  definition: { readonly czxid: number; readonly at: number; readonly before?: TickRecord | undefined },
): TickRecord {
  const { czxid, at } = definition;
  const before = findOwnProgress(definition.before, czxid);
  const isOver = before?.next === undefined && before?.pausedAt === undefined;
  const isCurrent = before?.rule === ruleText(schedule) && !isOver;
  return isCurrent ? before : initialProgress(schedule, { czxid, at, before });
}

/** Returns the record, unless it is that of an earlier schedule with the same name. */
export function findOwnProgress(record: TickRecord | undefined, czxid: number): TickRecord | undefined {
  if (record?.czxid === COPIED_CZXID) return { ...record, czxid };
  return record?.czxid === czxid ? record : undefined;
}

/**
 * Decides for each due tick whether it is submitted, merged into a later one, skipped, or kept until a task finishes.
 * Each tick is counted once. `record.unfinished` must hold only unfinished tasks.
 */
export function planTicks(input: TickPlanInput): TickPlan {
  const { schedule, next, now } = input;
  const meant = now - spreadDelay(schedule);
  const wentBack = input.record.cursor - meant > AHEAD_MAX_MS + spreadDelay(schedule);
  const record = wentBack ? { ...input.record, cursor: meant } : input.record;
  const clock = wentBack ? ('went_back' as const) : ('right' as const);
  if (schedule.paused !== undefined) {
    const pausedAt = record.pausedAt ?? Math.min(schedule.paused.since, now);
    return { record: withoutNext({ ...record, pausedAt }), made: [], clock };
  }
  const ticks = dueTicks(next, record.cursor, meant);
  const turn = decide({ ...input, record, now: meant }, ticks);
  return { ...turn, record: withNext(turn.record, schedule, next), clock };
}

/** The tasks that the newest one replaces, with the overlap policy `replace`. */
export function tasksToReplace({ overlap }: Schedule, { unfinished }: TickRecord): readonly TaskId[] {
  return overlap === 'replace' ? unfinished.slice(0, -1) : [];
}

type Decided = Omit<TickPlan, 'clock'>;

function decide({ schedule, record: found, now, tasksMax, taken }: TickPlanInput, ticks: readonly number[]): Decided {
  if (found.pausedAt !== undefined && schedule.afterPause === undefined) return endPause(found, ticks);
  const { pausedAt: _, ...record } = found;
  const inTime = schedule.lateMs === undefined ? ticks : ticks.filter((at) => now - at <= (schedule.lateMs as number));
  const late = ticks.slice(0, ticks.length - inTime.length);
  const current = late.length === 0 ? record : skip(record, late, { skipped: 'too_late' });
  const room = countRunsLeft(schedule, record);
  if (inTime.length === 0 || room <= 0) return { record: current, made: [] };
  const blocker = findBlocker(schedule, record, taken);
  if (blocker?.ticks === 'wait') return { record: current, made: [], waitsFor: blocker.taskId };
  if (blocker?.ticks === 'skip') {
    return { record: skip(current, inTime, { skipped: 'overlap', because: blocker.taskId }), made: [] };
  }
  // More ticks may be due, and only the newest are submitted.
  if (ticks.length >= TICKS_PER_PLAN)
    return { record: merge(current, inTime.slice(0, -ticksKept(schedule))), made: [] };
  return { record: current, made: choose({ schedule, record }, inTime, Math.min(room, tasksMax)) };
}

/** Finds the task that blocks the ticks, and whether they are skipped or wait for it. */
function findBlocker(
  { overlap }: Schedule,
  { unfinished }: TickRecord,
  taken: TakenKey | undefined,
): { readonly taskId: TaskId; readonly ticks: 'skip' | 'wait' } | undefined {
  const [own] = unfinished;
  if (own !== undefined && (overlap === 'skip' || overlap === 'wait')) return { taskId: own, ticks: overlap };
  if (taken === undefined) return undefined;
  const { taskId, task } = taken;
  // A replaced task holds the key until it has actually finished.
  const isAwaited = overlap === 'wait' || (overlap === 'replace' && unfinished.includes(taskId));
  return { taskId, ticks: isAwaited && task === 'unfinished' ? 'wait' : 'skip' };
}

function ticksKept({ missed }: Schedule): number {
  return missed === 'latest' ? 1 : CATCH_UP_MAX;
}

function merge(record: TickRecord, ticks: readonly number[]): TickRecord {
  const merged = (record.merged ?? 0) + ticks.length;
  const counts = add(record.counts, { missed: ticks.length });
  return { ...record, cursor: ticks.at(-1) ?? record.cursor, counts, merged };
}

/** Chooses the ticks to submit. Earlier ticks are merged into the first. */
function choose(
  { schedule, record }: Pick<TickPlanInput, 'schedule' | 'record'>,
  ticks: readonly number[],
  room: number,
): readonly PlannedTick[] {
  const isOneByOne = schedule.overlap !== 'allow';
  const kept = ticks.slice(-ticksKept(schedule));
  const dropped = ticks.length - kept.length;
  const made = kept.slice(0, Math.min(room, isOneByOne ? 1 : kept.length));
  return made.map((at, index) => {
    const previousAt = made[index - 1] ?? findPeriodStart(schedule, record, ticks[0] as number);
    return { at, missed: index === 0 ? dropped : 0, ...(previousAt !== undefined && { previousAt }) };
  });
}

/**
 * Returns the time of the last tick that got a task, so that the periods of consecutive tasks leave no gap where ticks
 * were merged or skipped. The first task starts at the rule's previous tick.
 */
export function findPeriodStart(schedule: Schedule, record: TickRecord | undefined, at: number): number | undefined {
  const last = record?.lastSubmitted ?? record?.recent.find(({ taskId }) => taskId !== undefined)?.at;
  // A wrong clock may have submitted a later tick.
  return last !== undefined && last < at ? last : findTickBefore(schedule, at);
}

/** Updates the progress with the submitted ticks. */
export function afterSubmitting(
  { merged: _, ...record }: TickRecord,
  made: readonly (PlannedTick & { readonly taskId: TaskId })[],
): TickRecord {
  const last = made.at(-1);
  if (last === undefined) return record;
  const missed = made.reduce((sum, tick) => sum + tick.missed, 0);
  const outcomes = made.map(({ at, taskId, missed: others }): TickOutcome => ({ at, taskId, missed: others }));
  return {
    ...record,
    cursor: last.at,
    lastSubmitted: last.at,
    unfinished: [...record.unfinished, ...made.map(({ taskId }) => taskId)],
    recent: [...outcomes.reverse(), ...record.recent].slice(0, RECENT_MAX),
    counts: add(record.counts, { submitted: made.length, missed }),
  };
}

function endPause(record: TickRecord, ticks: readonly number[]): Decided {
  const { pausedAt, ...rest } = record;
  // The pause is not over until a plan has seen all of its ticks.
  const isOver = ticks.length < TICKS_PER_PLAN;
  const counted = ticks.length === 0 ? rest : skip(rest, ticks, { skipped: 'paused' });
  return { record: isOver || pausedAt === undefined ? counted : { ...counted, pausedAt }, made: [] };
}

function skip(
  record: TickRecord,
  ticks: readonly number[],
  why: Required<Pick<TickOutcome, 'skipped'>> & Pick<TickOutcome, 'because'>,
): TickRecord {
  const at = ticks.at(-1) as number;
  const [newest] = record.recent;
  const isSame = newest?.skipped === why.skipped && newest.because === why.because;
  const missed = ticks.length - 1 + (isSame ? newest.missed + 1 : 0);
  const others = isSame ? record.recent.slice(1) : record.recent;
  const field = why.skipped === 'too_late' ? 'tooLate' : why.skipped;
  return {
    ...record,
    cursor: at,
    recent: [{ at, missed, ...why }, ...others].slice(0, RECENT_MAX),
    counts: add(record.counts, { [field]: ticks.length }),
  };
}

function add(counts: TickCounts, more: Partial<TickCounts>): TickCounts {
  const sum: { -readonly [K in keyof TickCounts]: number } = { ...counts };
  for (const key of Object.keys(more) as (keyof TickCounts)[]) sum[key] += more[key] ?? 0;
  return sum;
}

function dueTicks(next: NextTick, cursor: number, now: number): readonly number[] {
  const ticks: number[] = [];
  for (let tick = next(cursor); tick !== undefined && tick <= now; tick = next(tick)) {
    ticks.push(tick);
    if (ticks.length >= TICKS_PER_PLAN) break;
  }
  return ticks;
}

function withoutNext({ next: _, ...record }: TickRecord): TickRecord {
  return record;
}

/** Stores the next tick, so that a new primary computes nothing for schedules that are not due. */
export function withNext(record: TickRecord, schedule: Schedule, next: NextTick): TickRecord {
  const tick = countRunsLeft(schedule, record) === 0 ? undefined : next(record.cursor);
  return { ...withoutNext(record), ...(tick !== undefined && { next: tick }) };
}
