import { setImmediate } from 'node:timers/promises';
import { onAbort } from '@reeve/base/signals';
import type { ValueCodec } from '@reeve/base/values';
import type { Emitted } from '@reeve/sdk-core/handlers';
import {
  type ChildAnswer,
  type ChildMark,
  type ChildOptions,
  type ChildPlacement,
  type ChildRequest,
  checkedName,
  type EmitRequest,
  encodePayload,
  invalid,
  mergeDefaults,
  ReeveError,
  requireName,
  type SubmitChild,
  type TaskHandle,
} from '@reeve/sdk-core/in-handler';
import { emitTraced, submitTraced, tracing } from '@reeve/sdk-core/submit/tracing';
import type { TaskStatus } from '@reeve/tasks';
import { VALUE_BYTES_MAX } from '@reeve/tasks/task';
import { serializeValue } from '../attempt/attempt-result.ts';
import { claimRejections } from '../attempt/unhandled-rejections.ts';
import { type CallLimits, withCallLimits } from './call-limits.ts';
import { awaitCancellationNotice } from './cancellation-notice.ts';
import { type ChildCalls, ChildTask } from './child-task.ts';
import { type EmitArguments, takeTaskEmit } from './task-emit.ts';

export interface SubmittingAttempt {
  readonly signal: AbortSignal;
  readonly ended: boolean;
  readonly codec: ValueCodec;
  warnOfUnawaitedSubmit(error: unknown): void;
}

export type SubmittedHandler = Parameters<typeof checkedName>[0] | string;

export interface Submission {
  readonly handler: SubmittedHandler;
  readonly payload: unknown;
  readonly options: ChildOptions;
  /** Whether the parent's cancellation cancels the child. */
  readonly attached?: boolean;
}

type SubmitRequest = Extract<ChildRequest, { readonly do: 'submit' }>;

type Ask = (call: number, request: ChildRequest) => void;

interface PendingCall {
  readonly resolve: (value: unknown) => void;
  readonly reject: (error: ReeveError) => void;
  /** Whether it is rejected when the attempt is aborted. */
  readonly isAbortable: boolean;
  readonly isSubmit: boolean;
}

/** The end of an attempt whose handler has returned or thrown while submits were in flight. */
interface Closing {
  readonly onSubmitted: () => void;
}

/** Taken before a test can install fake timers. */
const nextTurn = setImmediate;

/** Implements `context.submit` by sending requests to the worker. */
export class ChildSubmitter implements ChildCalls {
  readonly codec: ValueCodec;
  readonly #attempt: SubmittingAttempt;
  readonly #ask: Ask;
  /** Calls that await a reply. After the handler has ended, they never settle for it. */
  readonly #pending = new Map<number, PendingCall>();
  #calls = 0;
  #children = 0;
  #submitsInFlight = 0;
  #closing: Closing | undefined;
  #emitNames: Set<string> | undefined;

  constructor(attempt: SubmittingAttempt, ask: Ask) {
    this.#attempt = attempt;
    this.codec = attempt.codec;
    this.#ask = ask;
    onAbort(attempt.signal, () => this.#abortPending());
  }

  /** An arrow function, because handlers destructure their context. */
  readonly submit: SubmitChild = (handler: SubmittedHandler, payload?: unknown, options: ChildOptions = {}) =>
    this.#track(
      () => this.#placePlain({ handler, payload, options }),
      (placement): TaskHandle<never> => new ChildTask(placement, this.#plainCalls, this.codec),
    );

  /** `context.emit` of a plain handler. */
  emit(args: EmitArguments): Promise<Emitted> {
    const send = async () => {
      const { name, request } = takeTaskEmit(this.codec, args);
      this.#emitNames ??= new Set();
      const names = this.#emitNames;
      if (names.has(name))
        throw invalid(`The task has made the call "${name}" already.`, 'Give each emit of an event its own `key`.');
      names.add(name);
      return this.sendEmit(request, name).catch((error: unknown) => {
        names.delete(name);
        throw error;
      });
    };
    return this.#track(send, (emitted) => emitted);
  }

  async sendEmit(taken: Promise<EmitRequest>, mark: string): Promise<Emitted> {
    const request = copyAsJson(await taken) as EmitRequest;
    return emitTraced((trace) => this.callUntilAborted({ do: 'emit', request, mark, trace }) as Promise<Emitted>);
  }

  /** Lets a write finish even if the handler does not await it. */
  #track<Answer, Result>(write: () => Promise<Answer>, toResult: (answer: Answer) => Result): Promise<Result> {
    return new Promise((resolve, reject) => {
      if (this.#closing !== undefined) throw parentStoppedError();
      this.#submitsInFlight += 1;
      write().then(
        (answer) => {
          if (this.#closing === undefined) resolve(toResult(answer));
          this.#endSubmit();
        },
        (error: unknown) => {
          // By the next turn, a handler that does not await the call has either returned or waits for something else.
          if (this.#attempt.signal.aborted) this.#failSubmit(error, reject);
          else void nextTurn().then(() => this.#failSubmit(error, reject));
        },
      );
    });
  }

  /** Not async, because each promise is costly in a handler's context. */
  #placePlain(submission: Submission): Promise<ChildPlacement> {
    try {
      // The copy of the options through JSON would drop the function.
      if ((submission.options as { readonly undo?: unknown }).undo !== undefined)
        throw invalid('The option "undo" requires a durable parent. Declare the handler with durableHandler().');
      return this.place(submission);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /** A failure that the handler does not observe is a warning, and never an unhandled rejection. */
  #failSubmit(error: unknown, reject: (error: unknown) => void): void {
    const warn = () => this.#attempt.warnOfUnawaitedSubmit(error);
    if (this.#closing === undefined) {
      claimRejections(error, warn);
      reject(error);
    } else warn();
    this.#endSubmit();
  }

  /** Whether a submit of a plain handler is in flight. */
  get isSubmitting(): boolean {
    return this.#submitsInFlight > 0;
  }

  /**
   * Lets the submits in flight finish after the handler has ended. None of the handler's open calls settles, because it
   * may not handle a rejection.
   */
  close(closing: Closing): void {
    this.#closing ??= closing;
    for (const [call, { isSubmit }] of this.#pending) if (!isSubmit) this.#pending.delete(call);
  }

  #endSubmit(): void {
    this.#submitsInFlight -= 1;
    if (this.#submitsInFlight === 0) this.#closing?.onSubmitted();
  }

  /** For the children of a plain handler, whose only abortable call is the wait for a status. */
  readonly #plainCalls: ChildCalls = {
    call: (request, limits) => this.call(request, limits),
    callUntilAborted: (request) => this.callUntilAborted(request).then(this.#deliverStatus),
  };

  /** Not async, because each promise is costly in a handler's context, and a parent may await thousands of children. */
  readonly #deliverStatus = (status: unknown): unknown => {
    const { signal } = this.#attempt;
    const deliver = () => {
      if (signal.aborted) throw parentStoppedError();
      return status;
    };
    return awaitCancellationNotice(status as TaskStatus, signal)?.then(deliver) ?? deliver();
  };

  /** @throws ReeveError `invalid_task`, synchronously or as a rejection */
  place({ handler, payload = null, options, attached }: Submission): Promise<ChildPlacement> {
    const { signal, childKey, ...given } = options;
    // Numbered before the first await, so that children are numbered in call order.
    const mark = given.id === undefined ? this.#nextMark(childKey) : undefined;
    const name = typeof handler === 'string' ? handler : requireName(handler);
    const merged = typeof handler === 'string' ? given : mergeDefaults(handler, given);
    const copied = Object.keys(merged).length === 0 ? {} : (copyAsJson(stringifyNonFinite(merged)) as object);
    const task = Object.assign(copied, {
      handler: name,
      payload: copyAsJson(encodePayload(this.codec, { handler: name, payload })),
    });
    const send = () =>
      this.#sendSubmit({ do: 'submit', task, mark, attached, ...(mark === undefined && { childKey }) }, signal);
    return typeof handler === 'string' ? send() : checkedName(handler, payload).then(send);
  }

  call(request: ChildRequest, limits?: CallLimits): Promise<unknown> {
    return withCallLimits(() => this.#send(request, { isAbortable: false }), limits);
  }

  callUntilAborted(request: ChildRequest): Promise<unknown> {
    return this.#send(request, { isAbortable: true });
  }

  #sendSubmit(request: SubmitRequest, signal: AbortSignal | undefined): Promise<ChildPlacement> {
    const send = (sent: SubmitRequest) =>
      withCallLimits(() => this.callUntilAborted(sent), { signal }) as Promise<ChildPlacement>;
    if (tracing() === undefined) return send(request);
    const traced = submitTraced({ queues: [request.task.queue] }, async (trace) => [await send({ ...request, trace })]);
    return traced.then(([placement]) => placement as ChildPlacement);
  }

  #send(request: ChildRequest, { isAbortable }: Pick<PendingCall, 'isAbortable'>): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const isSubmit = request.do === 'submit' || request.do === 'emit';
      const isClosed = this.#attempt.ended || (this.#closing !== undefined && !isSubmit);
      if (isClosed || (isAbortable && this.#attempt.signal.aborted)) throw parentStoppedError();
      this.#calls += 1;
      this.#pending.set(this.#calls, { resolve, reject, isAbortable, isSubmit });
      this.#ask(this.#calls, request);
    });
  }

  #abortPending(): void {
    for (const [call, { reject, isAbortable }] of this.#pending) {
      if (!isAbortable) continue;
      this.#pending.delete(call);
      reject(parentStoppedError());
    }
  }

  onReply(call: number, answer: ChildAnswer): void {
    const pending = this.#pending.get(call);
    this.#pending.delete(call);
    if (answer.kind === 'done') pending?.resolve(answer.value);
    else pending?.reject(new ReeveError(answer.facts, answer.message));
  }

  #nextMark(key: string | undefined): ChildMark {
    if (key !== undefined) return { key };
    this.#children += 1;
    return { nth: this.#children };
  }
}

function parentStoppedError(): ReeveError {
  return new ReeveError({ code: 'aborted' }, 'The parent attempt has finished or was aborted');
}

/** Turns NaN and Infinity into strings. JSON would make them null, and the validation error could not name them. */
function stringifyNonFinite(options: object): object {
  const isNonFinite = (value: unknown) => typeof value === 'number' && !Number.isFinite(value);
  return Object.fromEntries(
    Object.entries(options).map(([name, value]) => [name, isNonFinite(value) ? `${value}` : value]),
  );
}

/** Copies a value through JSON, because the handler may mutate it. @throws ReeveError `invalid_task` */
function copyAsJson(value: unknown): unknown {
  const encoded = serializeValue(value, { bytesMax: VALUE_BYTES_MAX, what: 'payload' });
  if (encoded.kind === 'failed') throw invalid(encoded.error.message);
  return JSON.parse(encoded.json ?? 'null') as unknown;
}
