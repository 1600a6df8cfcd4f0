import { messageIn } from '../network/message-in.ts';
import type { BrokenMember, Sabotage } from '../sabotage.ts';
import { soon } from './messages.ts';

/** Bug: accepted epochs are never written to disk. */
export function forgetsEpochs(): Sabotage {
  return {
    outbox(_member, { zab }) {
      zab.epochs = undefined;
    },
  };
}

/** Bug: entries are acknowledged before their fsync. */
export function acknowledgesBeforeFsync(): Sabotage {
  const early = new EarlyPersisted();
  return {
    event: (member, event) => (event.kind === 'persisted' && early.isOld(member, event.zxid) ? undefined : event),
    outbox(member, { zab }) {
      early.handedOver(member, zab.truncate, zab.entries.at(-1)?.zxid);
      early.trace(member);
    },
    restarting: (member) => early.forget(member),
  };
}

/** Bug: while a member synchronises with its leader, the epoch may reach the disk before the log. */
export function epochBeforeLog(): Sabotage {
  const early = new EarlyPersisted();
  return {
    event(member, event) {
      if (messageIn(event)?.message.kind === 'new_leader') early.trace(member);
      return event.kind === 'persisted' && early.isOld(member, event.zxid) ? undefined : event;
    },
    outbox(member, { zab }) {
      early.handedOver(member, zab.truncate, zab.entries.at(-1)?.zxid);
    },
    restarting: (member) => early.forget(member),
  };
}

/** Bug: a crash loses the last entries that were synced. */
export function losesSyncedEntries(): Sabotage {
  return { restarting: ({ disk }) => disk.lose(2) };
}

/** Bug: the member ignores the leader's request to truncate its log. */
export function skipsTruncation(): Sabotage {
  return {
    outbox(member, { zab }) {
      if (zab.truncate === undefined) return;
      zab.truncate = undefined;
      soon(member, () => member.truncated());
    },
  };
}

/** Bug: a snapshot from the leader is never written to disk. */
export function keepsSnapshotsInMemory(): Sabotage {
  return {
    outbox(member, { zab }) {
      if (zab.install === undefined) return;
      zab.install = undefined;
      soon(member, () => member.installed());
    },
  };
}

/** Longer than one turn of a member. */
const HANDED_OVER_MS = 1;

/** Reports entries as persisted too early, and suppresses the real report. */
class EarlyPersisted {
  readonly #handed = new Map<BrokenMember, number>();
  readonly #reported = new Map<BrokenMember, number>();

  handedOver(member: BrokenMember, truncated: number | undefined, last: number | undefined): void {
    if (truncated !== undefined) this.#reported.set(member, truncated);
    if (last !== undefined) this.#handed.set(member, last);
  }

  /** Sends the early report once the current turn has passed its entries to the disk. */
  trace(member: BrokenMember): void {
    soon(member, () => this.#trace(member), HANDED_OVER_MS);
  }

  #trace(member: BrokenMember): void {
    const handed = this.#handed.get(member) ?? 0;
    if (handed <= (this.#reported.get(member) ?? 0)) return;
    member.persisted(handed);
    this.#reported.set(member, handed);
  }

  isOld(member: BrokenMember, zxid: number): boolean {
    return zxid <= (this.#reported.get(member) ?? 0);
  }

  forget(member: BrokenMember): void {
    this.#handed.delete(member);
    this.#reported.delete(member);
  }
}
