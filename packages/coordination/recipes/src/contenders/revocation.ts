import { codeOf } from '@reeve/base';
import type { Coordination } from '@reeve/client';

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
  try {
    await client.setData(path, REVOKE);
    return 'asked';
  } catch (error) {
    if (codeOf(error) === 'no_node') return 'gone';
    throw error;
  }
}
