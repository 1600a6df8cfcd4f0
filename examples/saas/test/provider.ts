import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

/** Starts a mail provider on localhost that accepts `limit` requests in any second, and answers others with 429. */
export async function startProvider(limit: number) {
  const counts = { accepted: 0, rejected: 0 };
  let recent: number[] = [];
  const server = createServer((request, response) => {
    const now = performance.now();
    recent = recent.filter((at) => now - at < 1_000);
    request.resume();
    if (recent.length < limit) {
      recent.push(now);
      counts.accepted += 1;
      response.writeHead(202).end();
    } else {
      counts.rejected += 1;
      response.writeHead(429, { 'retry-after': '1' }).end();
    }
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/send`;
  return { url, counts, stop: () => void server.close().closeAllConnections() };
}
