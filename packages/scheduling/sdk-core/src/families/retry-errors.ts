import { formatNames } from '@reeve/base';
import type { PlannedCall } from '@reeve/run-log';
import type { TaskId } from '@reeve/tasks';
import { ReeveError } from '../reeve-error.ts';
import type { RetryFlags } from '../results/task-handle.ts';
import { invalidArgument, quoteValue, requireBoolean } from '../submit/argument-checks.ts';

/** A plan may have tens of thousands of calls. */
export const LISTED_MAX = 100;
export const NAMED_MAX = 10;
const KNOWN_NAMED_MAX = 50;

const REFUSALS = {
  work_in_place: {
    problem: 'it would discard work that is still in place',
    advice:
      'To retain that work, retry with --keep, or with --repeat-caught to also rerun caught failures. If that work has reversed earlier work, repeat the earlier work with --from or --fresh.',
  },
  undo_not_run: {
    problem: 'it would repeat work whose undo has not completed',
    advice: 'Reverse that work yourself, and add --force.',
  },
} as const;

const CORRECTION_ADVICE =
  'To retain the results of changed steps, add --keep. To repeat a step, or to drop or rename one, name it or an earlier step with --from.';

interface Refusal {
  readonly reason: keyof typeof REFUSALS;
  readonly inPlace: readonly PlannedCall[];
  /** Set if the retry has a corrected definition. */
  readonly isCorrected?: boolean;
}

export function refusedError(taskId: TaskId, { reason, inPlace, isCorrected }: Refusal): ReeveError {
  const { problem } = REFUSALS[reason];
  const advice = isCorrected && reason === 'work_in_place' ? CORRECTION_ADVICE : REFUSALS[reason].advice;
  const names = inPlace.map(
    (call) => quoteValue(call.name) + (call.taskId === taskId ? '' : ` of task ${call.taskId}`),
  );
  const work = names.length === 0 ? '' : `: ${formatNames(names, NAMED_MAX)}`;
  return new ReeveError(
    { code: 'retry_refused', taskId, reason, inPlace: inPlace.slice(0, LISTED_MAX), advice },
    `The retry of task ${taskId} is refused, because ${problem}${work}.`,
  );
}

export function notRootError(taskId: TaskId, root: TaskId): ReeveError {
  const advice = `Run "reeve tasks retry ${root}". Add --repeat-caught if that task has handled the failure, or --from to repeat a success.`;
  return new ReeveError(
    { code: 'retry_refused', taskId, reason: 'not_root', inPlace: [], advice },
    `Task ${taskId} cannot be retried alone, because its outcome belongs to the run of task ${root}.`,
  );
}

export function followedError(taskId: TaskId, inPlace: readonly PlannedCall[]): ReeveError {
  const advice = 'If that work has not replaced this task, retry with --keep.';
  const names = inPlace.map(({ name }) => quoteValue(name)).join(', ');
  return new ReeveError(
    { code: 'retry_refused', taskId, reason: 'work_in_place', inPlace, advice },
    `The retry of task ${taskId} is refused, because its parent has submitted more work after it had ended: ${names}.`,
  );
}

export function forceAloneError(): ReeveError {
  return invalidArgument('`force` (--force) gives up undos, so the retry has to name the work to repeat.', {
    advice:
      'Retry without --force to complete the undos first. If you have reversed the work yourself, add --from or --fresh.',
  });
}

/** @param known the names of the task's calls, or of their releases */
export function unknownStartError(
  { from, fromRelease }: { readonly from?: string | undefined; readonly fromRelease?: string | undefined },
  known: Iterable<string>,
): ReeveError {
  const list =
    formatNames(
      [...new Set(known)].map((name) => quoteValue(name)),
      KNOWN_NAMED_MAX,
    ) || 'none';
  return from === undefined
    ? invalidArgument(`The task has no work of release ${quoteValue(fromRelease)}. Releases of the steps: ${list}.`)
    : invalidArgument(`Unknown step ${quoteValue(from)}. Recorded steps: ${list}.`);
}

/** Refuses the retry of a task with `unique.latestOnly`. @param taskId its successor, or the task itself if that is unknown */
export function supersededError(taskId: TaskId, message: string, options?: ErrorOptions): ReeveError {
  const advice = 'It was debounced, or submitted with `unique.latestOnly`. To repeat its work, submit a new task.';
  return new ReeveError({ code: 'key_taken', taskId, reason: 'superseded', advice }, message, options);
}

export function isSupersededError(error: unknown): boolean {
  return error instanceof ReeveError && error.code === 'key_taken' && error.facts.reason === 'superseded';
}

/** Picks the flags of a retry from other options. @throws ReeveError `invalid_argument` */
export function parseRetryFlags({ keep, repeatCaught, from, fromRelease, fresh, force }: RetryFlags): RetryFlags {
  for (const [name, value] of Object.entries({ keep, repeatCaught, fresh, force })) requireBoolean(value, name);
  const starts = Object.entries({ from, fromRelease }).filter(([, value]) => value !== undefined);
  for (const [name, value] of starts) {
    if (typeof value !== 'string' || value === '')
      throw invalidArgument(`Invalid \`${name}\` ${quoteValue(value)}: expected a non-empty string.`);
  }
  if (starts.length + Number(fresh === true) > 1)
    throw invalidArgument('Pass only one of `from` (--from), `fromRelease` (--from-release) and `fresh` (--fresh).');
  if (fresh && (keep || repeatCaught))
    throw invalidArgument('`fresh` (--fresh) keeps nothing, so it cannot be combined with `keep` or `repeatCaught`.');
  return { keep, repeatCaught, from, fromRelease, fresh, force };
}
