import { unreachable } from '@reeve/base';
import { type AbortReason, type AttemptSpec, abortError, timeoutError, toRunMessage } from '@reeve/execution';
import type { TaskError, TaskId } from '@reeve/tasks';
import { Ledger } from '../protocol/ledger.ts';
import type { Finished, FromRunner } from '../protocol/messages.ts';
import { exitError } from './exit-error.ts';
import type { HandlerProcessEvents, HandlerProcessOptions } from './handler-process.ts';
import { endOf, type RunnerExit, RunnerProcess } from './runner-process.ts';

/** So many attempts may stand in a runner's inbox. */
const INBOX_MAX = 64;

/** Attempts that are expected to run longer than this, milliseconds, are sent one by one. */
const SHORT_MS = 5;

/** Without news for so long, milliseconds, a runner is asked through its ledger. */
const STALL_MS = 50;

/** What a slot tells the pool. */
export interface IsolatedProcessEvents extends HandlerProcessEvents {
  /** Executions that certainly have not started, to be run elsewhere. */
  returned(executions: readonly AttemptSpec[]): void;
  /** The last of its events. */
  gone(slot: IsolatedProcess, exit: RunnerExit): void;
}

interface Sent {
  readonly n: number;
  readonly execution: AttemptSpec;
  readonly expectedMs: number;
  startedAt: number | undefined;
  /** It is to be stopped as soon as it is known to be the one that runs. */
  abortFor: AbortReason | undefined;
}

/**
 * One runner of handlers, and what it has been sent. Its inbox is worked off in order. The runner may be far beyond the head,
 * as long as its reports lie unread in the pipe.
 */
export class IsolatedProcess {
  readonly #options: HandlerProcessOptions<IsolatedProcessEvents>;
  readonly #ledger = new Ledger();
  readonly #runner: RunnerProcess;
  readonly #inbox: Sent[] = [];
  #state: 'starting' | 'ready' | 'retired' | 'gone' = 'starting';
  #wasReady = false;
  #sent = 0;
  #backlogMs = 0;
  /** When the head became the head: it started then, or up to a report's delay before. */
  #headMs = 0;
  #newsMs = 0;
  /** The head was asked to stop, then. */
  #aborted: { readonly error: TaskError; readonly atMs: number } | undefined;
  /** Why we killed the runner. */
  #killedFor: TaskError | undefined;

  constructor(options: HandlerProcessOptions<IsolatedProcessEvents>) {
    this.#options = options;
    this.#runner = new RunnerProcess({
      entry: options.entry,
      settings: options.settings,
      user: options.user,
      ...(options.memoryMaxMb === undefined ? {} : { memoryMaxMb: options.memoryMaxMb }),
      ledger: this.#ledger.descriptor,
      leaseMs: options.leaseMs,
      logger: options.logger,
      onOutput: options.onOutput,
      onReport: (report) => this.#onReport(report),
      onExit: (exit) => this.#onExit(exit),
    });
  }

  get state(): 'starting' | 'ready' | 'retired' | 'gone' {
    return this.#state;
  }

  get pid(): number | undefined {
    return this.#runner.pid;
  }

  /** Whether its runner has loaded the handlers, ended since or not. */
  get wasReady(): boolean {
    return this.#wasReady;
  }

  /** How many executions it has. */
  get length(): number {
    return this.#inbox.length;
  }

  /** How long what it has is expected to take, milliseconds: infinite when nothing may stand behind what runs. */
  get backlogMs(): number {
    return this.#backlogMs;
  }

  /** Whether its inbox takes no more for now. */
  get isFull(): boolean {
    return this.#inbox.length >= INBOX_MAX;
  }

  /** Puts an execution into the inbox; `flush` sends it. */
  push(execution: AttemptSpec, expectedMs: number): void {
    this.#sent += 1;
    const n = this.#sent;
    if (this.#inbox.length === 0) this.#newHead();
    this.#inbox.push({ n, execution, expectedMs, startedAt: undefined, abortFor: undefined });
    this.#backlogMs += expectedMs < SHORT_MS ? expectedMs : Number.POSITIVE_INFINITY;
    this.#runner.send(toRunMessage(execution, n));
  }

  flush(): void {
    this.#runner.flush();
  }

  renewLease(leaseMs: number): void {
    this.#runner.renewLease(leaseMs);
  }

  /** Stops an execution if it has it: what is not running is taken out, what runs is asked, and later made, to end. */
  abort(execution: AttemptSpec, reason: AbortReason): 'aborting' | 'unknown' {
    if (!this.#inbox.some((sent) => sent.execution === execution)) return 'unknown';
    const unstarted = this.takeBack();
    const others = unstarted.filter((one) => one !== execution);
    if (others.length > 0) this.#options.events.returned(others);
    if (others.length < unstarted.length) {
      this.#options.events.ended(execution, { kind: 'failed', error: abortError(reason), retry: 'policy' }, 0);
    }
    for (const sent of this.#inbox) if (sent.execution === execution) sent.abortFor ??= reason;
    this.#abortHead();
    return 'aborting';
  }

  /** Stops whatever runs here. */
  abortAny(reason: AbortReason): void {
    for (const sent of this.#inbox) sent.abortFor ??= reason;
    this.#abortHead();
  }

  /** Takes back what has not started. The runner cannot start it any more, even if its event loop is blocked. */
  takeBack(): readonly AttemptSpec[] {
    if (this.#inbox.length === 0) return [];
    const lastStarted = this.#ledger.revoke(this.#sent);
    this.#readLedger();
    const kept = this.#inbox.filter(({ n }) => n <= lastStarted).length;
    // What runs now may run for long: nothing is put behind it again.
    this.#backlogMs = kept === 0 ? 0 : Number.POSITIVE_INFINITY;
    return this.#inbox.splice(kept).map((sent) => sent.execution);
  }

  /** Looks after a runner that has been silent: frees what waits behind a long attempt, ends one whose time is up. */
  sweep(nowMs: number): void {
    if (this.#inbox.length === 0 || nowMs - this.#newsMs < STALL_MS) return;
    if (this.#inbox.length > 1) {
      const unstarted = this.takeBack();
      if (unstarted.length > 0) this.#options.events.returned(unstarted);
    }
    const overdue = this.#overdue(nowMs);
    // Where the next has started, the end of the head is in the pipe.
    if (overdue === undefined || this.#inbox.length > 1) return;
    // It may have ended meanwhile, and be unable to say so.
    const head = this.#inbox[0];
    this.#readLedger();
    if (this.#inbox[0] !== head) return;
    this.#killedFor = overdue;
    this.#runner.kill();
  }

  /** Takes nothing new, and ends when what runs has ended, if it has loaded an older version. */
  retire(version: number): void {
    if (this.#options.version >= version || this.#state !== 'ready') return;
    this.#state = 'retired';
    const unstarted = this.takeBack();
    if (unstarted.length > 0) this.#options.events.returned(unstarted);
    this.#leaveWhenIdle();
  }

  #leaveWhenIdle(): void {
    if (this.#state === 'retired' && this.#inbox.length === 0) this.release();
  }

  /** Lets the runner end when it is idle. */
  release(): void {
    this.#runner.release();
  }

  kill(reason: AbortReason): void {
    this.#killedFor ??= abortError(reason);
    this.#runner.kill();
  }

  #abortHead(): void {
    const [head] = this.#inbox;
    if (head?.abortFor === undefined || this.#aborted !== undefined) return;
    const reason = head.abortFor;
    this.#aborted = { error: abortError(reason), atMs: performance.now() };
    this.#runner.send({ kind: 'abort', n: head.n, reason });
    this.#runner.flush();
  }

  #overdue(nowMs: number): TaskError | undefined {
    const { graceMs } = this.#options.settings;
    const timeoutMs = this.#inbox[0]?.execution.timeoutMs ?? 0;
    if (timeoutMs > 0 && nowMs > this.#headMs + timeoutMs + graceMs) return timeoutError(timeoutMs);
    if (this.#aborted !== undefined && nowMs > this.#aborted.atMs + graceMs) return this.#aborted.error;
    return undefined;
  }

  #newHead(): void {
    this.#headMs = performance.now();
    this.#newsMs = this.#headMs;
    this.#aborted = undefined;
    if (this.#inbox.length === 0) this.#backlogMs = 0;
    else this.#abortHead();
  }

  #readLedger(): void {
    for (const report of this.#ledger.read()) this.#onReport(report);
  }

  #onReport(report: FromRunner): void {
    switch (report.kind) {
      case 'ready':
        this.#state = 'ready';
        this.#wasReady = true;
        return this.#options.events.ready(report.handlers, report.manners ?? {}, this.#options.version);
      case 'unloadable':
        return this.#options.events.unloadable(report.module, report.message);
      case 'note':
        return this.#logUncaught(report.taskId, report.message);
      case 'save':
      case 'ask':
      case 'output':
      case 'progress':
        return this.#runner.serve(report, this.#running(report.n), this.#options.requests);
      case 'worn':
      case 'held_up':
        return;
      case 'waits':
      case 'goes_on': {
        const [head] = this.#inbox;
        if (head?.n === report.n) this.#options.events.waits(head.execution, report.kind);
        return;
      }
      case 'started':
        if (this.#inbox[0]?.n === report.n) this.#inbox[0].startedAt = report.at;
        return;
      case 'declined':
        return this.#onDeclined(report.n);
      case 'succeeded':
      case 'failed':
        return this.#onFinished(report);
      default:
        return unreachable(report);
    }
  }

  #running(n: number): AttemptSpec | undefined {
    const [head] = this.#inbox;
    return head?.n === n ? head.execution : undefined;
  }

  #logUncaught(taskId: TaskId | undefined, reason: string): void {
    this.#options.logger.warn(
      { event: 'handler_error_uncaught', runner: this.#runner.pid, taskId, reason },
      'handler code failed outside of a running task; replacing its process',
    );
  }

  // What the pipe brings may have been in the ledger before, and what was taken back is not here any more.
  #onFinished(report: Finished): void {
    if (this.#inbox[0]?.n !== report.n) return;
    const { execution, expectedMs } = this.#inbox.shift() as Sent;
    this.#backlogMs -= expectedMs;
    this.#newHead();
    this.#options.events.ended(execution, endOf(report), report.ms);
    this.#leaveWhenIdle();
  }

  #onDeclined(n: number): void {
    if (this.#inbox[0]?.n !== n) return;
    const { execution, expectedMs } = this.#inbox.shift() as Sent;
    const error = this.#aborted?.error;
    this.#backlogMs -= expectedMs;
    this.#newHead();
    // What was taken back to be aborted, just as it was about to start, must not start elsewhere.
    if (error === undefined) this.#options.events.returned([execution]);
    else this.#options.events.ended(execution, { kind: 'failed', error, retry: 'policy' }, 0);
    this.#leaveWhenIdle();
  }

  #onExit(exit: RunnerExit): void {
    this.#state = 'gone';
    this.#readLedger();
    this.#ledger.close();
    const [head] = this.#inbox;
    const victim = head?.startedAt === undefined ? undefined : this.#inbox.shift();
    const { events, memoryMaxMb } = this.#options;
    events.returned(this.#inbox.splice(0).map((sent) => sent.execution));
    if (victim !== undefined) {
      const error = this.#killedFor ?? exitError(exit, memoryMaxMb);
      const startedAt = victim.startedAt ?? Date.now();
      const ranMs = performance.now() - this.#headMs;
      events.ended(victim.execution, { kind: 'failed', error, retry: 'policy', startedAt }, ranMs);
    }
    events.gone(this, exit);
  }
}
