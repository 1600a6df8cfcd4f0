import { dumpState } from '../checkers/equal-members.ts';
import { EMPTY_DISK } from '../lose-data.ts';
import type { Member } from '../member.ts';
import type { SeededRandom } from '../seeded-random.ts';
import { TIMING, type World } from '../world.ts';
import { RECOVERY_MS_MAX, waitUntilHealthy, writes } from './probe.ts';

const ACKNOWLEDGED_PATH = '/precious';

/**
 * All members but one get an empty disk, a restored backup or an old copy of their disk, and carry on without the last
 * one. When it returns, it must keep the write that only it has, and the documented repair must bring that write back.
 */
export function checkDisaster(world: World, leader: Member, random: SeededRandom): void {
  const members = world.configuredMembers;
  const voters = leader.replica?.status().zab.membership.members.filter(({ role }) => role === 'participant') ?? [];
  const survivor = world.member(random.pick(voters).id) as Member;
  const others = members.filter((member) => member !== survivor);
  const loss = random.pick(['empty disks', 'restored backups', 'old copies', 'old copies'] as const);
  world.note(survivor, `recovery check: the other members get ${loss}`);
  for (const member of world.members.values()) if (!members.includes(member)) member.kill();
  const copies = new Map(others.map((member) => [member, member.disk.copy()]));
  // The old copies will then reuse the number of this epoch.
  if (random.happens(0.5)) restart(members);
  if (!writeAndAcknowledge(world)) return;

  world.mayFork = true;
  for (const member of members) member.kill();
  for (const [{ disk }, copy] of copies) {
    if (loss === 'empty disks') disk.replace(EMPTY_DISK);
    else disk.replace(loss === 'old copies' ? copy : { ...copy, epochs: undefined, lineage: undefined });
  }
  // A missing or torn lineage file counts as none.
  if (loss === 'empty disks' && random.happens(0.5)) survivor.disk.lineage = undefined;
  restart(others);
  for (let i = random.integer(1, 6); i > 0; i -= 1) writes(world, `/fork${i}`, RECOVERY_MS_MAX);
  for (const member of others) if (random.happens(0.5)) member.takeSnapshot();
  world.pass(TIMING.tickMs);
  survivor.start();
  world.pass(TIMING.initTimeoutMs * 2);

  const { phase, obstacle } = survivor.replica?.status().zab ?? {};
  if (phase === 'serving' ? !hasAcknowledgedWrite(survivor) : obstacle === undefined) {
    const what = phase === 'serving' ? `serves without ${ACKNOWLEDGED_PATH}` : 'neither serves nor says why';
    return world.report('last-copy-survives', `member ${survivor.id} ${what}, after the others got ${loss}`);
  }
  checkEmptyMajority(world, others);
  repair(world, survivor);
}

function writeAndAcknowledge(world: World): boolean {
  if (!waitUntilHealthy(world, 'a restart')) return false;
  if (!writes(world, ACKNOWLEDGED_PATH, RECOVERY_MS_MAX))
    world.report('progress', `${ACKNOWLEDGED_PATH} was not created`);
  world.pass(TIMING.tickMs);
  return world.violations.length === 0;
}

/** Empty members cannot know whether the survivor is behind, so they must not serve its data. */
function checkEmptyMajority(world: World, others: readonly Member[]): void {
  for (const member of others) member.kill();
  for (const { disk } of others) disk.replace(EMPTY_DISK);
  restart(world.configuredMembers);
  world.pass(TIMING.initTimeoutMs);
  const follower = others.find(hasAcknowledgedWrite);
  if (follower !== undefined)
    world.report('last-copy-survives', `member ${follower.id} follows a leader that only empty members have confirmed`);
}

/** Follows the advice of the member that refuses: all members are restored from its data. */
function repair(world: World, survivor: Member): void {
  const members = world.configuredMembers;
  for (const member of members) member.kill();
  const backup = { ...survivor.disk.copy(), epochs: undefined, lineage: undefined };
  for (const { disk } of members) disk.replace(backup);
  restart(members);
  if (!waitUntilHealthy(world, 'the repair')) return;
  const lacking = world.configuredMembers.find((member) => !hasAcknowledgedWrite(member));
  if (lacking !== undefined)
    world.report('last-copy-survives', `member ${lacking.id} lacks ${ACKNOWLEDGED_PATH} after the repair`);
}

function restart(members: readonly Member[]): void {
  for (const member of members) member.kill();
  for (const member of members) member.start();
}

function hasAcknowledgedWrite({ replica }: Member): boolean {
  return replica !== undefined && dumpState(replica).some((line) => line.startsWith(`${ACKNOWLEDGED_PATH} `));
}
