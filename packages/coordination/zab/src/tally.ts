import type { Transition } from './roles/role.ts';
import type { Timing, ZabTally } from './status.ts';

/** Accumulates durations. */
class TimingAccumulator implements Timing {
  count = 0;
  sumMs = 0;
  minMs = 0;
  maxMs = 0;

  note(ms: number): void {
    this.minMs = this.count === 0 ? ms : Math.min(this.minMs, ms);
    this.maxMs = Math.max(this.maxMs, ms);
    this.count += 1;
    this.sumMs += ms;
  }
}

/** Collects a member's metrics. No protocol decision depends on them. */
export class Tally implements ZabTally {
  searches = 0;
  readonly elections = new TimingAccumulator();
  readonly outages = new TimingAccumulator();
  readonly syncs = new TimingAccumulator();
  proposals = 0;
  commits = 0;
  received = 0;
  differencesSent = 0;
  snapshotsSent = 0;
  proposalBytesLast = -1;
  proposalBytesMin = -1;
  proposalBytesMax = -1;
  readonly quorumAcks = new TimingAccumulator();
  /** When it started serving. Undefined while it does not serve. */
  servingSinceMs: number | undefined;
  /** When it stopped serving. */
  #outSinceMs: number | undefined;
  /** The proposal being timed, or 0. Sampling one at a time is enough. */
  #timedZxid = 0;
  #timedSinceMs = 0;

  /** Records a role change, which ends service. */
  turned(to: Transition['to'], nowMs: number): void {
    if (to === 'looking') this.searches += 1;
    this.#outSinceMs ??= nowMs;
    this.servingSinceMs = undefined;
    this.#timedZxid = 0;
  }

  serves(nowMs: number): void {
    if (this.#outSinceMs !== undefined) this.outages.note(nowMs - this.#outSinceMs);
    this.#outSinceMs = undefined;
    this.servingSinceMs = nowMs;
  }

  proposed(zxid: number, bytes: number, nowMs: number): void {
    this.proposals += 1;
    this.proposalBytesLast = bytes;
    this.proposalBytesMin = this.proposalBytesMin === -1 ? bytes : Math.min(this.proposalBytesMin, bytes);
    this.proposalBytesMax = Math.max(this.proposalBytesMax, bytes);
    if (this.#timedZxid !== 0) return;
    this.#timedZxid = zxid;
    this.#timedSinceMs = nowMs;
  }

  /** @param entries the number of newly committed entries, up to `zxid` */
  committed(zxid: number, entries: number, nowMs: number): void {
    this.commits += entries;
    if (this.#timedZxid === 0 || zxid < this.#timedZxid) return;
    this.quorumAcks.note(nowMs - this.#timedSinceMs);
    this.#timedZxid = 0;
  }
}
