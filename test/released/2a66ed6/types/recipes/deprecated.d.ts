export type { MirrorStateEvent as MirrorTurn, } from './mirrors/mirror-events.ts';
export { retryCleanup as takeBack, waitForCleanup as inTime, } from './recipe/cleanup.ts';
export { anySignal as firstOf, raceWithAbort as unless, toAbortError as reasonOf, toAbortSignal as untilUnwanted, } from './recipe/waiting.ts';
