import { sleep } from '@reeve/base/timers';
import { identifyProcess, isAlive } from './process-identity.ts';

const POLL_MS = 5;
/** Runners exit at the latest when their lease expires, which is sooner than the session. */
const WAIT_MS_MAX = 60_000;

/**
 * Waits for the runners of a dead worker to exit, then kills their descendants. Its tasks must not be reassigned before
 * that.
 *
 * @returns whether all runners have exited
 */
export async function waitForOrphans(pids: readonly number[]): Promise<boolean> {
  const giveUpAt = performance.now() + WAIT_MS_MAX;
  let left = pids.flatMap((pid) => identifyProcess(pid) ?? []);
  while (left.length > 0 && performance.now() < giveUpAt) {
    await sleep(POLL_MS);
    left = left.filter(isAlive);
  }
  // Each runner leads its own process group.
  for (const pid of pids) killGroup(pid);
  return left.length === 0;
}

function killGroup(pid: number): void {
  try {
    process.kill(-pid, 'SIGKILL');
  } catch {
    // The group is already empty.
  }
}
