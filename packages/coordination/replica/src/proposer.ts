import {
  Pending,
  type Preparation,
  type Pressure,
  prepare,
  prepareClose,
  prepareRestoreFinish,
  type QuotaGuard,
  type Tree,
  type Txn,
  type WriteOp,
  type WriteRules,
} from '@reeve/tree';
import { type ErrorName, type Identity, type MultiPart, NO_SESSION, type OpName, type RequestOf } from '@reeve/wire';
import type { Membership, Origin } from '@reeve/zab';
import type { Barrier, Connection, Proposal } from './clients/connection.ts';
import { MEMBERSHIP_PATH, membershipText } from './membership-text.ts';
import type { ProposalQueue } from './proposal-queue.ts';
import { type EnsembleState, hasSupportedIds, planReconfiguration } from './reconfiguration.ts';
import type { Session } from './sessions.ts';

/** Skips the version check. */
const ANY_VERSION = -1;
/** `parts` for any operation but a multi. */
export const NO_PARTS: readonly MultiPart['op'][] = [];
const noRequester: ReplyTarget = { connection: undefined, origin: undefined };
/** The identity for writes that the server makes itself. */
const SERVER_IDENTITIES: readonly Identity[] = [{ scheme: 'super', id: '' }];

type ProposalHeader = Pick<Proposal, 'session' | 'xid' | 'op' | 'timeMs'> &
  Partial<Pick<Proposal, 'parts'>> &
  ReplyTarget;

/** The recipient of the reply: a local connection, or the learner that forwarded the request. */
export interface ReplyTarget {
  readonly connection: Connection | undefined;
  readonly origin: Origin | undefined;
}

export interface WriteRequest extends ReplyTarget {
  readonly client: Preparation['requester'];
  readonly xid: number;
  readonly op: WriteOp;
  readonly request: unknown;
}

export interface ProposerOptions {
  readonly tree: Tree;
  readonly rules: WriteRules;
  readonly proposals: ProposalQueue;
  /** Undefined when quotas are not enforced. */
  readonly quotas: QuotaGuard | undefined;
  readonly pressure: Pressure;
  /** Returns the ensemble's current state. Undefined when reconfiguration is disabled. */
  readonly ensembleState: (() => EnsembleState) | undefined;
}

/**
 * Turns requests into transactions and proposes them. Used only by the leader. `timeMs` is the transaction timestamp.
 */
export class Proposer {
  readonly #tree: Tree;
  readonly #pending: Pending;
  readonly #rules: WriteRules;
  readonly #proposals: ProposalQueue;
  readonly #quotas: QuotaGuard | undefined;
  readonly #pressure: Pressure;
  readonly #ensembleState: ProposerOptions['ensembleState'];

  constructor(parts: ProposerOptions) {
    this.#tree = parts.tree;
    this.#pending = new Pending(parts.tree);
    this.#rules = parts.rules;
    this.#proposals = parts.proposals;
    this.#quotas = parts.quotas;
    this.#pressure = parts.pressure;
    this.#ensembleState = parts.ensembleState;
  }

  /** Number of znodes with outstanding changes. */
  get pendingZnodes(): number {
    return this.#pending.size;
  }

  /** Whether a write to the configuration znode is outstanding. */
  get isDescribing(): boolean {
    return this.#pending.get(MEMBERSHIP_PATH)?.zxid !== 0;
  }

  /** Proposes a client's write, or an error transaction if it fails validation. */
  write(asked: WriteRequest, timeMs: number): Proposal {
    const { client, connection, origin, xid, op, request } = asked;
    const ensembleState = op === 'reconfig' ? this.#ensembleState?.() : undefined;
    if (ensembleState !== undefined) return this.#reconfigure(asked, ensembleState, timeMs);
    const txn = prepare(
      this.#preparation(client, this.#pressure.isHigh ? this.#pressure : undefined),
      op,
      request as never,
    );
    this.#pressure.proposed(this.#proposals.nextZxid, txn);
    const parts = connection === undefined ? NO_PARTS : multiOps(op, request);
    return this.#propose({ session: client.session, xid, op, connection, origin, parts, timeMs }, txn);
  }

  /** Proposes an error transaction for a request that a learner forwarded. */
  refuse(asked: WriteRequest, error: ErrorName, timeMs: number): void {
    const { client, xid, op, connection, origin } = asked;
    const txn = { kind: 'refused', error, failedPart: -1 } as const;
    this.#propose({ session: client.session, xid, op, connection, origin, timeMs }, txn);
  }

  /** Proposes the creation of a session. */
  openSession({ id, timeoutMs }: Session, requester: ReplyTarget, timeMs: number): Proposal {
    const txn = { kind: 'create_session', timeoutMs } as const;
    return this.#propose({ session: id, xid: 0, op: 'connect', ...requester, timeMs }, txn);
  }

  /**
   * Proposes the close of a session, or a preceding batch of ephemeral deletions. Only the close itself gets a reply.
   */
  closeSession({ id: session }: Session, asked: ReplyTarget & Pick<Proposal, 'xid' | 'timeMs'>): Proposal {
    const txn = prepareClose(this.#pending, this.#tree, { session, zxid: this.#proposals.nextZxid });
    const { timeMs } = asked;
    const requester = txn.kind === 'close_session' ? asked : { ...noRequester, xid: 0, timeMs };
    return this.#propose({ session, op: 'closeSession', ...requester }, txn);
  }

  /** Proposes deleting an expired container or TTL znode, unless it is in use again. */
  reap(path: string, timeMs: number): void {
    // An outstanding write will change the znode, and its client expects the znode to exist.
    if (this.#pending.get(path)?.zxid !== 0) return;
    const preparation = this.#preparation({ session: NO_SESSION, identities: SERVER_IDENTITIES });
    const txn = prepare(preparation, 'deleteContainer', { path });
    if (txn.kind === 'refused') return;
    this.#propose({ session: NO_SESSION, xid: 0, op: 'deleteContainer', ...noRequester, timeMs }, txn);
  }

  /** Records that the tree has applied everything up to `zxid`. */
  applied(zxid: number): void {
    this.#pending.applied(zxid);
    this.#pressure.applied(zxid);
  }

  /** Drops and returns everything outstanding. */
  abandon(): (Proposal | Barrier)[] {
    this.#pending.clear();
    this.#pressure.applied(Number.POSITIVE_INFINITY);
    return this.#proposals.abandon();
  }

  /** Writes the membership to the configuration znode, unless it is already there. */
  describe(membership: Membership, timeMs: number): void {
    const znode = this.#pending.get(MEMBERSHIP_PATH);
    const data = Buffer.from(membershipText(membership));
    if (znode === undefined || this.#tree.get(MEMBERSHIP_PATH)?.data === data.toString('latin1')) return;
    const preparation = this.#preparation({ session: NO_SESSION, identities: SERVER_IDENTITIES });
    const txn = prepare(preparation, 'setData', { path: MEMBERSHIP_PATH, data, version: ANY_VERSION });
    this.#propose({ session: NO_SESSION, xid: 0, op: 'setData', ...noRequester, timeMs }, txn);
  }

  /** Proposes the first write of a tree that was restored from a backup. */
  finishRestore(timeMs: number): void {
    const txn = prepareRestoreFinish(this.#pending, this.#tree, this.#proposals.nextZxid);
    if (txn !== undefined) this.#propose({ session: NO_SESSION, xid: 0, op: 'multi', ...noRequester, timeMs }, txn);
  }

  /** A reconfiguration is a write to the configuration znode, so that znode's ACL authorizes it. */
  #reconfigure(
    { client, connection, origin, xid, request }: WriteRequest,
    ensembleState: EnsembleState,
    timeMs: number,
  ): Proposal {
    const asked: ProposalHeader = { session: client.session, xid, op: 'reconfig', connection, origin, timeMs };
    const refuse = (error: ErrorName) => this.#propose(asked, { kind: 'refused', error, failedPart: -1 });
    const members = planReconfiguration(request as RequestOf<'reconfig'>, ensembleState);
    if (typeof members === 'string') return refuse(members);
    const membership = { members, version: this.#proposals.nextZxid };
    const data = Buffer.from(membershipText(membership));
    const txn = prepare(this.#preparation(client), 'setData', { path: MEMBERSHIP_PATH, data, version: ANY_VERSION });
    if (txn.kind === 'refused') return refuse(txn.error);
    return hasSupportedIds(members) ? this.#propose(asked, txn, membership) : refuse('bad_arguments');
  }

  #preparation(requester: Preparation['requester'], pressure?: Pressure): Preparation {
    return {
      pending: this.#pending,
      requester,
      rules: this.#rules,
      zxid: this.#proposals.nextZxid,
      quotas: this.#quotas,
      pressure,
    };
  }

  #propose(asked: ProposalHeader, txn: Txn, membership?: Membership): Proposal {
    const zxid = this.#proposals.nextZxid;
    const { session, xid, op, connection, origin, parts = NO_PARTS, timeMs } = asked;
    const proposal: Proposal = { kind: 'proposal', zxid, session, xid, timeMs, txn, op, parts, connection };
    this.#proposals.propose(proposal, origin, membership);
    return proposal;
  }
}

/** Returns the operations of a multi, which determine its reply format. */
export function multiOps(op: OpName, request: unknown): Proposal['parts'] {
  return op === 'multi' ? (request as RequestOf<'multi'>).map((part) => part.op) : NO_PARTS;
}
