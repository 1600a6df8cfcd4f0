import type { MemberId } from '@reeve/zab';

/** A link's counters since it was opened or last reset. */
export class LinkTraffic {
  /** Messages received. */
  received = 0;
  /** Socket writes. Each contains all messages of one turn. */
  sent = 0;

  reset(): void {
    this.received = 0;
    this.sent = 0;
  }
}

export interface LinkFacts {
  readonly peer: MemberId;
  readonly origin: 'dialled' | 'accepted';
  readonly address: string;
  readonly port: number;
  /** The connect time, in milliseconds since the epoch. */
  readonly sinceMs: number;
  readonly traffic: LinkTraffic;
  /** The number of queued writes, followed by the unsent bytes. */
  readonly waitingWrites: number;
  readonly waitingBytes: number;
}
