import { isDisputed } from '@reeve/replica';
import { counterOf, epochOf, type LearnerStatus, type MemberId, type Timing, type ZabStatus } from '@reeve/zab';
import type { CoordinatorFacts } from './coordinator-facts.ts';
import { counter, gauge, type MonitorValue, text } from './monitor-value.ts';

/** The metrics of an ensemble member, with ZooKeeper's names where they exist. Empty for a standalone server. */
export function ensembleMetrics(zab: ZabStatus, id: MemberId | undefined): MonitorValue[] {
  if (id === undefined) return [];
  const own = gauge('reeve_coordinator_member_id', id, 'Id of this member (myid)');
  return [own, ...membership(zab), ...activity(zab), ...(zab.role === 'leading' ? leading(zab) : [])];
}

/** The results of checksums and comparisons. Empty for a standalone server. */
export function integrityMetrics({
  config,
  status: { zab, comparison },
  disputes,
  invalidFrames,
}: CoordinatorFacts): MonitorValue[] {
  if (config.ensemble === undefined) return [];
  return [
    gauge(
      'reeve_coordinator_data_mismatch',
      zab.obstacle?.code === 'diverged' || comparison.isDisputed || isDisputed(comparison.result) ? 1 : 0,
      '1 while the data of this member differs from the majority, or is disputed between members without one',
    ),
    counter(
      'reeve_coordinator_disputes',
      disputes,
      "Times that its data has differed from another member's without a majority for either",
    ),
    counter('reeve_coordinator_digests', comparison.digests, 'Digests of its data that this member has computed'),
    counter('reeve_coordinator_invalid_frames', invalidFrames, 'Corrupt or malformed frames from other members'),
  ];
}

function membership(zab: ZabStatus): MonitorValue[] {
  const { membership, epoch, acceptedEpoch, lastLogged, lastCommitted, leader } = zab;
  const participants = membership.members.filter(({ role }) => role === 'participant').length;
  return [
    text('peer_state', peerState(zab), 'Role and Zab phase of this member'),
    text('reeve_coordinator_cluster_id', zab.clusterId ?? '', 'Id of the cluster whose data this member has'),
    gauge('quorum_size', participants, 'Number of voting members'),
    gauge('reeve_coordinator_members', membership.members.length, 'Number of members, including observers'),
    gauge('reeve_coordinator_leader_id', leader ?? 0, 'Id of the current leader, or 0 if there is none'),
    gauge('reeve_coordinator_epoch', epoch, 'Current epoch of this member'),
    gauge(
      'reeve_coordinator_accepted_epoch',
      acceptedEpoch,
      'Latest epoch that this member has accepted from a prospective leader',
    ),
    gauge('reeve_coordinator_last_logged_zxid', lastLogged, 'Last zxid in the transaction log'),
    gauge('reeve_coordinator_last_committed_zxid', lastCommitted, 'Last committed zxid'),
    gauge('reeve_coordinator_uncommitted', behind(lastLogged, lastCommitted), 'Log entries that are not yet committed'),
  ];
}

/** Cumulative counters across all roles. */
function activity({ tally }: ZabStatus): MonitorValue[] {
  const { searches, elections, outages, syncs, quorumAcks, proposals, commits, received } = tally;
  return [
    counter('looking_count', searches, 'Leader elections that this member has entered'),
    timing('election_time', elections, 'Leader election time in milliseconds'),
    timing('unavailable_time', outages, 'Time spent not serving requests, in milliseconds'),
    timing(
      'follower_sync_time',
      syncs,
      'Time to synchronize with the leader as a follower or observer, in milliseconds',
    ),
    counter('proposal_count', proposals, 'Proposals sent as leader'),
    counter('commit_count', commits, 'Proposals committed as leader'),
    counter('learner_proposal_received_count', received, 'Proposals received from a leader'),
    timing(
      'quorum_ack_latency',
      quorumAcks,
      'Time from a proposal to its quorum acknowledgement, in milliseconds (sampled)',
    ),
    counter('diff_count', tally.differencesSent, 'Learners synchronized with a log diff'),
    counter('snap_count', tally.snapshotsSent, 'Learners synchronized with a snapshot'),
  ];
}

function timing(name: string, { count, sumMs: sum, minMs: min, maxMs: max }: Timing, help: string): MonitorValue {
  return { kind: 'summary', name, help, count, sum, min, max, average: count === 0 ? 0 : sum / count, quantiles: [] };
}

function leading({ learners, lastLogged, servingMs, tally }: ZabStatus): MonitorValue[] {
  const caughtUp = learners.filter(({ phase }) => phase === 'caught_up');
  const followers = caughtUp.filter(({ role }) => role === 'participant').length;
  const lag = Math.max(0, ...caughtUp.map(({ ackedZxid }) => behind(lastLogged, ackedZxid)));
  return [
    gauge('leader_uptime', servingMs ?? 0, 'Time as leader, in milliseconds'),
    gauge('last_proposal_size', tally.proposalBytesLast, 'Size of the last proposal in bytes, or -1 before the first'),
    gauge('min_proposal_size', tally.proposalBytesMin, 'Size of the smallest proposal in bytes'),
    gauge('max_proposal_size', tally.proposalBytesMax, 'Size of the largest proposal in bytes'),
    gauge('learners', learners.length, 'Followers and observers connected to this leader'),
    gauge(
      'followers',
      learners.filter(({ role }) => role === 'participant').length,
      'Followers connected to this leader',
    ),
    gauge('synced_followers', followers, 'Followers in sync with this leader'),
    gauge('synced_non_voting_followers', 0, 'Non-voting followers in sync (always 0)'),
    gauge('synced_observers', caughtUp.length - followers, 'Observers in sync with this leader'),
    gauge('pending_syncs', learners.length - caughtUp.length, 'Learners that are still synchronizing'),
    gauge('reeve_coordinator_learner_lag', lag, 'Log entries not yet acknowledged by the slowest in-sync learner'),
    ...learners.map((learner) => learnerValue(learner, lastLogged)),
  ];
}

/** Formats `participant caught_up acked=0x200000007 behind=0 silent=12ms`. `reeve coordinator status` parses it. */
function learnerValue({ member, role, phase, ackedZxid, silentMs }: LearnerStatus, lastLogged: number): MonitorValue {
  const facts = [`acked=0x${ackedZxid.toString(16)}`, `behind=${behind(lastLogged, ackedZxid)}`];
  const value = [role, phase, ...facts, `silent=${Math.round(silentMs)}ms`].join(' ');
  return text(`reeve_coordinator_learner_${member}`, value, 'Status of one learner, as seen by the leader');
}

/** The number of entries between two zxids. Across epochs this is a lower bound: it counts only the newer epoch. */
function behind(last: number, reached: number): number {
  if (reached >= last) return 0;
  return epochOf(last) === epochOf(reached) ? last - reached : Math.max(1, counterOf(last));
}

const ZAB_STATES = {
  electing: 'election',
  discovering: 'discovery',
  synchronizing: 'synchronization',
  serving: 'broadcast',
} as const satisfies Record<ZabStatus['phase'], string>;

/** ZooKeeper's name for the current Zab phase. */
export function zabState({ phase }: ZabStatus): string {
  return ZAB_STATES[phase];
}

function peerState(zab: ZabStatus): string {
  const { role } = zab;
  return role === 'alone' || role === 'failed' ? role : `${role} - ${zabState(zab)}`;
}
