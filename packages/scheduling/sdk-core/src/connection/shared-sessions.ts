import { createHash } from 'node:crypto';
import type { Coordination } from '@reeve/client';
import { isLive, type ReconnectingClientOptions } from './reconnecting-client.ts';

type Open = ReconnectingClientOptions['open'];

interface SharedSession {
  users: number;
  client?: Coordination;
  opening?: Promise<Coordination> | undefined;
}

/** By the hash of their settings. */
const sessions = new Map<string, SharedSession>();

/** Lets all connections with equal settings use one session, which ends when the last of them is closed. */
export function shareSession(
  settings: object,
  open: Open,
): Required<Pick<ReconnectingClientOptions, 'open' | 'release'>> {
  const key = createHash('sha256').update(JSON.stringify(settings)).digest('hex');
  let joined: SharedSession | undefined;
  return {
    open: async () => {
      const session = sessions.get(key) ?? { users: 0 };
      sessions.set(key, session);
      // A connection whose first `open` fails is never closed, so it must not count.
      const isFirst = joined === undefined;
      if (isFirst) session.users += 1;
      try {
        const client = await openOnce(session, open);
        joined = session;
        return client;
      } catch (error) {
        if (isFirst) await leave(key, session);
        throw error;
      }
    },
    release: async () => {
      const session = joined;
      joined = undefined;
      if (session !== undefined) await leave(key, session);
    },
  };
}

async function openOnce(session: SharedSession, open: Open): Promise<Coordination> {
  if (session.client !== undefined && isLive(session.client.state)) return session.client;
  session.opening ??= open().finally(() => {
    session.opening = undefined;
  });
  session.client = await session.opening;
  return session.client;
}

async function leave(key: string, session: SharedSession): Promise<void> {
  session.users -= 1;
  if (session.users > 0) return;
  sessions.delete(key);
  await session.client?.close();
}
