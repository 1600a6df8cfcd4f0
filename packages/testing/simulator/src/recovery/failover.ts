import type { Member } from '../member.ts';
import type { SeededRandom } from '../seeded-random.ts';
import { TIMING, type World } from '../world.ts';
import { waitUntilHealthy, writes } from './probe.ts';

/** Twice the leader timeout: 4 s with the default settings. */
const FAILOVER_MS_MAX = TIMING.leaderTimeoutMs * 2;
/** Longer than the leader timeout, and too short to count as a suspended machine. */
const STALL_MS = TIMING.leaderTimeoutMs * 1.5;
/** Longer than the leader timeout, and shorter than the limit at which a disk counts as failed. */
const DISK_STALL_MS = (TIMING.leaderTimeoutMs + TIMING.syncTimeoutMs) / 2;

/** Stalls all processes, one follower, or the leader's disk. None of these is a reason to replace the leader. */
export function checkBusyMachine(world: World, leader: Member, random: SeededRandom): void {
  const members = world.configuredMembers;
  const searches = () => leader.replica?.status().zab.tally.searches;
  const before = searches();
  const stall = random.pick(['all processes', 'one follower', "the leader's disk"] as const);
  world.note(leader, `recovery check: a stall of ${stall}`);
  if (stall === "the leader's disk") {
    stallDisk(world, leader);
  } else {
    const followers = members.filter((member) => member !== leader);
    for (const member of stall === 'all processes' ? members : [random.pick(followers)]) member.pause();
    world.pass(STALL_MS);
  }
  for (const member of members) if (member.isPaused) member.resume();
  if (!waitUntilHealthy(world, `a stall of ${stall}`)) return;
  if (searches() !== before) world.report('no-needless-election', `a stall of ${stall} deposed leader ${leader.id}`);
}

/**
 * A write commits without the leader's disk. The start of an epoch cannot, because the leader must remember its
 * promise, so a write that meets a rollover of the zxid counter must commit as soon as the disk resumes.
 */
function stallDisk(world: World, leader: Member): void {
  const untilMs = world.timeline.nowMs + DISK_STALL_MS;
  leader.disk.setCondition('stuck');
  const isWritten = writes(world, '/stalled', DISK_STALL_MS);
  world.pass(Math.max(0, untilMs - world.timeline.nowMs));
  const { epoch, acceptedEpoch } = leader.replica?.status().zab ?? {};
  leader.disk.setCondition('well');
  if (isWritten) return;
  if (epoch === acceptedEpoch) world.report('progress', "a write waited for the leader's disk");
  else if (!writes(world, '/stalled', TIMING.leaderTimeoutMs)) {
    world.report('progress', "a rollover did not finish after the leader's disk resumed");
  }
}

/** Silences the leader without closing a connection. Writes must resume in time, and its clients must be released. */
export function checkSilentLeader(world: World, leader: Member, random: SeededRandom): void {
  const { network, timeline } = world;
  const silence = random.pick(['frozen', 'isolated', 'unable to send', 'unable to receive'] as const);
  world.note(leader, `recovery check: the leader is ${silence}`);
  const others = [...world.members.values()].filter((member) => member !== leader);
  if (silence === 'frozen') leader.pause();
  for (const { id } of silence === 'frozen' ? [] : others) {
    if (silence !== 'unable to receive') network.block(leader.id, id);
    if (silence !== 'unable to send') network.block(id, leader.id);
  }
  const untilMs = timeline.nowMs + FAILOVER_MS_MAX;
  const isReplaced = () => world.leader !== undefined && world.leader !== leader;
  while (!isReplaced() && timeline.nowMs < untilMs) world.pass(TIMING.electionSettleMs);
  if (!isReplaced() || !writes(world, '/failover', untilMs - timeline.nowMs)) {
    world.report('failover-time', `no write ${FAILOVER_MS_MAX} ms after leader ${leader.id} became ${silence}`);
  }
  world.pass(Math.max(0, untilMs - timeline.nowMs));
  if (!leader.isPaused && leader.replica?.status().zab.phase === 'serving') {
    world.report('failover-time', `leader ${leader.id} still serves ${FAILOVER_MS_MAX} ms after it became ${silence}`);
  }
  network.heal();
  leader.resume();
  waitUntilHealthy(world, 'a failover');
}
