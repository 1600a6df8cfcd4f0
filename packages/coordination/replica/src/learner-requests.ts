import type { Preparation, Pressure } from '@reeve/tree';
import type { Identity, Reader, SessionId } from '@reeve/wire';
import type { MemberId, Zab } from '@reeve/zab';
import type { Connections } from './clients/connections.ts';
import { findOperation } from './clients/routes.ts';
import type { Comparisons } from './comparison/comparisons.ts';
import { type StepContext, timingSafeEqual } from './leader-service.ts';
import { type MemberMessage, readMemberMessage, readResources, sendMemberMessage } from './member-messages.ts';
import type { ProposalQueue } from './proposal-queue.ts';
import type { Proposer } from './proposer.ts';
import type { SessionCloser } from './session-closer.ts';
import type { Session, Sessions } from './sessions.ts';
import type { Syncs } from './syncs.ts';

/** Member ids start at 1. */
const NO_MEMBER: MemberId = 0;

type Message<K extends MemberMessage['kind']> = Extract<MemberMessage, { kind: K }>;

export interface LearnerRequestsOptions {
  readonly zab: Zab;
  readonly context: StepContext;
  readonly sessionPassword: (session: SessionId) => Buffer;
  readonly sessions: Sessions;
  readonly connections: Connections;
  readonly proposals: ProposalQueue;
  readonly proposer: Proposer;
  readonly closer: SessionCloser;
  readonly syncs: Syncs;
  readonly id: MemberId;
  readonly pressure: Pressure;
  readonly comparisons: Comparisons;
}

/** Handles, on the leader, the requests that learners forward for their clients. */
export class LearnerRequests {
  readonly #parts: LearnerRequestsOptions;
  /** The identities of sessions served by learners. */
  readonly #identities = new Map<SessionId, readonly Identity[]>();

  constructor(parts: LearnerRequestsOptions) {
    this.#parts = parts;
  }

  /**
   * Handles a message from a learner.
   *
   * @throws WireError if the message is malformed
   */
  told(learner: MemberId, reader: Reader): void {
    const message = readMemberMessage(reader);
    switch (message.kind) {
      case 'write':
        return this.#write(learner, message, reader);
      case 'heard':
        this.#heard(learner, message);
        return this.#learnResources(learner, reader);
      case 'identify':
        return this.#identify(learner, message);
      case 'open':
        return this.#open(learner, message);
      case 'reopen':
        return this.#reopen(learner, message);
      case 'close':
        return this.#close(learner, message);
      case 'sync':
        return this.#parts.syncs.ask({ learner, request: message.request });
      case 'capacity':
        return this.#learnCapacities(message);
      case 'comparable':
        return this.#parts.comparisons.learnerJoined(learner);
      case 'digest':
        return this.#parts.comparisons.digestReceived(learner, message);
      default:
        throw reader.malformed(`unexpected ${message.kind} message from a learner`);
    }
  }

  /** Sends a message to a learner, if it is still connected. */
  tell(learner: MemberId, message: MemberMessage): void {
    sendMemberMessage(this.#parts.zab, learner, message);
  }

  /** Tells a learner that a session has moved to another member. */
  moved(learner: MemberId, session: SessionId): void {
    this.#identities.delete(session);
    this.tell(learner, { kind: 'moved', session });
  }

  /** Drops the identities of a closed session. */
  ended(session: SessionId): void {
    this.#identities.delete(session);
  }

  /** Drops all state when this member stops leading. */
  forget(): void {
    this.#identities.clear();
  }

  #write(learner: MemberId, { request: number, session: id, xid, op: code }: Message<'write'>, reader: Reader): void {
    const { proposals, context, proposer, sessions } = this.#parts;
    const operation = findOperation(code);
    if (operation?.route.by !== 'write') throw reader.malformed(`operation ${code} is not a write`);
    if (!proposals.hasRoom) return this.#declineWrite(learner, { request: number, session: id });
    const origin = { member: learner, request: number };
    const client: Preparation['requester'] = { session: id, identities: this.#identities.get(id) ?? [] };
    const request = operation.request.decode(reader);
    const asked = { client, connection: undefined, origin, xid, op: operation.route.op, request };
    const session = sessions.get(id);
    if (session?.phase !== 'open') return proposer.refuse(asked, 'session_expired', context.nowMs);
    session.owner ??= learner;
    if (session.owner !== learner) return proposer.refuse(asked, 'session_moved', context.nowMs);
    sessions.touch(session);
    proposer.write(asked, context.nowMs);
  }

  /** The client's later writes must not run either, so the session has no owner until the client reconnects. */
  #declineWrite(learner: MemberId, { request, session: id }: { request: number; session: SessionId }): void {
    const session = this.#parts.sessions.get(id);
    if (session !== undefined && (session.owner ?? learner) === learner) session.owner = NO_MEMBER;
    this.tell(learner, { kind: 'declined', request });
  }

  #identify(learner: MemberId, { session: id, identities }: Message<'identify'>): void {
    const owner = this.#parts.sessions.get(id)?.owner;
    if (owner === undefined || owner === learner) this.#identities.set(id, identities);
  }

  #heard(learner: MemberId, { sessions: ids }: Message<'heard'>): void {
    const { sessions } = this.#parts;
    for (const id of ids) {
      const session = sessions.get(id);
      if (session === undefined) continue;
      session.owner ??= learner;
      if (session.owner === learner) sessions.touch(session);
    }
  }

  #learnResources(learner: MemberId, reader: Reader): void {
    const { id, pressure } = this.#parts;
    const resources = readResources(reader);
    if (resources === undefined) return;
    if (this.#isOtherMember(learner)) pressure.reported(learner, resources);
    const own = pressure.own === undefined ? [] : [{ member: id, capacityBytes: pressure.own.capacityBytes }];
    this.tell(learner, {
      kind: 'capacity',
      members: [...own, ...pressure.others.filter(({ member }) => member !== learner)],
    });
  }

  #learnCapacities({ members }: Message<'capacity'>): void {
    const { pressure } = this.#parts;
    for (const { member, capacityBytes } of members) {
      const isKnown = pressure.others.some((known) => known.member === member);
      if (!isKnown && this.#isOtherMember(member)) pressure.reported(member, { capacityBytes, usage: 0 });
    }
  }

  /** A coordinator that was removed, or is not added yet, follows the leader too. It must not limit the members. */
  #isOtherMember(member: MemberId): boolean {
    return member !== this.#parts.id && this.#parts.zab.membership.members.some(({ id }) => id === member);
  }

  #open(learner: MemberId, { request, session: id, timeoutMs }: Message<'open'>): void {
    const { proposals, context, proposer, sessions } = this.#parts;
    if (!proposals.hasRoom || sessions.get(id) !== undefined) return this.tell(learner, { kind: 'declined', request });
    const session = sessions.open(id, timeoutMs);
    session.owner = learner;
    proposer.openSession(session, { connection: undefined, origin: { member: learner, request } }, context.nowMs);
  }

  #reopen(learner: MemberId, { request, session: id, password, timeoutMs }: Message<'reopen'>): void {
    const { sessionPassword, sessions } = this.#parts;
    const session = sessions.get(id);
    // Its close is proposed but may not commit, so a repeated request is answered once the outcome is known.
    if (session?.phase === 'closing') return this.tell(learner, { kind: 'declined', request });
    if (session?.phase !== 'open' || !timingSafeEqual(sessionPassword(id), password)) {
      return this.tell(learner, { kind: 'reopened', request, timeoutMs: 0 });
    }
    session.timeoutMs = timeoutMs;
    sessions.touch(session);
    this.#moveSession(learner, session);
    this.tell(learner, { kind: 'reopened', request, timeoutMs });
  }

  /** Moves a session to `learner`, disconnecting it from its previous owner. */
  #moveSession(learner: MemberId, session: Session): void {
    const { connections } = this.#parts;
    const here = connections.of(session);
    if (here !== undefined) connections.close(here);
    const { owner } = session;
    if (owner !== undefined && owner !== learner) this.moved(owner, session.id);
    session.owner = learner;
  }

  #close(learner: MemberId, { request, session: id, xid }: Message<'close'>): void {
    const { proposals, context, closer, sessions } = this.#parts;
    const session = sessions.get(id);
    const isOwner = session?.owner === undefined || session.owner === learner;
    if (session === undefined || !isOwner || !proposals.hasRoom) {
      return this.tell(learner, { kind: 'declined', request });
    }
    closer.propose(session, { xid, connection: undefined, origin: { member: learner, request } }, context.nowMs);
  }
}
