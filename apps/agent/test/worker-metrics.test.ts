import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, test } from '@jest/globals';
import { scrapeWorkers } from '../src/worker-metrics.ts';

test('scrapeWorkers() labels the series of each worker, and leaves out a worker that fails', async () => {
  const servers = [
    createServer((_, response) => response.end('# TYPE done counter\ndone{queue="q"} 3\n')),
    createServer((request) => request.destroy()),
  ];
  await Promise.all(servers.map((server) => once(server.listen(0, '127.0.0.1'), 'listening')));
  const targets = servers.map((server, at) => ({
    fleet: 'f',
    name: `f-${at}`,
    port: (server.address() as AddressInfo).port,
  }));
  const text = await scrapeWorkers(targets).finally(() =>
    servers.map((server) => server.close().closeAllConnections()),
  );
  expect(text).toBe('# TYPE done counter\ndone{fleet="f",worker="f-0",queue="q"} 3\n');
});
