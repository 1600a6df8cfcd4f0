import { format } from 'node:util';
import { type Deferred, deferred, messageOf } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import { APPLICATION_VALUES, type ValueCodec } from '@reeve/base/values';
import type { FailedAttempt, TaskLogger } from '@reeve/sdk-core/handlers';
import type { EndWait } from '@reeve/sdk-core/handlers/current-task';
import { quoteValue, warnOnce } from '@reeve/sdk-core/in-handler';
import type { ReplayPosition, TaskError, TaskId } from '@reeve/tasks';
import { isCrashOrHang } from '@reeve/tasks/bundles';
import { DEFERRALS_MAX } from '@reeve/tasks/retry';
import { AttemptOutput } from '../attempt/attempt-output.ts';
import {
  type AttemptResult,
  abortError,
  asksForDelay,
  type Failure,
  timeoutError,
  toAbortReason,
  toDeferral,
  toFailure,
  toHandlerFailure,
  toSuspension,
} from '../attempt/attempt-result.ts';
import { LazyAbort, type LazySignal } from '../attempt/lazy-abort.ts';
import type { AbortReason, HandlerMessage, HandlerReply, RunMessage } from '../attempt/messages.ts';
import { DurableChannel } from '../journal/durable-channel.ts';
import type { Journal } from '../journal/journal.ts';
import { AttemptStreams, type DurableScope } from '../streams/attempt-streams.ts';
import { AttemptContext } from './attempt-context.ts';
import { ChildSubmitter } from './child-submitter.ts';
import { AttemptError, toFailedAttempt } from './failed-attempt.ts';
import { PROGRESS_ADVICE, ProgressReporter } from './progress-reporter.ts';
import { StateSaver } from './state-saver.ts';
import { createTaskLogger, type LogRecord } from './task-logger.ts';

/** A durable handler has at least this long to record the steps that the timeout has cut off. */
const RECORD_MS_MIN = 2_000;

/** `blocked`: the attempt waits for another task, and lends its slot. `resuming`: it needs a slot again. */
export type WaitState = 'blocked' | 'resuming';

/** The executor of an attempt, as the attempt sees it. */
export interface AttemptHost {
  /** How long code may ignore its abort signal. */
  readonly graceMs: number;
  /** Whether the attempt has a process to itself, which it cannot lend to others while it is idle. */
  readonly isIsolated: boolean;
  /** Default: the handler is application code in this process. */
  readonly codec?: ValueCodec;
  readonly send: (message: HandlerMessage) => void;
  writeWorkerLog(record: LogRecord): void;
  /** Called when a durable handler, or this step of it, has ignored its abort signal and is left running. */
  onAbandon(step?: AbandonedStep): void;
  /** Lets an executor that can kill the process do so if a step blocks the event loop. */
  onStepLimits?(limits: StepLimits): void;
  /** Tells such an executor that the event loop of a cancelled attempt is running. */
  readonly onHeartbeat?: () => void;
}

export interface AbandonedStep {
  readonly name: string;
  /** Resolves when its function has returned or thrown. */
  readonly settled: Promise<void>;
}

/** What applies to the running steps of a durable handler. */
export interface StepLimits {
  /** The time until the first of them times out. */
  readonly timeoutInMs?: number | undefined;
  /** Whether a cancellation has to wait for them, or is already delivered. */
  readonly isExempt: boolean;
}

/** The running pass of a durable handler, which ends the attempt in its own way. */
export interface DurablePass {
  readonly handlerSignal: LazySignal;
  /** Returns false if the attempt has to fail with the timeout. */
  timeOut(error: TaskError): boolean;
  /** Returns the error with which it then fails. */
  explainTimeout(error: TaskError): TaskError;
  handOver(): void;
  /** Copies output to the step that is writing it. Replays repeat all other output, so for that it returns a position. */
  placeOutput(text: string): ReplayPosition | undefined;
}

/** A started attempt of a handler. Its helpers are created on first use, because most handlers need none of them. */
export class RunningAttempt {
  readonly message: RunMessage;
  readonly host: AttemptHost;
  readonly startedAt = Date.now();
  readonly taskId: TaskId;
  readonly context: AttemptContext;
  /** Converts every value that passes between the handler and its worker. */
  readonly codec: ValueCodec;
  /** Called when the attempt is aborted or times out. */
  onAbort: ((error: TaskError) => void) | undefined;
  /** Called with the result before the worker receives it. */
  onEnd: ((result: AttemptResult) => void) | undefined;
  /** Called when the attempt starts or stops waiting for other tasks. The executor answers `resuming` with `resume()`. */
  onWait: ((state: WaitState) => void) | undefined;
  /** Called when the handler has returned or thrown, even if the attempt has ended without it. */
  onReturn: (() => void) | undefined;
  hasReturned = false;
  /** Whether it calls a batch handler. */
  isBatch = false;
  /** Whether `isUnreachable` works. It costs a weak reference for each attempt. */
  tracksReachability = false;
  /** The `onError` hook. Cleared when it has been called. */
  onFailure: ((error: unknown, attempt: FailedAttempt) => void) | undefined;
  /** Set before any code of a durable handler runs. */
  durableScope: DurableScope | undefined;
  /** Follows the message of a thrown error in the task's record. Middleware and `onError` get that error unchanged. */
  failureNote = '';
  /** Undefined until `openStreams` is called. */
  streams: AttemptStreams | undefined;
  readonly #send: (message: HandlerMessage) => void;
  #pass: DurablePass | undefined;
  #passSignal: LazySignal | undefined;
  #isDraining = false;
  #logger: TaskLogger | undefined;
  #thrown: { readonly value: unknown } | undefined;
  readonly #startedMs = performance.now();
  #timeoutTimer: NodeJS.Timeout | undefined;
  readonly #controller = new LazyAbort();
  #saver: StateSaver | undefined;
  #children: ChildSubmitter | undefined;
  #journal: DurableChannel | undefined;
  #progress: ProgressReporter | undefined;
  #output: AttemptOutput | undefined;
  #abortError: TaskError | undefined;
  #resolve: ((result: AttemptResult) => void) | undefined;
  #result: AttemptResult | undefined;
  #continuation: WeakRef<object> | undefined;
  #waits = 0;
  #isBlocked = false;
  #resuming: Deferred<void> | undefined;

  constructor(message: RunMessage, host: AttemptHost) {
    this.message = message;
    this.taskId = message.taskId;
    this.host = host;
    this.codec = host.codec ?? APPLICATION_VALUES;
    this.#send = host.send;
    this.context = new AttemptContext(this);
  }

  get handler(): string {
    const { work } = this.message;
    return work.kind === 'handler' ? work.handler : '';
  }

  /** The stored form. */
  get payload(): unknown {
    const { work } = this.message;
    return work.kind === 'handler' ? work.payload : undefined;
  }

  get logger(): TaskLogger {
    const { taskId, handler } = this;
    const { queue, attempt } = this.message;
    this.#logger ??= createTaskLogger((record) => this.#writeLog(record), { taskId, handler, queue, attempt });
    return this.#logger;
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  /** `context.signal`. That of a durable handler belongs to its latest pass. */
  get handlerSignal(): AbortSignal {
    return (this.#passSignal ?? this).signal;
  }

  save(state: unknown): Promise<void> {
    return this.isAborted ? this.#stateSaver.refuse() : this.#stateSaver.save(state);
  }

  progress(fraction: number, note?: string): void {
    if (this.ended) return;
    this.#progress ??= new ProgressReporter(this.message.n, this.#send, (problem) => {
      this.log(`Warning: ${problem}`);
      warnOnce(
        `The handler ${quoteValue(this.handler)} reports invalid progress. ${PROGRESS_ADVICE}`,
        'REEVE_PROGRESS_INVALID',
      );
    });
    this.#progress.report(fraction, note);
  }

  log(...values: readonly unknown[]): void {
    if (!this.ended) this.output.write('log', `${format(...values)}\n`);
  }

  openStreams(): AttemptStreams {
    if (this.streams !== undefined) return this.streams;
    this.streams = new AttemptStreams(this.message.n, this.#send, { durable: this.durableScope, codec: this.codec });
    if (this.ended) this.streams.close();
    else this.streams.begin();
    return this.streams;
  }

  get children(): ChildSubmitter {
    this.#children ??= new ChildSubmitter(this, (call, request) =>
      this.#send({ kind: 'ask', n: this.message.n, call, request }),
    );
    return this.#children;
  }

  get journal(): Journal {
    this.#journal ??= new DurableChannel({
      send: (call, request) => this.#send({ kind: 'journal', n: this.message.n, call, request }),
      onSuspend: (conditions) => this.end(toSuspension(conditions)),
    });
    return this.#journal.journal;
  }

  get output(): AttemptOutput {
    this.#output ??= new AttemptOutput(this.message.n, this.#send, (text) => this.#pass?.placeOutput(text));
    return this.#output;
  }

  get #stateSaver(): StateSaver {
    this.#saver ??= new StateSaver(this.message.n, this.#send, this.codec);
    return this.#saver;
  }

  get ended(): boolean {
    return this.#result !== undefined;
  }

  get isAborted(): boolean {
    return this.#abortError !== undefined;
  }

  get ranMs(): number {
    return Math.round((performance.now() - this.#startedMs) * 1000) / 1000;
  }

  /** Enforces the timeout of handlers in all executors. Killing a handler that ignores it is up to the executor. */
  startTimeout(remainingMs = this.message.timeoutMs): void {
    const { timeoutMs } = this.message;
    if (timeoutMs > 0 && !this.ended)
      this.#timeoutTimer = setTimeout(() => this.#timeOut(timeoutError(timeoutMs)), remainingMs);
  }

  stopTimeout(): void {
    clearTimeout(this.#timeoutTimer);
  }

  /** Sets the pass that is running, if any. */
  setPass(pass: DurablePass | undefined): void {
    this.#pass = pass;
    this.#passSignal = pass?.handlerSignal ?? this.#passSignal;
    if (this.#isDraining) pass?.handOver();
  }

  /** Asks a durable handler to continue on another worker after its running steps. Other handlers run to their end. */
  handOver(): void {
    this.#isDraining = true;
    this.#pass?.handOver();
  }

  /** Counts a wait for another task, until the returned function is called. */
  beginWait(): EndWait {
    this.#waits += 1;
    this.#lendSlot();
    return () => {
      this.#waits -= 1;
      if (this.#waits === 0 && this.#isBlocked && this.#resuming === undefined) {
        this.#resuming = deferred();
        this.onWait?.('resuming');
      }
      return this.resuming;
    };
  }

  /** Set while the attempt waits for a slot. An aborted attempt does not, because it has only its grace period to stop. */
  get resuming(): Promise<void> | undefined {
    return this.isAborted || this.ended ? undefined : this.#resuming?.promise;
  }

  /** Continues the attempt, which has a slot again. */
  resume(): void {
    this.#resuming?.resolve();
    this.#resuming = undefined;
    this.#isBlocked = false;
    this.#lendSlot();
  }

  #lendSlot(): void {
    if (this.#waits === 0 || this.#isBlocked || this.ended || this.onWait === undefined) return;
    this.#isBlocked = true;
    this.onWait('blocked');
  }

  /** Ends the attempt when the handler's promise settles. */
  endWith<T>(promise: PromiseLike<T>, toResult: (value: T) => AttemptResult): void {
    const continuation = (value: T) => this.complete(toResult(value));
    if (this.tracksReachability) this.#continuation = new WeakRef(continuation);
    promise.then(continuation, (thrown) => this.endWithThrown(thrown));
  }

  /** Fails the attempt with a value that the handler or its middleware threw. */
  endWithThrown(thrown: unknown): void {
    if (!this.ended) this.#thrown = { value: thrown };
    if (thrown instanceof AttemptError) return this.complete(thrown.failure);
    const failure = toHandlerFailure(thrown);
    const note = failure.retry === 'later' ? '' : this.failureNote;
    this.complete({ ...failure, error: { ...failure.error, message: failure.error.message + note } });
  }

  /** Ends the attempt with the handler's own result, once its children and its streams are stored. */
  complete(result: AttemptResult): void {
    this.hasReturned = true;
    this.onReturn?.();
    if (this.#children?.isSubmitting === true && !this.isAborted) return this.#completeAfterSubmits(result);
    if (this.streams === undefined || this.ended) return this.end(result);
    this.#continuation = undefined;
    this.streams.close();
    void this.streams.flush().then((failure) => {
      const isFinal = result.kind === 'failed' && (result.retry === 'never' || result.error.code === 'cancelled');
      this.end(isFinal ? result : (failure ?? result));
    });
  }

  /** A child that is written after its parent has finished would escape a cascade, or be lost with its worker. */
  #completeAfterSubmits(result: AttemptResult): void {
    this.#continuation = undefined;
    this.children.close({ onSubmitted: () => this.complete(result) });
  }

  warnOfUnawaitedSubmit(error: unknown): void {
    if (!this.isAborted) this.logger.warn(`A submit that the handler did not await has failed: ${messageOf(error)}`);
  }

  /** Calls `onError`, at most once for each task. The executor calls this with the failure that it reports to the worker. */
  reportFailure(failure: Failure): void {
    const { onFailure, message } = this;
    // The tasks of such a call are deferred.
    if (onFailure === undefined || (message.items !== undefined && isCrashOrHang(failure.error))) return;
    for (const attempt of (message.items ?? [message]).flatMap((one) => toFailedAttempt(one, failure) ?? [])) {
      this.onFailure = undefined;
      onFailure(this.#thrown === undefined ? new AttemptError(failure) : this.#thrown.value, attempt);
    }
  }

  /** True once garbage collection has shown that the handler's promise can never resolve. */
  get isUnreachable(): boolean {
    return this.#continuation !== undefined && this.#continuation.deref() === undefined;
  }

  receive(reply: HandlerReply): void {
    if (reply.kind === 'saved') this.#stateSaver.onReply(reply.answer);
    else if (reply.kind === 'flushed') this.streams?.onFlushed(reply.failure);
    else if (reply.kind === 'journal') this.#journal?.onReply(reply.call, reply.answer);
    else this.#children?.onReply(reply.call, reply.answer);
  }

  /** Aborts the attempt. Unless the session is lost, a checkpoint that was saved before is still written. */
  stop(reason: AbortReason): void {
    if (reason === 'session_lost') {
      this.#stateSaver.close();
      this.streams ??= new AttemptStreams(this.message.n, this.#send, { codec: this.codec });
      this.streams.abandon();
    }
    this.#abort(abortError(reason));
  }

  /** Sets the result, unless there is one. An aborted attempt fails, whatever the handler returns. */
  end(result: AttemptResult): void {
    if (this.ended) return;
    this.#result = this.#abortError === undefined ? result : this.#toAbortedResult(result, this.#abortError);
    clearTimeout(this.#timeoutTimer);
    this.#resuming?.resolve();
    this.#progress?.stop();
    this.#output?.flush();
    this.#saver?.close();
    this.streams?.close();
    this.#journal?.close();
    this.onEnd?.(this.#result);
    this.#resolve?.(this.#result);
  }

  /** Avoids a promise when the handler was synchronous. Call it once. */
  result(): AttemptResult | Promise<AttemptResult> {
    if (this.#result !== undefined) return this.#result;
    return new Promise((resolve) => {
      this.#resolve = resolve;
    });
  }

  /**
   * A task that a drain has aborted runs again at once, so a `RetryAfter` still defers it. A drain must not fail a task,
   * which rules out `useRetry` and the deferrals that `limitDeferral` refuses.
   */
  #toAbortedResult(result: AttemptResult, error: TaskError): Failure {
    const { retriesLeft, deferrals = 0 } = this.message;
    const mayDefer = error.code === 'worker_stopped' && retriesLeft !== undefined && deferrals < DEFERRALS_MAX;
    return mayDefer && result.kind === 'failed' && asksForDelay(result) ? toDeferral(result) : toFailure(error);
  }

  #timeOut(error: TaskError): void {
    const pass = this.#pass;
    if (this.isAborted || pass === undefined) return this.#abort(error);
    if (!pass.timeOut(error)) return this.#abort(pass.explainTimeout(error));
    this.#timeoutTimer = setTimeout(() => this.#abort(error), Math.max(this.host.graceMs, RECORD_MS_MIN));
  }

  #abort(error: TaskError): void {
    if (this.ended || this.#abortError !== undefined) return;
    this.#abortError = error;
    this.onAbort?.(error);
    this.#controller.abort(toAbortReason(error));
    this.#resuming?.resolve();
    // Reported at once, because a handler that ignores its timeout is killed together with its process.
    this.reportFailure(toFailure(error));
  }

  #writeLog(record: LogRecord): void {
    if (this.message.isEncrypted !== true) this.host.writeWorkerLog(record);
    const { level, fields, message } = record;
    if (this.ended || level === 'trace' || level === 'debug') return;
    this.output.write('log', `${JSON.stringify({ level, msg: message, ...fields })}\n`);
  }
}

/** The distinct names of the handlers that these attempts run. */
export function handlerNames(attempts: Iterable<RunningAttempt>): readonly string[] {
  return [...new Set([...attempts].map(({ handler }) => handler))];
}
