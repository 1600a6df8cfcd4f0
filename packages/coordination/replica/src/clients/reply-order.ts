import { invariant } from '@reeve/base';
import type { Outbox } from '../outbox.ts';
import type { Barrier, Connection, Forwarded, Proposal, Question, Refusal, Waiting } from './connection.ts';
import type { Connections } from './connections.ts';
import type { ReplyWriter } from './reply-writer.ts';

/** Reply bytes per connection and turn, after which the remaining queued requests wait for a later turn. */
const ANSWER_BYTES_PER_TURN = 1024 * 1024;
/** Limits on reply bytes that cannot be deferred, per connection and in total. Above them the connection is closed. */
const FORCED_BYTES_MAX = 16 * 1024 * 1024;
const FORCED_BYTES_TOTAL_MAX = 256 * 1024 * 1024;

export interface ReplyOrderOptions {
  readonly replyWriter: ReplyWriter;
  readonly connections: Connections;
  readonly outbox: Outbox;
}

/**
 * Keeps replies in request order. A request is answered immediately unless a write of the same connection is
 * outstanding; then it waits for that write and sees its effect.
 */
export class ReplyOrder {
  readonly #replyWriter: ReplyWriter;
  readonly #connections: Connections;
  readonly #outbox: Outbox;

  constructor({ replyWriter, connections, outbox }: ReplyOrderOptions) {
    this.#replyWriter = replyWriter;
    this.#connections = connections;
    this.#outbox = outbox;
  }

  /** Answers a request now, or queues it behind earlier ones. */
  serve(connection: Connection, item: Question | Refusal): void {
    if (connection.waiting.length === 0) this.#answer(connection, item);
    else this.wait(connection, item);
  }

  /** Answers a ping ahead of the writes that wait for a disk, but never ahead of the connect response. */
  overtake(connection: Connection, item: Question): void {
    const first = connection.waiting.peek();
    const awaitsSession = (first?.kind === 'proposal' || first?.kind === 'forwarded') && first.op === 'connect';
    if (awaitsSession) this.wait(connection, item);
    else this.#answer(connection, item);
  }

  /** Rejects a write while the server is read-only. */
  refuseReadOnly(connection: Connection, xid: number): void {
    this.serve(connection, { kind: 'refusal', xid, error: 'not_read_only', next: 'stay' });
  }

  /** Rejects an unknown operation and closes the connection, as ZooKeeper does. */
  refuseAndLeave(connection: Connection, xid: number): void {
    connection.phase = 'leaving';
    this.serve(connection, { kind: 'refusal', xid, error: 'unimplemented', next: 'close' });
  }

  /** Appends an item to its connection's reply queue. */
  wait(connection: Connection, item: Waiting): void {
    if (!connection.waiting.offer(item)) this.#connections.close(connection);
  }

  /** Answers the write `item`, which was just applied, and the requests queued behind it. */
  settle(connection: Connection, proposal: Proposal, item: Proposal | Forwarded): void {
    if (connection.phase === 'closed') return;
    invariant(connection.waiting.take() === item, 'replies are in request order');
    if (proposal.op === 'connect') this.#replyWriter.acceptSession(connection, 'opened');
    else this.#replyWriter.outcome(connection, proposal);
    this.#drain(connection);
  }

  /** Answers a sync whose barrier has been reached. */
  pass(barrier: Barrier): void {
    const { connection } = barrier;
    if (barrier.phase === 'passed') return;
    this.flushBefore(connection, barrier);
    if (connection.phase === 'closed') return;
    invariant(connection.waiting.take() === barrier, 'replies are in request order');
    this.#pass(barrier);
    this.#drain(connection);
  }

  /** Resumes replies on a stalled connection. */
  resume(connection: Connection): void {
    if (connection.answers !== 'stalled') return;
    connection.answers = 'flowing';
    this.#drain(connection);
  }

  /**
   * Immediately answers everything queued before `item`. Call it before applying a write, so that earlier reads do not
   * see it.
   */
  flushBefore(connection: Connection, item: Waiting): void {
    if (connection.waiting.peek() === item) return;
    connection.answers = 'flowing';
    let bytes = 0;
    for (let next = connection.waiting.peek(); next !== item; next = connection.waiting.peek()) {
      const isTooMuch = bytes > FORCED_BYTES_MAX || this.#outbox.forcedBytes > FORCED_BYTES_TOTAL_MAX;
      if (isTooMuch || connection.phase === 'closed') return this.#connections.close(connection);
      connection.waiting.take();
      if (next?.kind === 'barrier') bytes = this.#pass(next);
      else if (isAnswerable(next)) bytes = this.#answer(connection, next);
      else return invariant(false, 'writes commit in request order');
    }
    this.#outbox.forcedBytes += bytes;
  }

  #pass(barrier: Barrier): number {
    barrier.phase = 'passed';
    return this.#replyWriter.barrier(barrier);
  }

  #drain(connection: Connection): void {
    let bytes = 0;
    for (let item = connection.waiting.peek(); isAnswerable(item); item = connection.waiting.peek()) {
      if (bytes > ANSWER_BYTES_PER_TURN) {
        connection.answers = 'stalled';
        this.#outbox.stalled.push(connection.id);
        return;
      }
      connection.waiting.take();
      bytes = this.#answer(connection, item);
    }
  }

  /** Returns the size of the connection's output in this turn so far, or 0 for an error reply. */
  #answer(connection: Connection, item: Question | Refusal): number {
    if (item.kind === 'question') return this.#replyWriter.question(connection, item);
    this.#replyWriter.refusal(connection, item);
    if (item.next === 'close') this.#connections.close(connection);
    return 0;
  }
}

function isAnswerable(item: Waiting | undefined): item is Question | Refusal {
  return item !== undefined && (item.kind === 'question' || item.kind === 'refusal');
}
