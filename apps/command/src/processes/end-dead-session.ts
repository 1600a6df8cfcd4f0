import type { ProcessResources } from '@reeve/agent/expire-session';
import { clientTls } from '../input/tls-files.ts';
import type { Settings } from '../settings.ts';

/** Expires a dead child's session, so that failover is immediate. If this fails, the session times out. */
export async function endDeadSession(
  resources: ProcessResources,
  { connect, auth, tls }: Pick<Settings, 'connect' | 'auth' | 'tls'>,
): Promise<void> {
  try {
    const { expireSession } = await import('@reeve/agent/expire-session');
    await expireSession(resources, { servers: connect, auth, ...clientTls(tls) });
  } catch {
    // The coordinator may have died too.
  }
}
