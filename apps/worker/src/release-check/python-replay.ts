import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import { deferred, messageOf } from '@reeve/base';
import { withTimeout } from '@reeve/base/async';
import type { ReplayReport } from '@reeve/durable/release-check/release-report';
import {
  type DeclaredHandler,
  type FromCode,
  replayTask,
  toRemoteCode,
} from '@reeve/durable/release-check/task-replay';
import { ReplayError, type ReplayRequest, toEndedError } from './replay-request.ts';

const PYTHON = process.platform === 'win32' ? 'python' : 'python3';
/** For the handler's `finally` blocks and middleware. */
const STOP_MS_MAX = 5_000;
const ADVICE = `A replay runs "${PYTHON}" from PATH, which needs this version of reeve-tasks. Activate the environment of your worker.`;

type FromPython = FromCode | { readonly handlers: Record<string, DeclaredHandler> } | { readonly unloadable: string };

/** Runs the engine here, and the handler in a Python process. That one gets standard input, for `breakpoint()`. */
export async function replayInPython(request: ReplayRequest): Promise<ReplayReport> {
  const { handlers: modules, task, readChild, runsSteps, inspect, env, signal } = request;
  const child = spawn(PYTHON, ['-u', '-m', 'reeve_tasks._worker.replay'], {
    env,
    stdio: ['inherit', 2, 2, 'pipe', 'pipe'],
    killSignal: 'SIGKILL',
    ...(signal && { signal }),
  });
  // The exit of the process reports a message that could not be sent.
  const input = (child.stdio[3] as Writable).on('error', () => {});
  const send = (message: object) => void input.write(`${JSON.stringify(message)}\n`);
  const loaded = deferred<Record<string, DeclaredHandler>>();
  let receive: ((message: FromCode) => void) | undefined;
  let isRunning = false;
  createInterface(child.stdio[4] as Readable).on('line', (line) => {
    const message = JSON.parse(line) as FromPython;
    isRunning = true;
    if ('handlers' in message) loaded.resolve(message.handlers);
    else if ('unloadable' in message) loaded.reject(new ReplayError({ code: 'handlers_unusable' }, message.unloadable));
    else receive?.(message);
  });
  const ended = once(child, 'close').then(
    ([code, killedBy]) => toEndedError({ code, killedBy }, isRunning ? undefined : ADVICE),
    (error) => new ReplayError({ code: 'handlers_unusable', advice: ADVICE }, `Cannot run Python: ${messageOf(error)}`),
  );
  const listen = (listener: typeof receive) => {
    receive = listener;
  };
  const replay = async () => {
    const declared = Object.entries(await loaded.promise);
    const handlers = new Map(declared.map(([name, one]) => [name, toRemoteCode(one, { send, listen })]));
    return replayTask(task, { handlers, readChild, runsSteps, onOutput: (text) => void process.stderr.write(text) });
  };
  send({ modules, inspect });
  try {
    return await Promise.race([replay(), ended.then((error) => Promise.reject(error))]);
  } finally {
    input.end();
    await withTimeout(ended, STOP_MS_MAX);
    child.kill('SIGKILL');
  }
}
