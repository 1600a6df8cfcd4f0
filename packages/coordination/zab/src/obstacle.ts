import { formatZxid } from '@reeve/base';
import type { MemberId } from './membership.ts';

/** Why a member does not serve although it reaches other members. It lasts until an operator acts. */
export interface Obstacle {
  readonly code:
    | 'other_cluster'
    | 'leader_lacks_writes'
    | 'awaiting_members'
    | 'majority_lost'
    | 'diverged'
    | 'disputed';
  /** One line that says what happened and what to do. */
  readonly message: string;
}

const CHOICES =
  'Its files are unchanged. To keep its data, back it up and restore all members from that backup. ' +
  'To discard its data, start this member with an empty data directory, and restart all masters and applications';

export function otherCluster(own: string, other: { readonly member: MemberId; readonly cluster: string }): Obstacle {
  const what = `this member has the data of cluster ${own}, but member ${other.member} belongs to cluster ${other.cluster}`;
  return { code: 'other_cluster', message: `${what}. ${CHOICES}` };
}

export function leaderLacksWrites(leader: MemberId, committed: number): Obstacle {
  const what = `this member has committed writes, up to zxid ${formatZxid(committed)}, that leader ${leader} lacks`;
  return { code: 'leader_lacks_writes', message: `${what}. ${CHOICES}` };
}

export function awaitingMembers(members: {
  readonly recovering: readonly MemberId[];
  readonly absent: readonly MemberId[];
}): Obstacle {
  const absent = formatMembers(members.absent);
  const what = `${formatMembers(members.recovering)} started with empty or restored data, so only ${absent} may have the latest writes`;
  const fix = `Start ${absent}. If that data is lost too, back up a member that has data and restore all members from that backup`;
  return { code: 'awaiting_members', message: `${what}. ${fix}` };
}

export function majorityLost(recovering: readonly MemberId[], survivor: MemberId): Obstacle {
  const what = `${formatMembers(recovering)} started with empty or restored data, and member ${survivor} may lack the latest writes`;
  const fix = `Put their data back. If it is lost, run "reeve coordinator backup --config" on member ${survivor}, and restore all members from that backup`;
  return { code: 'majority_lost', message: `${what}. ${fix}` };
}

export function diverged(zxid: number): Obstacle {
  const what = `this member's data differed from that of the majority at zxid ${formatZxid(zxid)}`;
  const fix = 'Move its data directory aside, check its memory and disk, and start it with an empty data directory';
  return { code: 'diverged', message: `${what}. Its files are unchanged. ${fix}` };
}

export function disputed(): Obstacle {
  const what = "this member's data has differed from another's without a majority, so it refuses the leader's snapshot";
  const fix =
    'It may be the only intact replica. Find out which is right, as the runbook describes, before you discard it';
  return { code: 'disputed', message: `${what}. Its files are unchanged. ${fix}` };
}

function formatMembers(ids: readonly MemberId[]): string {
  return `${ids.length === 1 ? 'member' : 'members'} ${ids.join(', ')}`;
}
