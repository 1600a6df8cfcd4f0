import { counterOf, type EnsembleMember, epochOf, type MemberId, type Membership } from '@reeve/zab';
import type { LinkFacts } from '../peers/link-traffic.ts';
import { type MemberAddress, parseMemberAddress } from '../peers/member-address.ts';
import type { CoordinatorFacts } from './coordinator-facts.ts';
import { zabState } from './ensemble-metrics.ts';

/** A member and its parsed address, which is undefined if it is malformed. */
export interface MemberInfo {
  readonly id: MemberId;
  readonly role: EnsembleMember['role'];
  readonly place: MemberAddress | undefined;
}

/** An observer that is in sync, as seen by the leader. */
export interface ObserverReport {
  readonly id: MemberId;
  /** The last zxid that it has acknowledged. */
  readonly zxid: number;
  readonly link: LinkFacts | undefined;
}

/** The Zab state of an ensemble member. */
export interface QuorumReport {
  readonly own: MemberInfo;
  readonly leader: MemberInfo | undefined;
  readonly isLeader: boolean;
  /** `election`, `discovery`, `synchronization` or `broadcast`. */
  readonly zabState: string;
  /** The last logged zxid, followed by its epoch and counter. */
  readonly lastZxid: number;
  readonly epoch: number;
  readonly counter: number;
  /** This member's plaintext client address, if any. */
  readonly client: MemberAddress['client'];
  readonly participants: readonly MemberInfo[];
  /** Empty unless this member is the leader. */
  readonly observers: readonly ObserverReport[];
}

/** Builds the report. Returns `undefined` for a standalone server. */
export function buildQuorumReport({ config, ports, status, links }: CoordinatorFacts): QuorumReport | undefined {
  if (config.ensemble === undefined) return undefined;
  const { id } = config.ensemble;
  const { membership, leader, role, phase, lastLogged, learners } = status.zab;
  const participants = membership.members.filter((member) => member.role === 'participant');
  const observers = learners.filter((learner) => learner.role === 'observer' && learner.phase === 'caught_up');
  return {
    own: findMember(id, membership) ?? { id, role: 'observer', place: undefined },
    leader: leader === undefined ? undefined : findMember(leader, membership),
    isLeader: role === 'leading' && phase === 'serving',
    zabState: zabState(status.zab),
    lastZxid: lastLogged,
    epoch: epochOf(lastLogged),
    counter: counterOf(lastLogged),
    client:
      ports.port === undefined ? undefined : { host: config.host === '*' ? undefined : config.host, port: ports.port },
    participants: participants.map(withAddress),
    observers: observers.map(({ member, ackedZxid }) => {
      const link = links.find(({ peer, origin }) => peer === member && origin === 'accepted');
      return { id: member, zxid: ackedZxid, link };
    }),
  };
}

function findMember(id: MemberId, { members }: Membership): MemberInfo | undefined {
  const member = members.find((one) => one.id === id);
  return member && withAddress(member);
}

function withAddress({ id, role, place }: EnsembleMember): MemberInfo {
  return { id, role, place: parseMemberAddress(place) };
}
