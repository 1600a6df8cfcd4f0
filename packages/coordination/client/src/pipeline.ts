import { BoundedQueue } from '@reeve/base';
import type { Request } from './request.ts';

const XID_MAX = 0x7fffffff;

/**
 * The requests of a client between call and answer: those sent, in the order their answers come, and those that wait
 * for a connection or their turn. Settled ones stay in line until their turn, so that order is never searched.
 * One that has left the line is not kept: its answer, which may be megabytes, would be kept with it.
 */
export class Pipeline {
  readonly #waitingMax: number;
  readonly #sent: BoundedQueue<Request>;
  readonly #waiting: BoundedQueue<Request>;
  #xid = 0;
  /** No request fails by its deadline before this moment. */
  #nextDeadline = Number.POSITIVE_INFINITY;

  constructor(limits: { readonly inFlightMax: number; readonly waitingMax: number }) {
    this.#waitingMax = limits.waitingMax;
    this.#sent = new BoundedQueue(limits.inFlightMax);
    // Those that were sent may come back.
    this.#waiting = new BoundedQueue(limits.waitingMax + limits.inFlightMax);
  }

  /** How many were sent and are not answered. */
  get inFlight(): number {
    return this.#sent.length;
  }

  get isEmpty(): boolean {
    return this.inFlight + this.waiting === 0;
  }

  get waiting(): number {
    return this.#waiting.length;
  }

  /** Puts a request in line, or says `false` when the line is full. */
  enqueue(request: Request): boolean {
    if (this.waiting >= this.#waitingMax) return false;
    this.#waiting.offer(request);
    if (request.deadline < this.#nextDeadline) this.#nextDeadline = request.deadline;
    return true;
  }

  /** The next request to send, numbered and counted as sent; `undefined` when none may go now. */
  takeToSend(now: number): Request | undefined {
    while (this.waiting > 0 && this.inFlight < this.#sent.limit) {
      const request = this.#waiting.take() as Request;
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

  /** Takes back the request that `takeToSend` gave last: it was not sent after all. */
  untake(): void {
    this.#sent.takeLast();
  }

  /** The request that this answer belongs to, or `undefined` when it is not the one whose turn it is. */
  takeAnswered(xid: number): Request | undefined {
    return this.#sent.peek()?.xid === xid ? this.#sent.take() : undefined;
  }

  /**
   * The connection is gone with everything that was sent on it. Those that may be sent again go back in line, first
   * and in their order.
   *
   * A write that was sent may or may not have taken effect. When there is one, the writes in line behind it fail too:
   * the servers never see a later write of this client without the earlier one having been sent before.
   *
   * @param giveUp decides about the request whose turn it was, which may be what cost the connection, if it may be
   * sent again: a message when it must fail
   */
  connectionLost(giveUp: (request: Request) => string | undefined): void {
    const suspect = this.#sent.peek();
    const sent = this.#sent.takeAll().filter((request) => request.phase !== 'settled');
    const waiting = this.#waiting.toArray();
    const writeLost = sent.some((request) => !request.repeatable);
    if (suspect?.repeatable && suspect.phase !== 'settled') blame(suspect, giveUp);
    const again = sent.filter(sendAgain);
    if (writeLost) for (const request of waiting) if (!request.repeatable) request.fail('connection_loss');
    this.#putInLine([...again, ...this.#waiting.takeAll()]);
  }

  /** Ends every request. */
  failAll(code: 'session_expired' | 'client_closed' | 'auth_failed'): void {
    for (const request of [...this.#sent.takeAll(), ...this.#waiting.takeAll()]) request.fail(code);
  }

  /** Ends the requests whose deadline has passed. One scan, and only when there is one. */
  expire(now: number): void {
    if (now < this.#nextDeadline) return;
    this.#nextDeadline = Number.POSITIVE_INFINITY;
    for (const request of [...this.#sent.toArray(), ...this.#waiting.toArray()]) this.#expireOne(request, now);
    this.#putInLine(this.#waiting.takeAll());
  }

  #expireOne(request: Request, now: number): void {
    if (request.phase === 'settled') return;
    if (request.deadline <= now) request.fail('deadline_exceeded');
    else if (request.deadline < this.#nextDeadline) this.#nextDeadline = request.deadline;
  }

  #putInLine(requests: readonly Request[]): void {
    for (const request of requests) if (request.phase !== 'settled') this.#waiting.offer(request);
  }
}

function blame(suspect: Request, giveUp: (request: Request) => string | undefined): void {
  const reason = giveUp(suspect);
  if (reason !== undefined) suspect.fail('engine_unsupported', reason);
}

/** Whether a request that was lost with its connection goes back in line; if not, it has failed. */
function sendAgain(request: Request): boolean {
  if (!request.repeatable) request.fail('connection_loss');
  if (request.phase === 'settled') return false;
  request.phase = 'waiting';
  return true;
}
