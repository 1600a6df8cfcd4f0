import { type AttemptResult, handlerNames, type RunMessage, StallWatch } from '@reeve/execution/runtime';
import { HandlerRunner, InterceptedExit, processExitFailure } from './handler-runner.ts';
import { isInIoCallback } from './uncaught-errors.ts';

/** Starts each attempt on arrival, so that I/O-bound handlers overlap. */
export class SharedRunner extends HandlerRunner {
  readonly #stalls = new StallWatch((ms) =>
    this.options.reporter.report({ kind: 'event_loop_blocked', ms, handlers: handlerNames(this.running.values()) }),
  );

  /** Fails the calling attempt and keeps the process alive for the others. */
  onProcessExit(exitCode: number): never {
    const caller = this.currentAttempt;
    if (caller === undefined || this.isStopping) return this.exit(exitCode);
    // In the callback of a shared connection the context names the wrong attempt, so the throw below decides.
    if (this.running.size === 1 || !isInIoCallback()) caller.end(processExitFailure(exitCode));
    throw new InterceptedExit(`process.exit(${exitCode}) was called`);
  }

  protected accept(message: RunMessage): void {
    const attempt = this.createAttempt(message);
    const finish = (result: AttemptResult) => {
      this.finish(attempt, result);
      if (this.running.size === 0) this.#stalls.stop();
    };
    this.#stalls.start();
    const result = this.start(attempt);
    if (result instanceof Promise) void result.then(finish);
    else finish(result);
  }
}
