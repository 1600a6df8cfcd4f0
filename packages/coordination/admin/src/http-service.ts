import type { IncomingMessage, ServerResponse } from 'node:http';
import { type Logger, messageOf } from '@reeve/base';
import { closeServer, type ListenAddress, ListenError, listenOn } from '@reeve/base/http';

/** Maximum concurrent connections. Only operators and scrapers connect. */
const CONNECTIONS_MAX = 64;
/** Timeout for receiving request headers, in milliseconds. */
const HEAD_MS_MAX = 10_000;
/** How often the header timeout is checked. */
const HEAD_CHECK_MS = 1_000;
/** How long `stop` waits for responses in flight, in milliseconds. */
const STOP_MS_MAX = 1_000;

interface HttpAddress extends ListenAddress {
  /** The idle timeout of a connection, in milliseconds. */
  readonly idleMs: number;
}

/** A parsed request: its path and the first value of each query parameter. */
export interface HttpRequest {
  readonly path: string;
  readonly parameters: ReadonlyMap<string, string>;
}

export interface HttpAnswer {
  readonly status: number;
  readonly contentType: string;
  readonly body: string;
}

/** A running HTTP server. */
export interface HttpService {
  readonly port: number;
  /** Waits briefly for responses in flight, then closes all connections. */
  stop(): Promise<void>;
}

type HttpHandler = (parsed: HttpRequest) => Promise<HttpAnswer>;

/**
 * Serves GET and HEAD requests with `handler`.
 *
 * @throws ListenError if the server cannot listen
 */
export async function serveHttp(address: HttpAddress, handler: HttpHandler, logger: Logger): Promise<HttpService> {
  // An import would also load the WebSocket client of Node.js, which takes megabytes.
  const { createServer } = process.getBuiltinModule('node:http');
  const server = createServer(
    { headersTimeout: Math.min(HEAD_MS_MAX, address.idleMs), connectionsCheckingInterval: HEAD_CHECK_MS },
    (request, response) => void respond(request, response, { handler, logger }),
  );
  server.maxConnections = CONNECTIONS_MAX;
  server.requestTimeout = address.idleMs;
  // Without a `timeout` listener, Node destroys inactive sockets, including those that stop reading.
  server.setTimeout(address.idleMs);
  const port = await listenOn(server, address).catch((error: unknown) => {
    throw new ListenError(error, address);
  });
  server.on('error', (error) => {
    logger.warn(
      { event: 'http_accept_failed', reason: messageOf(error) },
      'cannot accept an HTTP connection; others are not affected',
    );
  });
  return { port, stop: () => closeServer(server, STOP_MS_MAX) };
}

interface HandlerContext {
  readonly handler: HttpHandler;
  readonly logger: Logger;
}

async function respond(request: IncomingMessage, response: ServerResponse, context: HandlerContext): Promise<void> {
  const allow = { allow: 'GET, HEAD, OPTIONS' };
  // Request bodies are ignored.
  if (request.method === 'GET' || request.method === 'HEAD') {
    const { status, contentType, body } = await answer(request.url ?? '', context);
    send(response, status, { 'content-type': contentType }, body);
  } else if (request.method === 'OPTIONS') send(response, 200, allow, '');
  else send(response, 405, { ...allow, connection: 'close' }, '');
}

function send(response: ServerResponse, status: number, headers: Record<string, string>, body: string): void {
  response.writeHead(status, { ...headers, 'content-length': Buffer.byteLength(body) });
  response.end(body);
}

async function answer(url: string, { handler, logger }: HandlerContext): Promise<HttpAnswer> {
  const parsed = parseRequest(url);
  if (parsed === undefined) return plain(400, `Invalid request path: ${url.slice(0, 200)}\n`);
  try {
    return await handler(parsed);
  } catch (error) {
    logger.error(
      { event: 'http_request_failed', url, reason: messageOf(error) },
      'HTTP request failed with status 500',
    );
    return plain(500, 'Internal server error. See the log for details.\n');
  }
}

function parseRequest(url: string): HttpRequest | undefined {
  try {
    const { pathname, searchParams } = new URL(url, 'http://coordinator');
    const parameters = new Map([...searchParams].reverse());
    return { path: decodeURIComponent(pathname), parameters };
  } catch {
    return undefined;
  }
}

/** A plain-text response. */
export function plain(status: number, body: string): HttpAnswer {
  return { status, contentType: 'text/plain; charset=utf-8', body };
}
