/* The notes in the error of a task whose handler did not get to finish its clean-up. */

import { quoteValue } from '@reeve/sdk/in-handler';
import { toErrorDetail } from '../attempt/task-error.ts';
import type { CallHistory } from './call-history.ts';

const NAMES_MAX = 5;

export const ABANDONED_NOTE =
  ' (its handler was abandoned outside a step, so any catch or finally block did not complete)';

/** Names the failure that the handler was reacting to, unless it has thrown that failure. */
export function describeCleanUpCause({ cleanUpCause: cause }: CallHistory, thrown?: unknown): string {
  return cause === undefined || cause === thrown ? '' : ` (after this failure: ${toErrorDetail(cause).message})`;
}

/** Call it when the handler has thrown. Returns '' unless that has left a parallel branch in a step. */
export function describeAbandonedBranches({ openBranchSteps: steps }: CallHistory): string {
  if (steps.length === 0) return '';
  const names = steps.slice(0, NAMES_MAX).map(quoteValue).join(', ') + (steps.length > NAMES_MAX ? ' and more' : '');
  const subject =
    steps.length === 1
      ? 'an unfinished parallel branch was abandoned at step'
      : 'unfinished parallel branches were abandoned at steps';
  return ` (${subject} ${names}, so any catch or finally block there did not run; use Promise.allSettled() to let every branch finish)`;
}
