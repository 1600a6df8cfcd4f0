import { copyArgument, messageOf, parseDurationMs } from '@reeve/base';
import { APPLICATION_VALUES } from '@reeve/base/values';
import type { Schedule, ScheduledTask } from '@reeve/schedules';
import type { NamedHandler } from '@reeve/sdk-core/handlers/handler';
import { mergeDefaults } from '@reeve/sdk-core/options/handler-defaults';
import { requireKnownOptions } from '@reeve/sdk-core/options/known-options';
import { parseDurationOption } from '@reeve/sdk-core/options/resolve-options';
import type { Duration, SubmitOnlyOption, SubmitOptions } from '@reeve/sdk-core/options/submit-options';
import { listOptions, OPTION_NAMES } from '@reeve/sdk-core/options/task-options';
import { ReeveError } from '@reeve/sdk-core/reeve-error';
import { checkedName } from '@reeve/sdk-core/submit/handler-name';
import { requireTrimmedNames } from '@reeve/sdk-core/submit/request-names';
import { buildSpec, type CommandRequest, type HandlerRequest } from '@reeve/sdk-core/submit/task-request';
import { withCheckedWorkflow } from '@reeve/sdk-core/workflows/workflow-request';
import { encodeSpec } from '@reeve/tasks';

/** The task that a schedule submits at each tick. */
export type ScheduledTaskRequest = Omit<HandlerRequest, SubmitOnlyOption> | Omit<CommandRequest, SubmitOnlyOption>;

/** The definition of a schedule: `cron` or `every`, and a task. */
export interface ScheduleRequest {
  /** One or more cron expressions, with five fields or with six (seconds first). */
  readonly cron?: string | readonly string[];
  /** An interval such as `'10m'`, from one second to one year, aligned to the epoch. */
  readonly every?: Duration;
  /** `every` in milliseconds. */
  readonly everyMs?: number;
  /** Offsets the ticks of `every`. */
  readonly phase?: Duration;
  /** `phase` in milliseconds. */
  readonly phaseMs?: number;
  /** The IANA time zone of `cron`, such as `Europe/Berlin`. Default: `UTC`. */
  readonly timeZone?: string;
  /** Maximum start delay, up to one day, to spread load. The actual delay is constant for a schedule name. */
  readonly spread?: Duration;
  /** `spread` in milliseconds. */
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
  /** Skips ticks that are later than this. */
  readonly late?: Duration;
  /** `late` in milliseconds. */
  readonly lateMs?: number;
  /** Pauses the schedule after this many consecutive failed tasks. */
  readonly pauseAfterFailures?: number;
  readonly task: ScheduledTaskRequest;
}

/** A schedule whose task names a handler object, which checks the payload and supplies its defaults. */
export interface HandlerScheduleRequest<Input = unknown, Payload = unknown, Result = unknown>
  extends Omit<ScheduleRequest, 'task'> {
  readonly task: Omit<SubmitOptions, SubmitOnlyOption> & {
    readonly handler: NamedHandler<Input, Payload, Result>;
  } & (undefined extends Input ? { readonly payload?: NoInfer<Input> } : { readonly payload: NoInfer<Input> });
}

/** A schedule whose handler is a name or an object. */
export type AnyScheduleRequest = ScheduleRequest | HandlerScheduleRequest;

const SCHEDULE_OPTIONS = {
  of: 'schedules.put()',
  known: Object.keys({
    cron: true,
    every: true,
    everyMs: true,
    phase: true,
    phaseMs: true,
    timeZone: true,
    spread: true,
    spreadMs: true,
    from: true,
    until: true,
    except: true,
    times: true,
    overlap: true,
    missed: true,
    late: true,
    lateMs: true,
    pauseAfterFailures: true,
    task: true,
  } satisfies Record<keyof ScheduleRequest, true>),
  nested: { under: 'task', names: ['handler', 'payload', ...OPTION_NAMES] },
  code: 'invalid_schedule' as const,
};

const DAY_MS = 86_400_000;
const EVERY_MIN_MS = 1_000;
const EVERY_MAX_MS = 365 * DAY_MS;
const EXPRESSIONS_MAX = 20;
const EXCEPT_MAX = 366;
const FAILURES_MAX = 1_000;
const NAME = /^[A-Za-z0-9._-]{1,128}$/;
const EVERY = /^@every\s+((?:\d+(?:ms|[smhdw]))+)$/i;

/** Validates a request and fills in the defaults. @throws ReeveError `invalid_schedule` */
export async function buildSchedule(
  name: string,
  given: AnyScheduleRequest,
  codec = APPLICATION_VALUES,
): Promise<Schedule> {
  if (!NAME.test(name))
    throw invalid(
      `Invalid schedule name ${JSON.stringify(name.slice(0, 200))}.`,
      'Use 1 to 128 letters, digits, ".", "_" and "-".',
    );
  requireKnownOptions(given, SCHEDULE_OPTIONS);
  const taken = copyArgument(given);
  const request = { ...taken, ...resolveDurations(taken), task: await resolveHandler(taken.task) };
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
    task: buildScheduledTask(await withCheckedWorkflow(request.task, codec), overlap),
  };
  if (schedule.from !== undefined && schedule.until !== undefined && schedule.until <= schedule.from) {
    throw invalid('"until" must be after "from".');
  }
  asInvalidSchedule(() => [schedule.cron.map(library.parseNewCron), library.timeZone(timeZone)]);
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

/** Converts the durations to their `…Ms` names. */
function resolveDurations(
  request: AnyScheduleRequest,
): Partial<Record<`${'every' | 'phase' | 'spread' | 'late'}Ms`, number>> {
  const durations = (['every', 'phase', 'spread', 'late'] as const).flatMap((name) => {
    if (request[name] === undefined) return [];
    if (request[`${name}Ms`] === undefined) return [[`${name}Ms`, parseDuration(request[name], name)] as const];
    throw invalid(
      `A schedule cannot have both "${name}" and "${name}Ms".`,
      'They are the same option. Remove one of them.',
    );
  });
  return Object.fromEntries(durations);
}

function parseDuration(value: unknown, name: string): number {
  try {
    return parseDurationOption(value, name);
  } catch (error) {
    throw error instanceof ReeveError ? invalid(error.message, error.facts.advice) : error;
  }
}

/** Replaces a handler object with its name and its defaults. */
async function resolveHandler(task: AnyScheduleRequest['task']): Promise<ScheduledTaskRequest> {
  const { handler, payload, ...options } = { ...task } as HandlerScheduleRequest['task'];
  if (typeof handler !== 'object') return task as ScheduledTaskRequest;
  const name = await checkedName(handler, payload);
  return { ...mergeDefaults(handler, options), handler: name, payload };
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
  if (distance > EVERY_MAX_MS)
    throw invalid('The interval must be at most one year.', 'Use a cron expression for calendar dates.');
  return {
    cron: [],
    everyMs: within(distance, { name: 'everyMs', min: EVERY_MIN_MS, max: EVERY_MAX_MS }),
    phaseMs: within(phaseMs, { name: 'phaseMs', min: 0, max: Math.max(DAY_MS, distance) }),
  };
}

/** A schedule and each of its tasks must fit into one request to the coordinator. */
const TASK_BYTES_MAX = 1_000_000;

function buildScheduledTask(request: ScheduledTaskRequest, overlap: Schedule['overlap']): ScheduledTask {
  requireTrimmedNames(request);
  const { keepOrder = true, ...unordered } = request;
  // Runs that wait for each other get a serial key from their schedule.
  const isSerial = keepOrder === true && overlap === 'wait';
  const spec = isSerial ? { ...buildSpec(unordered, 0), keepOrder } : buildSpec(request, 0);
  const bytes = encodeSpec(spec).length;
  if (bytes > TASK_BYTES_MAX)
    throw invalid(
      `The task of the schedule is ${bytes} bytes; the limit is ${TASK_BYTES_MAX}.`,
      'Schedules do not use the blob store. Let the handler fetch the data.',
    );
  const { submittedAt: _, notBefore: __, schedule: ___, ...task } = spec;
  for (const name of listOptions('submit')) {
    if ((request as SubmitOptions)[name] !== undefined)
      throw invalid(`The task of a schedule cannot have "${name}", which describes a single submit.`, 'Remove it.');
  }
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
