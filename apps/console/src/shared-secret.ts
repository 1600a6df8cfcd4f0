import { createHmac } from 'node:crypto';
import type { ClientOptions, Coordination } from '@reeve/client';
import { leaseKey } from './remote-workers/lease.ts';

/**
 * Returns a session secret that is equal for all consoles with the same credentials. It derives from a key that only
 * operators can read. The credentials keep a former operator, who may know that key, from forging sessions.
 */
export async function deriveSharedSecret(
  client: Coordination,
  root: string,
  auth: ClientOptions['auth'],
): Promise<Buffer> {
  return createHmac('sha256', await leaseKey(client, root))
    .update(`console sessions ${JSON.stringify(auth ?? [])}`)
    .digest();
}
