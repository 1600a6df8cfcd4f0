import type { Layout } from '@reeve/tasks';
import type { HistoryClient } from '../history/history-client.ts';
import type { ReconnectingClient } from './reconnecting-client.ts';

/** The internals of a connection. */
export interface ReeveSession {
  readonly connection: ReconnectingClient;
  readonly layout: Layout;
  readonly history: HistoryClient;
}

const sessions = new WeakMap<object, ReeveSession>();

/** Registers the internals of a connection, for Reeve's own processes, which need more than the public API. */
export function keepSession(reeve: object, session: ReeveSession): void {
  sessions.set(reeve, session);
}

/** Returns the internals of a connection from `connect`, so that both share one session. */
export function getSession(reeve: object): ReeveSession {
  return sessions.get(reeve) as ReeveSession;
}

/** Makes a connection return encrypted values as they are stored. It still encrypts what it writes. */
export function keepEncrypted<Reeve extends object>(reeve: Reeve): Reeve {
  getSession(reeve).connection.decrypts = false;
  return reeve;
}
