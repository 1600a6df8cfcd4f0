import { messageOf } from '@reeve/base';
import type { Schedule, ScheduledTask } from '@reeve/schedules';
import { ReeveError } from '../reeve-error.ts';
import { buildSpec, type CommandRequest, type HandlerRequest } from '../submit/task-request.ts';

/** What only a task can say that is submitted once. */
type OfOneTask = 'id' | 'delayMs' | 'retryOf' | 'trace';

/** What each task of a schedule runs, and how; when is said by the schedule. */
export type ScheduledTaskRequest = Omit<HandlerRequest, OfOneTask> | Omit<CommandRequest, OfOneTask>;

/** A schedule as a program describes it: `cron` or `everyMs`, and a task. */
export interface ScheduleRequest {
  /** One cron expression of five fields (six with seconds first), or several that are joined. */
  readonly cron?: string | readonly string[];
  /** The distance of ticks, milliseconds: one second to one day, counted from the epoch. */
  readonly everyMs?: number;
  /** Shifts the ticks of `everyMs`. */
  readonly phaseMs?: number;
  /** Whose clocks `cron` means, such as `Europe/Berlin`; `UTC` unless given. */
  readonly timeZone?: string;
  /** Starts tasks later by a part of this time, always the same for one schedule; at most one day. */
  readonly spreadMs?: number;
  /** No tick before this moment. A text without a distance from UTC is what clocks in `timeZone` show. */
  readonly from?: Date | number | string;
  /** No tick at this moment or later. */
  readonly until?: Date | number | string;
  /** Days without ticks, such as `2026-12-25`, by the calendar of `timeZone`; at most 366. */
  readonly except?: string | readonly string[];
  /** How many ticks are submitted at most. */
  readonly times?: number;
  /** At a tick while a task of the schedule is unfinished: `skip` unless given. */
  readonly overlap?: Schedule['overlap'];
  /** When several ticks are due at once: one task for the newest (`latest`, unless given), or `all`. */
  readonly missed?: Schedule['missed'];
  /** Leaves out ticks that are late by more than this. */
  readonly lateMs?: number;
  /** Pauses it after so many tasks in a row that failed. */
  readonly pauseAfterFailures?: number;
  readonly task: ScheduledTaskRequest;
}

const DAY_MS = 86_400_000;
const EVERY_MIN_MS = 1_000;
const EXPRESSIONS_MAX = 20;
const EXCEPT_MAX = 366;
const FAILURES_MAX = 1_000;
const NAME = /^[A-Za-z0-9._-]{1,128}$/;
const EVERY = /^@every\s+((?:\d+(?:ms|[smhd]))+)$/i;
const UNITS = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000, d: DAY_MS } as const;

/** The schedule that is asked for, every default filled in. Throws `invalid_schedule` when something is not legal. */
export async function scheduleOf(name: string, request: ScheduleRequest): Promise<Schedule> {
  if (!NAME.test(name)) throw invalid(`"${name}" is not a name`, 'Use letters, digits, ".", "_" and "-", at most 128.');
  const { times, lateMs, pauseAfterFailures, overlap = 'skip', missed = 'latest' } = request;
  const library = await import('@reeve/schedules');
  const timeZone = library.zoneName(request.timeZone ?? 'UTC');
  const momentIn = (moment: Date | number | string) =>
    checked(() => library.parseTime(moment, library.timeZone(timeZone)));
  if (missed === 'all' && overlap !== 'wait' && overlap !== 'allow') {
    throw invalid(
      `no tick can be made up for while ticks are left out (overlap ${overlap})`,
      'Take overlap "wait" or "allow" with missed "all".',
    );
  }
  const schedule: Schedule = {
    name,
    ...timesOf(request),
    timeZone,
    spreadMs: within(request.spreadMs ?? 0, { name: 'spreadMs', min: 0, max: DAY_MS }),
    ...(request.from !== undefined && { from: momentIn(request.from) }),
    ...(request.until !== undefined && { until: momentIn(request.until) }),
    ...exceptOf(request),
    ...(times !== undefined && { times: within(times, { name: 'times', min: 1, max: Number.MAX_SAFE_INTEGER }) }),
    ...(lateMs !== undefined && { lateMs: within(lateMs, { name: 'lateMs', min: 0, max: Number.MAX_SAFE_INTEGER }) }),
    ...(pauseAfterFailures !== undefined && {
      pauseAfterFailures: within(pauseAfterFailures, { name: 'pauseAfterFailures', min: 1, max: FAILURES_MAX }),
    }),
    overlap,
    missed,
    task: taskOf(request.task),
  };
  if (schedule.from !== undefined && schedule.until !== undefined && schedule.until <= schedule.from) {
    throw invalid('its end is not after its beginning', 'Say a later "until", or an earlier "from".');
  }
  checked(() => library.compileRule(schedule));
  return schedule;
}

/** What the calendar refuses is the caller's mistake. */
export function checked<T>(work: () => T): T {
  try {
    return work();
  } catch (cause) {
    throw new ReeveError({ code: 'invalid_schedule' }, messageOf(cause), { cause });
  }
}

function exceptOf({ except = [] }: ScheduleRequest): Pick<Schedule, 'except'> {
  const days = [...new Set(typeof except === 'string' ? [except] : except)].toSorted();
  if (days.length > EXCEPT_MAX) throw invalid(`it leaves out ${days.length} days, at most ${EXCEPT_MAX}`);
  const wrong = days.find((day) => !isDay(day));
  if (wrong !== undefined) throw invalid(`${JSON.stringify(wrong)} is no day to leave out`, 'Write 2026-12-25.');
  return days.length === 0 ? {} : { except: days };
}

/** There is a 30 February for `Date`, in March. */
function isDay(text: string): boolean {
  const day = /^\d{4}-\d\d-\d\d$/.test(text) ? new Date(`${text}T00:00Z`) : undefined;
  return day !== undefined && !Number.isNaN(day.getTime()) && day.toISOString().startsWith(text);
}

function timesOf({ cron = [], everyMs, phaseMs = 0 }: ScheduleRequest): Pick<Schedule, 'cron' | 'everyMs' | 'phaseMs'> {
  const texts = typeof cron === 'string' ? [cron] : cron;
  const [, every] = (texts.length === 1 && EVERY.exec(texts[0]?.trim() ?? '')) || [];
  const distance = every === undefined ? everyMs : msOf(every);
  const isInterval = distance !== undefined;
  if (isInterval === (every === undefined && texts.length > 0)) {
    throw invalid('it is to say when it is due: by cron, or by everyMs', 'Give one of the two.');
  }
  if (!isInterval) {
    if (texts.length > EXPRESSIONS_MAX) throw invalid(`it has ${texts.length} expressions, at most ${EXPRESSIONS_MAX}`);
    return { cron: texts.map((text) => text.trim()), everyMs: 0, phaseMs: 0 };
  }
  if (distance > DAY_MS) throw invalid('an interval is at most one day', 'Use a cron expression for rarer ticks.');
  return {
    cron: [],
    everyMs: within(distance, { name: 'everyMs', min: EVERY_MIN_MS, max: DAY_MS }),
    phaseMs: within(phaseMs, { name: 'phaseMs', min: 0, max: DAY_MS }),
  };
}

function msOf(duration: string): number {
  let sum = 0;
  for (const [, count, unit] of duration.toLowerCase().matchAll(/(\d+)(ms|[smhd])/g)) {
    sum += Number(count) * UNITS[unit as keyof typeof UNITS];
  }
  return sum;
}

function taskOf(request: ScheduledTaskRequest): ScheduledTask {
  const { submittedAt: _, notBefore: __, schedule: ___, ...task } = buildSpec(request, 0);
  return task;
}

function within(value: number, bounds: { readonly name: string; readonly min: number; readonly max: number }): number {
  const { name, min, max } = bounds;
  if (Number.isInteger(value) && value >= min && value <= max) return value;
  throw invalid(`${name} is ${value}, but must be a whole number between ${min} and ${max}`);
}

function invalid(message: string, advice?: string): ReeveError {
  return new ReeveError({ code: 'invalid_schedule', ...(advice === undefined ? {} : { advice }) }, message);
}
