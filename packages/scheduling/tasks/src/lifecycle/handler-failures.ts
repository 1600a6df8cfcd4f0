import { decodeConfigName, encodeConfigName } from '../names/config-name.ts';

/** The recent attempts of a handler that has had failures. The primary publishes them, and each reader judges them. */
export interface HandlerFailures {
  /** `(command)` stands for all commands. */
  readonly handler: string;
  readonly succeeded: number;
  /** Tasks that failed or were lost. */
  readonly failed: number;
  /** Failed attempts that are retried. */
  readonly retried: number;
  /** The number of distinct tasks behind `failed` and `retried`, counted up to `FAILING_TASKS_MIN`. */
  readonly tasks: number;
  /** The times of the first and the last of those failures. */
  readonly firstAt: number;
  readonly lastAt: number;
  /** The error code of the last failure. */
  readonly error: string;
  /** The failures since the last success, however old, and the time of the first. */
  readonly streak: number;
  readonly streakSince: number;
  /** When the latest retry is due. */
  readonly retryAt?: number | undefined;
  /** When a task last ended as `lost`. */
  readonly lostAt?: number | undefined;
}

/** A handler that fails more often than its maximum failure rate allows. */
export interface FailingHandler {
  /** `(command)` stands for all commands. */
  readonly handler: string;
  /** The error code of the last failure, such as `handler_failed` or `worker_lost`. */
  readonly error: string;
  readonly message: string;
}

/** The maximum failure rates in percent, by handler. */
export type FailureRates = ReadonlyMap<string, number>;

/** The configuration subtree of the maximum failure rates. */
export const FAILURE_RATES = 'failure-rates';
export const FAILURE_PERCENT_DEFAULT = 10;
/** Failures of fewer tasks are ordinary, unless nothing succeeds for a long time. */
export const FAILING_TASKS_MIN = 5;
/** A handler's failures are forgotten after this long without another. It exceeds the period of a daily schedule. */
export const FAILURES_KEPT_MS = 25 * 3_600_000;

/** Retries hide a failure from users, so they count only if most attempts fail, and not at once. */
const RETRIED_PERCENT_MIN = 50;
const RETRIED_MS_MIN = 30_000;
const STREAK_MS_MIN = 10 * 60_000;
const STREAK_MIN = 3;
/** A report ends this long after the last failure, unless a retry or the handler's next task is still to come. */
const QUIET_MS = 15 * 60_000;

export function toFailureRateKey(handler: string): string {
  return `${FAILURE_RATES}/${encodeConfigName(handler)}`;
}

export function isFailurePercent(value: unknown): value is number {
  return typeof value === 'number' && value >= 1 && value <= 100;
}

/** Decodes the subtree, and leaves out invalid values. */
export function parseFailureRates(settings: object): FailureRates {
  const valid = Object.entries(settings).filter(([, value]) => isFailurePercent(value));
  return new Map(valid.map(([name, percent]) => [decodeConfigName(name), percent]));
}

/** Returns the handlers that need an operator. */
export function findFailingHandlers(
  all: readonly HandlerFailures[],
  rates: FailureRates,
  now: number,
): readonly FailingHandler[] {
  return all.flatMap((failures) => {
    const { handler, error } = failures;
    const percent = rates.get(handler) ?? FAILURE_PERCENT_DEFAULT;
    if (percent === 100) return [];
    const finding = describeRate(failures, percent, now) ?? describeStreak(failures, percent, now);
    if (finding === undefined) return [];
    return [{ handler, error, message: `Handler ${handler} is failing: ${finding} (last error: ${error})` }];
  });
}

function describeRate(failures: HandlerFailures, percent: number, now: number): string | undefined {
  const { succeeded, failed, retried, tasks, firstAt, lastAt, retryAt = 0 } = failures;
  if (tasks < FAILING_TASKS_MIN || now > Math.max(lastAt, retryAt) + QUIET_MS) return undefined;
  const [finished, attempts] = [succeeded + failed, succeeded + failed + retried];
  if (failed >= FAILING_TASKS_MIN && 100 * failed > percent * finished)
    return `${failed} of its last ${finished} tasks failed`;
  const isMostly = 100 * (failed + retried) > Math.max(percent, RETRIED_PERCENT_MIN) * attempts;
  return isMostly && now - firstAt >= RETRIED_MS_MIN
    ? `${failed + retried} of its last ${attempts} attempts failed`
    : undefined;
}

/** Finds rare tasks that all fail, and a few that only retry. The streak must have a chance of 1 in 1,000 at the allowed rate. */
function describeStreak(failures: HandlerFailures, percent: number, now: number): string | undefined {
  const { streak, streakSince, lastAt, retryAt = 0 } = failures;
  const spanMs = lastAt - streakSince;
  if (streak < Math.max(STREAK_MIN, -3 / Math.log10(percent / 100)) || spanMs < STREAK_MS_MIN) return undefined;
  const nextAt = Math.max(retryAt, lastAt + (2 * spanMs) / (streak - 1));
  return now > Math.min(nextAt + QUIET_MS, lastAt + FAILURES_KEPT_MS)
    ? undefined
    : `its last ${streak} attempts failed`;
}
