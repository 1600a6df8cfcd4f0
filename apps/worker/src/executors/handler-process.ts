import { unreachable } from '@reeve/base';
import {
  type AttemptSpec,
  type HandlerMessage,
  logHookFailure,
  serveRequest,
  timeoutError,
  toFailure,
  writeToWorkerLog,
} from '@reeve/execution';
import type { Devices, TaskError } from '@reeve/tasks';
import type { Ledger } from '../protocol/ledger.ts';
import type { FromRunner, RecycleReason } from '../protocol/messages.ts';
import type { RunnerExit, RunnerProcess } from './runner-process.ts';
import type { RunnerSupervisor, SupervisedRunner } from './runner-supervisor.ts';
import { BLOCKED_CLEAN_UP, StepWatch } from './step-watch.ts';

/** The times that decide when an attempt is overdue, by `performance.now()`. */
export interface AttemptTimes {
  readonly startedMs: number;
  readonly aborted: { readonly error: TaskError; readonly atMs: number } | undefined;
}

/** The reports that depend on how a process schedules its attempts. */
export type AttemptEvent = Extract<FromRunner, { kind: 'started' | 'declined' | 'succeeded' | 'failed' }>;

/** The worker's side of a runner process that has loaded the handlers, whether isolated or shared. */
export abstract class HandlerProcess implements SupervisedRunner {
  readonly process: RunnerProcess;
  /** `retired`: it takes no new attempts. */
  state: 'starting' | 'ready' | 'retired' = 'starting';
  protected wasReady = false;
  protected readonly supervisor: RunnerSupervisor;
  readonly #version: number;
  readonly #stepWatches = new WeakMap<AttemptSpec, StepWatch>();
  /** The numbers of the attempts that wait for a slot. */
  readonly #resuming = new WeakMap<AttemptSpec, number>();

  /** @param ledger only an isolated process has one */
  constructor(supervisor: RunnerSupervisor, ledger?: Ledger, devices?: Devices) {
    this.supervisor = supervisor;
    this.#version = supervisor.files.version();
    this.process = supervisor.spawn('handlers-main.js', {
      settings: { ...supervisor.options.settings, isShared: ledger === undefined },
      ledger: ledger?.descriptor,
      devices,
      onReport: (report) => this.onReport(report),
      onExit: (exit) => this.#onExit(exit),
    });
    supervisor.add(this);
  }

  abstract get length(): number;
  abstract kill(): void;
  protected abstract findRunning(n: number): AttemptSpec | undefined;
  protected abstract onAttemptEvent(report: AttemptEvent): void;
  /** Kills the process, because its attempts may be waiting for a callback that threw `error`. */
  protected abstract onStuck(error: TaskError): void;
  /** Finishes or returns the attempts that were left when the process exited. */
  protected abstract settleAfterExit(exit: RunnerExit): void;

  retireIfOlderThan(version: number): void {
    if (this.#version < version && this.state === 'ready') this.retire();
  }

  /** Does nothing unless the attempt waits for a slot in this process. */
  resume(spec: AttemptSpec): void {
    const n = this.#resuming.get(spec);
    if (n === undefined) return;
    this.#resuming.delete(spec);
    this.process.sendNow({ kind: 'resume', n });
  }

  handOver(): void {
    if (this.length > 0) this.process.sendNow({ kind: 'hand_over' });
  }

  /** Takes no new attempts, and exits when the running ones have finished. */
  protected retire(): void {
    this.state = 'retired';
    this.exitIfDrained();
  }

  protected exitIfDrained(): void {
    if (this.state === 'retired' && this.length === 0) this.process.release();
  }

  /** The error of an attempt that has ignored its timeout or an abort for the whole grace period. It has to be killed. */
  protected overdueError(spec: AttemptSpec, times: AttemptTimes, nowMs: number): TaskError | undefined {
    const { timeoutMs } = spec;
    const { graceMs } = this.supervisor.options.settings;
    const cutoffMs = nowMs - graceMs;
    const watch = this.#stepWatches.get(spec);
    if (timeoutMs > 0 && (watch?.loadedMs ?? times.startedMs) + timeoutMs < cutoffMs) return timeoutError(timeoutMs);
    if (times.aborted === undefined) return watch?.findOverdue(nowMs, graceMs);
    return times.aborted.atMs < cutoffMs ? times.aborted.error : undefined;
  }

  /** Reports an attempt that has ended with its process. */
  protected failKilled(spec: AttemptSpec, error: TaskError, startedAt: number): void {
    const { host } = this.supervisor;
    if (error === BLOCKED_CLEAN_UP) host.returned([spec]);
    else host.finished(spec, { ...toFailure(error), startedAt });
  }

  protected onReport(report: FromRunner): void {
    const { host, options } = this.supervisor;
    switch (report.kind) {
      case 'started':
      case 'declined':
      case 'succeeded':
      case 'failed':
        this.onAttemptEvent(report);
        return this.exitIfDrained();
      case 'journal':
      case 'step_limits':
      case 'heartbeat':
        return this.#onDurableReport(report);
      case 'save':
      case 'ask':
      case 'stream':
      case 'flush':
      case 'output':
      case 'progress':
        return this.#serve(report);
      case 'blocked':
      case 'resuming': {
        const spec = this.findRunning(report.n);
        if (spec !== undefined && report.kind === 'resuming') this.#resuming.set(spec, report.n);
        return spec && host.waitChanged(spec, report.kind);
      }
      case 'ready':
        // The ledger may deliver this report a second time.
        if (this.wasReady) return;
        this.wasReady = true;
        if (this.state === 'starting') this.state = 'ready';
        return this.supervisor.onReady(this.#version, report);
      case 'unloadable':
        return this.supervisor.onUnloadable(report.module, report.message);
      case 'retiring':
        return this.#onRetiring(report.reason);
      case 'log':
        return writeToWorkerLog(options.logger, report.record);
      case 'warning':
        return options.logger.warn(
          { event: 'handler_warning', reason: report.message },
          'handler code has a likely mistake; it keeps running',
        );
      case 'hook_failed':
        return logHookFailure(options.logger, report.failure);
      case 'abandoned':
        return options.logger.warn(
          { event: 'handler_not_stopped', taskId: report.taskId, handlers: [report.handler], step: report.step },
          'a handler ignored its abort signal and was abandoned; its code may still be running',
        );
      case 'stuck':
        return this.onStuck(report.error);
      case 'event_loop_blocked': {
        const advice = 'declare CPU-bound handlers with handler({ isolate: true })';
        return options.logger.warn(
          { event: 'handlers_held_up', ms: report.ms, handlers: report.handlers, advice },
          'a handler blocked the event loop of a shared process',
        );
      }
      case 'uncaught':
        return options.logger.warn(
          { event: 'handler_error_uncaught', runner: this.process.pid, taskId: report.taskId, reason: report.message },
          'uncaught error in handler code that cannot be traced to a running task; replacing the process',
        );
      default:
        return unreachable(report);
    }
  }

  /** Drops the requests of attempts that have finished meanwhile. */
  #serve(message: HandlerMessage): void {
    const [spec, { requests }] = [this.findRunning(message.n), this.supervisor.host];
    if (spec !== undefined) serveRequest(message, { spec, requests }, (reply) => this.process.sendNow(reply));
  }

  #onDurableReport(report: Extract<FromRunner, { kind: 'journal' | 'step_limits' | 'heartbeat' }>): void {
    const spec = this.findRunning(report.n);
    if (spec === undefined) return;
    const watch = this.#stepWatches.getOrInsertComputed(spec, () => new StepWatch());
    if (report.kind === 'step_limits') return watch.onLimits(report.limits, performance.now());
    if (report.kind === 'heartbeat') return watch.onHeartbeat(performance.now());
    watch.onRequest(report.request);
    serveRequest(report, { spec, requests: this.supervisor.host.requests }, (reply) => {
      watch.onReply(report.request, reply, performance.now());
      this.process.sendNow(reply);
    });
  }

  #onRetiring(reason: RecycleReason | undefined): void {
    if (this.state === 'retired') return;
    this.state = 'retired';
    if (reason === undefined) return;
    const facts = { runner: this.process.pid, reason };
    this.supervisor.options.logger.info({ event: 'runner_recycled', ...facts }, 'replacing a runner process');
  }

  #onExit(exit: RunnerExit): void {
    this.settleAfterExit(exit);
    this.supervisor.remove(this);
    if (this.wasReady) this.supervisor.keepWarm();
    else this.supervisor.onStartupFailure(exit);
  }
}
