import {
  type AbortReason,
  type AttemptResult,
  type AttemptSpec,
  abortError,
  type Executor,
  toFailure,
  toRunMessage,
} from '@reeve/execution';
import type { TaskError } from '@reeve/tasks';
import { Ledger } from '../protocol/ledger.ts';
import { type FromRunner, toAttemptResult } from '../protocol/messages.ts';
import { exitError } from './exit-error.ts';
import { type AttemptEvent, type AttemptTimes, HandlerProcess } from './handler-process.ts';
import type { RunnerExit } from './runner-process.ts';
import { LOAD_MS_MAX, type RunnerSupervisor } from './runner-supervisor.ts';

/**
 * Runs each handler that holds devices in a new process. A library reads `CUDA_VISIBLE_DEVICES` only once, and keeps its
 * memory on the device until the process exits.
 */
export class DedicatedExecutor implements Executor {
  readonly #supervisor: RunnerSupervisor;
  readonly #processes = new Map<AttemptSpec, DedicatedProcess>();

  constructor(supervisor: RunnerSupervisor) {
    this.#supervisor = supervisor;
  }

  get slotsUsed(): number {
    return this.#processes.size;
  }

  accepts(spec: AttemptSpec): boolean {
    return spec.devices !== undefined && this.#supervisor.host.handlers.has(spec);
  }

  tryStart(spec: AttemptSpec, freeSlots: number): boolean {
    const startProcess = () =>
      this.#processes.set(spec, new DedicatedProcess(this.#supervisor, spec, () => this.#processes.delete(spec)));
    if (freeSlots > 0) this.#supervisor.scaleUp({ startProcess });
    return this.#processes.has(spec);
  }

  abort(spec: AttemptSpec, reason: AbortReason): void {
    this.#processes.get(spec)?.abort(reason);
  }

  resume(spec: AttemptSpec): void {
    this.#processes.get(spec)?.resume(spec);
  }
}

/** A runner for one attempt. The result is reported only after it has exited, because that frees the devices. */
class DedicatedProcess extends HandlerProcess {
  readonly length = 1;
  readonly #spec: AttemptSpec;
  readonly #ledger: Ledger;
  readonly #onExit: () => void;
  #phase: 'loading' | 'running' | 'exiting' = 'loading';
  #phaseMs = performance.now();
  #startedAt: number | undefined;
  #aborted: AttemptTimes['aborted'];
  #result: AttemptResult | undefined;
  #killError: TaskError | undefined;

  constructor(supervisor: RunnerSupervisor, spec: AttemptSpec, onExit: () => void) {
    const ledger = new Ledger();
    super(supervisor, ledger, spec.devices);
    this.#spec = spec;
    this.#ledger = ledger;
    this.#onExit = onExit;
  }

  abort(reason: AbortReason): void {
    if (this.#aborted !== undefined) return;
    this.#aborted = { error: abortError(reason), atMs: performance.now() };
    // A kill during the load would count as a runner that cannot start.
    if (this.#phase === 'running') this.process.abort(1, reason);
  }

  kill(error = abortError('draining')): void {
    this.#killError ??= error;
    this.process.kill();
  }

  sweep(nowMs: number): void {
    const startedMs = this.#phase === 'running' ? this.#phaseMs : nowMs;
    const error = this.overdueError(this.#spec, { startedMs, aborted: this.#aborted }, nowMs);
    if (error !== undefined) this.kill(error);
    if (this.#phase === 'running') return;
    // An exiting runner has one grace period for `onStop`.
    const limitMs = this.#phase === 'loading' ? LOAD_MS_MAX : 2 * this.supervisor.options.settings.graceMs;
    if (nowMs - this.#phaseMs > limitMs) this.process.kill();
  }

  protected override onReport(report: FromRunner): void {
    super.onReport(report);
    if (report.kind !== 'ready' || this.#phase !== 'loading') return;
    // It is retired already if the handler files changed while it loaded them.
    if (this.state === 'retired' || this.#aborted !== undefined) return this.#exit();
    this.state = 'retired';
    this.#enter('running');
    this.process.sendNow(toRunMessage(this.#spec, 1));
  }

  protected findRunning(): AttemptSpec | undefined {
    return this.#phase === 'running' ? this.#spec : undefined;
  }

  protected onAttemptEvent(report: AttemptEvent): void {
    if (report.kind === 'started') {
      this.#startedAt = report.at;
      return;
    }
    if (report.kind !== 'declined') this.#result ??= toAttemptResult(report);
    this.#exit();
  }

  protected onStuck(error: TaskError): void {
    this.kill(this.#aborted?.error ?? error);
  }

  protected settleAfterExit(exit: RunnerExit): void {
    const { host, options } = this.supervisor;
    this.#enter('exiting');
    for (const report of this.#ledger.read()) this.onReport(report);
    this.#ledger.close();
    this.#onExit();
    const startedAt = this.#startedAt;
    const error = this.#killError ?? this.#aborted?.error;
    if (this.#result !== undefined) host.finished(this.#spec, this.#result);
    else if (startedAt !== undefined)
      this.failKilled(this.#spec, error ?? exitError(exit, options.settings.memoryMaxMb), startedAt);
    else if (error !== undefined) host.finished(this.#spec, toFailure(error));
    else host.returned([this.#spec]);
  }

  #exit(): void {
    this.#enter('exiting');
    this.process.release();
  }

  #enter(phase: 'running' | 'exiting'): void {
    this.#phase = phase;
    this.#phaseMs = performance.now();
  }
}
