import { type AbortReason, type AttemptSpec, abortError, toRunMessage } from '@reeve/execution';
import type { TaskError } from '@reeve/tasks';
import { toAttemptResult } from '../protocol/messages.ts';
import { type AttemptEvent, type AttemptTimes, HandlerProcess } from './handler-process.ts';
import type { RunnerExit } from './runner-process.ts';
import type { RunnerSupervisor } from './runner-supervisor.ts';
import { BLOCKED_REPLAY } from './step-watch.ts';

/** When an attempt has to be killed, the others in its process get this long to finish before they are requeued. */
const NEIGHBOUR_GRACE_MS = 5_000;

interface SharedAttempt extends AttemptTimes {
  readonly spec: AttemptSpec;
  readonly startedAt: number;
  aborted: AttemptTimes['aborted'];
  /** Set when it is overdue, so the whole process has to be killed. */
  killError: TaskError | undefined;
}

/** A runner that runs many attempts concurrently. */
export class SharedProcess extends HandlerProcess {
  readonly #onExit: (suspects: readonly AttemptSpec[]) => void;
  readonly #running = new Map<number, SharedAttempt>();
  readonly #numbers = new WeakMap<AttemptSpec, number>();
  #sent = 0;
  #capacity = Number.POSITIVE_INFINITY;
  #killAtMs = Number.POSITIVE_INFINITY;
  #isKilled = false;

  /** @param onExit receives the attempts that may have crashed or blocked the process */
  constructor(supervisor: RunnerSupervisor, onExit: (suspects: readonly AttemptSpec[]) => void) {
    super(supervisor);
    this.#onExit = onExit;
  }

  get length(): number {
    return this.#running.size;
  }

  /** Maximum number of concurrent attempts. It is finite while the process runs a suspect of an earlier crash. */
  get capacity(): number {
    return this.#running.size === 0 ? Number.POSITIVE_INFINITY : this.#capacity;
  }

  push(spec: AttemptSpec, capacity: number): void {
    this.#capacity = Math.min(this.capacity, capacity);
    this.#sent += 1;
    const n = this.#sent;
    const startedMs = performance.now();
    this.#running.set(n, { spec, startedMs, startedAt: Date.now(), aborted: undefined, killError: undefined });
    this.#numbers.set(spec, n);
    this.process.send(toRunMessage(spec, n));
  }

  abort(spec: AttemptSpec, reason: AbortReason): void {
    const n = this.#numbers.get(spec) ?? 0;
    const running = this.#running.get(n);
    if (running === undefined || running.aborted !== undefined) return;
    running.aborted = { error: abortError(reason), atMs: performance.now() };
    this.process.abort(n, reason);
  }

  /** Kills the process if an attempt is overdue, once its neighbours have finished or had their grace period. */
  sweep(nowMs: number): void {
    let healthy = 0;
    for (const running of this.#running.values()) {
      running.killError ??= this.overdueError(running.spec, running, nowMs);
      if (running.killError === undefined) healthy += 1;
    }
    if (healthy === this.#running.size) return;
    this.state = 'retired';
    this.#killAtMs = Math.min(this.#killAtMs, nowMs + NEIGHBOUR_GRACE_MS);
    if (healthy === 0 || nowMs >= this.#killAtMs) this.kill();
  }

  kill(): void {
    this.#isKilled = true;
    this.process.kill();
  }

  protected findRunning(n: number): AttemptSpec | undefined {
    return this.#running.get(n)?.spec;
  }

  protected onAttemptEvent(report: AttemptEvent): void {
    const spec = this.findRunning(report.n);
    if (spec === undefined || (report.kind !== 'succeeded' && report.kind !== 'failed')) return;
    this.#running.delete(report.n);
    this.supervisor.host.finished(spec, toAttemptResult(report));
  }

  /** Counts as a crash, so that the attempts run again in smaller groups. */
  protected onStuck(): void {
    this.process.kill();
  }

  /** Aborted and timed-out attempts fail with their own error. The rest are requeued without using up a retry. */
  protected settleAfterExit(exit: RunnerExit): void {
    const { host } = this.supervisor;
    const left = [...this.#running.values()];
    this.#running.clear();
    const requeued: AttemptSpec[] = [];
    const blocked: AttemptSpec[] = [];
    for (const { spec, killError, aborted, startedAt } of left) {
      // Any attempt may have blocked the process, so only one that was alone in it is blamed.
      const isSuspect = killError === BLOCKED_REPLAY && aborted === undefined && left.length > 1;
      if (isSuspect) blocked.push(spec);
      const error = isSuspect ? undefined : (killError ?? aborted?.error);
      if (error === undefined) requeued.push(spec);
      else this.failKilled(spec, error, startedAt);
    }
    const isCrash = !this.#isKilled && !exit.leaseExpired && exit.code !== 0;
    this.#onExit(isCrash ? requeued : blocked);
    host.returned(requeued);
  }
}
