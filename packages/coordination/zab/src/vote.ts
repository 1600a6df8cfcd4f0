import type { Vote } from './notification.ts';

/** Compares votes by epoch, then zxid, then member id. Positive if `a` is better. */
export function compareVotes(a: Vote, b: Vote): number {
  return a.epoch - b.epoch || a.zxid - b.zxid || a.leader - b.leader;
}

/** Formats a vote for the log. */
export function formatVote({ leader, epoch, zxid }: Vote): string {
  return `${leader} (epoch ${epoch}, zxid 0x${zxid.toString(16)})`;
}
