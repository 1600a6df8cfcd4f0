import { createInterface } from 'node:readline';
import { expireSession, type ProcessResources } from '@reeve/agent/expire-session';
import { identifyProcess, isAlive } from '@reeve/agent/process-identity';
import { sleep } from '@reeve/base/timers';
import { clientTls } from '@reeve/command/input/tls-files';
import type { Watched } from './processes/crash-watch.ts';

/**
 * Watches one process and expires its session when it dies. The end of standard input, which only that process can
 * write to, signals the death; the watcher then confirms it.
 */

/** A process that has closed the pipe is about to exit. */
const POLL_MS = 20;

for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP'] as const) process.on(signal, () => {});

let watched: Watched | undefined;
let resources: ProcessResources | undefined;
let exitedCleanly = false;

for await (const line of createInterface({ input: process.stdin })) {
  const message = JSON.parse(line) as Watched | ProcessResources | 'bye';
  if (message === 'bye') exitedCleanly = true;
  else if ('session' in message) resources = message;
  else watched = message;
}

if (!exitedCleanly && watched !== undefined && resources !== undefined) {
  const { pid, connect: servers, auth, tls } = watched;
  for (let owner = identifyProcess(pid); owner !== undefined && isAlive(owner);) await sleep(POLL_MS);
  const identities = auth.map(({ scheme, auth: text }) => ({ scheme, auth: Buffer.from(text, 'base64') }));
  await expireSession(resources, { servers, auth: identities, ...clientTls(tls) });
}
