import type { Layout } from '@reeve/tasks';
import type { ReconnectingClient } from './reconnecting-client.ts';

/** What a connection to Reeve works through. */
export interface ReeveSession {
  readonly link: ReconnectingClient;
  readonly layout: Layout;
}

const sessions = new WeakMap<object, ReeveSession>();

/** Keeps the session of a connection for processes of Reeve itself, which read more than programs do. */
export function keepSession(reeve: object, session: ReeveSession): void {
  sessions.set(reeve, session);
}

/** The session of a connection that `connect` has made: who uses both has one session. */
export function getSession(reeve: object): ReeveSession {
  return sessions.get(reeve) as ReeveSession;
}
