import { AsyncLocalStorage } from 'node:async_hooks';
import { messageOf, unreachable } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import {
  type AttemptResult,
  failureOf,
  followAttempts,
  handlersOfOrders,
  type RunMessage,
  RunningAttempt,
  recordable,
  runHandler,
  StallWatch,
  timeoutError,
} from '@reeve/execution/runtime';
import type { Handler } from '@reeve/sdk/handlers';
import type { RunnerSettings, ToRunner } from '../protocol/messages.ts';
import type { Reporter } from './reporter.ts';
import type { StopSignals } from './stop-signals.ts';

/** What a shared runner is made of. */
export interface SharedRunnerOptions {
  readonly handlers: ReadonlyMap<string, Handler>;
  readonly reporter: Reporter;
  readonly settings: RunnerSettings;
  readonly signals: StopSignals;
  /** Ends this process for good. */
  readonly leave: (exitCode: number) => never;
}

/** Runs all attempts that it is sent at the same time: while one waits for the network, others go on. */
export class SharedRunner {
  readonly #parts: SharedRunnerOptions;
  readonly #owner = new AsyncLocalStorage<RunningAttempt>();
  readonly #attempts = new Map<number, RunningAttempt>();
  #phase: 'working' | 'leaving' = 'working';
  readonly #stalls = new StallWatch((ms) => this.#onStall(ms));

  constructor(parts: SharedRunnerOptions) {
    this.#parts = parts;
    followAttempts(this.#owner, (kind, { order: { n } }) => parts.reporter.report({ kind, n }));
  }

  receive(message: ToRunner): void {
    switch (message.kind) {
      case 'run':
        return this.#start(message);
      case 'abort':
        return this.#attempts.get(message.n)?.stop(message.reason);
      case 'saved':
      case 'answer':
        return this.#attempts.get(message.n)?.answered(message);
      default:
        unreachable(message);
    }
  }

  /** The attempt that the code which runs now belongs to. */
  get speaker(): RunningAttempt | undefined {
    return this.#owner.getStore();
  }

  /** The worker is gone: stops as soon as the attempts that run let it. */
  orphaned(): void {
    this.#phase = 'leaving';
    for (const attempt of this.#attempts.values()) attempt.stop('session_lost');
    this.#leaveWhenDone();
  }

  /**
   * An exception or a rejection that nobody caught: it belongs to the attempt that caused it, ended or not. This process may
   * be in a doubtful state from then on, and is replaced.
   */
  uncaught(thrown: unknown, context: string): void {
    const owner = this.#owner.getStore();
    if (owner !== undefined && !owner.ended) owner.end(failureOf(thrown, context));
    else {
      const message = `${context}${(thrown instanceof Error ? thrown.stack : undefined) ?? messageOf(thrown)}`;
      this.#parts.reporter.report({ kind: 'note', message, ...(owner && { taskId: owner.taskId }) });
    }
    this.#parts.reporter.report({ kind: 'worn' });
    this.#phase = 'leaving';
    this.#leaveWhenDone();
  }

  /** User code called `process.exit`: its attempt ends, and nothing else. */
  exitCalled(exitCode: number): never {
    const owner = this.#owner.getStore();
    const error = { code: 'handler_exited', message: `the handler called process.exit(${exitCode})`, exitCode };
    if (owner === undefined) return this.#parts.leave(exitCode);
    owner.end({ kind: 'failed', error, retry: 'policy' });
    throw new Exited();
  }

  #start(order: RunMessage): void {
    const attempt = new RunningAttempt(order, Date.now(), (message) => this.#parts.reporter.tell(message));
    this.#attempts.set(order.n, attempt);
    this.#stalls.start();
    const { timeoutMs } = order;
    const timer = timeoutMs > 0 ? setTimeout(() => attempt.abort(timeoutError(timeoutMs)), timeoutMs) : undefined;
    this.#owner.run(attempt, runHandler, attempt, this.#parts.handlers);
    const finish = (outcome: AttemptResult) => {
      clearTimeout(timer);
      this.#attempts.delete(order.n);
      this.#report(attempt, outcome);
      this.#leaveWhenDone();
    };
    const outcome = attempt.outcome();
    if (outcome instanceof Promise) void outcome.then(finish);
    else finish(outcome);
  }

  #report(attempt: RunningAttempt, outcome: AttemptResult): void {
    const { reporter, settings, signals } = this.#parts;
    const head = { n: attempt.order.n, at: attempt.startedAt, ms: attempt.ranMs };
    if (outcome.kind === 'failed') return reporter.report({ ...head, ...signals.judge(outcome) });
    const recorded = recordable(outcome.result, { bytesMax: settings.resultBytesMax, what: 'result' });
    if (recorded.kind === 'failed') reporter.report({ ...head, ...recorded });
    else reporter.succeeded(head, recorded.json);
  }

  #leaveWhenDone(): void {
    if (this.#attempts.size > 0) return;
    this.#stalls.stop();
    if (this.#phase === 'working') return;
    this.#parts.reporter.flush();
    this.#parts.leave(0);
  }

  #onStall(ms: number): void {
    const orders = [...this.#attempts.values()].map(({ order }) => order);
    this.#parts.reporter.report({ kind: 'held_up', ms, handlers: handlersOfOrders(orders) });
  }
}

/** Thrown through the caller of `process.exit`, which must not return. */
class Exited extends Error {
  override readonly name = 'Exited';
}
