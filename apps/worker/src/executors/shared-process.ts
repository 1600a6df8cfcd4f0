import { unreachable } from '@reeve/base';
import { type AbortReason, type AttemptSpec, abortError, timeoutError, toRunMessage } from '@reeve/execution';
import type { TaskError } from '@reeve/tasks';
import type { Finished, FromRunner } from '../protocol/messages.ts';
import type { HandlerProcessEvents, HandlerProcessOptions } from './handler-process.ts';
import { endOf, type RunnerExit, RunnerProcess } from './runner-process.ts';

/** Neighbours of an attempt that does not stop have so long to end before they are moved, milliseconds. */
const NEIGHBOURS_MS = 5_000;

/** What a shared host tells. */
export interface SharedProcessEvents extends HandlerProcessEvents {
  /** The last of its events. `left` ran when the process ended; `suspects`: any of them may have been the cause. */
  gone(host: SharedProcess, end: { readonly exit: RunnerExit; readonly left: Left }): void;
}

/** Executions that must run again. */
export interface Left {
  readonly kind: 'innocent' | 'suspects';
  readonly executions: readonly AttemptSpec[];
}

interface Running {
  readonly n: number;
  readonly execution: AttemptSpec;
  readonly sentMs: number;
  readonly sentAt: number;
  aborted: { readonly error: TaskError; readonly atMs: number } | undefined;
  /** It has not stopped in time: the whole process has to end. */
  doomed: TaskError | undefined;
}

/** One runner in which many attempts run at the same time. */
export class SharedProcess {
  readonly #options: HandlerProcessOptions<SharedProcessEvents>;
  readonly #runner: RunnerProcess;
  readonly #running = new Map<number, Running>();
  #state: 'starting' | 'ready' | 'closing' = 'starting';
  #wasReady = false;
  #isKilled = false;
  #isRetired = false;
  #sent = 0;
  #room = Number.POSITIVE_INFINITY;
  /** When it is ended, whatever runs. */
  #endMs = Number.POSITIVE_INFINITY;

  constructor(options: HandlerProcessOptions<SharedProcessEvents>) {
    const { memoryMaxMb, ...rest } = options;
    this.#options = options;
    this.#runner = new RunnerProcess({
      ...rest,
      ...(memoryMaxMb === undefined ? {} : { memoryMaxMb }),
      onReport: (report) => this.#onReport(report),
      onExit: (exit) => this.#onExit(exit),
    });
  }

  get pid(): number | undefined {
    return this.#runner.pid;
  }

  get state(): 'starting' | 'ready' | 'closing' {
    return this.#state;
  }

  get wasReady(): boolean {
    return this.#wasReady;
  }

  /** How many attempts run. */
  get length(): number {
    return this.#running.size;
  }

  /** How many may run here at the same time: fewer while one of them may be the end of a process. */
  get room(): number {
    return this.#running.size === 0 ? Number.POSITIVE_INFINITY : this.#room;
  }

  /** @param company with how many it may run at the same time */
  push(execution: AttemptSpec, company: number): void {
    this.#room = Math.min(this.room, company);
    this.#sent += 1;
    const n = this.#sent;
    const sent = { sentMs: performance.now(), sentAt: Date.now() };
    this.#running.set(n, { n, execution, ...sent, aborted: undefined, doomed: undefined });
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
      this.#abort(running, reason);
      this.#runner.flush();
      return 'aborting';
    }
    return 'unknown';
  }

  abortAny(reason: AbortReason): void {
    for (const running of this.#running.values()) this.#abort(running, reason);
    this.#runner.flush();
  }

  /** Looks for attempts whose time is up and that do not stop. Their process ends when their neighbours have, or soon. */
  sweep(nowMs: number): void {
    const { graceMs } = this.#options.settings;
    let others = 0;
    for (const running of this.#running.values()) {
      running.doomed ??= overdue(running, nowMs - graceMs);
      if (running.doomed === undefined) others += 1;
    }
    if (others === this.#running.size) return;
    this.#state = 'closing';
    this.#endMs = Math.min(this.#endMs, nowMs + NEIGHBOURS_MS);
    if (others === 0 || nowMs >= this.#endMs) this.kill();
  }

  /** Takes nothing new, and ends when what runs has ended, if it has loaded an older version. */
  retire(version: number): void {
    if (this.#options.version >= version || this.#state !== 'ready') return;
    this.#state = 'closing';
    this.#isRetired = true;
    this.#leaveWhenIdle();
  }

  #leaveWhenIdle(): void {
    if (this.#isRetired && this.#running.size === 0) this.release();
  }

  /** Takes nothing new, and ends when what runs has ended. */
  release(): void {
    this.#state = 'closing';
    this.#runner.release();
  }

  kill(): void {
    this.#isKilled = true;
    this.#runner.kill();
  }

  #abort(running: Running, reason: AbortReason): void {
    if (running.aborted !== undefined) return;
    running.aborted = { error: abortError(reason), atMs: performance.now() };
    this.#runner.send({ kind: 'abort', n: running.n, reason });
  }

  #onReport(report: FromRunner): void {
    const { events, logger } = this.#options;
    switch (report.kind) {
      case 'ready':
        if (this.#state === 'starting') this.#state = 'ready';
        this.#wasReady = true;
        return events.ready(report.handlers, report.manners ?? {}, this.#options.version);
      case 'unloadable':
        return events.unloadable(report.module, report.message);
      case 'worn':
        // It leaves by itself.
        this.#state = 'closing';
        return;
      case 'held_up': {
        const { ms, handlers } = report;
        const advice = 'give handlers that compute handler({ isolate: true })';
        return logger.warn({ event: 'handlers_held_up', ms, handlers, advice }, 'a handler has held up all others');
      }
      case 'note': {
        const facts = { runner: this.#runner.pid, taskId: report.taskId, reason: report.message };
        return logger.warn(
          { event: 'handler_error_uncaught', ...facts },
          'handler code failed outside of a running task; replacing its process',
        );
      }
      case 'save':
      case 'ask':
      case 'output':
      case 'progress': {
        const execution = this.#running.get(report.n)?.execution;
        return this.#runner.serve(report, execution, this.#options.requests);
      }
      case 'waits':
      case 'goes_on': {
        const running = this.#running.get(report.n);
        if (running !== undefined) events.waits(running.execution, report.kind);
        return;
      }
      case 'started':
      case 'declined':
        return;
      case 'succeeded':
      case 'failed':
        return this.#onFinished(report);
      default:
        return unreachable(report);
    }
  }

  #onFinished(report: Finished): void {
    const running = this.#running.get(report.n);
    if (running === undefined) return;
    this.#running.delete(report.n);
    this.#options.events.ended(running.execution, endOf(report), report.ms);
    this.#leaveWhenIdle();
  }

  #onExit(exit: RunnerExit): void {
    const left = [...this.#running.values()];
    this.#running.clear();
    const innocent: AttemptSpec[] = [];
    for (const { execution, doomed, aborted, sentAt: startedAt, sentMs } of left) {
      // Who was to stop has been made to.
      const error = doomed ?? aborted?.error;
      const end = { kind: 'failed', retry: 'policy', startedAt } as const;
      if (error === undefined) innocent.push(execution);
      else this.#options.events.ended(execution, { ...end, error }, performance.now() - sentMs);
    }
    const isExpected = this.#isKilled || exit.leaseExpired || exit.code === 0 || !this.#wasReady;
    const kind = isExpected ? 'innocent' : 'suspects';
    this.#options.events.gone(this, { exit, left: { kind, executions: innocent } });
  }
}

/** Why an attempt has to end that should have ended before `sinceMs`; undefined when none has to. */
function overdue({ execution, sentMs, aborted }: Running, sinceMs: number): TaskError | undefined {
  const { timeoutMs } = execution;
  if (timeoutMs > 0 && sentMs + timeoutMs < sinceMs) return timeoutError(timeoutMs);
  return aborted !== undefined && aborted.atMs < sinceMs ? aborted.error : undefined;
}
