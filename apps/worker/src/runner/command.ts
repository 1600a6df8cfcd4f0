import { type ChildProcess, spawn } from 'node:child_process';
import type { Readable } from 'node:stream';
import { StringDecoder } from 'node:string_decoder';
import { programName } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import { type AttemptResult, OutputTail, type RunMessage } from '@reeve/execution/runtime';
import type { TaskError, Work } from '@reeve/tasks';
import { signalGroup } from '../protocol/process-group.ts';
import { type Start, startFailure } from '../start-failure.ts';

const TAIL_BYTES_MAX = 8 * 1024;

/** What is left of the output is read that long after the command has ended, milliseconds. */
const OUTPUT_WAIT_MS = 500;

type CommandWork = Extract<Work, { kind: 'command' }>;

/** How a command ended. */
export interface CommandExit {
  readonly code: number | null;
  readonly signal: string | null;
  /** Why it could not even be started. */
  readonly startError?: string;
}

/** What a command is run with. */
export interface CommandOptions {
  readonly graceMs: number;
  /** Hears what it writes. */
  readonly onOutput: (stream: 'stdout' | 'stderr', text: string) => void;
  readonly onEnd: (outcome: AttemptResult) => void;
}

/** A command that runs, with everything that it starts, in a process group of its own. */
export class Command {
  readonly pid: number | undefined;
  readonly #stdout = new OutputTail(TAIL_BYTES_MAX);
  readonly #stderr = new OutputTail(TAIL_BYTES_MAX);
  readonly #graceMs: number;
  #killTimer: NodeJS.Timeout | undefined;
  #stopped: TaskError | undefined;
  #ended = false;

  constructor(order: RunMessage, work: CommandWork, options: CommandOptions) {
    this.#graceMs = options.graceMs;
    const launch = launchOf(order, work);
    const { file, rest, cwd, env } = launch;
    const child = spawn(file, rest, { cwd, env, detached: true, stdio: ['ignore', 'pipe', 'pipe'] });
    this.pid = child.pid;
    const hear = (stream: 'stdout' | 'stderr', tail: OutputTail, from: Readable | null) => {
      const decoder = new StringDecoder('utf8');
      from?.on('data', (chunk: Buffer) => {
        tail.push(chunk);
        options.onOutput(stream, decoder.write(chunk));
      });
    };
    hear('stdout', this.#stdout, child.stdout);
    hear('stderr', this.#stderr, child.stderr);
    observe(child, launch, (exit) => {
      this.#ended = true;
      clearTimeout(this.#killTimer);
      options.onEnd(this.#outcome(work, exit));
    });
  }

  /** Asks the group to end, and makes it after the grace. The first reason is the one that is told. */
  stop(reason: TaskError): void {
    if (this.#ended || this.#stopped !== undefined) return;
    this.#stopped = reason;
    signalGroup(this.pid, 'SIGTERM');
    this.#killTimer = setTimeout(() => this.kill(), this.#graceMs);
  }

  /** Ends the group at once. */
  kill(): void {
    signalGroup(this.pid, 'SIGKILL');
  }

  #outcome(work: CommandWork, exit: CommandExit): AttemptResult {
    const tails = { stdout: this.#stdout.text(), stderr: this.#stderr.text() };
    if (this.#stopped === undefined && exit.code === 0) {
      return { kind: 'succeeded', result: { exitCode: 0, ...tails } };
    }
    const reason = this.#stopped ?? { code: 'command_failed', message: describeExit(work, exit) };
    const how = {
      ...(exit.code === null ? {} : { exitCode: exit.code }),
      ...(exit.signal === null ? {} : { signal: exit.signal }),
    };
    return { kind: 'failed', error: { ...reason, ...how, ...tails }, retry: 'policy' };
  }
}

/** What starts a command, and where. */
interface Launch extends Start {
  readonly rest: readonly string[];
}

/** How the command of an order is started. */
export function launchOf(order: RunMessage, work: CommandWork): Launch {
  const argv = work.shell === undefined ? work.argv : ['/bin/sh', '-c', work.shell, ...work.argv];
  const [file = '', ...rest] = argv;
  const env = {
    ...process.env,
    ...work.env,
    REEVE_TASK_ID: order.taskId,
    REEVE_ATTEMPT: String(order.attempt),
    REEVE_FENCE: String(order.fence),
    ...scheduleOf(order),
    ...traceOf(order),
  };
  return { file, rest, cwd: work.cwd, env };
}

function observe(child: ChildProcess, launch: Launch, onEnd: (exit: CommandExit) => void): void {
  let timer: NodeJS.Timeout | undefined;
  let ended = false;
  const end = (exit: CommandExit) => {
    if (ended) return;
    ended = true;
    clearTimeout(timer);
    child.stdout?.destroy();
    child.stderr?.destroy();
    onEnd(exit);
  };
  child.once('error', (error) => end({ code: null, signal: null, startError: startFailure(error, launch) }));
  child.once('exit', (code, signal) => {
    // What it left running in its group ends with it; what left the group may hold the pipes, but not the task.
    signalGroup(child.pid, 'SIGKILL');
    timer = setTimeout(() => end({ code, signal }), OUTPUT_WAIT_MS);
  });
  child.once('close', (code, signal) => end({ code, signal }));
}

function describeExit(work: CommandWork, exit: CommandExit): string {
  // It goes to logs, where no argument belongs: they may be secrets.
  const name = work.shell === undefined ? JSON.stringify(programName(work.argv[0] ?? '')) : 'the shell line';
  if (exit.startError !== undefined) return `${name} could not be started: ${exit.startError}`;
  if (exit.signal !== null) return `${name} was ended by ${exit.signal}`;
  return `${name} exited with code ${exit.code}`;
}

/** What makes the spans of a command belong to those of who has submitted it, as OpenTelemetry names these variables. */
function traceOf({ trace }: RunMessage): Readonly<Record<string, string>> {
  if (trace === undefined) return {};
  const { traceparent, tracestate } = trace;
  return { TRACEPARENT: traceparent, ...(tracestate !== undefined && { TRACESTATE: tracestate }) };
}

/** The moments that a scheduled task is about, as `date -d` reads them. */
function scheduleOf({ schedule }: RunMessage): Readonly<Record<string, string>> {
  if (schedule === undefined) return {};
  const { name, at, previousAt } = schedule;
  const previous = previousAt === undefined ? {} : { REEVE_SCHEDULE_PREVIOUS_AT: new Date(previousAt).toISOString() };
  return { REEVE_SCHEDULE: name, REEVE_SCHEDULE_AT: new Date(at).toISOString(), ...previous };
}
