import { BoundedQueue } from '@reeve/base';
import type { ReadContext, Txn } from '@reeve/tree';
import { type ErrorName, type Identity, type MultiPart, NO_SESSION, type OpName, type SessionId } from '@reeve/wire';
import type { SaslExchange } from '../auth/sasl-exchange.ts';
import type { ConnectionId } from '../event.ts';
import type { Session } from '../sessions.ts';

/** A proposed write, with the fields needed to build its reply. */
export interface Proposal {
  readonly kind: 'proposal';
  readonly zxid: number;
  readonly session: SessionId;
  readonly xid: number;
  readonly timeMs: number;
  readonly txn: Txn;
  /** Determines the reply format. `connect` is answered with the connect response. */
  readonly op: OpName | 'connect';
  /** The operations of a multi. */
  readonly parts: readonly MultiPart['op'][];
  /** The local connection waiting for the reply. Undefined for server-initiated writes and for clients of learners. */
  readonly connection: Connection | undefined;
}

/** A write forwarded to the leader. Its transaction is known only once it commits. */
export interface Forwarded {
  readonly kind: 'forwarded';
  readonly op: Proposal['op'];
  readonly parts: Proposal['parts'];
  /** The size of the client's request. */
  readonly bytes: number;
  readonly connection: Connection;
}

/** A sync request. It creates no transaction, and is answered once all earlier proposals are applied. */
export interface Barrier {
  readonly kind: 'barrier';
  /** The zxid that must be applied first. Infinite until known. */
  zxid: number;
  readonly xid: number;
  readonly path: string;
  readonly connection: Connection;
  /** `passed` once answered. The commit of a later write from the same connection also answers it. */
  phase: 'waiting' | 'passed';
}

/** A request that is answered from local state when its turn comes. */
export interface Question {
  readonly kind: 'question';
  readonly xid: number;
  readonly op: OpName;
  readonly request: unknown;
  /** The client's identity at the time of the request. */
  readonly requester: ReadContext['requester'];
}

/** A request that is rejected without being processed. */
export interface Refusal {
  readonly kind: 'refusal';
  readonly xid: number;
  readonly error: ErrorName;
  readonly next: 'stay' | 'close';
}

/** An entry in a connection's reply queue, which is in request order. */
export type Waiting = Proposal | Forwarded | Barrier | Question | Refusal;

/** The scheme of a client that has proved a SASL password, or a digest password that an ACL names. It is in no ACL. */
export const KNOWN_PASSWORD = 'password';

/** Extra queue capacity for frames that were already read when the connection became congested. */
const OVERRUN_MAX = 65_536;

/**
 * One client connection. Replies go out in request order, so any request that arrives while a write of this connection
 * is outstanding waits behind it.
 */
export class Connection {
  readonly id: ConnectionId;
  readonly address: string;
  readonly waiting: BoundedQueue<Waiting>;
  /** The identities checked against ACLs. Always includes the IP address. */
  identities: readonly Identity[];
  /** The schemes of the verified identities. */
  provedSchemes: readonly string[] = ['ip'];
  sessionId: SessionId = NO_SESSION;
  /** The identities last sent to the leader. */
  told: readonly Identity[] | undefined = undefined;
  /** Set once the handshake has identified the session. */
  session: Session | undefined = undefined;
  /** The client's protocol generation, which affects the reply format. */
  client: 'current' | 'before 3.4' = 'current';
  /** Whether watch events carry the znode's content, an extension that Reeve's client requests. */
  events: 'bare' | 'with_content' = 'bare';
  /** The znodes whose events the client does not want: those that are at least `depth` levels below one of these folders. */
  muted: readonly { readonly prefix: string; readonly depth: number }[] = [];
  /** The write to make if the connection breaks, like a will message in MQTT. */
  will: { readonly path: string; readonly data: Buffer } | undefined = undefined;
  /** The SASL exchange, once started. */
  sasl: SaslExchange | undefined = undefined;
  /**
   * - `greeting`: waiting for the connect request.
   * - `returning`: waiting for the leader to revalidate the session.
   * - `proving`: must authenticate first.
   * - `ending` (session closing) and `leaving` (connection closing): gets pending replies; new requests are ignored.
   * - `closed`: about to be dropped.
   */
  phase: 'greeting' | 'returning' | 'proving' | 'open' | 'ending' | 'leaving' | 'closed' = 'greeting';
  /** `stalled` while ready replies wait for the client to read earlier ones. */
  answers: 'flowing' | 'stalled' = 'flowing';
  /** Number of frames received. */
  received = 0;
  /** Number of replies and notifications sent. */
  sent = 0;

  constructor(id: ConnectionId, address: string, requestsMax: number) {
    this.id = id;
    this.address = address;
    this.identities = [{ scheme: 'ip', id: address }];
    this.waiting = new BoundedQueue(requestsMax + OVERRUN_MAX);
  }

  /** Snapshots the client's identity. Later authentication applies only to later requests. */
  snapshotIdentity(): ReadContext['requester'] {
    return { id: this.id, session: this.sessionId, identities: this.identities };
  }

  /** Adds an identity that the server has verified. */
  prove(identity: Identity): void {
    this.claim(identity);
    this.pass(identity.scheme);
  }

  /** Records that the client has authenticated with a scheme. */
  pass(scheme: string): void {
    if (!this.provedSchemes.includes(scheme)) this.provedSchemes = [...this.provedSchemes, scheme];
  }

  /** Adds an identity unless present. It counts for ACLs, but may be unverified. */
  claim(identity: Identity): void {
    const known = this.identities.some((other) => other.scheme === identity.scheme && other.id === identity.id);
    if (!known) this.identities = [...this.identities, identity];
  }
}
