import { randomBytes } from 'node:crypto';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { bracketIpv6, type Logger, messageOf } from '@reeve/base';
import { followCertificate, isSameSecret } from '@reeve/base/http';
import { chooseCertificate, type ListenSecurity } from './listen-security.ts';

export type { ListenSecurity };

const TOKEN_BYTES = 32;
const TOKEN_MS_MAX = 2_500;

/** Generates a fleet token. */
export function newToken(): string {
  return randomBytes(TOKEN_BYTES).toString('hex');
}

/** An authenticated request, with its path segments and query. */
export interface AuthorizedRequest {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly segments: readonly string[];
  readonly query: URLSearchParams;
}

export interface TokenServerOptions extends ListenSecurity {
  readonly host: string;
  readonly port: number;
  /** The fleet token that requests must present. It is read for each request, because a revocation replaces it. */
  readonly token: (options: { readonly timeoutMs: number }) => string | undefined | Promise<string | undefined>;
  /** Paths that need no token. */
  readonly open?: readonly string[];
  readonly answer: (incoming: AuthorizedRequest) => Promise<void> | void;
  readonly logger: Logger;
}

/** An HTTP or HTTPS server that requires the fleet token, which proves that the client can read the cluster's znodes. */
export class TokenServer {
  readonly #options: TokenServerOptions;
  readonly #server: Server;
  /** The part of the address before the host. */
  readonly #prefix: string;

  /** @throws AgentError `agent_options_invalid` if it needs a certificate, and has no usable one */
  constructor(options: TokenServerOptions) {
    this.#options = options;
    const { host, logger } = options;
    const { certificate, name } = chooseCertificate(host, options) ?? {};
    const listener = (request: IncomingMessage, response: ServerResponse) => {
      this.#answer(request, response).catch((error: unknown) => this.#failed(response, error));
    };
    this.#prefix = certificate ? `https://${name === undefined ? '' : `${encodeURIComponent(name)}@`}` : 'http://';
    this.#server = certificate
      ? followCertificate(createTlsServer({ minVersion: 'TLSv1.2' }, listener), {
          certificate,
          onReloaded: () => logger.debug({}, 'Reloaded the certificate for logs and releases'),
          onUnusable: (error) =>
            logger.warn(
              { event: 'listen_certificate_unusable', reason: messageOf(error) },
              'Cannot use the changed certificate for logs and releases; serving the previous one',
            ),
        })
      : createServer(listener);
  }

  /** The address for `fetchFromHost`. Valid after `start`. */
  get address(): string {
    const { host } = this.#options;
    const { port } = this.#server.address() as AddressInfo;
    return `${this.#prefix}${bracketIpv6(host)}:${port}`;
  }

  start(): Promise<void> {
    const { host, port } = this.#options;
    return new Promise((resolve, reject) => {
      this.#server.once('error', reject);
      this.#server.listen({ host, port }, resolve);
      // The server alone must not keep the process alive.
      this.#server.unref();
    });
  }

  stop(): Promise<void> {
    this.#server.closeAllConnections();
    return new Promise((resolve) => this.#server.close(() => resolve()));
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { open = [], answer } = this.#options;
    const isOpen = open.includes(request.url ?? '');
    if (!isOpen && !(await this.#isAuthorized(request.headers.authorization)))
      return sendText(response, 401, 'Missing or invalid fleet token');
    const { pathname, searchParams: query } = new URL(request.url ?? '/', 'http://agent');
    const segments = pathname.split('/').slice(1).map(decodeURIComponent);
    await answer({ request, response, segments, query });
  }

  async #isAuthorized(authorization: string | undefined): Promise<boolean> {
    if (authorization === undefined) return false;
    const token = await this.#options.token({ timeoutMs: TOKEN_MS_MAX });
    return token !== undefined && isSameSecret(authorization, `Bearer ${token}`);
  }

  #failed(response: ServerResponse, error: unknown): void {
    this.#options.logger.debug({ reason: messageOf(error) }, 'Request for a release or log failed');
    if (response.headersSent) response.destroy();
    else sendText(response, 400, messageOf(error));
  }
}

export function sendText(response: ServerResponse, status: number, text: string): void {
  response.writeHead(status, { 'content-type': 'text/plain; charset=utf-8' });
  response.end(text);
}
