import { type ClientOptions, endSession, type SessionKey } from '@reeve/client';
import { waitForOrphans } from './orphans.ts';

/** The resources of a process that must be cleaned up when it dies. */
export interface ProcessResources {
  readonly session: SessionKey;
  /** The pids of its task runners. */
  readonly runners?: readonly number[];
}

/**
 * Expires the session of a dead process once its runners have exited, so that reassignment or failover does not wait
 * for the session timeout. Never call this while the process may be alive.
 */
export async function expireSession({ session, runners = [] }: ProcessResources, access: ClientOptions): Promise<void> {
  if (await waitForOrphans(runners)) await endSession(access, session);
}
