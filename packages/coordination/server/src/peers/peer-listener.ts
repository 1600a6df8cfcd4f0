import type { Server, Socket } from 'node:net';
import { ListenError, listenOn } from '@reeve/base/http';
import { setTimeout } from '@reeve/base/timers';
import type { MemberId } from '@reeve/zab';
import { createHandshakeParams, type PeerContext } from './peer-context.ts';
import { HostHandshake, type Purpose } from './peer-handshake.ts';
import type { EstablishedConnection } from './peer-transport.ts';
import { type AuthenticatedPeer, type Failure, runHandshake } from './run-handshake.ts';

/** Maximum number of unauthenticated connections. A new one evicts the oldest. */
const UNAUTHENTICATED_MAX = 64;

/** Listens on the peer or election port, and accepts connections that complete the handshake. */
export class PeerListener {
  readonly #context: PeerContext;
  readonly #purpose: Purpose;
  readonly #server: Server;
  readonly #accept: (peer: AuthenticatedPeer) => void;
  /** Unauthenticated connections and their timeouts, oldest first. */
  readonly #unauthenticated = new Map<Socket, NodeJS.Timeout>();

  constructor(context: PeerContext, purpose: Purpose, accept: (peer: AuthenticatedPeer) => void) {
    this.#context = context;
    this.#purpose = purpose;
    this.#accept = accept;
    this.#server = context.transport.serve((rawSocket) => {
      this.#receive(rawSocket);
      return (arrival) => void this.#identify(rawSocket, arrival);
    });
  }

  /** @throws ListenError */
  async listen(host: string, port: number): Promise<void> {
    await listenOn(this.#server, { host, port }).catch((error) => {
      const settings = {
        host: "this member's server.N line, or quorumListenOnAllIPs=true",
        port: `the ${this.#purpose === 'peer' ? 'first' : 'second'} port in this member's server.N line`,
      };
      throw new ListenError(error, { host, port, settings });
    });
    this.#server.on('error', (error) => this.#logRejection({ reason: error.message }));
  }

  /** Stops accepting connections. Authenticated ones stay open. */
  close(): void {
    this.#server.close();
    for (const socket of this.#unauthenticated.keys()) socket.destroy();
  }

  #receive(socket: Socket): void {
    const [oldest] = this.#unauthenticated.keys();
    if (this.#unauthenticated.size >= UNAUTHENTICATED_MAX && oldest !== undefined) {
      this.#logRejection({ reason: 'too many unauthenticated connections', limit: UNAUTHENTICATED_MAX });
      this.#forget(oldest);
      oldest.destroy();
    }
    socket.on('error', () => {});
    this.#unauthenticated.set(
      socket,
      setTimeout(() => socket.destroy(), this.#context.connectTimeoutMs),
    );
    socket.once('close', () => this.#forget(socket));
  }

  async #identify(rawSocket: Socket, { socket, binding, isFor }: EstablishedConnection): Promise<void> {
    const address = rawSocket.remoteAddress?.replace(/^::ffff:/, '') ?? '';
    const isFromMember = (await this.#context.addresses?.include(address)) ?? true;
    if (rawSocket.destroyed) return;
    const objection = (caller: MemberId) => {
      const host = this.#context.hostOf(caller);
      if (isFromMember && isFor(host ?? address)) return undefined;
      if (host === undefined) return 'not_listed';
      return isFromMember ? 'other_host' : 'other_address';
    };
    runHandshake(socket, new HostHandshake(createHandshakeParams(this.#context, this.#purpose, binding), objection), {
      known: (peer) => {
        this.#forget(rawSocket);
        this.#accept(peer);
      },
      failed: (failure) => this.#failed(failure, address),
    });
  }

  #forget(socket: Socket): void {
    clearTimeout(this.#unauthenticated.get(socket));
    this.#unauthenticated.delete(socket);
  }

  #failed({ kind, reason, peer }: Failure, address: string): void {
    const facts = { address, peer, purpose: this.#purpose, reason };
    if (kind === 'lost') this.#context.logger.debug(facts, 'a member disconnected during the handshake');
    else this.#logRejection(facts);
  }

  #logRejection(facts: object): void {
    this.#context.throttledLog.warn(
      { event: 'member_connection_refused', purpose: this.#purpose, ...facts },
      'rejected a connection to the peer or election port',
    );
  }
}
