import { Distribution } from './distribution.ts';

/** Request counts and latencies, of one connection or of the whole server. */
export class Traffic {
  received = 0;
  sent = 0;
  /** The latency of the sampled requests. */
  latencyMs = { last: 0, min: 0, average: 0, max: 0 };
  #latencies = 0;

  /** Records the latency of a sampled request. */
  timed(ms: number): void {
    const { latencyMs } = this;
    this.#latencies += 1;
    latencyMs.min = this.#latencies === 1 ? ms : Math.min(latencyMs.min, ms);
    latencyMs.max = Math.max(latencyMs.max, ms);
    latencyMs.last = ms;
    latencyMs.average += (ms - latencyMs.average) / this.#latencies;
  }

  reset(): void {
    this.received = 0;
    this.sent = 0;
    this.latencyMs = { last: 0, min: 0, average: 0, max: 0 };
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
