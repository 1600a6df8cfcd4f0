import { connect, createServer, isIP, type Server, type Socket } from 'node:net';
import type { CertificateExpiry } from '@reeve/base/certificates';

export interface PeerAddress {
  readonly host: string;
  readonly port: number;
  /** The local address to bind. Default: chosen by the system. */
  readonly from?: string | undefined;
}

/** An established connection. */
export interface EstablishedConnection {
  readonly socket: Socket;
  /** The TLS channel binding, unique to this connection. Empty without TLS. */
  readonly binding: Buffer;
  /** Whether the peer's certificate matches a host. Always true if host names are not verified. */
  readonly isFor: (host: string) => boolean;
}

/** The transport between members: TCP or TLS. */
export interface PeerTransport {
  /** The certificates in use. */
  readonly certificates: readonly CertificateExpiry[];
  /** Starts connecting. Calls `ready` once the connection is established. */
  connect(address: PeerAddress, ready: (arrival: EstablishedConnection) => void): Socket;
  /**
   * Creates a server. Calls `accepted` for each TCP connection, and the function it returns once that is established.
   */
  serve(accepted: (socket: Socket) => (arrival: EstablishedConnection) => void): Server;
  /** Stops watching the credential files. */
  stop(): void;
}

const UNVERIFIED = { binding: Buffer.alloc(0), isFor: () => true };

/** The plaintext TCP transport. */
export const plainTransport: PeerTransport = {
  certificates: [],
  connect({ host, port, from }, ready) {
    const local = from === undefined ? {} : { localAddress: from, family: isIP(from) };
    const socket = connect({ host, port, ...local, noDelay: true, keepAlive: true });
    return socket.once('connect', () => ready({ socket, ...UNVERIFIED }));
  },
  serve(accepted) {
    return createServer({ noDelay: true, keepAlive: true }, (socket) => accepted(socket)({ socket, ...UNVERIFIED }));
  },
  stop() {},
};
