import type { Socket } from 'node:net';
import { createServer, type Server, type TLSSocket, type TlsOptions } from 'node:tls';
import { codeOf, messageOf } from '@reeve/base';
import type { CertificateExpiry } from '@reeve/base/certificates';
import type { RateLimitedLog } from '../rate-limited-log.ts';
import { listExpiries } from './credentials.ts';
import type { TlsConfig } from './security-config.ts';
import { subjectName } from './subject-name.ts';

export interface TlsAcceptorOptions {
  readonly config: TlsConfig;
  readonly credentials: TlsOptions;
  readonly throttledLog: RateLimitedLog;
}

/** Performs TLS handshakes with bounded concurrency, and verifies client certificates. */
export class TlsAcceptor {
  /** The certificates in use. */
  certificates: readonly CertificateExpiry[];
  readonly #config: TlsConfig;
  readonly #throttledLog: RateLimitedLog;
  readonly #accept: (socket: Socket, subject: string | undefined) => void;
  /** Never listens. It is handed connections that were already accepted. */
  readonly #server: Server;
  /** Handshakes in progress, by remote address. */
  readonly #handshakes = new Map<string, Socket>();

  constructor(
    { config, credentials, throttledLog }: TlsAcceptorOptions,
    accept: (socket: Socket, subject: string | undefined) => void,
  ) {
    this.#config = config;
    this.#throttledLog = throttledLog;
    this.#accept = accept;
    this.certificates = listExpiries(config, credentials);
    const { clientAuth, handshakeMs } = config;
    const rules = { requestCert: clientAuth !== 'none', rejectUnauthorized: false, handshakeTimeout: handshakeMs };
    this.#server = createServer({ ...credentials, ...rules });
    this.#server.on('secureConnection', (socket) => this.#onHandshake(socket));
    this.#server.on('tlsClientError', (error, socket) => this.#failed(socket, messageOf(error)));
  }

  /** Starts a handshake, or closes the socket if too many are in progress. */
  take(socket: Socket): void {
    const client = remoteKey(socket);
    if (this.#handshakes.size >= this.#config.handshakesMax) {
      this.#logFailure(client, 'too many concurrent handshakes (netty.server.outstandingHandshake.limit)');
      socket.on('error', () => {});
      return void socket.destroy();
    }
    this.#handshakes.set(client, socket);
    socket.once('close', () => this.#handshakes.delete(client));
    this.#server.emit('connection', socket);
  }

  /** Replaces the credentials for new connections. */
  renew(credentials: TlsOptions): void {
    this.#server.setSecureContext(credentials);
    this.certificates = listExpiries(this.#config, credentials);
  }

  /** Aborts the handshakes in progress. */
  stop(): void {
    for (const socket of this.#handshakes.values()) socket.destroy();
  }

  #onHandshake(socket: TLSSocket): void {
    this.#handshakes.delete(remoteKey(socket));
    const certificate = socket.getPeerX509Certificate();
    const { clientAuth } = this.#config;
    if (clientAuth === 'none' || (clientAuth === 'want' && certificate === undefined)) {
      return this.#accept(socket, undefined);
    }
    if (certificate !== undefined && socket.authorized) return this.#accept(socket, subjectName(certificate.raw));
    const { authorizationError } = socket;
    const reason =
      authorizationError instanceof Error ? (codeOf(authorizationError) ?? '') : String(authorizationError);
    this.#failed(
      socket,
      certificate === undefined ? 'the client sent no certificate' : `invalid certificate: ${reason}`,
    );
  }

  #failed(socket: TLSSocket, reason: string): void {
    this.#logFailure(remoteKey(socket), reason);
    socket.on('error', () => {});
    socket.destroy();
  }

  #logFailure(client: string, reason: string): void {
    this.#throttledLog.warn(
      { event: 'client_tls_failed', client, reason },
      'TLS handshake with a client failed; connection closed',
    );
  }
}

/** A socket that is already closed has no address. */
function remoteKey({ remoteAddress, remotePort }: Socket): string {
  return remoteAddress === undefined ? 'unknown' : `${remoteAddress}:${remotePort}`;
}
