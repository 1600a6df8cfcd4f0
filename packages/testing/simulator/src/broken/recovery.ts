import { NO_SESSION } from '@reeve/wire';
import type { ZabOptions } from '@reeve/zab';
import { messageIn } from '../network/message-in.ts';
import type { BrokenMember, Sabotage } from '../sabotage.ts';
import { TIMING } from '../world.ts';
import { replacedMessage } from './messages.ts';

/** Bug: a member with an empty disk or a restored backup votes as if it had never promised anything. */
export function trustsEmptyDisks(): Sabotage {
  return withZabOptions(({ epochs }) => ({ epochs: epochs ?? { acceptedEpoch: 0, currentEpoch: 0 } }));
}

/** Bug: empty members elect a survivor if no member is absent. */
export function trustsEmptyMajority(): Sabotage {
  return {
    event(_member, event) {
      if (event.kind !== 'zab') return event;
      const own = event.event;
      if (own.kind === 'notified') {
        const notification = { ...own.notification, lastZxid: own.notification.vote.zxid };
        return { ...event, event: { ...own, notification } };
      }
      const { link = 0, message } = messageIn(event) ?? {};
      return message?.kind === 'promise' ? replacedMessage(link, { ...message, recovering: false }) : event;
    },
  };
}

/** Bug: a member does not notice that its log ends before the last commit that it saw. */
export function trustsShortLogs(): Sabotage {
  return withZabOptions(({ lineage }, { disk }) => ({
    lineage: lineage && { ...lineage, committed: Math.min(lineage.committed, disk.lastZxid) },
  }));
}

/** Bug: all clusters have the same id. */
export function ignoresClusterId(): Sabotage {
  return {
    options: (_member, options) => ({
      ...options,
      sessionPassword: (session, secret) =>
        options.sessionPassword(session, session === NO_SESSION ? Buffer.alloc(1) : secret),
    }),
  };
}

/** Bug: a restarted member does not know which of its entries are committed. */
export function forgetsCommits(): Sabotage {
  return withZabOptions(({ lineage }, { disk }) => ({
    lineage: lineage && lineage.committed <= disk.lastZxid ? { ...lineage, committed: 0 } : lineage,
  }));
}

/** Bug: two epochs with the same number look alike. */
export function skipsEpochTags(): Sabotage {
  return withZabOptions(() => ({ tag: 0 }));
}

/** Bug: members wait five times as long for a silent leader. */
export function waitsForSilentLeader(): Sabotage {
  return withZabOptions(({ leaderTimeoutMs }) => ({ leaderTimeoutMs: leaderTimeoutMs * 5 }));
}

/** Bug: a member counts the time of its own stall as silence of the others. */
export function blamesPeersForStalls(): Sabotage {
  const steppedMs = new Map<BrokenMember, number>();
  return {
    event(member, event) {
      const { replica, clockMs, timeline } = member;
      const stalledMs = timeline.nowMs - (steppedMs.get(member) ?? timeline.nowMs);
      steppedMs.set(member, timeline.nowMs);
      for (let agoMs = Math.floor(stalledMs); agoMs > TIMING.pingIntervalMs; agoMs -= TIMING.pingIntervalMs) {
        replica?.step({ kind: 'closed', connection: 0 }, clockMs - agoMs);
      }
      return event;
    },
    restarting: (member) => void steppedMs.delete(member),
  };
}

function withZabOptions(change: (options: ZabOptions, member: BrokenMember) => Partial<ZabOptions>): Sabotage {
  return { options: (member, options) => ({ ...options, zab: { ...options.zab, ...change(options.zab, member) } }) };
}
