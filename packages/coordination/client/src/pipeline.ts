import { BoundedQueue } from '@reeve/base';
import type { Request } from './request.ts';

const XID_MAX = 0x7fffffff;
/**
 * No further request is sent while this many request bytes are unanswered. Socket buffers hold several times as much,
 * and on a slow link a ping would wait behind them for longer than the session timeout.
 */
const SENT_BYTES_MAX = 1024 * 1024;
/** The reads that a `WriteGate` has pending at once. */
const FIRST_MAX = 64;

/**
 * The pending requests of a client: those in flight, in response order, and those queued for sending. Settled requests
 * stay in place until they reach the head, so the queues are never searched. Dequeued requests must not be retained,
 * because they reference responses that can be megabytes.
 */
export class Pipeline {
  readonly #waitingMax: number;
  readonly #sent: BoundedQueue<Request>;
  readonly #waiting: BoundedQueue<Request>;
  #xid = 0;
  #sentBytes = 0;
  /** A lower bound on the earliest request deadline. */
  #nextDeadline = Number.POSITIVE_INFINITY;

  constructor(limits: { readonly inFlightMax: number; readonly waitingMax: number }) {
    this.#waitingMax = limits.waitingMax;
    this.#sent = new BoundedQueue(limits.inFlightMax);
    // Leaves room to requeue the requests in flight after connection loss, and for `enqueueFirst`.
    this.#waiting = new BoundedQueue(limits.waitingMax + limits.inFlightMax + FIRST_MAX);
  }

  /** The number of requests sent and not yet answered. */
  get inFlight(): number {
    return this.#sent.length;
  }

  /** The size of the request whose response is due next. */
  get oldestBytes(): number {
    return this.#sent.peek()?.bytes ?? 0;
  }

  get isEmpty(): boolean {
    return this.inFlight + this.waiting === 0;
  }

  get waiting(): number {
    return this.#waiting.length;
  }

  /** Queues a request. Returns `false` if the queue is full. */
  enqueue(request: Request): boolean {
    if (this.waiting >= this.#waitingMax) return false;
    this.#waiting.offer(request);
    if (request.deadline < this.#nextDeadline) this.#nextDeadline = request.deadline;
    return true;
  }

  /** Makes a request the next to be sent, even if the queue is full. At most `FIRST_MAX` may be pending. */
  enqueueFirst(request: Request): void {
    this.#requeue([request, ...this.#waiting.takeAll()]);
    if (request.deadline < this.#nextDeadline) this.#nextDeadline = request.deadline;
  }

  /**
   * Dequeues the next request, assigns its xid and marks it as sent. Returns `undefined` if none can be sent.
   *
   * @param admit returns false to keep a request, and those behind it, in the queue
   */
  takeToSend(now: number, admit?: (request: Request) => boolean): Request | undefined {
    while (this.waiting > 0 && this.inFlight < this.#sent.limit && this.#sentBytes < SENT_BYTES_MAX) {
      const request = this.#waiting.peek() as Request;
      if (request.phase !== 'settled' && admit?.(request) === false) return undefined;
      this.#waiting.take();
      if (request.phase === 'settled') continue;
      this.#xid = this.#xid === XID_MAX ? 1 : this.#xid + 1;
      request.xid = this.#xid;
      request.sentAt = now;
      request.phase = 'sent';
      this.#sent.offer(request);
      return request;
    }
    return undefined;
  }

  /** Counts the bytes of the request from the last `takeToSend`, once it is encoded. */
  countSent(request: Request): void {
    this.#sentBytes += request.bytes;
  }

  /** Undoes the last `takeToSend`, for a request that could not be sent. */
  untake(): void {
    this.#sent.takeLast();
  }

  /** Dequeues the request that a response belongs to. Returns `undefined` if the xid is out of order. */
  takeAnswered(xid: number): Request | undefined {
    if (this.#sent.peek()?.xid !== xid) return undefined;
    this.#sentBytes -= this.oldestBytes;
    return this.#sent.take();
  }

  /**
   * Handles connection loss. Retryable requests in flight return to the front of the queue, in order.
   *
   * Writes in flight fail with an unknown outcome. If there are any, queued writes fail too, so that the server never
   * applies a later write without the earlier one.
   *
   * @param giveUp called with the oldest request in flight, if it is retryable, because it may have caused the
   * disconnect. Returns an error message to fail it.
   */
  connectionLost(giveUp: (request: Request) => string | undefined): void {
    const suspect = this.#sent.peek();
    this.#sentBytes = 0;
    const sent = this.#sent.takeAll().filter((request) => request.phase !== 'settled');
    const waiting = this.#waiting.toArray();
    const writeLost = sent.some((request) => !request.retryable);
    if (suspect?.retryable && suspect.phase !== 'settled') failIfUnsupported(suspect, giveUp);
    const again = sent.filter(prepareRetry);
    if (writeLost) for (const request of waiting) if (!request.retryable) request.fail('connection_loss');
    this.#requeue([...again, ...this.#waiting.takeAll()]);
  }

  failAll(code: 'session_expired' | 'client_closed' | 'auth_failed', detail?: string): void {
    for (const request of [...this.#sent.takeAll(), ...this.#waiting.takeAll()]) request.fail(code, detail);
  }

  /** Fails the requests whose deadline has passed. Scans the queues only when a deadline is due. */
  expire(now: number): void {
    if (now < this.#nextDeadline) return;
    this.#nextDeadline = Number.POSITIVE_INFINITY;
    for (const request of [...this.#sent.toArray(), ...this.#waiting.toArray()]) this.#expireOne(request, now);
    this.#requeue(this.#waiting.takeAll());
  }

  #expireOne(request: Request, now: number): void {
    if (request.phase === 'settled') return;
    if (request.deadline <= now) request.fail('deadline_exceeded');
    else if (request.deadline < this.#nextDeadline) this.#nextDeadline = request.deadline;
  }

  #requeue(requests: readonly Request[]): void {
    for (const request of requests) if (request.phase !== 'settled') this.#waiting.offer(request);
  }
}

function failIfUnsupported(suspect: Request, giveUp: (request: Request) => string | undefined): void {
  const reason = giveUp(suspect);
  if (reason !== undefined) suspect.fail('engine_unsupported', reason);
}

/** Marks a lost request for resending and returns `true`, or fails it if it is not retryable. */
function prepareRetry(request: Request): boolean {
  if (!request.retryable) request.fail('connection_loss');
  if (request.phase === 'settled') return false;
  request.phase = 'waiting';
  return true;
}
