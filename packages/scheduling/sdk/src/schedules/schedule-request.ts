import { messageOf, parseDurationMs } from '@reeve/base';
import type { Schedule, ScheduledTask } from '@reeve/schedules';
import type { SubmitOnlyOption } from '../options/submit-options.ts';
import { ReeveError } from '../reeve-error.ts';
import { buildSpec, type CommandRequest, type HandlerRequest } from '../submit/task-request.ts';
import { withCheckedWorkflow } from '../workflows/workflow-request.ts';

/** The task that a schedule submits at each tick. */
export type ScheduledTaskRequest = Omit<HandlerRequest, SubmitOnlyOption> | Omit<CommandRequest, SubmitOnlyOption>;

/** The definition of a schedule: `cron` or `everyMs`, and a task. */
export interface ScheduleRequest {
  /** One or more cron expressions, with five fields or with six (seconds first). */
  readonly cron?: string | readonly string[];
  /** An interval in milliseconds, from one second to one day, aligned to the epoch. */
  readonly everyMs?: number;
  /** Offsets the ticks of `everyMs`. */
  readonly phaseMs?: number;
  /** The IANA time zone of `cron`, such as `Europe/Berlin`. Default: `UTC`. */
  readonly timeZone?: string;
  /** Maximum start delay, up to one day, to spread load. The actual delay is constant for a schedule name. */
  readonly spreadMs?: number;
  /** The start, inclusive. A string without a UTC offset is in `timeZone`. A number is milliseconds since the epoch. */
  readonly from?: Date | number | string;
  /** The end, exclusive. */
  readonly until?: Date | number | string;
  /** Up to 366 dates to skip, such as `2026-12-25`, in `timeZone`. */
  readonly except?: string | readonly string[];
  /** Maximum number of runs. */
  readonly times?: number;
  /** What happens at a tick while an earlier task is unfinished. Default: `skip`. */
  readonly overlap?: Schedule['overlap'];
  /** What to submit when several ticks are due at once: one task for the `latest` (default), or `all`. */
  readonly missed?: Schedule['missed'];
  /** Skips ticks that are more than this many milliseconds late. */
  readonly lateMs?: number;
  /** Pauses the schedule after this many consecutive failed tasks. */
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

/** Validates a request and fills in the defaults. @throws ReeveError `invalid_schedule` */
export async function buildSchedule(name: string, request: ScheduleRequest): Promise<Schedule> {
  if (!NAME.test(name))
    throw invalid(
      `Invalid schedule name ${JSON.stringify(name.slice(0, 200))}.`,
      'Use 1 to 128 letters, digits, ".", "_" and "-".',
    );
  const { times, lateMs, pauseAfterFailures, overlap = 'skip', missed = 'latest' } = request;
  const library = await import('@reeve/schedules');
  const timeZone = library.zoneName(request.timeZone ?? 'UTC');
  const parseBound = (moment: Date | number | string) =>
    asInvalidSchedule(() => library.parseTime(moment, library.timeZone(timeZone)));
  if (missed === 'all' && overlap !== 'wait' && overlap !== 'allow') {
    throw invalid(
      `missed "all" cannot be combined with overlap "${overlap}", which would drop the missed runs.`,
      'Use overlap "wait" or "allow".',
    );
  }
  const schedule: Schedule = {
    name,
    ...parseRule(request),
    timeZone,
    spreadMs: within(request.spreadMs ?? 0, { name: 'spreadMs', min: 0, max: DAY_MS }),
    ...(request.from !== undefined && { from: parseBound(request.from) }),
    ...(request.until !== undefined && { until: parseBound(request.until) }),
    ...parseExcept(request),
    ...(times !== undefined && { times: within(times, { name: 'times', min: 1, max: Number.MAX_SAFE_INTEGER }) }),
    ...(lateMs !== undefined && { lateMs: within(lateMs, { name: 'lateMs', min: 0, max: Number.MAX_SAFE_INTEGER }) }),
    ...(pauseAfterFailures !== undefined && {
      pauseAfterFailures: within(pauseAfterFailures, { name: 'pauseAfterFailures', min: 1, max: FAILURES_MAX }),
    }),
    overlap,
    missed,
    task: buildScheduledTask(await withCheckedWorkflow(request.task)),
  };
  if (schedule.from !== undefined && schedule.until !== undefined && schedule.until <= schedule.from) {
    throw invalid('"until" must be after "from".');
  }
  asInvalidSchedule(() => library.compileRule(schedule));
  return schedule;
}

/** Reports a calendar error as `invalid_schedule`. */
export function asInvalidSchedule<T>(work: () => T): T {
  try {
    return work();
  } catch (cause) {
    throw new ReeveError({ code: 'invalid_schedule' }, messageOf(cause), { cause });
  }
}

function parseExcept({ except = [] }: ScheduleRequest): Pick<Schedule, 'except'> {
  const days = [...new Set(typeof except === 'string' ? [except] : except)].toSorted();
  if (days.length > EXCEPT_MAX) throw invalid(`"except" has ${days.length} dates; the limit is ${EXCEPT_MAX}.`);
  const wrong = days.find((day) => !isDay(day));
  if (wrong !== undefined)
    throw invalid(
      `Invalid date ${JSON.stringify(String(wrong).slice(0, 200))} in "except".`,
      'Write a date such as 2026-12-25.',
    );
  return days.length === 0 ? {} : { except: days };
}

/** `Date` would roll 30 February over into March. */
function isDay(text: string): boolean {
  const day = /^\d{4}-\d\d-\d\d$/.test(text) ? new Date(`${text}T00:00Z`) : undefined;
  return day !== undefined && !Number.isNaN(day.getTime()) && day.toISOString().startsWith(text);
}

function parseRule({
  cron = [],
  everyMs,
  phaseMs = 0,
}: ScheduleRequest): Pick<Schedule, 'cron' | 'everyMs' | 'phaseMs'> {
  const texts = typeof cron === 'string' ? [cron] : cron;
  const [, every] = (texts.length === 1 && EVERY.exec(texts[0]?.trim() ?? '')) || [];
  const distance = every === undefined ? everyMs : parseDurationMs(every.toLowerCase());
  const isInterval = distance !== undefined;
  if (isInterval === (every === undefined && texts.length > 0)) {
    throw invalid(
      'A schedule requires either "cron" or "every" (everyMs), but not both.',
      'Example: { cron: "30 2 * * *" }.',
    );
  }
  if (!isInterval) {
    if (texts.length > EXPRESSIONS_MAX)
      throw invalid(`The schedule has ${texts.length} cron expressions; the limit is ${EXPRESSIONS_MAX}.`);
    return { cron: texts.map((text) => text.trim()), everyMs: 0, phaseMs: 0 };
  }
  if (distance > DAY_MS)
    throw invalid('The interval must be at most one day.', 'Use a cron expression for longer periods.');
  return {
    cron: [],
    everyMs: within(distance, { name: 'everyMs', min: EVERY_MIN_MS, max: DAY_MS }),
    phaseMs: within(phaseMs, { name: 'phaseMs', min: 0, max: DAY_MS }),
  };
}

function buildScheduledTask(request: ScheduledTaskRequest): ScheduledTask {
  const { submittedAt: _, notBefore: __, schedule: ___, ...task } = buildSpec(request, 0);
  return task;
}

function within(value: number, bounds: { readonly name: string; readonly min: number; readonly max: number }): number {
  const { name, min, max } = bounds;
  if (Number.isInteger(value) && value >= min && value <= max) return value;
  throw invalid(`${name} must be an integer between ${min} and ${max}; got ${value}.`);
}

function invalid(message: string, advice?: string): ReeveError {
  return new ReeveError({ code: 'invalid_schedule', ...(advice === undefined ? {} : { advice }) }, message);
}
