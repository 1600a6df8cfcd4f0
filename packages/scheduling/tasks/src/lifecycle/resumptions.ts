import type {
  LoggedOutput,
  LogSegment,
  PastAttempt,
  RetryRecord,
  StepWait,
  TaskSpec,
  TaskStatus,
} from '../records/task.ts';

/** The suspensions that precede an attempt. */
export interface Resumed {
  /** Number of resumptions, including this attempt if it is one. */
  readonly resumptions: number;
  /** If this attempt is a resumption: the start of the attempt that it continues. */
  readonly startedAt?: number | undefined;
  readonly logSegments?: readonly LogSegment[] | undefined;
  /** If this attempt is a resumption: the steps that wait for their limits. */
  readonly steps?: readonly StepWait[] | undefined;
  /** If this attempt is a resumption: the output of the attempt that it continues. */
  readonly output?:
    | { readonly tail: string; readonly bytes: number; readonly logged: LoggedOutput | undefined }
    | undefined;
}

/** Describes the attempt that follows a retry record. Undefined if the task was never suspended. */
export function toResumed(retry: RetryRecord | undefined): Resumed | undefined {
  const { suspended, resumptions, startedAt, log, logSegments, logged } = retry ?? {};
  if (suspended === undefined) return resumptions === undefined ? undefined : { resumptions, logSegments };
  const last = logSegments?.at(-1);
  const output = last && log !== undefined ? { tail: log, bytes: last.from + last.bytes, logged } : undefined;
  return { resumptions: (resumptions ?? 0) + 1, startedAt, logSegments, output, steps: suspended.steps };
}

/** Returns what a task's next start takes from the rate limits of its keys. An attempt pays once, however often it resumes. */
export function findNextCost(
  { keys = [], cost }: Pick<TaskSpec, 'keys'> & { readonly cost?: TaskSpec['cost'] | undefined },
  retry: RetryRecord | undefined,
): TaskSpec['cost'] {
  const hasPaid = keys.length > 0 && retry?.suspended !== undefined && retry.beginsRun !== true;
  return hasPaid ? Object.fromEntries(keys.map((key) => [key, 0])) : cost;
}

interface AttemptRecords {
  readonly status?: Pick<TaskStatus, 'attempts' | 'resumptions'> | undefined;
  readonly assignment?: { readonly attempt: number } | undefined;
  readonly retry?: RetryRecord | undefined;
}

/** Counts attempts for display. Records number a resumption as an attempt, but to a user it continues the previous one. */
export function splitAttempts({ status, assignment, retry }: AttemptRecords): {
  readonly attempts: number;
  readonly resumptions: number;
} {
  const started = status?.attempts ?? assignment?.attempt ?? retry?.attempts ?? 0;
  const isNewer = retry !== undefined && started > retry.attempts;
  const { resumptions = 0 } = status ?? (isNewer ? toResumed(retry) : retry) ?? {};
  return { attempts: started - resumptions, resumptions };
}

type NumberedTask = AttemptRecords & { readonly attempts: readonly Pick<PastAttempt, 'attempt'>[] };

/** Returns the displayed number of a recorded attempt, or of the one that will start next. */
export function numberAttempt(task: NumberedTask, attempt: number): number {
  const { attempts, resumptions } = splitAttempts(task);
  if (attempt > attempts + resumptions) return isSuspended(task) ? attempts : attempts + 1;
  if (resumptions === 0) return attempt;
  // The history omits suspended attempts and may have lost its oldest entries, so count back from the latest attempt.
  return attempts + 1 - listLastResumptions(task).filter((number) => number >= attempt).length;
}

/** Returns the recorded number of the last resumption of a displayed attempt. */
export function findRecordedAttempt(task: NumberedTask, displayed: number): number {
  const { attempts, resumptions } = splitAttempts(task);
  if (resumptions === 0 || displayed > attempts) return displayed + resumptions;
  // An attempt that the history has lost keeps its number, which is lower than any that the history has.
  return listLastResumptions(task)[attempts - displayed] ?? displayed;
}

/** Whether the task will resume its latest attempt. */
export function isSuspended({ status, assignment, retry }: AttemptRecords): boolean {
  return status === undefined && assignment === undefined && retry?.suspended !== undefined;
}

/** The recorded number with which each displayed attempt has ended, or has got so far. Newest first. */
function listLastResumptions(task: NumberedTask): readonly number[] {
  const { attempts, resumptions } = splitAttempts(task);
  return [...new Set([attempts + resumptions, ...task.attempts.map((past) => past.attempt)])].sort((a, b) => b - a);
}
