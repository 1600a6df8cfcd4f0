import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { type ListenAddress, ListenError, listenOn } from '@reeve/base/http';
import { setTimeout } from '@reeve/base/timers';
import type { Admission } from './admission.ts';
import type { CoordinatorConfig } from './config/config.ts';
import type { RateLimitedLog } from './rate-limited-log.ts';
import type { TlsAcceptor } from './security/tls-acceptor.ts';

/** The first byte of a TLS handshake. No client protocol frame starts with it. */
const TLS_HANDSHAKE = 0x16;

const PLAIN_SETTINGS = { host: 'clientPortAddress, --host', port: 'clientPort, --port' };
const SECURE_SETTINGS = { host: 'secureClientPortAddress, --host', port: 'secureClientPort, --port' };

/** An accepted client, after any TLS handshake. */
export interface Accepted {
  readonly socket: Socket;
  /** The subject of its verified certificate. */
  readonly x509: string | undefined;
}

export interface ListenerOptions {
  readonly config: CoordinatorConfig;
  readonly throttledLog: RateLimitedLog;
  readonly admission: Admission;
  /** Undefined if TLS is disabled. */
  readonly acceptor: TlsAcceptor | undefined;
  readonly accept: (client: Accepted) => void;
  /** Receives each bound address, as `IP:PORT`. */
  readonly onBound: (address: string) => void;
}

/** The bound client ports. A disabled port is `undefined`. */
export interface Ports {
  readonly port: number | undefined;
  readonly securePort: number | undefined;
}

/** Accepts clients on all ports. */
export class Listener {
  readonly #options: ListenerOptions;
  readonly #servers: Server[] = [];

  constructor(options: ListenerOptions) {
    this.#options = options;
  }

  /**
   * Starts listening and returns the bound ports.
   *
   * @throws ListenError
   */
  async listen(): Promise<Ports> {
    const { host, port, secureHost, securePort, portUnification } = this.#options.config;
    const first = portUnification === 'plain' ? this.#plain : this.#detectProtocol;
    try {
      return {
        port: port === 'none' ? undefined : await this.#open({ host, port, settings: PLAIN_SETTINGS }, first),
        securePort:
          securePort === undefined
            ? undefined
            : await this.#open({ host: secureHost, port: securePort, settings: SECURE_SETTINGS }, this.#secure),
      };
    } catch (error) {
      this.stop();
      throw error;
    }
  }

  /** Stops accepting connections. Existing ones stay open. */
  stop(): void {
    for (const server of this.#servers) server.close();
    this.#options.acceptor?.stop();
  }

  readonly #plain = (socket: Socket): void => this.#options.accept({ socket, x509: undefined });

  readonly #secure = (socket: Socket): void => this.#options.acceptor?.take(socket);

  /** Port unification: detects TLS from the first byte. */
  readonly #detectProtocol = (socket: Socket): void => {
    const abort = () => socket.destroy();
    const timer = setTimeout(abort, this.#options.config.tls?.handshakeMs ?? 0);
    socket.on('error', abort);
    socket.once('close', () => clearTimeout(timer));
    socket.once('readable', () => {
      const bytes: Buffer | null = socket.read();
      if (bytes === null) return;
      clearTimeout(timer);
      socket.off('error', abort);
      socket.unshift(bytes);
      if (bytes[0] === TLS_HANDSHAKE) this.#secure(socket);
      else this.#plain(socket);
    });
  };

  async #open(place: ListenAddress, take: (socket: Socket) => void): Promise<number> {
    const { admission, throttledLog } = this.#options;
    const server = createServer({ noDelay: true, keepAlive: true }, (socket) => {
      if (admission.admits(socket)) take(socket);
    });
    this.#servers.push(server);
    const backlog = this.#options.config.unacceptedConnectionsMax;
    const port = await listenOn(server, { ...place, backlog }).catch((error) => {
      throw new ListenError(error, place);
    });
    this.#options.onBound(`${(server.address() as AddressInfo).address}:${port}`);
    server.on('error', ({ message: reason }) => {
      throttledLog.warn(
        { event: 'client_accept_failed', reason },
        'cannot accept a connection; others are not affected',
      );
    });
    return port;
  }
}
