import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Answer } from '../src/embed.ts';

export const INPUTS_MAX = 100;
const LATENCY_MS = 100;

export interface ProviderOptions {
  readonly requestsPerSecond: number;
  /** It is down from the request with this number on. */
  readonly outageAt: number;
  readonly outageMs: number;
  /** Called while a request is open, with its number. */
  readonly onRequest: (number: number) => void;
}

export interface Request {
  readonly tenant: string;
  readonly inputs: readonly string[];
  readonly status: number;
}

export const toVector = (text: string) => [text.length, Number(text.split(' ').at(-1))];

/** Starts a mock embedding API, which takes 100 inputs at once, limits its rate, has one outage, and refuses empty inputs. */
export async function startProvider({ requestsPerSecond, outageAt, outageMs, onRequest }: ProviderOptions) {
  const requests: Request[] = [];
  const admittedAt: number[] = [];
  let upAt = 0;
  const admit = (inputs: readonly string[]) => {
    const now = performance.now();
    if (requests.length + 1 === outageAt) upAt = now + outageMs;
    if (now < upAt) return 503;
    if (now - (admittedAt.at(-requestsPerSecond) ?? -Infinity) < 1_000) return 429;
    admittedAt.push(now);
    return inputs.length > INPUTS_MAX ? 400 : 200;
  };
  const server = createServer(async (request, response) => {
    const body = (await json(request).catch(() => undefined)) as Omit<Request, 'status'> | undefined;
    if (body === undefined) return;
    const status = admit(body.inputs);
    onRequest(requests.push({ ...body, status }));
    if (status !== 200) return void response.writeHead(status, { 'retry-after': '1' }).end();
    await sleep(LATENCY_MS);
    const answers = body.inputs.map(
      (text): Answer => (text === '' ? { error: 'Empty input' } : { vector: toVector(text) }),
    );
    response.end(JSON.stringify(answers));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { url, requests, [Symbol.dispose]: () => server.close().closeAllConnections() };
}
