/** The short form in which a journal keeps the failures of children once it has no room for whole ones. */
import { isDeepStrictEqual } from 'node:util';
import type { ReeveFacts } from '@reeve/sdk-core/in-handler';
import type { Outcome, TaskId, TaskStatus } from '@reeve/tasks';

/** Summaries do not count towards the size of a journal. Beyond this many, a replay reads the child's current status. */
export const SUMMARIES_MAX = 50_000;

/** With this, an entry of the log stays below the size limit. */
const CODE_LENGTH_MAX = 48;

/**
 * A wait whose child has not succeeded. A parent may store tens of thousands, so it is a tuple.
 * `index` is the child's position among those of the wait, and `at` the time when the last of them finished.
 */
export type ChildSummary = readonly [
  index: number,
  at: number,
  outcome: Outcome,
  attempts: number,
  code?: string,
  errorCode?: string,
];

/** A call that was rejected, such as a submit whose key was taken. */
export type RefusalSummary = readonly [code: ReeveFacts['code'], taskId?: TaskId];

export type FailureSummary = ChildSummary | RefusalSummary;

export function isChildSummary(summary: FailureSummary): summary is ChildSummary {
  return typeof summary[0] === 'number';
}

/** Returns undefined if the child has succeeded. */
export function summarizeChild(
  { outcome, attempts, error, finishedAt }: TaskStatus,
  { index = 0, at = finishedAt }: { readonly index?: number; readonly at?: number } = {},
): ChildSummary | undefined {
  if (outcome === 'succeeded') return undefined;
  if (error === undefined) return [index, at, outcome, attempts];
  const code = error.code.slice(0, CODE_LENGTH_MAX);
  const errorCode = error.errorCode?.slice(0, CODE_LENGTH_MAX);
  return errorCode === undefined
    ? [index, at, outcome, attempts, code]
    : [index, at, outcome, attempts, code, errorCode];
}

/** Returns the child's current status if it is still the summarized one, and otherwise what the summary has kept. */
export function restoreStatus(summary: ChildSummary, current: TaskStatus | undefined): TaskStatus {
  const [index, at, outcome, attempts, code, errorCode] = summary;
  const mayBeSame = current !== undefined && current.finishedAt <= at;
  if (mayBeSame && isDeepStrictEqual(summarizeChild(current, { index, at }), summary)) return current;
  const message = 'The details of this failure were not recorded, and the task has been retried since.';
  const error = code === undefined ? undefined : { code, message, ...(errorCode !== undefined && { errorCode }) };
  return { outcome, attempts, finishedAt: at, ...(error && { error }) };
}

export function summarizeRefusal({ code, taskId }: ReeveFacts): RefusalSummary {
  return taskId === undefined ? [code] : [code, taskId];
}

export function restoreRefusal([code, taskId]: RefusalSummary): {
  readonly facts: ReeveFacts;
  readonly message: string;
} {
  const message = `The call failed with ${code} in an earlier attempt, and its details were not recorded.`;
  return { facts: { code, ...(taskId !== undefined && { taskId }) }, message };
}
