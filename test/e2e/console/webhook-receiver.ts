import { createHmac } from 'node:crypto';
import { createServer, type IncomingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { atTestEnd } from '@reeve/testkit';

/** A message that has arrived. */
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

/** Takes webhooks on a free port of this machine until the test ends. `answer` gives the status of each answer. */
export async function startReceiver(answer: (message: Received) => number = () => 204, host = '127.0.0.1') {
  const received: Received[] = [];
  const server = createServer(async (request, response) => {
    const body = await text(request);
    const message = { path: request.url ?? '', headers: request.headers, body, event: JSON.parse(body) };
    received.push(message);
    response.writeHead(answer(message), { location: '/elsewhere' }).end();
  });
  await new Promise<void>((resolve) => server.listen(0, host, resolve));
  atTestEnd(() => new Promise<void>((resolve) => void server.close(() => resolve())));
  const { port } = server.address() as AddressInfo;
  return { url: `http://${host}:${port}`, received };
}

/** Whether a message is signed with this secret, as the documentation has receivers check it. */
export function isSigned({ headers, body }: Received, secret: string): boolean {
  const { 'webhook-id': id, 'webhook-timestamp': timestamp, 'webhook-signature': signatures = '' } = headers;
  const key = Buffer.from(secret.replace('whsec_', ''), 'base64');
  const expected = createHmac('sha256', key).update(`${id}.${timestamp}.${body}`).digest('base64');
  return String(signatures).split(' ').includes(`v1,${expected}`);
}
