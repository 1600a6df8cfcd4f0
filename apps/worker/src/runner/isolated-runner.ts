import { AsyncLocalStorage } from 'node:async_hooks';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { messageOf, unreachable } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import {
  type AttemptResult,
  failureOf,
  followAttempts,
  type RunMessage,
  RunningAttempt,
  recordable,
  runHandler,
  timeoutError,
} from '@reeve/execution/runtime';
import type { Handler } from '@reeve/sdk/handlers';
import type { LedgerWriter } from '../protocol/ledger.ts';
import type { RunnerSettings, ToRunner } from '../protocol/messages.ts';
import type { Reporter } from './reporter.ts';
import type { StopSignals } from './stop-signals.ts';

/** How long it may run attempts without a look at what came in, milliseconds. */
const DEAF_MS_MAX = 5;

/** What a runner of handlers is made of. */
export interface IsolatedRunnerOptions {
  readonly handlers: ReadonlyMap<string, Handler>;
  readonly reporter: Reporter;
  readonly ledger: LedgerWriter;
  readonly settings: RunnerSettings;
  readonly signals: StopSignals;
  /** Ends this process for good. */
  readonly leave: (exitCode: number) => never;
}

/** Runs the attempts that it is sent, one at a time, in their order. */
export class IsolatedRunner {
  readonly #parts: IsolatedRunnerOptions;
  readonly #inbox: RunMessage[] = [];
  readonly #owner = new AsyncLocalStorage<RunningAttempt>();
  #current: RunningAttempt | undefined;
  #working = false;
  /** Set when a handler left this process in a doubtful state: it leaves after the attempt that runs. */
  #spoiled = false;

  constructor(parts: IsolatedRunnerOptions) {
    this.#parts = parts;
    followAttempts(this.#owner, (kind, { order: { n } }) => parts.reporter.report({ kind, n }));
  }

  receive(message: ToRunner): void {
    switch (message.kind) {
      case 'run':
        this.#inbox.push(message);
        if (!this.#working) void this.#work();
        return;
      case 'abort':
        if (this.#current?.order.n === message.n) this.#current.stop(message.reason);
        return;
      case 'saved':
      case 'answer':
        if (this.#current?.order.n === message.n) this.#current.answered(message);
        return;
      default:
        unreachable(message);
    }
  }

  /** The attempt that the code which runs now belongs to. */
  get speaker(): RunningAttempt | undefined {
    return this.#owner.getStore() ?? this.#current;
  }

  /** The worker is gone: stops as soon as the attempt that runs lets it. */
  orphaned(): void {
    this.#spoiled = true;
    this.#inbox.length = 0;
    if (this.#current === undefined) this.#leave(0);
    else this.#current.stop('session_lost');
  }

  /** An exception or a rejection that nobody caught: it belongs to the attempt that caused it, ended or not. */
  uncaught(thrown: unknown, context: string): void {
    const owner = this.#owner.getStore();
    this.#spoiled = true;
    if (owner !== undefined && !owner.ended) {
      owner.end(failureOf(thrown, context));
      return;
    }
    const stack = thrown instanceof Error ? thrown.stack : undefined;
    this.#note(owner, `${context}${stack ?? messageOf(thrown)}`);
    if (this.#current === undefined) this.#leave(1);
  }

  /** User code called `process.exit`: the attempt ends, then the process; another one's attempt is not hurt. */
  exitCalled(exitCode: number): never {
    const owner = this.#owner.getStore() ?? this.#current;
    if (owner === undefined) return this.#leave(exitCode);
    if (owner !== this.#current) {
      this.#spoiled = true;
      this.#note(owner, `called process.exit(${exitCode}) after it had ended`);
      throw new LateExit();
    }
    const error = { code: 'handler_exited', message: `the handler called process.exit(${exitCode})`, exitCode };
    this.#report(owner, { kind: 'failed', error, retry: 'policy' });
    return this.#leave(exitCode);
  }

  async #work(): Promise<void> {
    this.#working = true;
    // What came in one packet is in the inbox before the first attempt starts.
    await undefined;
    let heardAt = performance.now();
    for (let order = this.#inbox.shift(); order !== undefined; order = this.#inbox.shift()) {
      await this.#attempt(order);
      if (this.#spoiled) this.#leave(0);
      if (performance.now() - heardAt < DEAF_MS_MAX) continue;
      await nextTurn();
      heardAt = performance.now();
    }
    this.#parts.reporter.flush();
    this.#working = false;
  }

  async #attempt(order: RunMessage): Promise<void> {
    const { reporter, ledger } = this.#parts;
    const attempt = new RunningAttempt(order, Date.now(), (message) => reporter.tell(message));
    reporter.started(order.n, attempt.startedAt);
    if (ledger.isRevoked(order.n)) return reporter.report({ kind: 'declined', n: order.n });
    this.#current = attempt;
    const timer = order.timeoutMs > 0 ? this.#startTimer(attempt) : undefined;
    this.#owner.run(attempt, runHandler, attempt, this.#parts.handlers);
    const outcome = attempt.outcome();
    this.#report(attempt, outcome instanceof Promise ? await outcome : outcome);
    clearTimeout(timer);
    this.#current = undefined;
  }

  #startTimer(attempt: RunningAttempt): NodeJS.Timeout {
    const { timeoutMs } = attempt.order;
    return setTimeout(() => attempt.abort(timeoutError(timeoutMs)), timeoutMs);
  }

  #report(attempt: RunningAttempt, outcome: AttemptResult): void {
    const { reporter, settings, signals } = this.#parts;
    const head = { n: attempt.order.n, at: attempt.startedAt, ms: attempt.ranMs };
    if (outcome.kind === 'failed') return reporter.report({ ...head, ...signals.judge(outcome) });
    const recorded = recordable(outcome.result, { bytesMax: settings.resultBytesMax, what: 'result' });
    if (recorded.kind === 'failed') reporter.report({ ...head, ...recorded });
    else reporter.succeeded(head, recorded.json);
  }

  #note(owner: RunningAttempt | undefined, message: string): void {
    const { reporter } = this.#parts;
    reporter.report(owner === undefined ? { kind: 'note', message } : { kind: 'note', taskId: owner.taskId, message });
  }

  #leave(exitCode: number): never {
    this.#parts.reporter.flush();
    return this.#parts.leave(exitCode);
  }
}

/** Thrown through the caller of a `process.exit` that came too late: that function must not return. */
class LateExit extends Error {
  override readonly name = 'LateExit';
}
