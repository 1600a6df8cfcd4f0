import { type ChildProcess, spawn } from 'node:child_process';
import type { Readable, Writable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import type { Logger } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import {
  type AbortReason,
  type AttemptRequests,
  type AttemptSpec,
  type HandlerMessage,
  monotonicMs,
  type RunnerUser,
  serveRequest,
} from '@reeve/execution';
import { LineSplitter } from '../protocol/line-splitter.ts';
import { DESCRIPTORS, type FromRunner, parseReport, type RunnerSettings, type ToRunner } from '../protocol/messages.ts';
import { signalGroup } from '../protocol/process-group.ts';
import { OutputLog } from './output-log.ts';
import { startAs } from './runner-user.ts';

const STDERR_CHARACTERS_MAX = 4_096;

/** What a dead runner has written is read that long, milliseconds; longer only if somebody else holds its pipes. */
const REMAINS_WAIT_MS = 1_000;

/** A runner whose end is heard within so many milliseconds of a late renewal has not waited for that. */
const LAPSE_MS = 2 * REMAINS_WAIT_MS;

/** How a runner ended. */
export interface RunnerExit {
  readonly code: number | null;
  readonly signal: string | null;
  /** The end of what it wrote to standard error. */
  readonly stderr: string;
  /** Its lease had run out: it ended itself. */
  readonly leaseExpired: boolean;
}

/** The options that differ between the runners of one worker. */
export interface RunnerHooks {
  readonly settings: RunnerSettings;
  /** The file descriptor of the ledger, if the runner has one. */
  readonly ledger?: number | undefined;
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

/** A child process that runs attempts, leader of its own process group, as seen from the worker. */
export class RunnerProcess {
  readonly pid: number | undefined;
  readonly #child: ChildProcess;
  readonly #options: RunnerOptions;
  #leaseMs: number;
  /** When a lease was renewed that was over already. */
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
    this.#observeExit();
    this.renewLease(options.leaseMs);
  }

  /** Puts a message to those that the next `flush` sends together. */
  send(message: ToRunner): void {
    this.#outgoing += `${JSON.stringify(message)}\n`;
  }

  flush(): void {
    if (this.#outgoing === '') return;
    this.#pipe(DESCRIPTORS.messages)?.write(this.#outgoing);
    this.#outgoing = '';
  }

  abort(n: number, reason: AbortReason): void {
    this.send({ kind: 'abort', n, reason });
    this.flush();
  }

  /** Serves a request of a running handler. Requests of attempts that have finished meanwhile are dropped. */
  serve(message: HandlerMessage, spec: AttemptSpec | undefined, requests: AttemptRequests): void {
    if (spec === undefined) return;
    serveRequest(message, { spec, requests }, (reply) => {
      this.send(reply);
      this.flush();
    });
  }

  /** Lets it live until `leaseMs` of the monotonic clock. */
  renewLease(leaseMs: number): void {
    this.#pipe(DESCRIPTORS.lease)?.write(`${leaseMs}\n`);
    const nowMs = monotonicMs();
    if (nowMs >= this.#leaseMs) this.#lapsedMs = nowMs;
    this.#leaseMs = leaseMs;
  }

  /** Lets it end by itself, when what it runs has ended. */
  release(): void {
    this.flush();
    this.#pipe(DESCRIPTORS.messages)?.end();
  }

  /** Asks it to end, now: its lease is over. It pays no heed to signals, which are meant for the worker. */
  revokeLease(): void {
    this.#pipe(DESCRIPTORS.lease)?.write('0\n');
  }

  /** Ends it at once, and all that it started in its process group. */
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
    // A handler has written to a descriptor that is not its own: nothing from here can be believed any more.
    this.#options.logger.error(
      { event: 'runner_message_invalid', runner: this.pid, characters: line.length },
      'invalid message from a runner; killing it',
    );
    this.kill();
  }

  #readOutput(): void {
    const { logger, onOutput } = this.#options;
    const stdout = new OutputLog(logger, { runner: this.pid, stream: 'stdout' }, onOutput);
    const stderr = new OutputLog(logger, { runner: this.pid, stream: 'stderr' }, onOutput);
    this.#child.stdout?.setEncoding('utf8').on('data', (text: string) => stdout.push(text));
    this.#child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      this.#stderr = (this.#stderr + text).slice(-STDERR_CHARACTERS_MAX);
      stderr.push(text);
    });
  }

  #observeExit(): void {
    let ended = false;
    let timer: NodeJS.Timeout | undefined;
    const end = (code: number | null, signal: string | null) => {
      if (ended) return;
      ended = true;
      clearTimeout(timer);
      for (const stream of this.#child.stdio) stream?.destroy();
      const nowMs = monotonicMs();
      const leaseExpired = nowMs >= this.#leaseMs || nowMs < this.#lapsedMs + LAPSE_MS;
      this.#options.onExit({ code, signal, stderr: this.#stderr, leaseExpired });
    };
    this.#child.once('error', (error) => {
      this.#stderr += error.message;
      end(null, null);
    });
    this.#child.once('exit', (code, signal) => {
      // What a handler started and left behind ends with the runner.
      signalGroup(this.pid, 'SIGKILL');
      timer = setTimeout(() => end(code, signal), REMAINS_WAIT_MS);
    });
    this.#child.once('close', end);
  }
}

function spawnRunner(options: RunnerOptions): ChildProcess {
  const { memoryMaxMb } = options.settings;
  const memory = memoryMaxMb === undefined ? [] : [`--max-old-space-size=${memoryMaxMb}`];
  const argv = [...memory, fileURLToPath(options.entry), JSON.stringify(options.settings)];
  const ledger = options.ledger ?? 'ignore';
  return spawn(process.execPath, argv, {
    ...startAs(options.runAs),
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe', 'pipe', 'pipe', 'pipe', ledger],
  });
}
