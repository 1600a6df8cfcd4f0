import type { Socket } from 'node:net';
import type { Server, TLSSocket } from 'node:tls';
import { codeOf, type Logger, messageOf } from '@reeve/base';
import type { CertificateExpiry } from '@reeve/base/certificates';
import type { RateLimitedLog } from '../rate-limited-log.ts';
import { Credentials } from './credentials.ts';
import type { TlsConfig } from './security-config.ts';
import { subjectName } from './subject-name.ts';

export interface TlsAcceptorOptions {
  readonly config: TlsConfig;
  readonly logger: Logger;
  readonly throttledLog: RateLimitedLog;
  readonly accept: (socket: Socket, subject: string | undefined) => void;
}

/** Loads the credentials of the client ports. @throws SecurityError */
export async function openTlsAcceptor(options: TlsAcceptorOptions): Promise<TlsAcceptor> {
  const { config, logger } = options;
  const credentials = await Credentials.load(config, {
    reloaded: (files) => logger.info({ event: 'credentials_reloaded', files }, 'reloaded the TLS key and certificates'),
    unusable: (reason) =>
      logger.error(
        { event: 'credentials_unusable', reason },
        'cannot load the changed TLS key or certificates; keeping the previous ones',
      ),
  });
  return new TlsAcceptor(options, credentials);
}

/** Performs TLS handshakes with bounded concurrency, and verifies client certificates. */
export class TlsAcceptor {
  readonly #options: TlsAcceptorOptions;
  readonly #credentials: Credentials;
  readonly #server: Server;
  /** Handshakes in progress, by remote address. */
  readonly #handshakes = new Map<string, Socket>();

  constructor(options: TlsAcceptorOptions, credentials: Credentials) {
    this.#options = options;
    this.#credentials = credentials;
    this.#server = credentials.createAcceptor();
    this.#server.on('secureConnection', (socket) => this.#onHandshake(socket));
    this.#server.on('tlsClientError', (error, socket) => this.#failed(socket, messageOf(error)));
  }

  /** Starts a handshake, or closes the socket if too many are in progress. */
  take(socket: Socket): void {
    const client = remoteKey(socket);
    if (this.#handshakes.size >= this.#options.config.handshakesMax) {
      this.#logFailure(client, 'too many concurrent handshakes (netty.server.outstandingHandshake.limit)');
      socket.on('error', () => {});
      return void socket.destroy();
    }
    this.#handshakes.set(client, socket);
    socket.once('close', () => this.#handshakes.delete(client));
    this.#server.emit('connection', socket);
  }

  /** The certificates in use. */
  get certificates(): readonly CertificateExpiry[] {
    return this.#credentials.certificates;
  }

  /** Aborts the handshakes in progress, and stops watching the credential files. */
  stop(): void {
    this.#credentials.stop();
    for (const socket of this.#handshakes.values()) socket.destroy();
  }

  #onHandshake(socket: TLSSocket): void {
    this.#handshakes.delete(remoteKey(socket));
    const certificate = socket.getPeerX509Certificate();
    const { clientAuth } = this.#options.config;
    if (clientAuth === 'none' || (clientAuth === 'want' && certificate === undefined)) {
      return this.#options.accept(socket, undefined);
    }
    if (certificate !== undefined && socket.authorized)
      return this.#options.accept(socket, subjectName(certificate.raw));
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
    this.#options.throttledLog.warn(
      { event: 'client_tls_failed', client, reason },
      'TLS handshake with a client failed; connection closed',
    );
  }
}

/** A socket that is already closed has no address. */
export function remoteKey({ remoteAddress, remotePort }: Socket): string {
  return remoteAddress === undefined ? 'unknown' : `${remoteAddress}:${remotePort}`;
}
