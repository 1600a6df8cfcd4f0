import { createHmac } from 'node:crypto';
import { createServer, type IncomingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { atTestEnd } from '@reeve/testkit';

/** A received webhook. */
export interface Received {
  readonly path: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
  readonly event: {
    readonly type: string;
    readonly text: string;
    readonly data: Readonly<Record<string, unknown>>;
  };
}

interface Answer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
}

/** Receives webhooks on a free local port until the test ends. `answer` chooses each response. */
export async function startReceiver(answer: (message: Received) => number | Answer = () => 204, host = '127.0.0.1') {
  const received: Received[] = [];
  const server = createServer(async (request, response) => {
    const body = await text(request);
    const message = { path: request.url ?? '', headers: request.headers, body, event: JSON.parse(body) };
    received.push(message);
    const chosen = answer(message);
    const { status, headers } = typeof chosen === 'number' ? { status: chosen, headers: {} } : chosen;
    response.writeHead(status, { location: '/elsewhere', ...headers }).end();
  });
  await new Promise<void>((resolve) => server.listen(0, host, resolve));
  atTestEnd(() => new Promise<void>((resolve) => void server.close(() => resolve())));
  const { port } = server.address() as AddressInfo;
  return { url: `http://${host}:${port}`, received };
}

/** Verifies a signature the way the documentation tells receivers to. */
export function isSigned({ headers, body }: Received, secret: string): boolean {
  const { 'webhook-id': id, 'webhook-timestamp': timestamp, 'webhook-signature': signatures = '' } = headers;
  const key = Buffer.from(secret.replace('whsec_', ''), 'base64');
  const expected = createHmac('sha256', key).update(`${id}.${timestamp}.${body}`).digest('base64');
  return String(signatures).split(' ').includes(`v1,${expected}`);
}
