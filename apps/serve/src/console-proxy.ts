import { Agent, type IncomingMessage, type ServerResponse, request as sendRequest } from 'node:http';
import { setTimeout } from '@reeve/base/timers';
import { LOOPBACK_HOST } from './endpoints.ts';

/** Shorter than the console's idle timeout, so that it never closes a connection that is being reused. */
const IDLE_MS = 30_000;
/** Time for a client to read an early response, before its unfinished upload is cut off. */
const LINGER_MS = 2_000;

/** Streams requests to the console process. The console enforces all limits of a request. */
export class ConsoleProxy {
  readonly #agent = new Agent({ keepAlive: true, timeout: IDLE_MS });
  readonly #peerHeader: string;

  constructor(peerHeader: string) {
    this.#peerHeader = peerHeader;
  }

  forward(request: IncomingMessage, response: ServerResponse, port: number): void {
    const { connection: _connection, expect: _expect, upgrade: _upgrade, ...headers } = request.headers;
    headers[this.#peerHeader] = request.socket.remoteAddress ?? '';
    const { method, url: path } = request;
    const upstream = sendRequest({ agent: this.#agent, host: LOOPBACK_HOST, port, method, path, headers });
    upstream.on('error', () => {
      if (!response.headersSent) sendUnavailable(response, 'The console has stopped during this request.');
    });
    upstream.once('response', (answer) => {
      const { connection: _own, 'keep-alive': _keepAlive, 'transfer-encoding': _encoding, ...rest } = answer.headers;
      response.writeHead(answer.statusCode ?? 502, rest);
      // Send the headers of a stream at once, because its first data may take long.
      if (rest['content-length'] === undefined) response.flushHeaders();
      answer.on('error', () => response.destroy()).pipe(response);
    });
    response.once('close', () => {
      if (response.writableFinished && request.complete) return;
      upstream.destroy();
      discardBody(request);
    });
    request.pipe(upstream);
    // Forward the headers of a streamed upload at once, so that the console can reject it before its first line.
    if (headers['transfer-encoding'] !== undefined) upstream.flushHeaders();
  }

  close(): void {
    this.#agent.destroy();
  }
}

/** Answers in the format of the HTTP API, so that its clients retry. */
export function sendUnavailable(response: ServerResponse, detail: string): void {
  const problem = {
    type: '/problems/unreachable',
    title: 'Service unavailable',
    status: 503,
    detail,
    code: 'unreachable',
  };
  response.writeHead(503, {
    'content-type': 'application/problem+json',
    'retry-after': '1',
    'cache-control': 'no-store',
  });
  response.end(JSON.stringify(problem));
}

/** Ignores the rest of a request's body, and closes the connection if it does not end soon. */
export function discardBody(request: IncomingMessage): void {
  request.unpipe().resume();
  if (!request.complete) setTimeout(() => request.complete || request.socket.destroy(), LINGER_MS).unref();
}
