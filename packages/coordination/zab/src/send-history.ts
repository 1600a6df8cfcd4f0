import { formatZxid } from '@reeve/base';
import { type EpochStart, writeStarts } from './lineage.ts';
import type { Member } from './member.ts';
import type { LearnerLink } from './roles/learner-link.ts';
import { type LearnerLog, planSync } from './sync-plan.ts';

/** Synchronizes a learner with the leader's history, sending as little as possible. */
export function sendHistory(member: Member, learner: LearnerLink, log: LearnerLog): void {
  const { recent } = member.history;
  const plan = planSync(log, recent);
  const facts = {
    last: formatZxid(log.lastZxid),
    applied: formatZxid(log.appliedZxid),
    recent: `${formatZxid(recent.base)} to ${formatZxid(recent.last)}`,
    ...(plan.kind === 'snapshot' ? { why: plan.why } : { after: formatZxid(plan.after) }),
  };
  member.info({ event: 'history_sent', ...facts }, `member ${learner.peer} is synchronized by ${plan.kind}`);
  if (plan.kind === 'snapshot') member.tally.snapshotsSent += 1;
  else member.tally.differencesSent += 1;
  if (plan.kind === 'truncate') member.send(learner.link, { kind: 'truncate', zxid: plan.after });
  sendEntriesAfter(member, learner, plan.kind === 'snapshot' ? sendSnapshot(member, learner) : plan.after);
}

interface NewEpoch {
  readonly epoch: number;
  /** The epoch starts of the history, including this one. */
  readonly starts: readonly EpochStart[];
}

/** Tells a learner that everything sent so far is the initial history of `epoch`. */
export function announceEpoch(member: Member, { link }: LearnerLink, { epoch, starts }: NewEpoch): void {
  const { membership, host } = member;
  member.sendWith(link, { kind: 'new_leader', epoch, membership }, (writer) => {
    host.writeShared(writer);
    writeStarts(writer, starts);
  });
}

/** Sends a snapshot of the current state and returns its zxid. */
function sendSnapshot(member: Member, { link }: LearnerLink): number {
  const source = member.host.snapshot();
  member.send(link, { kind: 'snapshot', zxid: source.zxid });
  member.outbox.snapshots.set(link, { after: member.outbox.writer(link).length, source });
  return source.zxid;
}

function sendEntriesAfter(member: Member, { link }: LearnerLink, zxid: number): void {
  const { recent } = member.history;
  for (let index = recent.indexAfter(zxid); index < recent.end; index += 1) {
    recent.writeProposal(index, member.outbox.writer(link));
  }
}
