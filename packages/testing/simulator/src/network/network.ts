import type { SeededRandom } from '../seeded-random.ts';
import type { Timeline } from '../timeline.ts';
import { type ChannelNetwork, OrderedChannel } from './ordered-channel.ts';
import type { Address, Stream, StreamEnd } from './stream.ts';

/** The conditions of the whole network. */
export interface NetworkConditions {
  /** The shares of datagrams that are lost and duplicated. */
  readonly lost: number;
  readonly doubled: number;
  /** The mean latency. */
  readonly delayMs: number;
}

export const HEALTHY_NETWORK: NetworkConditions = { lost: 0, doubled: 0, delayMs: 0.5 };

const ADDRESSES_MAX = 65_536;
/** The mean time until a stream resumes after a partition, as with TCP retransmission. */
const RETRANSMISSION_MS = 100;
const CONTACT_SOON_MS = 5;
const CONTACT_LATE_MS = 4_000;

/**
 * Carries datagrams, which may be lost, duplicated, reordered or late, and streams, which deliver in order. A partition
 * stalls a stream without closing it; the endpoints must detect that.
 */
export class Network implements ChannelNetwork {
  conditions: NetworkConditions = HEALTHY_NETWORK;
  readonly timeline: Timeline;
  readonly random: SeededRandom;
  readonly #blocked = new Set<number>();
  readonly #lanes = new Set<OrderedChannel>();

  constructor(timeline: Timeline, random: SeededRandom) {
    this.timeline = timeline;
    this.random = random;
  }

  isBlocked(from: Address, to: Address): boolean {
    return this.#blocked.has(from * ADDRESSES_MAX + to);
  }

  /** Blocks one direction. */
  block(from: Address, to: Address): void {
    this.#blocked.add(from * ADDRESSES_MAX + to);
  }

  /** Ends all partitions; open streams resume. */
  heal(): void {
    this.#blocked.clear();
    for (const lane of this.#lanes) if (lane.isStalled) this.#resumeLater(lane);
  }

  /** Draws a latency. */
  delayMs(): number {
    return 0.1 + this.random.exponential(this.conditions.delayMs);
  }

  /** Sends a datagram. */
  message(from: Address, to: Address, arrive: () => void): void {
    const copies = this.random.happens(this.conditions.doubled) ? 2 : 1;
    for (let copy = 0; copy < copies; copy += 1) {
      if (this.random.happens(this.conditions.lost)) continue;
      this.timeline.after(this.delayMs(), () => {
        if (!this.isBlocked(from, to)) arrive();
      });
    }
  }

  /** Opens a stream, and returns the side of each endpoint. */
  open(near: StreamEnd, far: StreamEnd): { readonly near: Stream; readonly far: Stream } {
    const there = new OrderedChannel(this, near.place, far);
    const back = new OrderedChannel(this, far.place, near);
    this.#lanes.add(there);
    this.#lanes.add(back);
    return { near: this.#side(there, back), far: this.#side(back, there) };
  }

  /** Simulates the death of a process: its data in flight may be lost, and its peers notice sooner or later. */
  disconnect(place: Address): void {
    for (const lane of [...this.#lanes]) {
      if (lane.to.place === place) this.#forget(lane);
      else if (lane.from === place) this.#orphan(lane);
    }
  }

  /** Breaks all streams between two addresses. Each endpoint notices on its own. */
  reset(a: Address, b: Address): void {
    for (const lane of [...this.#lanes]) {
      const isBetween = (lane.from === a && lane.to.place === b) || (lane.from === b && lane.to.place === a);
      if (isBetween) this.#orphan(lane);
    }
  }

  #side(out: OrderedChannel, back: OrderedChannel): Stream {
    return {
      send: (bytes) => out.send(bytes),
      get backlogBytes() {
        return out.backlogBytes;
      },
      end: () => {
        this.#forget(back);
        out.end(() => this.#forget(out));
      },
    };
  }

  #orphan(lane: OrderedChannel): void {
    lane.cutShort();
    const isSoon = this.random.happens(0.7);
    const delayMs = this.random.exponential(isSoon ? CONTACT_SOON_MS : CONTACT_LATE_MS);
    this.timeline.after(delayMs, () => lane.end(() => this.#forget(lane)));
  }

  #forget(lane: OrderedChannel): void {
    lane.drop();
    this.#lanes.delete(lane);
  }

  #resumeLater(lane: OrderedChannel): void {
    this.timeline.after(this.random.exponential(RETRANSMISSION_MS), () => lane.resume());
  }
}
