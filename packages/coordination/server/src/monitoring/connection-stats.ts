import { ops, SPECIAL_XIDS } from '@reeve/wire';
import { type Totals, Traffic } from './traffic.ts';

const FRAME_HEAD_BYTES = 4;
/** The xid and opcode of a request. */
const REQUEST_HEAD_BYTES = 8;
/** The xid, zxid and error code of a response. */
const REPLY_HEAD_BYTES = 16;
const TWO32 = 4294967296;
/** The opcodes that create transactions, including 0 for the handshake but not `sync`. */
const updates: ReadonlySet<number> = new Set([
  0,
  ...Object.values(ops).flatMap(({ code, kind }) => (kind === 'write' && code !== ops.sync.code ? [code] : [])),
]);

/** Per-connection statistics, read from frame headers without decoding the frames. */
export class ConnectionStats {
  readonly traffic = new Traffic();
  /** The xid and opcode of the last request. Opcode 0 is the handshake. */
  lastXid = 0;
  lastOp = 0;
  /** The zxid of the last response, and its time in milliseconds since the epoch. */
  lastZxid = 0;
  lastReplyMs = 0;
  readonly #totals: Totals;
  #requests = 0;
  #responses = 0;
  /** Latency is sampled one request at a time. This is the ordinal of the response that ends the sample, or 0. */
  #timedResponse = 0;
  #timedSinceMs = 0;
  #timedOp = 0;

  constructor(totals: Totals) {
    this.#totals = totals;
  }

  /** Whether the client has sent a complete frame. */
  get begun(): boolean {
    return this.#requests > 0;
  }

  /** Whether a request has no response yet. */
  get isAwaited(): boolean {
    return this.#requests > this.#responses;
  }

  /** Records an incoming frame. */
  recordRequest(bytes: Buffer, start: number, end: number): void {
    this.#requests += 1;
    this.traffic.received += 1;
    this.#totals.received += 1;
    if (this.#requests > 1 && end - start >= REQUEST_HEAD_BYTES) {
      this.lastXid = bytes.readInt32BE(start);
      this.lastOp = bytes.readInt32BE(start + 4);
    }
    if (this.#timedResponse > 0) return;
    this.#timedResponse = this.#requests;
    this.#timedSinceMs = performance.now();
    this.#timedOp = this.lastOp;
  }

  /** Records outgoing frames. Each answers the oldest pending request, unless it is a watch event. */
  recordResponses(bytes: Buffer): void {
    let last = 0;
    let frames = 0;
    for (let at = 0; at < bytes.length;) {
      const length = bytes.readInt32BE(at);
      if (bytes.readInt32BE(at + FRAME_HEAD_BYTES) !== SPECIAL_XIDS.notification) this.#responses += 1;
      this.#totals.replied(length);
      last = at;
      frames += 1;
      at += FRAME_HEAD_BYTES + length;
    }
    this.traffic.sent += frames;
    this.#totals.sent += frames;
    this.#recordLastResponse(bytes, last);
    if (this.#timedResponse > 0 && this.#responses >= this.#timedResponse) this.#finishSample();
  }

  #recordLastResponse(bytes: Buffer, last: number): void {
    this.lastReplyMs = Date.now();
    const handshake = this.#responses <= 1;
    if (handshake || bytes.length - last < FRAME_HEAD_BYTES + REPLY_HEAD_BYTES) return;
    const at = last + FRAME_HEAD_BYTES + 4;
    this.lastZxid = bytes.readUInt32BE(at) * TWO32 + bytes.readUInt32BE(at + 4);
  }

  #finishSample(): void {
    const latencyMs = performance.now() - this.#timedSinceMs;
    this.traffic.timed(latencyMs);
    this.#totals.timed(latencyMs);
    if (updates.has(this.#timedOp)) this.#totals.updates.note(latencyMs);
    else this.#totals.reads.note(latencyMs);
    this.#timedResponse = 0;
  }
}
