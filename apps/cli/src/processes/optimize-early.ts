import { setFlagsFromString } from 'node:v8';

/** The V8 of Node.js 20. Later versions have no such flag, and their mid-tier compiler has the same effect. */
const V8_WITHOUT_MID_TIER = '11.';
/** A third of the default. Lower values gain little more, and slow down the first burst of tasks. */
const INTERRUPT_BUDGET = '--interrupt-budget=20000';
/** A ninth of the default. */
const INLINING_BUDGET = '--max-inlined-bytecode-size-cumulative=100';

/**
 * Makes V8 optimize functions after fewer calls. With one task in flight, most code runs once per task, and would stay
 * unoptimized for thousands of tasks. Call it after start-up, because a changed flag invalidates V8's code caches.
 */
export function optimizeEarly(v8Version: string = process.versions.v8, setFlags = setFlagsFromString): void {
  if (v8Version.startsWith(V8_WITHOUT_MID_TIER)) setFlags(INTERRUPT_BUDGET);
}

/**
 * Makes V8 inline less, so that its compiler leaves more CPU to a master's first burst of tasks. The coordinator does not
 * use it, because it used more CPU with this limit once it was warm.
 */
export function limitInlining(v8Version: string = process.versions.v8, setFlags = setFlagsFromString): void {
  if (v8Version.startsWith(V8_WITHOUT_MID_TIER)) setFlags(INLINING_BUDGET);
}
