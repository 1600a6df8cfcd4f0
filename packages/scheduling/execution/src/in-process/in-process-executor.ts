import { AsyncLocalStorage } from 'node:async_hooks';
import { type AttemptResult, serializeValue, toFailure } from '@reeve/attempts/attempt/attempt-result';
import { type AttemptSpec, toRunMessage } from '@reeve/attempts/attempt/attempt-spec';
import type { AbortReason } from '@reeve/attempts/attempt/messages';
import { serveRequest } from '@reeve/attempts/attempt/serve-request';
import { trackCurrentAttempt } from '@reeve/attempts/handler/current-attempt';
import { type AbandonedStep, handlerNames, RunningAttempt } from '@reeve/attempts/handler/running-attempt';
import { StallWatch } from '@reeve/attempts/handler/stall-watch';
import { writeToWorkerLog } from '@reeve/attempts/handler/task-logger';
import { deferred, type Logger } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import { type HostedHandler, runHandler } from '@reeve/durable/hosts/run-handler';
import { collectRunOptions } from '@reeve/durable/hosts/run-options';
import { RECORD_BYTES_MAX, SerializedValue, type TaskError } from '@reeve/tasks';
import type { Executor, ExecutorHost } from '../pool/executor.ts';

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

type Host = Pick<
  ExecutorHost,
  'requests' | 'handlers' | 'finished' | 'waitChanged' | 'slotsChanged' | 'handlersLoaded'
>;

/** The functions of an attempt that have ignored their abort signal, and are still running. */
interface AbandonedCode {
  running: number;
  /** The result of the attempt, while it is held back. */
  result?: AttemptResult;
}

const HOLDS_LIMITS =
  'Warning: The handler ignores its abort signal. The task keeps its concurrency limits and resources until that code returns.';

// Shared by all workers in the process, because the SDK has a single notion of the current task.
const currentAttempt = new AsyncLocalStorage<RunningAttempt>();
trackCurrentAttempt(currentAttempt);

/** Whether the calling attempt has been aborted. Cheaper than reading its signal, which is created on first use. */
export function isCallerAborted(): boolean {
  return currentAttempt.getStore()?.isAborted === true;
}

/**
 * Runs handlers concurrently in the application's process. Code cannot be killed here, so code that ignores its abort signal
 * keeps its slot until it returns. If the attempt holds limits of the cluster, its result is held back until then, because
 * that would free them (ADR 98).
 */
export class InProcessExecutor implements Executor {
  readonly #options: InProcessOptions;
  readonly #host: Host;
  readonly #attempts = new Map<AttemptSpec, RunningAttempt>();
  readonly #abandoned = new Map<AttemptSpec, AbandonedCode>();
  /** The attempts that the worker has to give up, whatever they hold. */
  readonly #leaving = new WeakSet<AttemptSpec>();
  #slotsAbandoned = 0;
  readonly #stalls = new StallWatch((ms) => this.#onStall(ms));

  constructor(options: InProcessOptions, host: Host) {
    this.#options = options;
    this.#host = host;
    host.handlersLoaded([...options.handlers.keys()], collectRunOptions(options.handlers));
  }

  get slotsUsed(): number {
    return this.#attempts.size + this.#slotsAbandoned;
  }

  get slotsAbandoned(): number {
    return this.#slotsAbandoned;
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
      onAbandon: (step) => this.#abandonStep(spec, attempt, step),
    });
    let graceTimer: NodeJS.Timeout | undefined;
    attempt.onAbort = (error) => {
      graceTimer = setTimeout(() => this.#abandon(spec, attempt, error), this.#options.graceMs);
    };
    this.#attempts.set(spec, attempt);
    attempt.onWait = (state) => this.#host.waitChanged(spec, state);
    if (this.#options.detectsStalls !== false) this.#stalls.start();
    currentAttempt.run(attempt, runHandler, attempt, this.#options.handlers);
    void Promise.resolve(attempt.result()).then((result) => {
      clearTimeout(graceTimer);
      const code = this.#abandoned.size === 0 ? undefined : this.#abandoned.get(spec);
      if (code !== undefined && spec.holdsLimits && !this.#leaving.has(spec)) code.result = result;
      else this.#finish(spec, attempt, result);
    });
    return true;
  }

  abort(spec: AttemptSpec, reason: AbortReason): void {
    const attempt = this.#attempts.get(spec);
    attempt?.stop(reason);
    if (attempt === undefined || (reason !== 'draining' && reason !== 'session_lost')) return;
    this.#leaving.add(spec);
    const result = this.#abandoned.get(spec)?.result;
    if (result !== undefined) this.#finish(spec, attempt, result);
  }

  resume(spec: AttemptSpec): void {
    this.#attempts.get(spec)?.resume();
  }

  /** The attempt whose code is calling. */
  findCaller(): RunningAttempt | undefined {
    return currentAttempt.getStore();
  }

  handOver(): void {
    for (const attempt of this.#attempts.values()) attempt.handOver();
  }

  #abandon(spec: AttemptSpec, attempt: RunningAttempt, error: TaskError): void {
    this.#logAbandoned(spec, attempt);
    // The function of a durable handler may never settle, because the calls of an ended pass do not.
    if (!attempt.hasReturned && !this.#host.handlers.isDurable(spec)) {
      const returned = deferred();
      attempt.onReturn = returned.resolve;
      this.#holdUntil(spec, returned.promise);
    }
    attempt.end(toFailure(error));
  }

  #abandonStep(spec: AttemptSpec, attempt: RunningAttempt, step: AbandonedStep | undefined): void {
    this.#logAbandoned(spec, attempt, step?.name);
    if (step !== undefined) this.#holdUntil(spec, step.settled);
  }

  #holdUntil(spec: AttemptSpec, settled: Promise<void>): void {
    const code = this.#abandoned.get(spec) ?? { running: 0 };
    if (code.running === 0 && !this.#attempts.has(spec)) this.#countAbandoned(spec, 1);
    code.running += 1;
    this.#abandoned.set(spec, code);
    void settled.then(() => {
      code.running -= 1;
      if (code.running > 0) return;
      this.#abandoned.delete(spec);
      const attempt = this.#attempts.get(spec);
      if (attempt === undefined) this.#countAbandoned(spec, -1);
      else if (code.result !== undefined) this.#finish(spec, attempt, code.result);
    });
  }

  #countAbandoned(spec: AttemptSpec, change: 1 | -1): void {
    this.#slotsAbandoned += change;
    this.#host.handlers.count(spec, change);
    this.#host.slotsChanged();
  }

  #logAbandoned(spec: AttemptSpec, attempt: RunningAttempt, step?: string): void {
    if (spec.holdsLimits) attempt.log(HOLDS_LIMITS);
    this.#options.logger.warn(
      { event: 'handler_not_stopped', taskId: attempt.taskId, handlers: handlerNames([attempt]), step },
      'a handler ignored its abort signal and was abandoned; its code may still be running',
    );
  }

  #finish(spec: AttemptSpec, attempt: RunningAttempt, result: AttemptResult): void {
    const { startedAt } = attempt;
    const { adjustResult, resultBytesMax: bytesMax } = this.#options;
    this.#attempts.delete(spec);
    if (this.#abandoned.size > 0 && this.#abandoned.has(spec)) this.#countAbandoned(spec, 1);
    if (this.#attempts.size === 0) this.#stalls.stop();
    const adjusted = adjustResult?.(result) ?? result;
    const encoded =
      adjusted.kind === 'failed'
        ? adjusted
        : serializeValue(adjusted.result, { bytesMax, what: 'result', codec: attempt.codec });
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
