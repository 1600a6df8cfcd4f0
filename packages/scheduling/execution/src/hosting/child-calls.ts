import type { ChildAnswer, ChildPlacement, ChildRequest } from '@reeve/sdk/in-handler';
import { ReeveError, unwrapResult } from '@reeve/sdk/in-handler';
import { estimateJsonSize, type TaskStatus } from '@reeve/tasks';
import { toCallError } from './call-errors.ts';
import type { Call, CallAnswer, ExchangeAnswer, ExchangeHost, ExchangeReport, SubmitCall } from './exchange.ts';

export interface ChildCallsOptions {
  readonly ask: (request: ChildRequest) => Promise<ChildAnswer>;
  /** Lets the worker name its child at any console, and no other task. */
  readonly seal: (child: ChildPlacement) => string;
  readonly unseal: (text: string) => ChildPlacement | undefined;
  readonly onChange: () => void;
}

/** Serves the calls of a plain handler on an HTTP worker. They are independent, and each may be repeated. */
export class ChildCalls implements ExchangeHost {
  readonly #options: ChildCallsOptions;
  /** Undefined while a call is in flight. */
  readonly #answers = new Map<number, CallAnswer | undefined>();
  #isClosed = false;

  constructor(options: ChildCallsOptions) {
    this.#options = options;
  }

  receive({ calls, waiting }: ExchangeReport): boolean {
    const wanted = new Set(waiting);
    for (const id of this.#answers.keys()) if (!wanted.has(id)) this.#answers.delete(id);
    const added = calls.filter(({ id }) => wanted.has(id) && !this.#answers.has(id));
    for (const call of added) void this.#serve(call);
    return added.length < calls.length;
  }

  answer({ waiting }: ExchangeReport, room: number): ExchangeAnswer | undefined {
    if (waiting.some((id) => !this.#answers.has(id))) return { resend: true };
    const answers: CallAnswer[] = [];
    let left = room;
    for (const id of waiting) {
      const answer = left > 0 ? this.#answers.get(id) : undefined;
      if (answer === undefined) continue;
      answers.push(answer);
      left -= estimateJsonSize(answer, room);
    }
    return answers.length === 0 ? undefined : { answers };
  }

  close(): void {
    this.#isClosed = true;
    this.#answers.clear();
  }

  async #serve(call: Call): Promise<void> {
    const { id } = call;
    this.#answers.set(id, undefined);
    const answer = await this.#do(call).then(
      (value) => ({ id, value }),
      (error: unknown) => ({ id, error: toCallError(error) }),
    );
    if (this.#isClosed || !this.#answers.has(id)) return;
    this.#answers.set(id, answer);
    this.#options.onChange();
  }

  async #do(call: Call): Promise<unknown> {
    if (call.do === 'submit') return this.#submit(call);
    if (!('child' in call)) throw refuse(`The call "${call.do}" requires a durable handler.`);
    const child = this.#options.unseal(call.child);
    if (child === undefined) throw refuse('The task is not a child that this attempt has submitted.');
    const { taskId } = child;
    if (call.do === 'cancel') return this.#ask({ ...call.options, do: 'cancel', taskId });
    const how = child.how === 'joined' ? 'joined' : 'submitted';
    const status = (await this.#ask({ do: 'finished', taskId, how })) as TaskStatus;
    return call.do === 'result' ? unwrapResult(taskId, status) : status;
  }

  async #submit({ task, childKey, nth, trace }: SubmitCall): Promise<unknown> {
    const byPosition = nth === undefined ? undefined : { nth };
    const mark = childKey === undefined ? byPosition : { key: childKey };
    if (mark === undefined && task.id === undefined) throw refuse('A child requires "childKey", "nth" or an id.');
    const identity = task.id === undefined ? { mark } : { childKey };
    const request = { do: 'submit', task: { payload: null, ...task }, trace, ...identity } as unknown as ChildRequest;
    const { taskId, how } = (await this.#ask(request)) as ChildPlacement;
    return { child: this.#options.seal({ taskId, how }), taskId, joined: how === 'joined' };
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
