import { type AbortReason, type AttemptSpec, abortError, toFailure, toRunMessage } from '@reeve/execution';
import type { TaskError } from '@reeve/tasks';
import { Ledger } from '../protocol/ledger.ts';
import { toAttemptResult } from '../protocol/messages.ts';
import { exitError, isOutOfMemory } from './exit-error.ts';
import { type AttemptEvent, type AttemptTimes, HandlerProcess } from './handler-process.ts';
import type { RunnerExit } from './runner-process.ts';
import type { RunnerSupervisor } from './runner-supervisor.ts';

const INBOX_MAX = 64;
/** Nothing is queued behind an attempt that is expected to run longer than this. */
const SHORT_MS = 5;
/** After this long without a report, the worker reads the runner's ledger. */
const STALL_MS = 50;

export interface IsolatedProcessEvents {
  onDuration(spec: AttemptSpec, ms: number): void;
  /** Reserves an unused process for the attempt. Returns false if it has had one already. */
  requestFreshProcess(spec: AttemptSpec): boolean;
  onExit(): void;
}

interface InboxEntry {
  readonly n: number;
  readonly spec: AttemptSpec;
  readonly expectedMs: number;
  startedAt: number | undefined;
  /** The abort is sent when this entry reaches the head of the inbox. */
  abortReason: AbortReason | undefined;
}

/**
 * A runner that works through its inbox in order. While its reports are unread in the pipe, it may be far beyond the head of the
 * inbox as the worker sees it.
 */
export class IsolatedProcess extends HandlerProcess {
  readonly #events: IsolatedProcessEvents;
  readonly #ledger: Ledger;
  readonly #inbox: InboxEntry[] = [];
  #sent = 0;
  #backlogMs = 0;
  /** When the head became the head. It started then, or up to one report delay earlier. */
  #headMs = 0;
  #headAborted: AttemptTimes['aborted'];
  /** Why the worker killed the process. */
  #killError: TaskError | undefined;
  #isStuck = false;

  constructor(supervisor: RunnerSupervisor, events: IsolatedProcessEvents) {
    const ledger = new Ledger();
    super(supervisor, ledger);
    this.#ledger = ledger;
    this.#events = events;
  }

  get length(): number {
    return this.#inbox.length;
  }

  /** The expected duration of the inbox. Infinite if nothing may be queued behind the running attempt. */
  get backlogMs(): number {
    return this.#backlogMs;
  }

  get isFull(): boolean {
    return this.#inbox.length >= INBOX_MAX;
  }

  get isUnused(): boolean {
    return this.#sent === 0;
  }

  has(spec: AttemptSpec): boolean {
    return this.#inbox.some((entry) => entry.spec === spec);
  }

  push(spec: AttemptSpec, expectedMs: number): void {
    this.#sent += 1;
    const n = this.#sent;
    if (this.#inbox.length === 0) this.#onNewHead();
    this.#inbox.push({ n, spec, expectedMs, startedAt: undefined, abortReason: undefined });
    this.#backlogMs += expectedMs < SHORT_MS ? expectedMs : Number.POSITIVE_INFINITY;
    this.process.send(toRunMessage(spec, n));
  }

  /** Fails the attempt at once if it has not started. Other unstarted attempts return to the pool. */
  abort(spec: AttemptSpec, reason: AbortReason): void {
    const { host } = this.supervisor;
    const unstarted = this.reclaim();
    host.returned(unstarted.filter((other) => other !== spec));
    if (unstarted.includes(spec)) host.finished(spec, toFailure(abortError(reason)));
    for (const entry of this.#inbox) if (entry.spec === spec) entry.abortReason ??= reason;
    this.#abortHead();
  }

  /** Removes and returns unstarted attempts. The runner cannot start them afterwards, even if its event loop is blocked. */
  reclaim(): readonly AttemptSpec[] {
    if (this.#inbox.length === 0) return [];
    const lastStarted = this.#ledger.revoke(this.#sent);
    this.#readLedger();
    const kept = this.#inbox.filter(({ n }) => n <= lastStarted).length;
    // The running attempt may be a long one, so nothing is queued behind it again.
    this.#backlogMs = kept === 0 ? 0 : Number.POSITIVE_INFINITY;
    return this.#inbox.splice(kept).map(({ spec }) => spec);
  }

  /** Frees the attempts behind a slow one, and kills the process if its attempt is overdue. */
  sweep(nowMs: number): void {
    if (this.#inbox.length === 0 || nowMs - this.#headMs < STALL_MS) return;
    if (this.#inbox.length > 1) this.supervisor.host.returned(this.reclaim());
    const [head, next] = this.#inbox;
    // If the next attempt has started, the result of the head is in the pipe.
    if (head === undefined || next !== undefined) return;
    const error = this.overdueError(head.spec, { startedMs: this.#headMs, aborted: this.#headAborted }, nowMs);
    if (error === undefined) return;
    // The attempt may have finished without its report having reached the pipe.
    this.#readLedger();
    if (this.#inbox[0] === head) this.kill(error);
  }

  kill(error = abortError('draining')): void {
    this.#killError ??= error;
    this.process.kill();
  }

  protected override retire(): void {
    this.supervisor.host.returned(this.reclaim());
    super.retire();
  }

  protected findRunning(n: number): AttemptSpec | undefined {
    const [head] = this.#inbox;
    return head?.n === n ? head.spec : undefined;
  }

  protected onAttemptEvent(report: AttemptEvent): void {
    const [head] = this.#inbox;
    // Reports arrive through both the ledger and the pipe, and may be about reclaimed attempts.
    if (head?.n !== report.n) return;
    if (report.kind === 'started') {
      head.startedAt = report.at;
      return;
    }
    const { host } = this.supervisor;
    const abortedWith = this.#headAborted?.error;
    this.#inbox.shift();
    this.#backlogMs -= head.expectedMs;
    this.#onNewHead();
    if (report.kind !== 'declined') {
      this.#events.onDuration(head.spec, report.ms);
      host.finished(head.spec, toAttemptResult(report));
    } else if (abortedWith === undefined) host.returned([head.spec]);
    // It was aborted just as it was about to start, and must not start elsewhere.
    else host.finished(head.spec, toFailure(abortedWith));
  }

  protected onStuck(error: TaskError): void {
    if (this.#killError !== undefined) return;
    this.#isStuck = true;
    this.kill(this.#headAborted?.error ?? error);
  }

  protected settleAfterExit(exit: RunnerExit): void {
    const { host, options } = this.supervisor;
    this.#readLedger();
    this.#ledger.close();
    this.#events.onExit();
    const startedAt = this.#inbox[0]?.startedAt;
    const running = startedAt === undefined ? undefined : this.#inbox.shift();
    host.returned(this.#inbox.splice(0).map(({ spec }) => spec));
    if (running === undefined || startedAt === undefined) return;
    const { spec } = running;
    const error = this.#killError ?? exitError(exit, options.settings.memoryMaxMb);
    this.#events.onDuration(spec, performance.now() - this.#headMs);
    // An earlier attempt in this process may have leaked the memory, or opened the connection whose callback threw.
    const mayBeInnocent = this.#isStuck || (running.n > 1 && isOutOfMemory(exit));
    const canRestart = spec.repeat === 'repeatable' && running.abortReason === undefined;
    if (!(mayBeInnocent && canRestart && this.#events.requestFreshProcess(spec))) {
      return this.failKilled(spec, error, startedAt);
    }
    options.logger.warn(
      { event: 'attempt_restarted', taskId: spec.taskId, reason: spec.cipher ? error.code : error.message },
      'an earlier task may have broken the runner process; restarting the attempt in a new one',
    );
    host.returned([spec]);
  }

  #onNewHead(): void {
    this.#headMs = performance.now();
    this.#headAborted = undefined;
    if (this.#inbox.length === 0) this.#backlogMs = 0;
    else this.#abortHead();
  }

  #abortHead(): void {
    const [head] = this.#inbox;
    if (head?.abortReason === undefined || this.#headAborted !== undefined) return;
    this.#headAborted = { error: abortError(head.abortReason), atMs: performance.now() };
    this.process.abort(head.n, head.abortReason);
  }

  #readLedger(): void {
    for (const report of this.#ledger.read()) this.onReport(report);
  }
}
