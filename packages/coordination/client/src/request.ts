import { type ErrorName, type OpName, ops } from '@reeve/wire';
import { type ClientErrorCode, clientError, type Outcome } from './client-error.ts';
import type { TransactionPart } from './coordination.ts';

/** Describes a request: the operation, its body and how to convert the response. */
export interface Call<T> {
  readonly op: OpName;
  readonly body: unknown;
  /** Integers that follow the body, for servers that ignore unknown fields. */
  readonly trailer?: readonly number[] | undefined;
  /** The caller's path, without the chroot, for error messages. */
  readonly path?: string | undefined;
  /** The operations of a write, with the caller's paths, for the client's `writeLimit`. */
  readonly parts?: readonly TransactionPart[] | undefined;
  /** Converts the decoded response to the caller's result. May throw a `ClientError`. */
  readonly finish: (reply: never) => T;
  /** An error code that resolves to `undefined` instead of rejecting. */
  readonly undefinedAt?: ErrorName | undefined;
  /** Called when the response arrives, in server order and before the caller sees it. */
  readonly answered?: ((error: ErrorName) => void) | undefined;
  /** Called instead of `answered` if the request has already timed out or been aborted. */
  readonly answeredLate?: ((error: ErrorName) => void) | undefined;
}

// These operations are idempotent, so they can be resent after connection loss.
const RETRYABLE_WRITES: ReadonlySet<OpName> = new Set(['sync', 'addWatch', 'removeWatches']);

/** A pending request. */
export class Request {
  call: Call<unknown>;
  /** When the request times out, on the client's clock. */
  readonly deadline: number;
  /** The protocol opcode. */
  code: number;
  xid = 0;
  /** Its encoded size, once it has been sent. */
  bytes = 0;
  /** When the request was written to the socket, or slightly earlier. */
  sentAt = 0;
  /** How many connections were lost while this was the oldest request in flight and no response had begun. */
  losses = 0;
  /** How many of those connections the server closed cleanly. */
  closings = 0;
  phase: 'waiting' | 'sent' | 'settled' = 'waiting';
  /** Called once, when the request settles. */
  onSettled: (() => void) | undefined;
  readonly #resolve: (value: never) => void;
  readonly #reject: (error: unknown) => void;

  constructor(
    call: Call<unknown>,
    deadline: number,
    settle: { readonly resolve: (value: never) => void; readonly reject: (error: unknown) => void },
  ) {
    this.call = call;
    this.deadline = deadline;
    this.code = ops[call.op].code;
    this.#resolve = settle.resolve;
    this.#reject = settle.reject;
  }

  get trailer(): readonly number[] | undefined {
    return this.call.trailer;
  }

  /** Whether the request is safe to resend on another connection. */
  get retryable(): boolean {
    return ops[this.call.op].kind === 'read' || RETRYABLE_WRITES.has(this.call.op);
  }

  /** Sends another call in place of one that has not been sent. */
  replace(call: Call<unknown>): void {
    this.call = call;
    this.code = ops[call.op].code;
  }

  succeed(reply: unknown): void {
    if (this.phase === 'settled') return;
    this.#settled();
    try {
      this.#resolve(this.call.finish(reply as never) as never);
    } catch (error) {
      this.#reject(error);
    }
  }

  /** Rejects with a client-side error. `detail` overrides the default message for the code. */
  fail(code: ClientErrorCode, detail?: string): void {
    this.#fail(code, this.phase === 'sent' && !this.retryable ? 'unknown' : 'failed', detail);
  }

  /** Settles the request with an error code from the server. */
  refuse(name: Exclude<ErrorName, 'ok'>, detail?: string): void {
    if (name !== this.call.undefinedAt) {
      // The server lost its connection to the leader, so it does not know the outcome either.
      const lost = name === 'connection_loss' || name === 'operation_timeout' || name === 'request_timeout';
      this.#fail(name === 'unimplemented' ? 'engine_unsupported' : name, lost ? 'unknown' : 'failed', detail);
      return;
    }
    if (this.phase === 'settled') return;
    this.#settled();
    this.#resolve(undefined as never);
  }

  #fail(code: ClientErrorCode, outcome: Outcome, detail: string | undefined): void {
    if (this.phase === 'settled') return;
    this.#settled();
    const { op, path } = this.call;
    this.#reject(clientError({ code, outcome, op, ...(path !== undefined && { path }) }, detail));
  }

  #settled(): void {
    this.phase = 'settled';
    this.onSettled?.();
  }
}
