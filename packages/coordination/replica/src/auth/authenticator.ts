import type { Tree } from '@reeve/tree';
import type { RequestOf } from '@reeve/wire';
import { type Connection, KNOWN_PASSWORD } from '../clients/connection.ts';
import type { Connections } from '../clients/connections.ts';
import type { Denial, ReplyWriter } from '../clients/reply-writer.ts';
import type { ReplicaOptions } from '../options.ts';
import { authenticate } from './authenticate.ts';
import { SaslExchange } from './sasl-exchange.ts';

export interface AuthenticatorOptions {
  readonly replyWriter: ReplyWriter;
  readonly connections: Connections;
  readonly options: ReplicaOptions;
  readonly tree: Tree;
}

/** Authenticates clients, and disconnects those that fail or skip required authentication. */
export class Authenticator {
  readonly #replyWriter: ReplyWriter;
  readonly #connections: Connections;
  readonly #options: ReplicaOptions;
  readonly #tree: Tree;

  constructor({ replyWriter, connections, options, tree }: AuthenticatorOptions) {
    this.#replyWriter = replyWriter;
    this.#connections = connections;
    this.#options = options;
    this.#tree = tree;
  }

  /** Adds the identity from a connection's TLS certificate. */
  certified(connection: Connection, subject: string): void {
    if (subject === this.#options.x509SuperUser) connection.prove({ scheme: 'super', id: subject });
    connection.prove({ scheme: 'x509', id: subject });
  }

  auth(connection: Connection, xid: number, request: RequestOf<'auth'>): void {
    if (authenticate(connection, request, this.#options) === 'failed') {
      return this.#deny(connection, { xid, op: 'other', error: 'auth_failed' });
    }
    if (connection.phase === 'proving' && this.#isNamedInAcl(connection)) connection.pass(KNOWN_PASSWORD);
    this.#replyWriter.proved(connection, xid);
    this.#admit(connection);
  }

  /** Handles one message of a SASL exchange. */
  sasl(connection: Connection, xid: number, { token }: RequestOf<'sasl'>): void {
    const { saslServer } = this.#options;
    // A server without SASL replies with a null token.
    if (saslServer === undefined) return this.#replyWriter.saslToken(connection, xid, null);
    connection.sasl ??= new SaslExchange(saslServer);
    const step = connection.sasl.take(token ?? NO_BYTES);
    switch (step.kind) {
      case 'challenge':
        return this.#replyWriter.saslToken(connection, xid, step.token);
      case 'proved':
        this.#addSaslIdentity(connection, step.user);
        return this.#replyWriter.saslToken(connection, xid, step.token);
      case 'failed':
        return this.#saslFailed(connection, xid, saslServer.failed);
    }
  }

  /** Disconnects a client that sends another request before required authentication. */
  demand(connection: Connection, xid: number): void {
    this.#deny(connection, { xid, op: 'other', error: 'session_closed_require_sasl_auth' });
  }

  /** Only an admitted client can write an ACL, so granting a role to a digest identity also admits it. */
  #isNamedInAcl({ identities }: Connection): boolean {
    const latest = identities.at(-1);
    if (latest?.scheme !== 'digest') return false;
    return Iterator.from(this.#tree.accessLists()).some(({ entries }) =>
      entries.some(({ id }) => id.scheme === 'digest' && id.id === latest.id),
    );
  }

  #addSaslIdentity(connection: Connection, user: string): void {
    connection.pass(KNOWN_PASSWORD);
    // Unless the scheme is enabled for ACLs the name grants nothing, as in ZooKeeper without the SASL provider.
    if (this.#options.sasl === 'accepted') connection.prove({ scheme: 'sasl', id: user });
    if (this.#options.saslServer?.superUsers.has(user)) connection.prove({ scheme: 'super', id: '' });
    this.#admit(connection);
  }

  #saslFailed(connection: Connection, xid: number, failed: 'close' | 'stay'): void {
    const isRequired = this.#options.requiredSchemes.has('sasl');
    if (failed === 'stay' && !isRequired) return this.#replyWriter.saslToken(connection, xid, null);
    this.#deny(connection, { xid, op: 'sasl', error: isRequired ? 'session_closed_require_sasl_auth' : 'auth_failed' });
  }

  #admit(connection: Connection): void {
    if (connection.phase === 'proving') connection.phase = this.#connections.phaseOf(connection);
  }

  #deny(connection: Connection, denial: Denial): void {
    this.#replyWriter.denial(connection, denial);
    this.#connections.close(connection);
  }
}

const NO_BYTES = Buffer.alloc(0);
