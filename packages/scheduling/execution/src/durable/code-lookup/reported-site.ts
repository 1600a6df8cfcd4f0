/**
 * Lets a worker in another language report where a call stands in its code. This file loads no parser, so the console
 * can import it at startup.
 */

/**
 * `clean-up`: in a `finally` block, or in a `catch` block that throws afterwards. `catch`: in another `catch` block, such as
 * a fallback. `plain`: in neither.
 */
export type CallPlace = 'clean-up' | 'catch' | 'unknown' | 'plain';

/** What a worker in another language reports about a call, in place of a stack trace. See `Surroundings`. */
export interface CallSite {
  readonly place: CallPlace;
  readonly isInFailureBranch?: boolean;
  readonly loops?: readonly string[];
}

let reported: CallSite | undefined;

/** Makes a call of the context on behalf of code that runs elsewhere. */
export function atSite<T>(site: CallSite | undefined, call: () => T): T {
  reported = site ?? { place: 'unknown' };
  try {
    return call();
  } finally {
    reported = undefined;
  }
}

export function findReportedSite(): CallSite | undefined {
  return reported;
}
