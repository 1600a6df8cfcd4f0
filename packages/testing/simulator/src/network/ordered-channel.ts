import type { SeededRandom } from '../seeded-random.ts';
import type { Timeline } from '../timeline.ts';
import type { Address, StreamEnd } from './stream.ts';

/** The network as a channel sees it. */
export interface ChannelNetwork {
  readonly timeline: Timeline;
  readonly random: SeededRandom;
  isBlocked(from: Address, to: Address): boolean;
  delayMs(): number;
}

interface Chunk {
  readonly bytes: Buffer | undefined;
  /** Set on the end-of-stream marker, and called when it arrives. */
  readonly ended?: () => void;
}

/** One direction of a stream. Delivery is in order. */
export class OrderedChannel {
  readonly from: Address;
  readonly to: StreamEnd;
  readonly #network: ChannelNetwork;
  /** The data in flight. */
  #chunks: Chunk[] = [];
  #lastArrivalMs = 0;
  #isDropped = false;
  /** Once cut, the lane accepts only the end-of-stream marker. */
  #isCut = false;
  isStalled = false;
  backlogBytes = 0;

  constructor(network: ChannelNetwork, from: Address, to: StreamEnd) {
    this.#network = network;
    this.from = from;
    this.to = to;
  }

  send(bytes: Buffer): void {
    if (!this.#isCut) this.#post({ bytes });
  }

  /** Ends the lane after the data already sent, and calls `ended` when the receiver has seen the end. */
  end(ended: () => void): void {
    this.#post({ bytes: undefined, ended });
  }

  /** Loses a random suffix of the data in flight, and everything sent later. */
  cutShort(): void {
    const { random } = this.#network;
    this.#isCut = true;
    if (random.happens(0.5)) this.#chunks.length = random.integer(0, this.#chunks.length);
  }

  /** Discards all data, now and later. */
  drop(): void {
    this.#isDropped = true;
    this.#chunks = [];
  }

  /** Resumes delivery after a partition. */
  resume(): void {
    this.isStalled = false;
    for (let left = this.#chunks.length; left > 0 && !this.isStalled; left -= 1) this.#arrive();
  }

  #post(chunk: Chunk): void {
    if (this.#isDropped) return;
    this.#chunks.push(chunk);
    this.backlogBytes += chunk.bytes?.length ?? 0;
    const { timeline } = this.#network;
    const dueMs = Math.max(timeline.nowMs + this.#network.delayMs(), this.#lastArrivalMs);
    this.#lastArrivalMs = dueMs;
    timeline.after(dueMs - timeline.nowMs, () => this.#arrive());
  }

  #arrive(): void {
    if (this.isStalled || this.#chunks.length === 0) return;
    if (this.#network.isBlocked(this.from, this.to.place)) {
      this.isStalled = true;
      return;
    }
    const { bytes, ended } = this.#chunks.shift() as Chunk;
    this.backlogBytes -= bytes?.length ?? 0;
    if (bytes !== undefined) return this.to.take(bytes);
    this.to.over();
    ended?.();
  }
}
