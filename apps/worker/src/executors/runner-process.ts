import { type ChildProcess, spawn } from 'node:child_process';
import type { Readable, Writable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import type { Logger } from '@reeve/base';
import { memoryLimitBytes, signalGroup } from '@reeve/base/platform';
import { type AbortReason, monotonicMs, type RunnerUser } from '@reeve/execution';
import type { Devices } from '@reeve/tasks';
import { toDeviceVariables } from '../protocol/device-variables.ts';
import { LineSplitter } from '../protocol/line-splitter.ts';
import { DESCRIPTORS, type FromRunner, parseReport, type RunnerSettings, type ToRunner } from '../protocol/messages.ts';
import { onProcessEnd, type ProcessEnd } from '../protocol/process-end.ts';
import { createOutputLog } from './output-log.ts';
import { chooseHeapMb } from './runner-heap.ts';

const STDERR_CHARACTERS_MAX = 4_096;

/** How long the pipes of an exited runner are read if another process keeps them open. */
const DRAIN_PIPES_MS = 1_000;

/** An exit within this time after a late renewal is attributed to the expired lease. */
const LAPSE_MS = 2 * DRAIN_PIPES_MS;

export interface RunnerExit extends Pick<ProcessEnd, 'code' | 'signal'> {
  /** The last part of its standard error. */
  readonly stderr: string;
  /** Whether it killed itself because its lease expired. */
  readonly leaseExpired: boolean;
}

/** The options that differ between the runners of one worker. */
export interface RunnerHooks {
  readonly settings: RunnerSettings;
  /** The file descriptor of the ledger, if the runner has one. */
  readonly ledger?: number | undefined;
  /** The devices that the process may use. */
  readonly devices?: Devices | undefined;
  readonly onReport: (report: FromRunner) => void;
  /** Called once, after the last report. */
  readonly onExit: (exit: RunnerExit) => void;
}

interface RunnerOptions extends RunnerHooks {
  readonly entry: URL;
  readonly runAs: RunnerUser | undefined;
  /** When the runner kills itself unless the lease is renewed, on the monotonic clock. */
  readonly leaseMs: number;
  readonly logger: Logger;
  readonly onOutput: ((line: string) => void) | undefined;
}

/** A child process that runs attempts. It leads its own process group. */
export class RunnerProcess {
  readonly pid: number | undefined;
  readonly #child: ChildProcess;
  readonly #options: RunnerOptions;
  #leaseMs: number;
  /** When the lease was last renewed after it had already expired. */
  #lapsedMs = Number.NEGATIVE_INFINITY;
  #outgoing = '';
  #stderr = '';

  constructor(options: RunnerOptions) {
    this.#options = options;
    this.#leaseMs = options.leaseMs;
    this.#child = spawnRunner(options);
    this.pid = this.#child.pid;
    for (const stream of this.#child.stdio) stream?.on('error', () => {});
    this.#readReports();
    this.#readOutput();
    onProcessEnd(this.#child, DRAIN_PIPES_MS, (end) => this.#onEnd(end));
    this.renewLease(options.leaseMs);
  }

  /** Buffers a message until the next `flush`. */
  send(message: ToRunner): void {
    this.#outgoing += `${JSON.stringify(message)}\n`;
  }

  flush(): void {
    if (this.#outgoing === '') return;
    this.#pipe(DESCRIPTORS.messages)?.write(this.#outgoing);
    this.#outgoing = '';
  }

  abort(n: number, reason: AbortReason): void {
    this.sendNow({ kind: 'abort', n, reason });
  }

  sendNow(message: ToRunner): void {
    this.send(message);
    this.flush();
  }

  /** @param leaseMs the new deadline, on the monotonic clock */
  renewLease(leaseMs: number): void {
    this.#pipe(DESCRIPTORS.lease)?.write(`${leaseMs}\n`);
    const nowMs = monotonicMs();
    if (nowMs >= this.#leaseMs) this.#lapsedMs = nowMs;
    this.#leaseMs = leaseMs;
  }

  /** Closes its input, which makes it exit. */
  release(): void {
    this.flush();
    this.#pipe(DESCRIPTORS.messages)?.end();
  }

  /** Makes it exit at once. A signal would not do: runners ignore them. */
  revokeLease(): void {
    this.#pipe(DESCRIPTORS.lease)?.write('0\n');
  }

  /** Kills its whole process group. */
  kill(): void {
    if (this.#child.exitCode === null && this.#child.signalCode === null) signalGroup(this.pid, 'SIGKILL');
  }

  #pipe(descriptor: number): Writable | undefined {
    const stream = this.#child.stdio[descriptor] as Writable | null | undefined;
    return stream?.writable ? stream : undefined;
  }

  #readReports(): void {
    const lines = new LineSplitter((line) => this.#onLine(line));
    const stream = this.#child.stdio[DESCRIPTORS.reports] as Readable | null | undefined;
    stream?.setEncoding('utf8').on('data', (text: string) => lines.push(text));
  }

  #onLine(line: string): void {
    const report = parseReport(line);
    if (report !== undefined) return this.#options.onReport(report);
    // A handler has written to the report pipe, so no further report can be trusted.
    this.#options.logger.error(
      { event: 'runner_message_invalid', runner: this.pid, characters: line.length },
      'invalid message from a runner; killing it',
    );
    this.kill();
  }

  #readOutput(): void {
    const { logger, onOutput } = this.#options;
    const stdout = createOutputLog(logger, { runner: this.pid, stream: 'stdout' }, onOutput);
    const stderr = createOutputLog(logger, { runner: this.pid, stream: 'stderr' }, onOutput);
    this.#child.stdout?.setEncoding('utf8').on('data', (text: string) => stdout.push(text));
    this.#child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      this.#stderr = (this.#stderr + text).slice(-STDERR_CHARACTERS_MAX);
      stderr.push(text);
    });
  }

  #onEnd({ code, signal, startError }: ProcessEnd): void {
    const nowMs = monotonicMs();
    const leaseExpired = nowMs >= this.#leaseMs || nowMs < this.#lapsedMs + LAPSE_MS;
    this.#options.onExit({ code, signal, stderr: this.#stderr + (startError?.message ?? ''), leaseExpired });
  }
}

function spawnRunner(options: RunnerOptions): ChildProcess {
  const heapMb = chooseHeapMb({
    memoryMaxMb: options.settings.memoryMaxMb,
    limitBytes: memoryLimitBytes(),
    constrainedBytes: process.constrainedMemory(),
    nodeOptions: process.env.NODE_OPTIONS,
  });
  const memory = heapMb === undefined ? [] : [`--max-old-space-size=${heapMb}`];
  const argv = [...memory, fileURLToPath(options.entry), JSON.stringify(options.settings)];
  const ledger = options.ledger ?? 'ignore';
  const { env = process.env, ...user } = spawnOptionsFor(options.runAs);
  return spawn(process.execPath, argv, {
    ...user,
    env: { ...env, ...toDeviceVariables(options.devices) },
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe', 'pipe', 'pipe', 'pipe', ledger],
  });
}

/** Spawn options that run a process as `user`, or as the current user if there is none. */
export function spawnOptionsFor(user: RunnerUser | undefined): { uid?: number; gid?: number; env?: NodeJS.ProcessEnv } {
  if (user === undefined) return {};
  const { name, uid, gid, home } = user;
  return { uid, gid, env: { ...process.env, HOME: home, USER: name, LOGNAME: name } };
}
