import type { Socket } from 'node:net';
import { setTimeout } from '@reeve/base/timers';
import type { MemberId } from '@reeve/zab';
import { createHandshakeParams, type PeerContext } from './peer-context.ts';
import { CallerHandshake, type Purpose } from './peer-handshake.ts';
import type { PeerAddress } from './peer-transport.ts';
import { type AuthenticatedPeer, type Failure, runHandshake } from './run-handshake.ts';

/** The TCP connect timeout. It is short so that a lost SYN is retried quickly. */
const ACCEPT_MS_MAX = 1_000;

/** The member and port to connect to. */
export interface Callee {
  readonly member: MemberId;
  readonly address: PeerAddress;
  readonly purpose: Purpose;
  /** The number of consecutive failed attempts. */
  readonly failures: number;
}

/** Exactly one of these callbacks is called, unless the attempt is cancelled. */
export interface CallOutcome {
  known(peer: AuthenticatedPeer): void;
  failed(failure: Failure): void;
}

/** One attempt to connect to a member and complete the handshake, with a timeout. */
export class PeerCall {
  readonly #socket: Socket;
  readonly #outcome: CallOutcome;
  #timer: NodeJS.Timeout;
  #ended = false;

  constructor(context: PeerContext, { member, address, purpose, failures }: Callee, outcome: CallOutcome) {
    this.#outcome = outcome;
    // Alternate with the system's choice of source address, in case the advertised one has no route.
    const from = failures % 2 === 0 ? context.addresses?.sourceAddressFor(address.host) : undefined;
    this.#socket = context.transport.connect({ ...address, from }, ({ socket, binding }) => {
      socket.off('error', this.#onError);
      runHandshake(socket, new CallerHandshake(createHandshakeParams(context, purpose, binding), member), {
        known: (peer) => this.#end(() => outcome.known(peer)),
        failed: (failure) => this.#end(() => outcome.failed(failure)),
      });
    });
    this.#socket.on('error', this.#onError).once('connect', () => {
      clearTimeout(this.#timer);
      this.#timer = setTimeout(this.#onTimeout, context.connectTimeoutMs);
    });
    this.#timer = setTimeout(this.#onTimeout, Math.min(ACCEPT_MS_MAX, context.connectTimeoutMs));
  }

  /** Aborts without calling the callbacks. */
  cancel(): void {
    this.#end(() => this.#destroy());
  }

  readonly #onTimeout = (): void => {
    this.#end(() => {
      this.#destroy();
      this.#outcome.failed({ peer: undefined, kind: 'lost', reason: 'the connection timed out' });
    });
  };

  readonly #onError = (error: Error): void => {
    this.#end(() => this.#outcome.failed({ peer: undefined, kind: 'lost', reason: error.message }));
  };

  #destroy(): void {
    this.#socket.on('error', () => {});
    this.#socket.destroy();
  }

  #end(then: () => void): void {
    if (this.#ended) return;
    this.#ended = true;
    clearTimeout(this.#timer);
    then();
  }
}
