import { spawn } from 'node:child_process';
import { StringDecoder } from 'node:string_decoder';
import { type AttemptResult, type RunMessage, timeoutError, toFailure } from '@reeve/attempts/attempt';
import { programName } from '@reeve/base';
import { signalGroup } from '@reeve/base/platform';
import { setTimeout } from '@reeve/base/timers';
import type { TaskError, Work } from '@reeve/tasks';
import { RECORD_BYTES_MAX } from '@reeve/tasks/task';
import { toDeviceVariables } from '../protocol/device-variables.ts';
import type { RunnerSettings } from '../protocol/messages.ts';
import { onProcessEnd, type ProcessEnd } from '../protocol/process-end.ts';
import { type Start, startFailure } from '../start-failure.ts';
import { CommandOutput, type Stream } from './command-output.ts';

/** How long output is still read after the command has exited. */
const OUTPUT_WAIT_MS = 500;

type CommandWork = Extract<Work, { kind: 'command' }>;

/** The output must fit into the status, beside its other fields, because a cluster may have no blob store. */
const OUTPUT_BYTES_MAX = RECORD_BYTES_MAX - 1024;

export interface CommandOptions extends Pick<RunnerSettings, 'graceMs' | 'resultBytesMax'> {
  readonly onOutput: (stream: Stream, text: string) => void;
  readonly onEnd: (result: AttemptResult) => void;
}

/** A running command. It and its descendants form a process group. Enforces the command's timeout. */
export class Command {
  readonly pid: number | undefined;
  readonly #output: CommandOutput;
  readonly #graceMs: number;
  /** The timeout, and after `stop` the grace period. */
  #timer: NodeJS.Timeout | undefined;
  #stopError: TaskError | undefined;
  #hasEnded = false;

  constructor(message: RunMessage, work: CommandWork, options: CommandOptions) {
    this.#graceMs = options.graceMs;
    // The output is cut to fit into a status, so that a command never needs the blob store.
    this.#output = new CommandOutput(Math.min(options.resultBytesMax, OUTPUT_BYTES_MAX));
    const launch = buildLaunch(message, work);
    const { file, args, cwd, env } = launch;
    const child = spawn(file, args, { cwd, env, detached: true, stdio: ['ignore', 'pipe', 'pipe'] });
    this.pid = child.pid;
    for (const stream of ['stdout', 'stderr'] as const) {
      const decoder = new StringDecoder('utf8');
      child[stream]?.on('data', (chunk: Buffer) => {
        this.#output.push(stream, chunk);
        options.onOutput(stream, decoder.write(chunk));
      });
    }
    const { timeoutMs } = message;
    if (timeoutMs > 0) this.#timer = setTimeout(() => this.stop(timeoutError(timeoutMs)), timeoutMs);
    onProcessEnd(child, OUTPUT_WAIT_MS, (exit) => {
      this.#hasEnded = true;
      clearTimeout(this.#timer);
      options.onEnd(this.#toResult(exit, describeExit(work, launch, exit)));
    });
  }

  /** Sends SIGTERM to the group, and SIGKILL after the grace period. The first error is the one that is recorded. */
  stop(error: TaskError): void {
    if (this.#hasEnded || this.#stopError !== undefined) return;
    this.#stopError = error;
    signalGroup(this.pid, 'SIGTERM');
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.kill(), this.#graceMs);
  }

  kill(): void {
    signalGroup(this.pid, 'SIGKILL');
  }

  #toResult(exit: ProcessEnd, message: string): AttemptResult {
    if (this.#stopError === undefined && exit.code === 0) return { kind: 'succeeded', result: this.#output.toResult() };
    return toFailure({
      ...(this.#stopError ?? { code: 'command_failed', message }),
      ...(exit.code !== null && { exitCode: exit.code }),
      ...(exit.signal !== null && { signal: exit.signal }),
      ...this.#output.tails(),
    });
  }
}

interface Launch extends Start {
  readonly args: readonly string[];
}

export function buildLaunch(message: RunMessage, work: CommandWork): Launch {
  const [file = '', ...args] = work.shell === undefined ? work.argv : ['/bin/sh', '-c', work.shell, ...work.argv];
  const env = {
    ...process.env,
    ...work.env,
    REEVE_TASK_ID: message.taskId,
    REEVE_ATTEMPT: String(message.attempt),
    REEVE_FENCE: String(message.fence),
    ...scheduleVariables(message),
    ...(message.shard && { REEVE_SHARD_INDEX: `${message.shard.index}`, REEVE_SHARD_COUNT: `${message.shard.count}` }),
    ...toDeviceVariables(message.devices),
    ...traceVariables(message),
  };
  return { file, args, cwd: work.cwd, env };
}

function describeExit(work: CommandWork, launch: Launch, exit: ProcessEnd): string {
  // The message is logged, so it omits the arguments: they may contain secrets.
  const name = work.shell === undefined ? JSON.stringify(programName(work.argv[0] ?? '')) : 'The shell command';
  if (exit.startError !== undefined) return `${name} could not be started: ${startFailure(exit.startError, launch)}`;
  if (exit.signal !== null) return `${name} was killed by ${exit.signal}`;
  return `${name} exited with code ${exit.code}`;
}

/** OpenTelemetry's variables for passing a trace context to a child process. */
function traceVariables({ trace }: RunMessage): Readonly<Record<string, string>> {
  if (trace === undefined) return {};
  const { traceparent, tracestate } = trace;
  return { TRACEPARENT: traceparent, ...(tracestate !== undefined && { TRACESTATE: tracestate }) };
}

/** The times of a scheduled task, in a format that `date -d` reads. */
function scheduleVariables({ schedule }: RunMessage): Readonly<Record<string, string>> {
  if (schedule === undefined) return {};
  const { name, at, previousAt } = schedule;
  const previous = previousAt === undefined ? {} : { REEVE_SCHEDULE_PREVIOUS_AT: new Date(previousAt).toISOString() };
  return { REEVE_SCHEDULE: name, REEVE_SCHEDULE_AT: new Date(at).toISOString(), ...previous };
}
