import { Distribution } from './distribution.ts';

/** Request counts and latencies, of one connection or of the whole server. */
export class Traffic {
  received = 0;
  sent = 0;
  latencyMsMin = 0;
  latencyMsMax = 0;
  latencyMsLast = 0;
  #latencyMsSum = 0;
  #latencies = 0;

  get latencyMsAverage(): number {
    return this.#latencies === 0 ? 0 : this.#latencyMsSum / this.#latencies;
  }

  /** Records the latency of a sampled request. */
  timed(latencyMs: number): void {
    this.latencyMsMin = this.#latencies === 0 ? latencyMs : Math.min(this.latencyMsMin, latencyMs);
    this.latencyMsMax = Math.max(this.latencyMsMax, latencyMs);
    this.latencyMsLast = latencyMs;
    this.#latencyMsSum += latencyMs;
    this.#latencies += 1;
  }

  reset(): void {
    this.received = 0;
    this.sent = 0;
    this.latencyMsMin = 0;
    this.latencyMsMax = 0;
    this.latencyMsLast = 0;
    this.#latencyMsSum = 0;
    this.#latencies = 0;
  }
}

/** Statistics across all connections. */
export class Totals extends Traffic {
  /** Sampled read latencies, in milliseconds. */
  readonly reads = new Distribution();
  /** Sampled write latencies, in milliseconds. */
  readonly updates = new Distribution();
  bytesReceived = 0;
  bytesSent = 0;
  /** Connections that started a handshake. */
  handshakes = 0;
  /** Connections closed for not sending a handshake. */
  silentConnections = 0;
  /** Connections closed by either side. */
  connectionsDropped = 0;
  /** Connections rejected by a limit or the throttle. */
  connectionsRejected = 0;
  sessionsExpired = 0;
  authFailures = 0;
  replyBytesLast = 0;
  replyBytesMin = 0;
  replyBytesMax = 0;

  override reset(): void {
    super.reset();
    this.reads.reset();
    this.updates.reset();
    this.replyBytesLast = 0;
    this.replyBytesMin = 0;
    this.replyBytesMax = 0;
  }

  /** Records the size of a response or watch event. */
  replied(bytes: number): void {
    this.replyBytesLast = bytes;
    if (bytes > this.replyBytesMax) this.replyBytesMax = bytes;
    if (bytes < this.replyBytesMin || this.replyBytesMin === 0) this.replyBytesMin = bytes;
  }
}
