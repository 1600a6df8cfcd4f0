import type { RetryResult } from '@reeve/sdk';
import type { Output } from './output.ts';

/** Warns of the clean-up steps that a retry has passed and of what it keeps or waits for, and returns the fields that report them in JSON. */
export function warnOfCleanUps(output: Output, result: RetryResult): object {
  const { cleanUps, kept, awaitedAgain, notUndone, warning } = result;
  if (warning === undefined) return {};
  if (output.format === 'text') output.warn(warning);
  return {
    cleanUps,
    ...(kept && { kept }),
    ...(awaitedAgain && { awaitedAgain }),
    ...(notUndone && { notUndone }),
    warning,
  };
}
