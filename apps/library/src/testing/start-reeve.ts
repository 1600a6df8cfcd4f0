import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createRequire } from 'node:module';
import { resolve } from 'node:path';
import { requirePosix } from '@reeve/base/platform';
import { setTimeout } from '@reeve/base/timers';
import type { ProgramWorkerOptions, RunningWorker } from '@reeve/execution/in-process-options';
import { connect as connectTo, isWorkerDefinition, type Reeve, type WorkerDefinition } from '@reeve/sdk';
import { UNSECURED } from '@reeve/sdk-core/connecting';
import { requireKnownOptions } from '@reeve/sdk-core/in-handler';
import { invalidArgument } from '@reeve/sdk-core/submit/argument-checks';
import { runWorker } from '../worker.ts';
import type { FromTestServer, TestServerOptions } from './test-server-messages.ts';

/** Options of `startReeve()`. */
export interface StartReeveOptions extends Pick<ProgramWorkerOptions, 'concurrency' | 'queues' | 'onError' | 'logger'> {
  /** Handlers or a worker definition to run in the test's process, or paths of modules to run in child processes. */
  readonly handlers?: ProgramWorkerOptions['handlers'] | WorkerDefinition | string | readonly string[] | undefined;
  /** Also runs task history, which stores large values. */
  readonly history?: boolean | undefined;
}

/** A running Reeve cluster for a test. */
export interface TestReeve {
  /** The connect string, for `connect({ connect })`, `REEVE_CONNECT` and the CLI. */
  readonly connect: string;
  /** A connected client. */
  readonly reeve: Reeve;
  /** Stops the cluster and deletes its data. Idempotent. */
  readonly stop: () => Promise<void>;
}

const OPTIONS = [
  'handlers',
  'history',
  'concurrency',
  'queues',
  'onError',
  'logger',
] satisfies (keyof StartReeveOptions)[];

/** The server is killed if it has not stopped after this long. */
const STOP_MS_MAX = 10_000;

/**
 * Starts a coordinator, a master and a worker for a test, on a free port and in a temporary directory. They are removed
 * by `stop()`, at the end of an `await using` scope, or when this process exits for any reason.
 *
 * @example
 * const { reeve, stop } = await startReeve({ handlers: { add } });
 */
export async function startReeve(given: StartReeveOptions = {}): Promise<TestReeve & AsyncDisposable> {
  requireKnownOptions(given, { of: 'startReeve()', known: OPTIONS });
  const { handlers = [], history = false, ...options } = given;
  const files = typeof handlers === 'string' ? [handlers] : handlers;
  const server = startServer({ history, handlers: isList(files) ? files.map((file) => resolve(file)) : [] });
  let worker: RunningWorker | undefined;
  let reeve: Reeve | undefined;
  const stop = async () => {
    await Promise.all([worker?.stop(), reeve?.close()]);
    await stopServer(server);
  };
  try {
    const connect = await waitUntilReady(server);
    const target = { connect, root: '/reeve', namespace: 'default', ...UNSECURED };
    const workerOptions = { ...options, ...target, signals: [], drainMs: 1 };
    const startWorker = (given: ProgramWorkerOptions['handlers'] | WorkerDefinition) =>
      isWorkerDefinition(given)
        ? runWorker(given, { ...workerOptions, ...toRelease(given.handlers) })
        : runWorker({ ...workerOptions, ...toRelease(given), handlers: given });
    [reeve, worker] = await Promise.all([connectTo(target), isList(files) ? undefined : startWorker(files)]);
    return { connect, reeve, stop, [Symbol.asyncDispose]: stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

/** A pinned handler needs a worker with a release. */
function toRelease(handlers: object): Pick<ProgramWorkerOptions, 'release'> {
  return Object.values(handlers).some((handler) => handler?.pinned === true) ? { release: 'test' } : {};
}

function isList(handlers: object): handlers is readonly string[] {
  return Array.isArray(handlers);
}

function startServer(options: TestServerOptions): ChildProcess {
  requirePosix('startReeve()');
  const program = createRequire(import.meta.url).resolve('#test-server');
  // Detached, so that Ctrl-C reaches only the test. The server exits after the test does.
  return spawn(process.execPath, [program, JSON.stringify(options)], {
    detached: true,
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
  });
}

async function waitUntilReady(server: ChildProcess): Promise<string> {
  const message = await new Promise<FromTestServer>((settle) => {
    const fail = (reason: string) => settle({ kind: 'failed', message: `Reeve did not start: ${reason}` });
    server.once('message', settle as (message: unknown) => void);
    server.once('error', (error) => fail(error.message));
    server.once('exit', (code, signal) => fail(`it exited with ${signal ?? `exit code ${code}`}`));
  });
  if (message.kind === 'failed') throw invalidArgument(message.message);
  // A test that forgets `stop()` can still exit.
  server.unref();
  server.channel?.unref();
  return message.connect;
}

async function stopServer(server: ChildProcess): Promise<void> {
  if (server.exitCode !== null || server.signalCode !== null || server.pid === undefined) return;
  server.ref();
  const exited = once(server, 'exit');
  if (server.connected) server.disconnect();
  const deadline = setTimeout(() => server.kill('SIGKILL'), STOP_MS_MAX);
  await exited;
  clearTimeout(deadline);
}
