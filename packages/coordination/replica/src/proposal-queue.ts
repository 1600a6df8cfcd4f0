import { BoundedQueue, invariant } from '@reeve/base';
import { encodeTxn } from '@reeve/tree';
import { Writer } from '@reeve/wire';
import type { Membership, Origin, Zab } from '@reeve/zab';
import type { Barrier, Proposal } from './clients/connection.ts';
import type { Outbox } from './outbox.ts';

/** Queues the proposals and barriers of this member in zxid order until they commit. */
export class ProposalQueue {
  readonly #zab: Zab;
  readonly #outbox: Outbox;
  readonly #payload = new Writer();
  readonly #outstanding: BoundedQueue<Proposal | Barrier>;
  /** The payload size of each outstanding proposal, in the same order. */
  readonly #sizes: BoundedQueue<number>;
  #bytes = 0;

  /** @param outstandingMax capacity for proposals and barriers, far above the congestion threshold of connections */
  constructor(parts: { readonly zab: Zab; readonly outbox: Outbox; readonly outstandingMax: number }) {
    this.#zab = parts.zab;
    this.#outbox = parts.outbox;
    this.#outstanding = new BoundedQueue(parts.outstandingMax);
    this.#sizes = new BoundedQueue(parts.outstandingMax);
  }

  /** The last zxid assigned. */
  get lastProposed(): number {
    return this.#zab.lastProposed;
  }

  /** The zxid of the next proposal. */
  get nextZxid(): number {
    return this.#zab.nextZxid;
  }

  /** Number of uncommitted proposals and barriers. */
  get outstanding(): number {
    return this.#outstanding.length;
  }

  /** The size of the uncommitted proposals. */
  get outstandingBytes(): number {
    return this.#bytes;
  }

  /** Whether another proposal fits. */
  get hasRoom(): boolean {
    return this.#outstanding.length < this.#outstanding.limit;
  }

  /** Proposes a transaction with `nextZxid`. `membership` is set for a reconfiguration. */
  propose(proposal: Proposal, origin: Origin | undefined, membership: Membership | undefined): void {
    encodeTxn(this.#payload, proposal, proposal.txn);
    const { length } = this.#payload;
    this.#outbox.proposedBytes += length;
    this.#bytes += length;
    this.#sizes.offer(length);
    this.#zab.propose({ zxid: proposal.zxid, payload: this.#payload.take() }, origin, membership);
    invariant(this.#outstanding.offer(proposal), 'a proposal fits into the outstanding queue');
  }

  /** Queues a barrier behind everything proposed so far. */
  wait(barrier: Barrier): void {
    invariant(this.#outstanding.offer(barrier), 'a barrier fits into the outstanding queue');
  }

  /** Removes and returns the next proposal or barrier at or below the committed `zxid`. */
  takeCommitted(zxid: number): Proposal | Barrier | undefined {
    const next = this.#outstanding.peek();
    return next !== undefined && next.zxid <= zxid ? this.#take() : undefined;
  }

  /** Drops and returns everything outstanding. The zxids are not reused. */
  abandon(): (Proposal | Barrier)[] {
    const abandoned: (Proposal | Barrier)[] = [];
    for (let next = this.#take(); next !== undefined; next = this.#take()) abandoned.push(next);
    return abandoned;
  }

  #take(): Proposal | Barrier | undefined {
    const next = this.#outstanding.take();
    if (next?.kind === 'proposal') this.#bytes -= this.#sizes.take() ?? 0;
    return next;
  }
}
