import { AsyncLocalStorage } from 'node:async_hooks';
import {
  type AttemptResult,
  type Failure,
  type HostedHandler,
  type RunMessage,
  RunningAttempt,
  runHandler,
  serializeValue,
  toFailure,
  toHandlerFailure,
  trackCurrentAttempt,
  type WorkerHooks,
} from '@reeve/execution/runtime';
import type { RecycleReason, RunnerSettings, ToRunner } from '../protocol/messages.ts';
import { RecyclePolicy } from './recycle-policy.ts';
import type { Reporter } from './reporter.ts';
import type { StopSignals } from './stop-signals.ts';
import { keepFrames, UncaughtErrors } from './uncaught-errors.ts';

/** The part of the grace period that hooks may use. The rest is for reporting a timeout before the process is killed. */
const HOOK_GRACE_SHARE = 0.95;

export interface HandlerRunnerOptions {
  readonly handlers: ReadonlyMap<string, HostedHandler>;
  readonly hooks: WorkerHooks;
  readonly reporter: Reporter;
  readonly settings: RunnerSettings;
  readonly signals: StopSignals;
  /** The real `process.exit`. */
  readonly exit: (exitCode: number) => never;
}

/** Runs handlers inside a runner process. Subclasses decide when each attempt starts. */
export abstract class HandlerRunner {
  protected readonly options: HandlerRunnerOptions;
  /** The attempt whose handler started the code that is running now. That attempt may have finished. */
  protected readonly context = new AsyncLocalStorage<RunningAttempt>();
  protected readonly running = new Map<number, RunningAttempt>();
  readonly #recycling: RecyclePolicy;
  readonly #uncaught: UncaughtErrors;
  /** The first two keys of the tasks that it has run. One of two differs from any key. */
  readonly #keyIds = new Set<string>();
  /** The process exits as soon as no attempt is running. */
  #isRetiring = false;
  /** `onStop` has begun. The worker requeues the attempts that it has sent meanwhile when the process exits. */
  protected isStopping = false;

  constructor(options: HandlerRunnerOptions) {
    this.options = options;
    this.#recycling = new RecyclePolicy(options.settings);
    this.#uncaught = new UncaughtErrors({
      running: () => this.running.values(),
      onUnattributed: (context, { stack, message }) => this.logUncaught(context, stack ?? message),
      onStuck: (error) => options.reporter.report({ kind: 'stuck', error }),
      hasRunOtherKey: (attempt) => this.#keyIds.values().some((keyId) => keyId !== attempt?.message.cipherKeyId),
    });
    trackCurrentAttempt(this.context);
  }

  protected abstract accept(message: RunMessage): void;
  /** Replaces `process.exit` for user code. */
  abstract onProcessExit(exitCode: number): never;

  /** The attempt that output belongs to. */
  get currentAttempt(): RunningAttempt | undefined {
    return this.context.getStore();
  }

  receive(message: ToRunner): void {
    if (this.isStopping) return;
    if (message.kind === 'run') this.accept(message);
    else if (message.kind === 'hand_over') for (const attempt of this.running.values()) attempt.handOver();
    else if (message.kind === 'abort') this.running.get(message.n)?.stop(message.reason);
    else if (message.kind === 'resume') this.running.get(message.n)?.resume();
    else this.running.get(message.n)?.receive(message);
  }

  /** The worker has closed the pipe or died. */
  onDisconnect(): void {
    this.#isRetiring = true;
    for (const attempt of this.running.values()) attempt.stop('session_lost');
    this.#exitIfDrained();
  }

  /** Fails the attempt that caused an uncaught error, and retires the process, whose state is unknown from here on. */
  onUncaught(thrown: unknown, origin: NodeJS.UncaughtExceptionOrigin): void {
    const prefix = origin === 'uncaughtException' ? 'Uncaught exception: ' : 'Unhandled rejection: ';
    this.#uncaught.handle(this.context.getStore(), toHandlerFailure(thrown, prefix));
    this.retire();
    this.#exitIfDrained();
  }

  protected createAttempt(message: RunMessage): RunningAttempt {
    if (message.cipherKeyId !== undefined && this.#keyIds.size < 2) this.#keyIds.add(message.cipherKeyId);
    const { reporter, settings } = this.options;
    const attempt: RunningAttempt = new RunningAttempt(message, {
      graceMs: settings.graceMs,
      isIsolated: settings.isShared !== true,
      send: (request) => reporter.sendNow(request),
      writeWorkerLog: (record) => reporter.sendNow({ kind: 'log', record }),
      onStepLimits: (limits) => reporter.sendNow({ kind: 'step_limits', n: message.n, limits }),
      onHeartbeat: () => reporter.sendNow({ kind: 'heartbeat', n: message.n }),
      onAbandon: (step) => {
        reporter.report({ kind: 'abandoned', taskId: attempt.taskId, handler: attempt.handler, step: step?.name });
        this.retire();
        // The replay for the undos may be abandoned after its attempt has finished.
        this.#exitIfDrained();
      },
    });
    attempt.onWait = (kind) => reporter.sendNow({ kind, n: message.n });
    attempt.tracksReachability = true;
    return attempt;
  }

  /** Calls the handler. Pass the result to `finish`. */
  protected start(attempt: RunningAttempt): AttemptResult | Promise<AttemptResult> {
    this.running.set(attempt.message.n, attempt);
    this.context.run(attempt, runHandler, attempt, this.options.handlers);
    return attempt.result();
  }

  protected finish(attempt: RunningAttempt, result: AttemptResult): void {
    const { reporter, settings, signals } = this.options;
    const head = { n: attempt.message.n, at: attempt.startedAt, ms: attempt.ranMs };
    const encoded =
      result.kind === 'failed'
        ? signals.adjustResult(result)
        : serializeValue(result.result, { bytesMax: settings.resultBytesMax, what: 'result', codec: attempt.codec });
    if (encoded.kind === 'json') reporter.succeeded(head, encoded.json);
    else reporter.report({ ...head, ...encoded });
    this.running.delete(head.n);
    if (encoded.kind === 'failed') {
      // The result must reach the worker even if the hook blocks or crashes the process.
      if (attempt.onFailure !== undefined) reporter.flush();
      attempt.reportFailure(encoded);
    }
    const reason = this.#isRetiring ? undefined : this.#recycling.afterAttempt();
    if (reason !== undefined) this.retire(reason);
    this.#exitIfDrained();
  }

  protected retire(reason?: RecycleReason): void {
    if (!this.#isRetiring) this.options.reporter.report({ kind: 'retiring', reason });
    this.#isRetiring = true;
  }

  protected logUncaught(owner: RunningAttempt | undefined, text: string): void {
    // The error may quote a value of an encrypted task, so the worker's log gets only its stack frames.
    const message = this.#keyIds.size > 0 ? keepFrames(text) : text;
    this.options.reporter.report({ kind: 'uncaught', message, ...(owner && { taskId: owner.taskId }) });
  }

  protected exit(exitCode: number): never {
    this.options.reporter.flush();
    return this.options.exit(exitCode);
  }

  #exitIfDrained(): void {
    if (!this.#isRetiring || this.running.size > 0 || this.isStopping) return;
    const { hooks, reporter, settings } = this.options;
    if (!hooks.needsStop) this.exit(0);
    this.isStopping = true;
    reporter.flush();
    void hooks.stop(settings.graceMs * HOOK_GRACE_SHARE).then(() => this.exit(0));
  }
}

export function processExitFailure(exitCode: number): Failure {
  return toFailure({ code: 'handler_exited', message: `The handler called process.exit(${exitCode})`, exitCode });
}

/** Unwinds the caller of an intercepted `process.exit`, which must not return. */
export class InterceptedExit extends Error {
  override readonly name = 'InterceptedExit';
}
