import { createHash, randomBytes, timingSafeEqual } from 'node:crypto';
import { createServer, type IncomingMessage, type RequestListener, type Server, type ServerResponse } from 'node:http';
import { type Logger, messageOf } from '@reeve/base';
import { closeServer, followCertificate, ListenError, listenOn } from '@reeve/base/http';
import { usageError } from '@reeve/command/cli-error';
import { readPem } from '@reeve/command/input/tls-files';
import type { Gateway } from '@reeve/console';
import { ConsoleProxy, discardBody, sendUnavailable } from './console-proxy.ts';
import type { Certificate, Endpoint } from './endpoints.ts';
import { CHECKS, type Check } from './health.ts';
import type { Supervisor } from './supervisor.ts';

/** The console's limits. It also limits the time for a body, which a stream of JSON lines must not have here. */
const LIMITS = {
  // A proxy lists all groups of a user in a header. The console enforces its own limit.
  maxHeaderSize: 64 * 1024,
  headersTimeout: 5_000,
  connectionsCheckingInterval: 1_000,
  requestTimeout: 0,
  keepAliveTimeout: 75_000,
};
const HANDSHAKE_MS_MAX = 10_000;
/** More than the console accepts, so that a full console leaves room for health checks. */
const CONNECTIONS_MAX = 1_200;
const DRAIN_MS_MAX = 500;
const METRICS_TYPE = 'text/plain; version=0.0.4; charset=utf-8';

export interface HttpServerOptions extends Endpoint {
  readonly service: Pick<Supervisor, 'checkHealth' | 'readMetrics' | 'consolePort'>;
  readonly hasConsole: boolean;
  /** One token per line. Without any, metrics are public. */
  readonly metricsToken: string | undefined;
  readonly logger: Logger;
}

export interface HttpServer {
  readonly gateway: Gateway;
  stop(): Promise<void>;
}

interface Answer {
  readonly status: number;
  readonly body: string;
  readonly headers?: Readonly<Record<string, string>>;
}

/**
 * Serves the one HTTP port. The supervisor answers `/healthz` and `/metrics` itself, so that both work while the
 * console is busy or down. @throws ListenError if it cannot listen; CliError `usage` for an unusable certificate
 */
export async function startHttpServer(options: HttpServerOptions): Promise<HttpServer> {
  const { host, port, certificate, service, logger } = options;
  const peerHeader = `reeve-peer-${randomBytes(16).toString('hex')}`;
  const proxy = new ConsoleProxy(peerHeader);
  const listener: RequestListener = (request, response) => {
    const [path = '', query] = (request.url ?? '').split('?', 2);
    const isOwn = path === '/healthz' || path === '/metrics' || !options.hasConsole;
    const { consolePort } = service;
    if (!isOwn && consolePort !== undefined) return proxy.forward(request, response, consolePort);
    discardBody(request);
    if (!isOwn) return sendUnavailable(response, 'The console is starting or down. See /healthz.');
    void answer({ request, path, query }, options).then((result) => send(response, result));
  };
  const server = certificate ? await createTlsServer(certificate, listener, logger) : createServer(LIMITS, listener);
  server.maxConnections = CONNECTIONS_MAX;
  const boundPort = await listenOn(server, { host, port }).catch((error: unknown) => {
    const settings = { host: '--http-host or http.host', port: '--http-port or http.port' };
    throw new ListenError(error, { host, port, settings });
  });
  server.on('error', (error) => logger.debug({ reason: messageOf(error) }, 'cannot accept an HTTP connection'));
  const protocol = certificate ? 'https:' : 'http:';
  return {
    gateway: { protocol, host, port: boundPort, peerHeader },
    async stop() {
      await closeServer(server, DRAIN_MS_MAX);
      proxy.close();
    },
  };
}

interface OwnRequest {
  readonly request: IncomingMessage;
  readonly path: string;
  readonly query: string | undefined;
}

async function answer(
  { request, path, query }: OwnRequest,
  { service, metricsToken }: HttpServerOptions,
): Promise<Answer> {
  if (request.method !== 'GET' && request.method !== 'HEAD') {
    return { status: 405, body: 'Use GET.\n', headers: { allow: 'GET, HEAD' } };
  }
  if (path === '/metrics') {
    if (metricsToken === undefined || hasToken(request, metricsToken)) {
      return { status: 200, body: await service.readMetrics(), headers: { 'content-type': METRICS_TYPE } };
    }
    const body =
      'Send "Authorization: Bearer TOKEN" with metrics.token, or with serve/metrics-token of the data directory.\n';
    return { status: 401, body, headers: { 'www-authenticate': 'Bearer realm="reeve"' } };
  }
  if (path !== '/healthz')
    return { status: 404, body: 'This server has no console. Available paths: /healthz, /metrics\n' };
  const check = new URLSearchParams(query).get('check') ?? 'all';
  if (!Object.hasOwn(CHECKS, check)) return { status: 400, body: `Valid checks: ${Object.keys(CHECKS).join(', ')}\n` };
  const health = await service.checkHealth(check as Check);
  const headers = { 'content-type': 'application/json' };
  return { status: health.status === 'ok' ? 200 : 503, body: `${JSON.stringify(health)}\n`, headers };
}

function send(response: ServerResponse, { status, body, headers }: Answer): void {
  response.writeHead(status, { 'content-type': 'text/plain; charset=utf-8', 'cache-control': 'no-store', ...headers });
  response.end(body);
}

function hasToken({ headers }: IncomingMessage, tokens: string): boolean {
  const [, sent] = /^Bearer +(.+)$/i.exec(headers.authorization ?? '') ?? [];
  const hash = (text: string) => createHash('sha256').update(text).digest();
  return sent !== undefined && tokens.split(/\s*\n\s*/).some((one) => timingSafeEqual(hash(sent), hash(one)));
}

async function createTlsServer(files: Certificate, listener: RequestListener, logger: Logger): Promise<Server> {
  const [https, { followTlsFiles }] = await Promise.all([import('node:https'), import('@reeve/client/tls')]);
  const certificate = followTlsFiles(files, (field, file) => readPem(`the HTTP ${field}`, file));
  const server = https.createServer({ ...LIMITS, handshakeTimeout: HANDSHAKE_MS_MAX }, listener);
  try {
    return followCertificate(server, {
      certificate,
      onReloaded: () => logger.info({ event: 'http_certificate_reloaded' }, 'reloaded the TLS key and certificate'),
      onUnusable: (error) =>
        logger.error(
          { event: 'http_certificate_unusable', reason: messageOf(error) },
          'cannot load the changed TLS key or certificate; keeping the previous ones',
        ),
    });
  } catch (error) {
    const advice = 'Use a certificate and its unencrypted private key, in PEM format.';
    throw usageError(`Cannot serve HTTPS with ${files.cert}: ${messageOf(error)}`, advice);
  }
}
