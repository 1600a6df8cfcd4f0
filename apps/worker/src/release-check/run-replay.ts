import { fork } from 'node:child_process';
import { once } from 'node:events';
import { createRequire } from 'node:module';
import { resolve } from 'node:path';
import { CodedError } from '@reeve/base';
import { type ReplaySourceOptions, readReplaySource } from '@reeve/execution/release-check';
import type { ReplayReport } from '@reeve/execution/release-report';
import type { FromReplay, ToReplay } from '../protocol/check-messages.ts';

/** The files cannot be loaded, or cannot run the task. */
class ReplayError extends CodedError<{ readonly code: 'handlers_unusable' }> {}

export interface RunReplayOptions extends ReplaySourceOptions {
  readonly handlers: readonly string[];
  readonly runsSteps: boolean;
  /** The address at which the process waits for a debugger. */
  readonly inspect?: string | undefined;
  readonly env: NodeJS.ProcessEnv;
}

/** Runs one task from its records in a child process, whose output goes to standard error. */
export async function replayInProcess(options: RunReplayOptions): Promise<ReplayReport> {
  const { handlers, runsSteps, inspect, env, signal } = options;
  const { task, readChild } = await readReplaySource(options);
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
  const message =
    end?.kind === 'unloadable' ? end.message : `The handler's process ended (${killedBy ?? `exit code ${code}`}).`;
  throw new ReplayError({ code: 'handlers_unusable' }, message);
}
