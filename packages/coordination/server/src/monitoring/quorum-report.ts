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

/** Returns the Zab state of an ensemble member, or `undefined` for a standalone server. */
export function buildQuorumReport({ config, ports, status, links }: CoordinatorFacts) {
  if (config.ensemble === undefined) return undefined;
  const { id } = config.ensemble;
  const { membership, leader, role, phase, lastLogged, learners } = status.zab;
  const participants = membership.members.filter((member) => member.role === 'participant');
  const observers = learners.filter((learner) => learner.role === 'observer' && learner.phase === 'caught_up');
  return {
    own: findMember(id, membership) ?? ({ id, role: 'observer', place: undefined } satisfies MemberInfo),
    leader: leader === undefined ? undefined : findMember(leader, membership),
    isLeader: role === 'leading' && phase === 'serving',
    /** `election`, `discovery`, `synchronization` or `broadcast`. */
    zabState: zabState(status.zab),
    lastZxid: lastLogged,
    epoch: epochOf(lastLogged),
    counter: counterOf(lastLogged),
    /** This member's plaintext client address, if any. */
    client:
      ports.port === undefined ? undefined : { host: config.host === '*' ? undefined : config.host, port: ports.port },
    participants: participants.map(withAddress),
    /** Empty unless this member is the leader. */
    observers: observers.map(({ member, ackedZxid }): ObserverReport => {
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
