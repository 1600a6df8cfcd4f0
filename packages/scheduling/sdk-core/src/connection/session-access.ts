import { STORED_FORMS } from '@reeve/base/values';
import type { Coordination, RequestOptions } from '@reeve/client';
import type { Layout } from '@reeve/tasks';
import type { HistoryClient } from '../history/history-client.ts';
import type { CallOptions } from './call.ts';
import type { ReconnectingClient } from './reconnecting-client.ts';

/** A connection, and the namespace that it uses. */
export interface Session {
  readonly connection: ReconnectingClient;
  readonly layout: Layout;
}

/** The internals of a connection from `connect`. */
export interface ReeveSession extends Session {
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

/** For the CLI and the console, which pass values on without reading them. */
export function withStoredForms<Reeve extends object>(reeve: Reeve): Reeve {
  getSession(reeve).connection.codec = STORED_FORMS;
  return reeve;
}

export type SessionWork<T> = (client: Coordination, layout: Layout, request: RequestOptions) => Promise<T>;

/** Like `ReconnectingClient.run`, for work that needs the layout. */
export function runIn<T>({ connection, layout }: Session, work: SessionWork<T>, options?: CallOptions): Promise<T> {
  return connection.run((client, request) => work(client, layout, request), options);
}
