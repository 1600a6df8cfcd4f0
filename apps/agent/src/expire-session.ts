import { type ClientOptions, endSession, type SessionKey } from '@reeve/client';
import { untilOrphansGone } from './orphans.ts';

/** What a process leaves behind when it dies. */
export interface Life {
  readonly session: SessionKey;
  /** The processes in which its tasks run. */
  readonly runners?: readonly number[];
}

/**
 * Ends the session of a dead process as soon as nothing of it runs any more: its tasks move on, or the next master takes over,
 * without waiting for the session to expire. Never call it while the process may live.
 */
export async function endLife({ session, runners = [] }: Life, access: ClientOptions): Promise<void> {
  if (await untilOrphansGone(runners)) await endSession(access, session);
}
