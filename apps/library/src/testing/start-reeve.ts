import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createRequire } from 'node:module';
import { resolve } from 'node:path';
import { setTimeout } from '@reeve/base/timers';
import type { ProgramWorkerOptions, RunningWorker } from '@reeve/execution/in-process-options';
import { connect as connectTo, type Reeve, ReeveError } from '@reeve/sdk';
import { runWorker } from '../worker.ts';
import type { FromTestServer, TestServerOptions } from './test-server-messages.ts';

/** What a whole Reeve for a test is started with. */
export interface StartReeveOptions extends Pick<ProgramWorkerOptions, 'concurrency' | 'onError' | 'logger'> {
  /** Handlers that run in the process of the test, as `runWorker` takes them; or files, each attempt in a process of its own. */
  readonly handlers?: ProgramWorkerOptions['handlers'] | string | readonly string[] | undefined;
}

/** A whole Reeve, for as long as a test needs it. */
export interface TestReeve {
  /** Where it is, for `connect({ connect })`, `REEVE_CONNECT` and the commands. */
  readonly connect: string;
  /** A connection to it. */
  readonly reeve: Reeve;
  /** Ends it, and deletes all that it has written. Idempotent. */
  readonly stop: () => Promise<void>;
}

/** It is made to end when it has not by itself, milliseconds. */
const STOP_MS_MAX = 10_000;

/**
 * Starts a whole Reeve for a test, on a free port and in a temporary directory. It is gone when `stop` has resolved, or as
 * soon as this process ends, however that happens.
 *
 * @example
 * const { reeve, stop } = await startReeve({ handlers: { add } });
 */
export async function startReeve({ handlers = [], ...options }: StartReeveOptions = {}): Promise<TestReeve> {
  const files = typeof handlers === 'string' ? [handlers] : handlers;
  const server = startServer({ handlers: isList(files) ? files.map((file) => resolve(file)) : [] });
  let worker: RunningWorker | undefined;
  let reeve: Reeve | undefined;
  const stop = async () => {
    await Promise.all([worker?.stop(), reeve?.close()]);
    await stopServer(server);
  };
  try {
    const connect = await readiness(server);
    const place = { connect, root: '/reeve', namespace: 'default' };
    const asked = { ...options, ...place };
    [reeve, worker] = await Promise.all([
      connectTo(place),
      isList(files) ? undefined : runWorker({ ...asked, handlers: files, signals: [], drainMs: 1 }),
    ]);
    return { connect, reeve, stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

function isList(handlers: object): handlers is readonly string[] {
  return Array.isArray(handlers);
}

function startServer(options: TestServerOptions): ChildProcess {
  const program = createRequire(import.meta.url).resolve('#test-server');
  // In a group of its own: Ctrl-C reaches the test first, and the server when that has ended.
  const server = spawn(process.execPath, [program, JSON.stringify(options)], {
    detached: true,
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
  });
  return server;
}

async function readiness(server: ChildProcess): Promise<string> {
  const message = await new Promise<FromTestServer>((settle) => {
    const fail = (reason: string) => settle({ kind: 'failed', message: `Reeve did not start: ${reason}` });
    server.once('message', settle as (message: unknown) => void);
    server.once('error', (error) => fail(error.message));
    server.once('exit', (code, signal) => fail(`it ended with ${signal ?? `exit code ${code}`}`));
  });
  if (message.kind === 'failed') throw new ReeveError({ code: 'invalid_argument' }, message.message);
  // A test that forgets to stop it may end all the same.
  server.unref();
  server.channel?.unref();
  return message.connect;
}

async function stopServer(server: ChildProcess): Promise<void> {
  if (server.exitCode !== null || server.signalCode !== null || server.pid === undefined) return;
  server.ref();
  const exited = once(server, 'exit');
  if (server.connected) server.disconnect();
  const impatient = setTimeout(() => server.kill('SIGKILL'), STOP_MS_MAX);
  await exited;
  clearTimeout(impatient);
}
