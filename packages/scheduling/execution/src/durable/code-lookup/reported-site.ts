/**
 * Lets a worker in another language report where a call stands in its code. This file loads no parser, so the console
 * can import it at startup.
 */

/**
 * `clean-up`: in a `finally` block, or in a `catch` block that throws afterwards. `catch`: in another `catch` block, such as
 * a fallback. `plain`: in neither.
 */
export type CallPlace = 'clean-up' | 'catch' | 'unknown' | 'plain';

/** The decisions of the handler that have led to a call. */
export interface Route {
  /** Identifies each piece of code on its stack that the handler can skip, outer ones first. */
  readonly branches: readonly string[];
  /** Those of them that the handler enters whatever has failed before. */
  readonly fixed?: readonly string[];
  /** Whether it stands in a `finally` block, or in a branch that can only end with a `throw`. */
  readonly isUnwinding?: boolean;
  /** Whether a queue has made it through a helper, so that its stack lacks the code that has asked for it. */
  readonly isHidden?: boolean;
  /** The branch of its innermost loop, if its outcome may end that loop, as in one that tries providers in turn. */
  readonly search?: string;
  /** Otherwise the branch of that loop, and what identifies the call in each turn. Absent if turns may overlap. */
  readonly batch?: { readonly loop: string; readonly call: string };
}

/** What a worker in another language reports about a call, in place of a stack trace. See `Surroundings`. */
export interface CallSite {
  readonly place: CallPlace;
  readonly isInFailureBranch?: boolean;
  readonly loops?: readonly string[];
  readonly route?: Route;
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
