import { AsyncLocalStorage } from 'node:async_hooks';
import type { Logger } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import { RECORD_BYTES_MAX, SerializedValue, type TaskError } from '@reeve/tasks';
import { type AttemptResult, encodeValue, toFailure } from '../attempt/attempt-result.ts';
import { type AttemptSpec, toRunMessage } from '../attempt/attempt-spec.ts';
import type { AbortReason } from '../attempt/messages.ts';
import { trackCurrentAttempt } from '../handler/current-attempt.ts';
import { type HostedHandler, runHandler } from '../handler/run-handler.ts';
import { collectRunOptions } from '../handler/run-options.ts';
import { handlerNames, RunningAttempt } from '../handler/running-attempt.ts';
import { StallWatch } from '../handler/stall-watch.ts';
import { writeToWorkerLog } from '../handler/task-logger.ts';
import type { Executor, ExecutorHost } from '../pool/executor.ts';
import { serveRequest } from '../pool/serve-request.ts';

export interface InProcessOptions {
  readonly handlers: ReadonlyMap<string, HostedHandler>;
  readonly graceMs: number;
  readonly resultBytesMax: number;
  readonly logger: Logger;
  /** Default: true. Tests turn it off, because its interval would keep a fake clock busy. */
  readonly detectsStalls?: boolean;
  /** Reports a result that no record can hold as a `SerializedValue`. */
  readonly keepsLargeJson?: boolean;
  /** Adjusts each result, for example to excuse failures during the application's shutdown. */
  readonly adjustResult?: (result: AttemptResult) => AttemptResult;
}

type Host = Pick<ExecutorHost, 'requests' | 'handlers' | 'finished' | 'waitChanged' | 'handlersLoaded'>;

// Shared by all workers in the process, because the SDK has a single notion of the current task.
const currentAttempt = new AsyncLocalStorage<RunningAttempt>();
trackCurrentAttempt(currentAttempt);

/** Whether the calling attempt has been aborted. Cheaper than reading its signal, which is created on first use. */
export function isCallerAborted(): boolean {
  return currentAttempt.getStore()?.isAborted === true;
}

/**
 * Runs handlers concurrently in the application's process. Code cannot be killed here: an attempt that ignores its abort
 * signal is reported as finished after the grace period, and only its fencing token guards against what it does later.
 */
export class InProcessExecutor implements Executor {
  readonly #options: InProcessOptions;
  readonly #host: Host;
  readonly #attempts = new Map<AttemptSpec, RunningAttempt>();
  readonly #stalls = new StallWatch((ms) => this.#onStall(ms));

  constructor(options: InProcessOptions, host: Host) {
    this.#options = options;
    this.#host = host;
    host.handlersLoaded([...options.handlers.keys()], collectRunOptions(options.handlers));
  }

  get slotsUsed(): number {
    return this.#attempts.size;
  }

  accepts(spec: AttemptSpec): boolean {
    return this.#host.handlers.has(spec);
  }

  tryStart(spec: AttemptSpec, freeSlots: number): boolean {
    if (freeSlots <= 0) return false;
    const { requests } = this.#host;
    const attempt: RunningAttempt = new RunningAttempt(toRunMessage(spec, 0), {
      graceMs: this.#options.graceMs,
      isIsolated: false,
      send: (message) => serveRequest(message, { spec, requests }, (reply) => attempt.receive(reply)),
      writeWorkerLog: (record) => writeToWorkerLog(this.#options.logger, record),
      onAbandon: (step) => this.#logAbandoned(attempt, step),
    });
    let graceTimer: NodeJS.Timeout | undefined;
    attempt.onAbort = (error) => {
      graceTimer = setTimeout(() => this.#abandon(attempt, error), this.#options.graceMs);
    };
    this.#attempts.set(spec, attempt);
    attempt.onWait = (state) => this.#host.waitChanged(spec, state);
    if (this.#options.detectsStalls !== false) this.#stalls.start();
    currentAttempt.run(attempt, runHandler, attempt, this.#options.handlers);
    void Promise.resolve(attempt.result()).then((result) => {
      clearTimeout(graceTimer);
      this.#finish(spec, attempt, result);
    });
    return true;
  }

  abort(spec: AttemptSpec, reason: AbortReason): void {
    this.#attempts.get(spec)?.stop(reason);
  }

  /** The attempt whose code is calling. */
  findCaller(): RunningAttempt | undefined {
    return currentAttempt.getStore();
  }

  handOver(): void {
    for (const attempt of this.#attempts.values()) attempt.handOver();
  }

  #abandon(attempt: RunningAttempt, error: TaskError): void {
    this.#logAbandoned(attempt);
    attempt.end(toFailure(error));
  }

  #logAbandoned(attempt: RunningAttempt, step?: string): void {
    this.#options.logger.warn(
      { event: 'handler_not_stopped', taskId: attempt.taskId, handlers: handlerNames([attempt]), step },
      'a handler ignored its abort signal and was abandoned; its code may still be running',
    );
  }

  #finish(spec: AttemptSpec, attempt: RunningAttempt, result: AttemptResult): void {
    const { startedAt } = attempt;
    const { adjustResult, resultBytesMax: bytesMax } = this.#options;
    this.#attempts.delete(spec);
    if (this.#attempts.size === 0) this.#stalls.stop();
    const adjusted = adjustResult?.(result) ?? result;
    const encoded = adjusted.kind === 'failed' ? adjusted : encodeValue(adjusted.result, { bytesMax, what: 'result' });
    if (encoded.kind === 'failed') {
      attempt.reportFailure(encoded);
      return this.#host.finished(spec, { startedAt, ...encoded });
    }
    this.#host.finished(spec, { kind: 'succeeded', result: this.#toCopy(encoded.json), startedAt });
  }

  /** The application may mutate its result before that is written. */
  #toCopy(json: string | undefined): unknown {
    if (json === undefined) return undefined;
    const isKept = json.length > RECORD_BYTES_MAX && this.#options.keepsLargeJson === true;
    return isKept ? new SerializedValue(json) : JSON.parse(json);
  }

  #onStall(ms: number): void {
    const advice = 'run CPU-bound handlers with "reeve worker --handlers"';
    this.#options.logger.warn(
      { event: 'handlers_held_up', ms, handlers: handlerNames(this.#attempts.values()), advice },
      "the event loop was blocked, which paused all handlers and the worker's heartbeat",
    );
  }
}
