import { createServer, isIP, type Server, type Socket } from 'node:net';
import { checkServerIdentity, connect, createSecureContext, type TLSSocket, type Server as TlsServer } from 'node:tls';
import { codeOf, type Logger, messageOf } from '@reeve/base';
import type { CertificateExpiry } from '@reeve/base/certificates';
import type { RateLimitedLog } from '../rate-limited-log.ts';
import { Credentials } from '../security/credentials.ts';
import { remoteKey } from '../security/tls-acceptor.ts';
import type { PeerTlsConfig } from './ensemble-config.ts';
import type { EstablishedConnection, PeerAddress, PeerTransport } from './peer-transport.ts';

const BINDING_BYTES = 32;
const BINDING_LABEL = 'EXPORTER-reeve-members';

export interface TlsTransportOptions {
  readonly config: PeerTlsConfig;
  readonly logger: Logger;
  readonly throttledLog: RateLimitedLog;
}

/**
 * Loads the credentials and creates the TLS transport between members.
 *
 * @throws SecurityError
 */
export async function openTlsTransport(options: TlsTransportOptions): Promise<PeerTransport> {
  const { config, logger } = options;
  const credentials = await Credentials.load(config, {
    reloaded: (files) =>
      logger.info({ event: 'member_credentials_reloaded', files }, 'reloaded the quorum TLS key and certificates'),
    unusable: (reason) =>
      logger.error(
        { event: 'member_credentials_unusable', reason },
        'cannot load the changed quorum TLS key or certificates; keeping the previous ones',
      ),
  });
  return new TlsTransport(options, credentials);
}

/** Mutual TLS that reloads its credentials when their files change. */
class TlsTransport implements PeerTransport {
  readonly #options: TlsTransportOptions;
  readonly #credentials: Credentials;

  constructor(options: TlsTransportOptions, credentials: Credentials) {
    this.#options = options;
    this.#credentials = credentials;
  }

  get certificates(): readonly CertificateExpiry[] {
    return this.#credentials.certificates;
  }

  connect({ host, port }: PeerAddress, ready: (arrival: EstablishedConnection) => void): Socket {
    const socket = connect({
      secureContext: createSecureContext(this.#credentials.options),
      ...(isIP(host) === 0 ? { servername: host } : {}),
      ...(this.#options.config.hostNames === 'ignored' ? { checkServerIdentity: () => undefined } : {}),
      host,
      port,
    });
    socket.setNoDelay(true).setKeepAlive(true);
    return socket.once('secureConnect', () => ready(this.#arrival(socket)));
  }

  serve(accepted: (socket: Socket) => (arrival: EstablishedConnection) => void): Server {
    const waiting = new Map<string, (arrival: EstablishedConnection) => void>();
    const acceptor = this.#createAcceptor((socket) => waiting.get(remoteKey(socket))?.(this.#arrival(socket)));
    return createServer({ noDelay: true, keepAlive: true }, (socket) => {
      const name = remoteKey(socket);
      waiting.set(name, accepted(socket));
      socket.once('close', () => waiting.delete(name));
      acceptor.emit('connection', socket);
    });
  }

  stop(): void {
    this.#credentials.stop();
  }

  #arrival(socket: TLSSocket): EstablishedConnection {
    return {
      socket,
      binding: socket.exportKeyingMaterial(BINDING_BYTES, BINDING_LABEL, Buffer.alloc(0)),
      isFor: (host) =>
        this.#options.config.hostNames === 'ignored' ||
        checkServerIdentity(host, socket.getPeerCertificate()) === undefined,
    };
  }

  #createAcceptor(open: (socket: TLSSocket) => void): TlsServer {
    const acceptor = this.#credentials.createAcceptor();
    acceptor.on('secureConnection', (socket) => {
      if (socket.authorized) return open(socket);
      const { authorizationError: error } = socket;
      this.#refuse(socket, `invalid certificate: ${(error && codeOf(error)) ?? String(error)}`);
    });
    acceptor.on('tlsClientError', (error, socket) => {
      if (codeOf(error) !== 'ECONNRESET') return this.#refuse(socket, messageOf(error));
      this.#options.logger.debug({ reason: messageOf(error) }, 'a member disconnected during the TLS handshake');
      socket.destroy();
    });
    return acceptor;
  }

  #refuse(socket: TLSSocket, reason: string): void {
    const facts = { address: socket.remoteAddress, reason };
    this.#options.throttledLog.warn(
      { event: 'member_tls_failed', ...facts },
      'TLS handshake with a member failed; connection closed',
    );
    socket.on('error', () => {});
    socket.destroy();
  }
}
