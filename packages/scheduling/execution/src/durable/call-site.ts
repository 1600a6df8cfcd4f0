/**
 * Compares places in a handler's code by their stack traces. The order of calls alone cannot tell a `finally` block from the
 * next turn of a loop, or show that a step ran while an error was on its way out.
 */
import { RACE_FRAME_PREFIX } from './race-trace.ts';

export interface Frame {
  readonly file: string;
  readonly line: number;
  readonly column: number;
  /** Whether the function is suspended at an `await`, whose column differs from that of the call that it awaits. */
  readonly isAsync: boolean;
}

/** The frames of a stack trace, innermost first. */
export type CallSite = readonly Frame[];

const FRAME_CHARACTERS_MAX = 1_000;
const FRAME = /^\s+at (async )?(?:[^(]* \()?(.+):(\d+):(\d+)\)?$/;

export function parseCallSite(stack: unknown): CallSite {
  if (typeof stack !== 'string') return [];
  return stack.split('\n').flatMap((text) => {
    const [, async, file, line, column] = FRAME.exec(text.slice(0, FRAME_CHARACTERS_MAX)) ?? [];
    if (file === undefined || file.startsWith('node:') || file.startsWith(RACE_FRAME_PREFIX)) return [];
    return [{ file, line: Number(line), column: Number(column), isAsync: async !== undefined }];
  });
}

/** Whether two calls come from the same place, as in two turns of a loop. */
export function isSameSite(one: CallSite, other: CallSite): boolean {
  if (one.length === 0 || other.length === 0) return false;
  const parting = one.findIndex((frame, at) => !isSameFrame(frame, other[at]));
  const [next, otherNext] = [one[parting], other[parting]];
  if (next === undefined || otherNext === undefined) return true;
  if (next.isAsync === otherNext.isAsync) return false;
  // Before its first `await`, a function has its callers on the stack. Afterwards it has only those that await it.
  const [awaiting, calling] = next.isAsync ? [one, other] : [other, one];
  return awaiting
    .slice(parting)
    .every((frame) => calling.slice(parting).some(({ file, line }) => file === frame.file && line === frame.line));
}

/** Whether `call` may be a later turn of the loop that made `first`. It then has no callers that `first` lacks. */
export function isRepeatOf(call: CallSite, first: CallSite): boolean {
  const countCallers = (site: CallSite) => site.filter(({ isAsync }) => !isAsync).length;
  return isSameSite(call, first) && countCallers(call) <= countCallers(first);
}

/**
 * Whether `origin` lies between two calls, in the outermost function in which it differs from the later one. Names are of no
 * use here, because source maps change them.
 */
export function isBetween(origin: CallSite, { earlier, later }: { earlier: CallSite; later: CallSite }): boolean {
  for (let depth = 1; ; depth += 1) {
    const [own, other] = [origin.at(-depth), later.at(-depth)];
    if (own === undefined || own.file !== other?.file) return false;
    const distance = compare(other, own);
    if (distance !== 0)
      return distance > 0 && earlier.some((frame) => frame.file === own.file && compare(frame, own) <= 0);
  }
}

function compare(one: Frame, other: Frame): number {
  return one.line - other.line || (one.isAsync || other.isAsync ? 0 : one.column - other.column);
}

function isSameFrame(one: Frame, other: Frame | undefined): boolean {
  return one.file === other?.file && one.line === other.line && one.column === other.column;
}
