import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { accepts, freePort } from '@reeve/testkit';
import type { ProcessGroup } from './process-group.ts';

/** Starts a Redis that syncs every write before it replies, and returns its port. */
export async function serveRedis(group: ProcessGroup, primaryPort?: number): Promise<number> {
  const port = await freePort();
  const directory = join(group.directory, `redis-${port}`);
  mkdirSync(directory);
  group.spawn('server', [
    ...['redis-server', '--port', String(port), '--bind', '127.0.0.1', '--dir', directory],
    ...['--appendonly', 'yes', '--appendfsync', 'always', '--repl-diskless-sync-delay', '0'],
    ...(primaryPort === undefined ? [] : ['--replicaof', '127.0.0.1', String(primaryPort)]),
  ]);
  await group.until('Redis', () => accepts(port));
  return port;
}
