/* The notes in the error of a task whose handler did not get to finish its clean-up. */

import { toErrorDetail } from '../attempt/task-error.ts';
import type { CallHistory } from './call-history.ts';

export const ABANDONED_NOTE =
  ' (its handler was abandoned outside a step, so any catch or finally block did not complete)';

/** Names the failure that the handler was reacting to, unless it has thrown that failure. */
export function describeCleanUpCause({ cleanUpCause: cause }: CallHistory, thrown?: unknown): string {
  return cause === undefined || cause === thrown ? '' : ` (after this failure: ${toErrorDetail(cause).message})`;
}
