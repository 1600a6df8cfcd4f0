import { signalGroup } from '@reeve/base/platform';
import { sleep } from '@reeve/base/timers';
import { type ClientOptions, endSession, type SessionKey } from '@reeve/client';
import { identifyProcess, isAlive } from './process-identity.ts';

const POLL_MS = 5;
/** Runners exit at the latest when their lease expires, which is sooner than the session. */
const WAIT_MS_MAX = 60_000;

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

/**
 * Waits for the runners of a dead worker to exit, then kills their descendants. Its tasks must not be reassigned before
 * that.
 *
 * @returns whether all runners have exited
 */
async function waitForOrphans(pids: readonly number[]): Promise<boolean> {
  const giveUpAt = performance.now() + WAIT_MS_MAX;
  let left = pids.flatMap((pid) => identifyProcess(pid) ?? []);
  while (left.length > 0 && performance.now() < giveUpAt) {
    await sleep(POLL_MS);
    left = left.filter(isAlive);
  }
  // Each runner leads its own process group.
  for (const pid of pids) signalGroup(pid, 'SIGKILL');
  return left.length === 0;
}
