import { signalGroup } from '@reeve/base/platform';
import { setTimeout } from '@reeve/base/timers';
import {
  type AbortReason,
  type AttemptSpec,
  type Executor,
  type ExecutorHost,
  toFailure,
  toRunMessage,
} from '@reeve/execution';
import { type FromRunner, toAttemptResult } from '../protocol/messages.ts';
import type { RunnerExit, RunnerProcess } from './runner-process.ts';
import type { RunnerSupervisor, SupervisedRunner } from './runner-supervisor.ts';

/** A runner that was asked to kill its commands and exit is itself killed after this long. */
const EXIT_WAIT_MS = 1_000;

/** Runs commands as children of one runner process, which starts with the first command. */
export class CommandExecutor implements Executor {
  readonly #supervisor: RunnerSupervisor;
  #process: CommandProcess | undefined;

  constructor(supervisor: RunnerSupervisor) {
    this.#supervisor = supervisor;
  }

  get slotsUsed(): number {
    return this.#process?.length ?? 0;
  }

  accepts({ work }: AttemptSpec): boolean {
    return work.kind === 'command';
  }

  tryStart(spec: AttemptSpec, freeSlots: number): boolean {
    if (freeSlots <= 0) return false;
    this.#process ??= new CommandProcess(this.#supervisor, () => {
      this.#process = undefined;
    });
    this.#process.push(spec);
    return true;
  }

  abort(spec: AttemptSpec, reason: AbortReason): void {
    this.#process?.abort(spec, reason);
  }
}

interface RunningCommand {
  readonly spec: AttemptSpec;
  readonly startedAt: number;
  processGroup?: number | undefined;
}

class CommandProcess implements SupervisedRunner {
  readonly process: RunnerProcess;
  readonly #host: ExecutorHost;
  readonly #running = new Map<number, RunningCommand>();
  #sent = 0;
  #killTimer: NodeJS.Timeout | undefined;

  constructor(supervisor: RunnerSupervisor, onExit: () => void) {
    const { memoryMaxMb: _, ...settings } = supervisor.options.settings;
    this.#host = supervisor.host;
    this.process = supervisor.spawn('commands-main.js', {
      settings,
      onReport: (report) => this.#onReport(report),
      onExit: (exit) => {
        onExit();
        this.#failAll(exit);
        supervisor.remove(this);
      },
    });
    supervisor.add(this);
  }

  get length(): number {
    return this.#running.size;
  }

  push(spec: AttemptSpec): void {
    this.#sent += 1;
    this.#running.set(this.#sent, { spec, startedAt: Date.now() });
    this.process.send(toRunMessage(spec, this.#sent));
  }

  abort(spec: AttemptSpec, reason: AbortReason): void {
    for (const [n, running] of this.#running) if (running.spec === spec) this.process.abort(n, reason);
  }

  /** The runner kills the commands itself, because only it knows for certain which ones it has started. */
  kill(): void {
    if (this.#killTimer !== undefined) return;
    this.process.revokeLease();
    this.#killTimer = setTimeout(() => this.process.kill(), EXIT_WAIT_MS);
  }

  #onReport(report: FromRunner): void {
    const running = 'n' in report ? this.#running.get(report.n) : undefined;
    if (running === undefined) return;
    if (report.kind === 'output') this.#host.requests.output(running.spec, report.pieces);
    else if (report.kind === 'started') running.processGroup = report.pid;
    else if (report.kind === 'succeeded' || report.kind === 'failed') {
      this.#running.delete(report.n);
      this.#host.finished(running.spec, toAttemptResult({ ...report, at: running.startedAt }));
    }
  }

  /** Commands must not outlive the runner that enforces their lease and timeout. */
  #failAll(exit: RunnerExit): void {
    clearTimeout(this.#killTimer);
    const left = [...this.#running.values()];
    this.#running.clear();
    for (const { processGroup } of left) signalGroup(processGroup, 'SIGKILL');
    const error = exit.leaseExpired
      ? { code: 'worker_lost', message: 'The command was killed because the worker could not renew its lease in time' }
      : { code: 'command_failed', message: 'The command was killed because its runner process died' };
    for (const { spec, startedAt } of left) this.#host.finished(spec, { ...toFailure(error), startedAt });
  }
}
