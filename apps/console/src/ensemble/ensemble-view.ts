import type { LearnerView, MemberPlace, MemberView, Shortage } from './member-view.ts';

/** A member with its replication status. */
export interface MemberStatus extends Omit<MemberView, 'membership'> {
  /** Transactions by which it lags the leader, if known. */
  readonly behind: number | undefined;
  /** Description of its problem, or an empty string. */
  readonly problem: string;
}

/** The health of an ensemble. */
export interface EnsembleView {
  /**
   * `whole`: all known members are healthy. `degraded`: a leader exists, but some member is not. `no_quorum`: no
   * member leads or follows a leader.
   */
  readonly status: 'whole' | 'degraded' | 'no_quorum';
  /** Address of the leader or of a standalone coordinator, if it is among the members that have answered. */
  readonly leader: string | undefined;
  readonly epoch: number | undefined;
  /** Total and working voting members, if the leader reports them. */
  readonly participants: { readonly all: number; readonly working: number } | undefined;
  readonly members: readonly MemberStatus[];
  /** The queried addresses that do not serve and are not members, such as that of a replaced member. Absent if there are none. */
  readonly nonMembers?: readonly string[];
}

/** A caught-up member counts as unhealthy beyond this lag or this silence. */
const BEHIND_MAX = 1_000;
const SILENT_MS_MAX = 3_000;

const OTHER_CLUSTER = 'belongs to another cluster';
const OBSTACLE_PROBLEMS: Readonly<Record<string, string>> = {
  other_cluster: OTHER_CLUSTER,
  leader_lacks_writes: 'has writes that the leader lacks',
  awaiting_members: 'waits for an absent member',
  majority_lost: 'waits for a restore',
  disputed: "has stopped: its data differs from the leader's, and there is no majority",
  diverged: 'has stopped: its data differs from the majority',
};

/** Whether a member has stopped serving because its data differs from that of others. */
export function hasStoppedOverData({ obstacle }: Pick<MemberView, 'obstacle'>): boolean {
  return obstacle?.code === 'diverged' || obstacle?.code === 'disputed';
}

/** Combines the members' own reports. */
export function ensembleView(queried: readonly MemberView[]): EnsembleView {
  const nonMembers = findNonMembers(queried);
  const members = queried.filter(({ address }) => !nonMembers.includes(address));
  const leader = findLeader(members);
  const standings = members.map((member) => assessMember(member, leader));
  const leading = leader?.leading;
  const participants = leading && { all: leading.quorumSize, working: leading.syncedFollowers + 1 };
  const isHealthy =
    standings.every(({ problem }) => problem === '') &&
    (participants === undefined || participants.working >= participants.all) &&
    (leading?.learners ?? []).every((learner) => describeLag(learner) === '');
  const served = isHealthy ? 'whole' : 'degraded';
  // A follower or observer serves only while it has a leader with a quorum, which need not be among `members`.
  const serving = leader ?? members.find(({ role }) => role === 'follower' || role === 'observer');
  return {
    status: serving === undefined ? 'no_quorum' : served,
    leader: leader?.address,
    epoch: serving?.epoch,
    participants,
    members: standings,
    ...(nonMembers.length > 0 && { nonMembers }),
  };
}

/**
 * Finds the addresses that cannot belong to any member that has not answered. Clients may know the members under other
 * names than the `server.N` lines, so names are compared only if they match for all that have answered.
 */
function findNonMembers(queried: readonly MemberView[]): readonly string[] {
  const serving = queried.filter(({ state, role }) => state === 'serving' && role !== 'read-only');
  const { membership } = findLeader(serving) ?? serving.toSorted((a, b) => (b.zxid ?? 0) - (a.zxid ?? 0))[0] ?? {};
  if (membership === undefined) return [];
  const answered = serving.map(({ address, membership: own }) => ({ address, place: own?.find(({ isOwn }) => isOwn) }));
  const silent = membership.filter(({ id }) => answered.every(({ place }) => place?.id !== id));
  const areNamesAlike = answered.every(({ address, place }) => place === undefined || isAt(place, address));
  return queried
    .filter((member) => member.state !== 'serving' && member.obstacle === undefined)
    .filter(({ address }) => (areNamesAlike ? !silent.some((place) => isAt(place, address)) : silent.length === 0))
    .map(({ address }) => address);
}

function isAt({ hosts, clientPort }: MemberPlace, address: string): boolean {
  const colon = address.lastIndexOf(':');
  const port = Number(address.slice(colon + 1));
  return hosts.includes(address.slice(0, colon).toLowerCase()) && port === (clientPort ?? port);
}

/** Returns the ids of the leader and of the coordinators in sync with it, or undefined if it does not report them. */
export function listActiveMembers({ members, leader }: EnsembleView): ReadonlySet<number> | undefined {
  const { id, leading } = members.find(({ address }) => address === leader) ?? {};
  if (id === undefined || leading === undefined) return undefined;
  return new Set([id, ...leading.learners.flatMap((learner) => (describeLag(learner) === '' ? learner.id : []))]);
}

/** If two members claim to lead, the later epoch wins. */
function findLeader(members: readonly MemberView[]): MemberView | undefined {
  const leaders = members.filter(({ role }) => role === 'leader' || role === 'standalone');
  return leaders.sort((a, b) => (b.epoch ?? 0) - (a.epoch ?? 0))[0];
}

function assessMember(member: MemberView, leader: MemberView | undefined): MemberStatus {
  const learner = leader?.leading?.learners.find(({ id }) => id === member.id);
  const { membership: _, ...report } = member;
  return {
    ...report,
    behind: computeLag(member, { leader, learner }),
    problem: describeProblem(member, { leader, learner }),
  };
}

interface LeaderContext {
  readonly leader: MemberView | undefined;
  readonly learner: LearnerView | undefined;
}

function computeLag(member: MemberView, { leader, learner }: LeaderContext): number | undefined {
  if (member === leader) return 0;
  if (learner !== undefined) return learner.behind;
  if (leader?.zxid === undefined || member.zxid === undefined || leader.epoch !== member.epoch) return undefined;
  return Math.max(0, leader.zxid - member.zxid);
}

function describeProblem(member: MemberView, { leader, learner }: LeaderContext): string {
  if (member.state === 'unreachable') return 'is unreachable';
  if (member.obstacle !== undefined) return OBSTACLE_PROBLEMS[member.obstacle.code] ?? 'cannot join';
  if (member.mismatch !== undefined) return `reports that ${member.mismatch}`;
  const clusters = new Set([member.clusterId, leader?.clusterId]);
  if (clusters.size > 1 && !clusters.has(undefined)) return OTHER_CLUSTER;
  if (member.pressure?.level === 'critical') return describeShortage(member.pressure);
  if (member.state === 'not_serving') {
    return learner === undefined && !member.isSynchronizing ? 'has no leader' : 'is catching up';
  }
  if (member.role === 'read-only') return 'is read-only';
  if (member.role === 'leader' && member !== leader) return 'is a stale leader';
  const lag = learner === undefined ? '' : describeLag(learner);
  return lag === '' && member.pressure !== undefined ? describeShortage(member.pressure) : lag;
}

function describeShortage({ resource, level, detail }: Shortage): string {
  if (level === 'warning') return `is low on ${resource === 'disk' ? 'disk space' : resource} (${detail})`;
  return `refuses new work: ${resource === 'disk' ? 'its disk' : 'memory'} is full (${detail})`;
}

function describeLag({ phase, behind, silentMs }: LearnerView): string {
  if (phase !== 'caught_up') return 'is catching up';
  if (silentMs > SILENT_MS_MAX) return `has been silent for ${Math.round(silentMs / 1_000)}s`;
  return behind > BEHIND_MAX ? 'is lagging' : '';
}
