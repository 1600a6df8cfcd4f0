import { setImmediate as nextTurn } from 'node:timers/promises';
import type { RunMessage, RunningAttempt } from '@reeve/execution/runtime';
import type { LedgerWriter } from '../protocol/ledger.ts';
import { HandlerRunner, type HandlerRunnerOptions, InterceptedExit, processExitFailure } from './handler-runner.ts';

/** How long synchronous attempts may run back to back before incoming messages are read. */
const YIELD_MS = 5;

/** Runs attempts one at a time, in the order of arrival. */
export class IsolatedRunner extends HandlerRunner {
  readonly #ledger: LedgerWriter;
  readonly #inbox: RunMessage[] = [];
  #current: RunningAttempt | undefined;
  #isWorking = false;

  constructor(options: HandlerRunnerOptions, ledger: LedgerWriter) {
    super(options);
    this.#ledger = ledger;
  }

  override get currentAttempt(): RunningAttempt | undefined {
    return super.currentAttempt ?? this.#current;
  }

  /** Fails the calling attempt and exits. A late call from a finished attempt must not harm the running one. */
  onProcessExit(exitCode: number): never {
    const caller = this.isStopping ? undefined : this.currentAttempt;
    if (caller !== undefined && caller !== this.#current) {
      this.logUncaught(caller, `process.exit(${exitCode}) was called after the attempt had finished`);
      this.retire();
      throw new InterceptedExit(`process.exit(${exitCode}) was called`);
    }
    if (caller !== undefined) this.finish(caller, processExitFailure(exitCode));
    return this.exit(exitCode);
  }

  protected accept(message: RunMessage): void {
    this.#inbox.push(message);
    if (!this.#isWorking) void this.#work();
  }

  async #work(): Promise<void> {
    const { reporter } = this.options;
    this.#isWorking = true;
    // Lets all messages of one read reach the inbox before the first attempt starts.
    await undefined;
    let yieldedMs = performance.now();
    for (let message = this.#inbox.shift(); message !== undefined; message = this.#inbox.shift()) {
      if (this.isStopping) break;
      await this.#run(message);
      if (performance.now() - yieldedMs < YIELD_MS) continue;
      await nextTurn();
      yieldedMs = performance.now();
    }
    reporter.flush();
    this.#isWorking = false;
  }

  async #run(message: RunMessage): Promise<void> {
    const { reporter } = this.options;
    const attempt = this.createAttempt(message);
    reporter.started(message.n, attempt.startedAt);
    if (this.#ledger.isRevoked(message.n)) return reporter.report({ kind: 'declined', n: message.n });
    this.#current = attempt;
    const result = this.start(attempt);
    this.finish(attempt, result instanceof Promise ? await result : result);
    this.#current = undefined;
  }
}
