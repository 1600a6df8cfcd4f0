import { ignoreCodes } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import type { Participant } from './participants.ts';

/** The data that requests revocation (Curator's `LockInternals.REVOKE_MESSAGE`). */
const REVOKE = Buffer.from('__REVOKE__');

/** Whether a znode's data is a revocation request. */
export function isRevocation(data: Uint8Array | undefined): boolean {
  return data !== undefined && REVOKE.equals(data);
}

/**
 * Asks the owner of a lock znode to release it. Revocation is cooperative: the owner may ignore it. Returns `gone` if
 * the znode does not exist.
 */
export async function askToRevoke(client: Coordination, path: string): Promise<'asked' | 'gone'> {
  const stat = await client.setData(path, REVOKE).catch(ignoreCodes('no_node'));
  return stat === undefined ? 'gone' : 'asked';
}

/** Asks the holders among the participants to release the lock. Returns their number. */
export async function askHoldersToRevoke(client: Coordination, participants: readonly Participant[]): Promise<number> {
  const holders = participants.filter(({ role }) => role === 'holds');
  const answers = await Promise.all(holders.map(({ path }) => askToRevoke(client, path)));
  return answers.filter((answer) => answer === 'asked').length;
}
