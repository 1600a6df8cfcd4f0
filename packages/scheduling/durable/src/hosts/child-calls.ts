import { awaitCancellationNotice } from '@reeve/attempts/handler/cancellation-notice';
import { takeTaskEmit } from '@reeve/attempts/handler/task-emit';
import { STORED_FORMS } from '@reeve/base/values';
import type { ChildAnswer, ChildPlacement, ChildRequest } from '@reeve/sdk-core/in-handler';
import { encodePayload, ReeveError, unwrapResult } from '@reeve/sdk-core/in-handler';
import { estimateJsonSize, parseTraceHeaders, type TaskStatus } from '@reeve/tasks';
import { toCallError } from './call-errors.ts';
import type {
  Call,
  CallAnswer,
  EmitCall,
  ExchangeAnswer,
  ExchangeHost,
  ExchangeReport,
  SubmitCall,
} from './exchange.ts';

export interface ChildCallsOptions {
  readonly ask: (request: ChildRequest) => Promise<ChildAnswer>;
  /**
   * Turns a child into a token that any console accepts, so that the worker can refer to its own children and no other
   * task.
   */
  readonly seal: (child: ChildPlacement) => string;
  readonly unseal: (text: string) => ChildPlacement | undefined;
  /** Called with the change of `bytes`. */
  readonly onBytes: (bytes: number) => void;
  readonly onChange: () => void;
  readonly limits?: typeof CHILD_CALL_LIMITS;
}

/** Totals per attempt. A single call or answer may exceed them. */
const CHILD_CALL_LIMITS = { callBytesMax: 64 * 1024 * 1024, answerBytesMax: 16 * 1024 * 1024 };

interface OpenCall {
  readonly id: number;
  callBytes: number;
  /** Of its answer, or reserved for the answer that is being read again. */
  answerBytes: number;
  answer?: CallAnswer;
  isServing: boolean;
}

/** Serves the calls of a plain handler on an HTTP worker. They are independent, and each may be repeated. */
export class ChildCalls implements ExchangeHost {
  readonly #options: ChildCallsOptions;
  readonly #limits: typeof CHILD_CALL_LIMITS;
  readonly #open = new Map<number, OpenCall>();
  /** The calls whose answers have found no room, with the size of each. They are served again. */
  readonly #postponed = new Map<OpenCall, { readonly call: Call; readonly answerBytes: number }>();
  #callBytes = 0;
  #answerBytes = 0;
  readonly #closed = new AbortController();

  constructor(options: ChildCallsOptions) {
    this.#options = options;
    this.#limits = options.limits ?? CHILD_CALL_LIMITS;
  }

  get bytes(): number {
    return this.#callBytes + this.#answerBytes;
  }

  receive({ calls, waiting }: ExchangeReport): boolean {
    const wanted = new Set(waiting);
    for (const [id, open] of this.#open) if (!wanted.has(id)) this.#forget(open);
    const added = calls.filter(({ id }) => wanted.has(id) && !this.#open.has(id));
    for (const call of added) this.#add(call);
    for (const [open, { call, answerBytes }] of this.#postponed) {
      if (!this.#hasRoom(answerBytes)) break;
      this.#postponed.delete(open);
      this.#count(open, { answerBytes });
      void this.#serve(open, call);
    }
    return added.length < calls.length;
  }

  answer({ waiting }: ExchangeReport, room: number): ExchangeAnswer | undefined {
    const answers: CallAnswer[] = [];
    let left = room;
    for (const id of waiting) {
      const open = this.#open.get(id);
      if (open === undefined) return { resend: true };
      if (open.answer === undefined || left <= 0) continue;
      answers.push(open.answer);
      left -= estimateJsonSize(open.answer, room);
    }
    return answers.length === 0 ? undefined : { answers };
  }

  close(): void {
    this.#closed.abort();
    this.#open.clear();
    this.#postponed.clear();
  }

  #add(call: Call): void {
    const { id } = call;
    const { callBytesMax } = this.#limits;
    const callBytes = estimateJsonSize(call);
    const open = { id, callBytes: 0, answerBytes: 0, isServing: false };
    if (this.#callBytes > 0 && this.#callBytes + callBytes > callBytesMax) {
      const error = toCallError(refuse(`The open calls exceed ${callBytesMax} bytes. Wait for some answers first.`));
      this.#open.set(id, { ...open, answer: { id, error } });
      return;
    }
    this.#open.set(id, open);
    this.#count(open, { callBytes });
    void this.#serve(open, call);
  }

  /**
   * Drops a call that the worker no longer waits for. If it is still being served, its bytes count until it finishes.
   */
  #forget(open: OpenCall): void {
    this.#open.delete(open.id);
    this.#postponed.delete(open);
    this.#count(open, { answerBytes: 0, ...(!open.isServing && { callBytes: 0 }) });
  }

  #hasRoom(answerBytes: number): boolean {
    return this.#answerBytes === 0 || this.#answerBytes + answerBytes <= this.#limits.answerBytesMax;
  }

  #count(open: OpenCall, { callBytes = open.callBytes, answerBytes = open.answerBytes }): void {
    const before = this.bytes;
    this.#callBytes += callBytes - open.callBytes;
    this.#answerBytes += answerBytes - open.answerBytes;
    Object.assign(open, { callBytes, answerBytes });
    this.#options.onBytes(this.bytes - before);
  }

  async #serve(open: OpenCall, call: Call): Promise<void> {
    const { id } = call;
    open.isServing = true;
    const answer = await this.#do(call).then(
      (value) => ({ id, value }),
      (error: unknown) => ({ id, error: toCallError(error) }),
    );
    open.isServing = false;
    if (this.#closed.signal.aborted) return;
    if (this.#open.get(id) !== open) return this.#count(open, { callBytes: 0 });
    const answerBytes = estimateJsonSize(answer);
    const mayBeLarge = call.do === 'result' || call.do === 'finished';
    if (mayBeLarge && open.answerBytes === 0 && !this.#hasRoom(answerBytes))
      return void this.#postponed.set(open, { call, answerBytes });
    open.answer = answer;
    this.#count(open, { answerBytes });
    this.#options.onChange();
  }

  async #do(call: Call): Promise<unknown> {
    if (call.do === 'submit') return this.#submit(call);
    if (call.do === 'emit') return this.#emit(call);
    if (!('child' in call)) throw refuse(`The call "${call.do}" requires a durable handler.`);
    const child = this.#options.unseal(call.child);
    if (child === undefined) throw refuse('The task is not a child that this attempt has submitted.');
    const { taskId } = child;
    if (call.do === 'cancel') return this.#ask({ ...call.options, do: 'cancel', taskId });
    const how = child.how === 'joined' ? 'joined' : 'submitted';
    const status = (await this.#ask({ do: 'finished', taskId, how })) as TaskStatus;
    await awaitCancellationNotice(status, this.#closed.signal);
    return call.do === 'result' ? unwrapResult(taskId, status) : status;
  }

  async #submit({ task, childKey, nth, trace: headers }: SubmitCall): Promise<unknown> {
    const trace = parseTraceHeaders(headers?.traceparent, headers?.tracestate);
    const byPosition = nth === undefined ? undefined : { nth };
    const mark = childKey === undefined ? byPosition : { key: childKey };
    if (mark === undefined && task.id === undefined) throw refuse('A child requires "childKey", "nth" or an id.');
    const identity = task.id === undefined ? { mark } : { childKey };
    const request = {
      do: 'submit',
      task: { ...task, payload: encodePayload(STORED_FORMS, task) },
      trace,
      ...identity,
    } as unknown as ChildRequest;
    const { taskId, how } = (await this.#ask(request)) as ChildPlacement;
    return { child: this.#options.seal({ taskId, how }), taskId, joined: how === 'joined' };
  }

  async #emit({ emit: { event, payload, ...options }, key, trace: headers }: EmitCall): Promise<unknown> {
    const { name: mark, request } = takeTaskEmit(STORED_FORMS, [event, payload, { ...options, key }]);
    const trace = parseTraceHeaders(headers?.traceparent, headers?.tracestate);
    return this.#ask({ do: 'emit', request: await request, mark, trace });
  }

  async #ask(request: ChildRequest): Promise<unknown> {
    const answer = await this.#options.ask(request);
    if (answer.kind === 'done') return answer.value;
    throw new ReeveError(answer.facts, answer.message);
  }
}

function refuse(message: string): ReeveError {
  return new ReeveError({ code: 'invalid_argument' }, message);
}
