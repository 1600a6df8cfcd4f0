import { type Logger, unreachable } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import {
  type AbortReason,
  type AttemptRequests,
  type AttemptResult,
  type AttemptSpec,
  type RunnerUser,
  toRunMessage,
} from '@reeve/execution';
import type { Finished, FromRunner, RunnerSettings } from '../protocol/messages.ts';
import { signalGroup } from '../protocol/process-group.ts';
import { type RunnerExit, RunnerProcess } from './runner-process.ts';

/** A runner that was told to end its commands and itself is killed after that long, milliseconds. */
const END_WAIT_MS = 1_000;

/** What a host of commands is made of. */
export interface CommandProcessOptions {
  readonly entry: URL;
  readonly settings: RunnerSettings;
  readonly user: RunnerUser | undefined;
  readonly leaseMs: number;
  readonly logger: Logger;
  readonly onOutput?: ((line: string) => void) | undefined;
  /** Hears what commands write. */
  readonly requests?: Pick<AttemptRequests, 'output'> | undefined;
  readonly onEnd: (execution: AttemptSpec, end: AttemptResult) => void;
  readonly onGone: () => void;
}

interface Running {
  readonly n: number;
  readonly execution: AttemptSpec;
  startedAt: number;
  group: number | undefined;
}

/** The one runner in which this worker's commands run, and what runs there. */
export class CommandProcess {
  readonly #options: CommandProcessOptions;
  readonly #runner: RunnerProcess;
  readonly #running = new Map<number, Running>();
  #sent = 0;
  #impatient: NodeJS.Timeout | undefined;

  constructor(options: CommandProcessOptions) {
    this.#options = options;
    this.#runner = new RunnerProcess({
      ...options,
      onReport: (report) => this.#onReport(report),
      onExit: (exit) => this.#onExit(exit),
    });
  }

  get pid(): number | undefined {
    return this.#runner.pid;
  }

  /** How many commands run. */
  get length(): number {
    return this.#running.size;
  }

  push(execution: AttemptSpec): void {
    this.#sent += 1;
    const n = this.#sent;
    this.#running.set(n, { n, execution, startedAt: Date.now(), group: undefined });
    this.#runner.send(toRunMessage(execution, n));
  }

  flush(): void {
    this.#runner.flush();
  }

  renewLease(leaseMs: number): void {
    this.#runner.renewLease(leaseMs);
  }

  abort(execution: AttemptSpec, reason: AbortReason): 'aborting' | 'unknown' {
    for (const running of this.#running.values()) {
      if (running.execution !== execution) continue;
      this.#runner.send({ kind: 'abort', n: running.n, reason });
      this.#runner.flush();
      return 'aborting';
    }
    return 'unknown';
  }

  /** Stops whatever runs here. */
  abortAny(reason: AbortReason): void {
    for (const { n } of this.#running.values()) this.#runner.send({ kind: 'abort', n, reason });
    this.#runner.flush();
  }

  /** Lets the runner end when its commands have ended. */
  release(): void {
    this.#runner.release();
  }

  /** Kills the commands and their runner: by its own hand, as only it knows for sure which ones it has started. */
  kill(): void {
    if (this.#impatient !== undefined) return;
    this.#runner.end();
    this.#impatient = setTimeout(() => this.#runner.kill(), END_WAIT_MS);
  }

  #onReport(report: FromRunner): void {
    switch (report.kind) {
      case 'ready':
      case 'unloadable':
      case 'worn':
      case 'waits':
      case 'goes_on':
      case 'held_up':
      case 'save':
      case 'ask':
      case 'progress':
      case 'declined':
      case 'note':
        return;
      case 'output':
        return this.#onOutput(report);
      case 'started':
        return this.#onStarted(report.n, report.pid);
      case 'succeeded':
      case 'failed':
        return this.#onFinished(report);
      default:
        return unreachable(report);
    }
  }

  #onOutput({ n, pieces }: Extract<FromRunner, { kind: 'output' }>): void {
    const running = this.#running.get(n);
    if (running !== undefined) this.#options.requests?.output(running.execution, pieces);
  }

  #onStarted(n: number, group: number | undefined): void {
    const running = this.#running.get(n);
    if (running !== undefined) running.group = group;
  }

  #onFinished(report: Finished): void {
    const running = this.#running.get(report.n);
    if (running === undefined) return;
    this.#running.delete(report.n);
    const { startedAt } = running;
    const end: AttemptResult =
      report.kind === 'succeeded'
        ? { kind: 'succeeded', result: report.result, startedAt }
        : { kind: 'failed', error: report.error, retry: report.retry, startedAt };
    this.#options.onEnd(running.execution, end);
  }

  /** Nobody looks after its commands any more: they end, and fail. */
  #onExit(exit: RunnerExit): void {
    clearTimeout(this.#impatient);
    const left = [...this.#running.values()];
    this.#running.clear();
    for (const { group } of left) signalGroup(group, 'SIGKILL');
    const error = exit.leaseExpired
      ? { code: 'worker_lost', message: 'the worker could not renew its lease in time: the command was ended' }
      : { code: 'command_failed', message: 'the process that looked after the command was killed, and it with it' };
    for (const { execution, startedAt } of left) {
      this.#options.onEnd(execution, { kind: 'failed', error, retry: 'policy', startedAt });
    }
    this.#options.onGone();
  }
}
