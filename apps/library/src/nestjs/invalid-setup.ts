import { invalidArgument } from '@reeve/sdk-core/submit/argument-checks';
import type { ReeveError } from '../index.ts';

/** Nest prints only the message of a start-up error, so it has to include the fix. */
export function invalidSetup(message: string): ReeveError {
  return invalidArgument(message);
}
