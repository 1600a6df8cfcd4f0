import { createServer, isIP, type Server, type Socket } from 'node:net';
import {
  checkServerIdentity,
  connect,
  createSecureContext,
  createServer as createTlsServer,
  type TLSSocket,
  type TlsOptions,
  type Server as TlsServer,
} from 'node:tls';
import { codeOf, type Logger, messageOf } from '@reeve/base';
import type { CertificateExpiry } from '@reeve/base/certificates';
import type { RateLimitedLog } from '../rate-limited-log.ts';
import { credentialFiles, listExpiries, readCredentials } from '../security/credentials.ts';
import { watchFiles } from '../security/file-watch.ts';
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
  return new TlsTransport(options, await readCredentials(options.config, Date.now()));
}

/** Mutual TLS that reloads its credentials when their files change. */
class TlsTransport implements PeerTransport {
  certificates: readonly CertificateExpiry[];
  readonly #config: PeerTlsConfig;
  readonly #logger: Logger;
  readonly #throttledLog: RateLimitedLog;
  readonly #acceptors: TlsServer[] = [];
  readonly #unwatch: () => void;
  #credentials: TlsOptions;

  constructor({ config, logger, throttledLog }: TlsTransportOptions, credentials: TlsOptions) {
    this.#config = config;
    this.#logger = logger;
    this.#throttledLog = throttledLog;
    this.#credentials = credentials;
    this.certificates = listExpiries(config, credentials);
    this.#unwatch =
      config.reload === 'never' ? () => {} : watchFiles(credentialFiles(config), () => void this.#reload());
  }

  connect({ host, port }: PeerAddress, ready: (arrival: EstablishedConnection) => void): Socket {
    const socket = connect({
      secureContext: createSecureContext(this.#credentials),
      ...(isIP(host) === 0 ? { servername: host } : {}),
      ...(this.#config.hostNames === 'ignored' ? { checkServerIdentity: () => undefined } : {}),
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
    this.#unwatch();
  }

  #arrival(socket: TLSSocket): EstablishedConnection {
    return {
      socket,
      binding: socket.exportKeyingMaterial(BINDING_BYTES, BINDING_LABEL, Buffer.alloc(0)),
      isFor: (host) =>
        this.#config.hostNames === 'ignored' || checkServerIdentity(host, socket.getPeerCertificate()) === undefined,
    };
  }

  /** Creates a TLS server that never listens. It is handed connections that were already accepted. */
  #createAcceptor(open: (socket: TLSSocket) => void): TlsServer {
    const rules = { requestCert: true, rejectUnauthorized: false, handshakeTimeout: this.#config.handshakeMs };
    const acceptor = createTlsServer({ ...this.#credentials, ...rules });
    acceptor.on('secureConnection', (socket) => {
      if (socket.authorized) return open(socket);
      const { authorizationError: error } = socket;
      this.#refuse(socket, `invalid certificate: ${(error && codeOf(error)) ?? String(error)}`);
    });
    acceptor.on('tlsClientError', (error, socket) => {
      if (codeOf(error) !== 'ECONNRESET') return this.#refuse(socket, messageOf(error));
      this.#logger.debug({ reason: messageOf(error) }, 'a member disconnected during the TLS handshake');
      socket.destroy();
    });
    this.#acceptors.push(acceptor);
    return acceptor;
  }

  #refuse(socket: TLSSocket, reason: string): void {
    const facts = { address: socket.remoteAddress, reason };
    this.#throttledLog.warn(
      { event: 'member_tls_failed', ...facts },
      'TLS handshake with a member failed; connection closed',
    );
    socket.on('error', () => {});
    socket.destroy();
  }

  async #reload(): Promise<void> {
    try {
      this.#credentials = await readCredentials(this.#config, Date.now());
      for (const acceptor of this.#acceptors) acceptor.setSecureContext(this.#credentials);
      this.certificates = listExpiries(this.#config, this.#credentials);
      const facts = { files: credentialFiles(this.#config) };
      this.#logger.info(
        { event: 'member_credentials_reloaded', ...facts },
        'reloaded the quorum TLS key and certificates',
      );
    } catch (error) {
      this.#logger.error(
        { event: 'member_credentials_unusable', reason: messageOf(error) },
        'cannot load the changed quorum TLS key or certificates; keeping the previous ones',
      );
    }
  }
}

function remoteKey({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress}:${remotePort}`;
}
