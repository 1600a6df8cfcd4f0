import { invariant } from '@reeve/base';
import type { Watches } from '@reeve/tree';
import type { ConnectionId } from '../event.ts';
import type { Outbox } from '../outbox.ts';
import type { Session } from '../sessions.ts';
import type { Connection } from './connection.ts';

/** The client connections of this member. */
export class Connections {
  readonly #byId = new Map<ConnectionId, Connection>();
  readonly #outbox: Outbox;
  readonly #watches: Watches;

  /** A connection must authenticate with one of these schemes. */
  readonly #requiredSchemes: ReadonlySet<string>;

  constructor(parts: {
    readonly outbox: Outbox;
    readonly watches: Watches;
    readonly requiredSchemes: ReadonlySet<string>;
  }) {
    this.#outbox = parts.outbox;
    this.#watches = parts.watches;
    this.#requiredSchemes = parts.requiredSchemes;
  }

  get size(): number {
    return this.#byId.size;
  }

  get(id: ConnectionId): Connection | undefined {
    return this.#byId.get(id);
  }

  /** Returns the connection attached to a session. */
  of(session: Session | undefined): Connection | undefined {
    return session?.connection === undefined ? undefined : this.#byId.get(session.connection);
  }

  values(): MapIterator<Connection> {
    return this.#byId.values();
  }

  add(connection: Connection): void {
    invariant(!this.#byId.has(connection.id), 'connection ids are not reused');
    this.#byId.set(connection.id, connection);
  }

  attach(connection: Connection, session: Session): void {
    session.connection = connection.id;
    connection.sessionId = session.id;
    connection.session = session;
    connection.phase = this.phaseOf(connection);
  }

  /** Returns `open` if the connection meets the authentication requirement. */
  phaseOf({ provedSchemes }: Connection): 'open' | 'proving' {
    const required = this.#requiredSchemes;
    return required.size === 0 || provedSchemes.some((scheme) => required.has(scheme)) ? 'open' : 'proving';
  }

  /** Closes a connection after its pending replies are written. */
  close(connection: Connection): void {
    if (connection.phase === 'closed') return;
    this.#outbox.closing.push(connection.id);
    this.forget(connection);
  }

  /** Removes a closed connection and its watches. The session stays. */
  forget(connection: Connection): void {
    connection.phase = 'closed';
    this.#byId.delete(connection.id);
    this.#watches.removeWatcher(connection.id);
    if (connection.session?.connection === connection.id) connection.session.connection = undefined;
  }
}
