import { fork } from 'node:child_process';
import { once } from 'node:events';
import { createRequire } from 'node:module';
import { resolve } from 'node:path';
import type { ReplayReport } from '@reeve/durable/release-check/release-report';
import type { FromReplay, ToReplay } from '../protocol/check-messages.ts';
import { ReplayError, type ReplayRequest, toEndedError } from './replay-request.ts';

/** Runs the engine and the handler in a child process. */
export async function replayInNode(request: ReplayRequest): Promise<ReplayReport> {
  const { task, readChild, handlers, runsSteps, inspect, env, signal } = request;
  const child = fork(createRequire(import.meta.url).resolve('#runner/replay-main'), {
    execArgv: ['--enable-source-maps', ...(inspect === undefined ? [] : [`--inspect-wait=${inspect}`])],
    env,
    stdio: ['ignore', 2, 2, 'ipc'],
    killSignal: 'SIGKILL',
    ...(signal && { signal }),
  });
  // The exit of the process reports a message that could not be sent.
  const send = (message: ToReplay) => child.connected && child.send(message, () => {});
  let end: FromReplay | undefined;
  child.on('message', (message: FromReplay) => {
    if (message.kind !== 'read_child') end = message;
    else void readChild(message.taskId).then((found) => send({ kind: 'child', call: message.call, child: found }));
  });
  send({ kind: 'replay', modules: handlers.map((file) => resolve(file)), task, runsSteps });
  const [code, killedBy] = await once(child, 'close');
  if (end?.kind === 'report') return end.report;
  if (end?.kind === 'unloadable') throw new ReplayError({ code: 'handlers_unusable' }, end.message);
  throw toEndedError({ code, killedBy });
}
