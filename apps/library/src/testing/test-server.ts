// A whole cluster in one process, started by `startReeve()`. It cleans up and exits when the test's process does.

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { codeOf, messageOf, silent } from '@reeve/base';
import { runMaster } from '@reeve/master';
import { coordinatorConfig, createServer } from '@reeve/server';
import { type RunningWorker, runWorker, type WorkerOptions } from '@reeve/worker';
import { makeTemporaryDirectory } from '@reeve/worker/temporary-directory';
import type { FromTestServer, TestServerOptions } from './test-server-messages.ts';

const HOST = '127.0.0.1';

const { handlers, history } = JSON.parse(process.argv[2] ?? '{}') as TestServerOptions;
const dataDirectory = makeTemporaryDirectory('reeve-test-');
process.once('exit', () => rmSync(dataDirectory, { recursive: true, force: true }));
/** In shutdown order. */
const running: { readonly stop: () => Promise<void> }[] = [];

// Signals from a test runner are meant for the test.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => {});
process.once('disconnect', () => void shutDown(0));

async function shutDown(exitCode: number): Promise<void> {
  for (const one of running) await one.stop().catch(() => undefined);
  process.exit(exitCode);
}

async function start(): Promise<string> {
  const config = coordinatorConfig({
    dataDirectory,
    host: HOST,
    port: 0,
    extendedTypes: 'enabled',
    connectionsPerAddressMax: 0,
  });
  const coordinator = await createServer(config, { logger: silent });
  running.unshift(coordinator);
  const connect = `${HOST}:${coordinator.port}`;
  const database = { kind: 'sqlite', directory: join(dataDirectory, 'history'), freeBytesMin: 0 } as const;
  const members = [
    ...(history ? [import('@reeve/history').then(({ runHistory }) => runHistory({ connect, database }))] : []),
    runMaster({ connect }),
    startWorker({ connect, handlers, commands: 'allowed', name: 'test' }),
  ];
  for (const member of members) {
    member.then(
      (one) => running.unshift(one),
      () => undefined,
    );
  }
  await Promise.all(members);
  return connect;
}

/** Only a pinned handler needs a release, and only a worker that has loaded the modules can tell that there is one. */
function startWorker(options: WorkerOptions): Promise<RunningWorker> {
  return runWorker(options).catch((error: unknown) => {
    if (codeOf(error) !== 'worker_options_invalid') throw error;
    return runWorker({ ...options, release: 'test' });
  });
}

function send(message: FromTestServer): void {
  process.send?.(message);
}

start().then(
  (connect) => send({ kind: 'ready', connect }),
  (error: unknown) => send({ kind: 'failed', message: messageOf(error) }),
);
