import { once } from 'node:events';
import { createServer, request as send } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, test } from '@jest/globals';
import { setInterval } from '@reeve/base/timers';
import { atTestEnd } from '@reeve/testkit';
import { limitRequestTime } from '../src/http/request-timeout.ts';

/** Also the idle timeout of the stream, so it must outlast a pause of this process. */
const MS_MAX = 5_000;

/** Sends a body more slowly than the timeout allows, and returns the outcome. */
async function sendSlowly(contentType: string): Promise<'answered' | 'cut off'> {
  const server = createServer((request, response) => {
    limitRequestTime(request, MS_MAX);
    request.on('error', () => {});
    request.resume().on('end', () => response.end());
  });
  server.listen(0, '127.0.0.1');
  atTestEnd(() => void server.close());
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const sent = send({
    port,
    host: '127.0.0.1',
    method: 'POST',
    agent: false,
    headers: { 'content-type': contentType },
  });
  const ended = new Promise<'answered' | 'cut off'>((resolve) => {
    sent.on('response', (response) => response.resume().on('end', () => resolve('answered')));
    sent.on('error', () => resolve('cut off'));
  });
  const startedAt = performance.now();
  const timer = setInterval(() => {
    if (performance.now() - startedAt < 1.5 * MS_MAX) return void sent.write('\n');
    clearInterval(timer);
    sent.end();
  }, 10);
  return ended.finally(() => clearInterval(timer));
}

test('limitRequestTime() closes a slow request, but not a slow stream of JSON lines', async () => {
  const outcomes = await Promise.all([sendSlowly('application/json'), sendSlowly('application/x-ndjson')]);
  expect(outcomes).toEqual(['cut off', 'answered']);
});
