import { Client } from '../client.ts';
import type { ClientOptions, SessionKey } from '../client-options.ts';

/**
 * Closes the session of a dead process, so that its ephemeral znodes are deleted without waiting for the timeout.
 * Succeeds if the session has already ended. Never call it while the owner might be alive: the owner would lose its
 * locks and ephemeral znodes. If the connection is lost during the call, the session may last until its timeout.
 */
export async function endSession(options: ClientOptions, session: SessionKey): Promise<void> {
  const client = new Client({ ...options, session });
  try {
    await client.connected();
  } catch (error) {
    if (client.state !== 'expired') throw error;
  } finally {
    await client.close();
  }
}
