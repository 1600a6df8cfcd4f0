import {
  type ChildAnswer,
  type ChildMark,
  type ChildOptions,
  type ChildPlacement,
  type ChildRequest,
  checkedName,
  invalid,
  ReeveError,
  type SubmitChild,
  type TaskHandle,
} from '@reeve/sdk/in-handler';
import { submitTraced } from '@reeve/sdk/tracing';
import { RECORD_BYTES_MAX, type TraceContext } from '@reeve/tasks/task';
import { encodeValue } from '../attempt/attempt-result.ts';
import { type CallLimits, limited } from './call-limits.ts';
import { type ChildCalls, ChildTask } from './child-task.ts';

/** What a submitter of children belongs to. */
export interface SubmittingAttempt {
  readonly signal: AbortSignal;
  readonly ended: boolean;
}

type Ask = (call: number, request: ChildRequest) => void;

/** Has the worker submit tasks for a handler, and do what that asks of them. */
export class ChildSubmitter implements ChildCalls {
  readonly #attempt: SubmittingAttempt;
  readonly #ask: Ask;
  /** Who waits for an answer. Those of an attempt that has ended get none: nobody is left to do anything with it. */
  readonly #waiting = new Map<number, (answer: ChildAnswer) => void>();
  #calls = 0;
  #children = 0;

  constructor(attempt: SubmittingAttempt, ask: Ask) {
    this.#attempt = attempt;
    this.#ask = ask;
  }

  /** A function of its own, as handlers take their context apart. */
  readonly submit: SubmitChild = async (
    handler: Parameters<typeof checkedName>[0] | string,
    payload: unknown = null,
    { signal, childKey, ...options }: ChildOptions = {},
  ): Promise<TaskHandle<never>> => {
    // Counted before anything is waited for: the order is that of the calls.
    const mark = options.id === undefined ? this.#markOf(childKey) : undefined;
    const name = typeof handler === 'string' ? handler : await checkedName(handler, payload);
    const task = { ...(copyOf(spelledOut(options)) as object), handler: name, payload: copyOf(payload) };
    const ask = async (trace: TraceContext | undefined) => {
      const request = { do: 'submit', task, ...(mark && { mark }), ...(trace && { trace }) } as const;
      return [(await this.whileWorking(() => this.ask(request), { signal })) as ChildPlacement];
    };
    const [place] = await submitTraced({ queues: [options.queue] }, ask);
    return new ChildTask(place as ChildPlacement, this);
  };

  call(request: ChildRequest, limits?: CallLimits): Promise<unknown> {
    return limited(() => this.ask(request), limits);
  }

  whileWorking<T>(start: () => Promise<T>, limits?: CallLimits): Promise<T> {
    return limited(start, limits, { signal: this.#attempt.signal, error: stopped });
  }

  async ask(request: ChildRequest): Promise<unknown> {
    if (this.#attempt.ended) throw stopped();
    this.#calls += 1;
    const call = this.#calls;
    const answer = await new Promise<ChildAnswer>((resolve) => {
      this.#waiting.set(call, resolve);
      this.#ask(call, request);
    });
    if (answer.kind === 'done') return answer.value;
    throw new ReeveError(answer.facts, answer.message);
  }

  onReply(call: number, answer: ChildAnswer): void {
    this.#waiting.get(call)?.(answer);
    this.#waiting.delete(call);
  }

  #markOf(key: string | undefined): ChildMark {
    if (key !== undefined) return { key };
    this.#children += 1;
    return { nth: this.#children };
  }
}

function stopped(): ReeveError {
  return new ReeveError({ code: 'aborted' }, 'the attempt that has submitted it is over, or is to stop');
}

/** Numbers that JSON has no word for stay as texts, so that the worker refuses them by name. */
function spelledOut(options: object): object {
  const isOdd = (value: unknown) => typeof value === 'number' && !Number.isFinite(value);
  return Object.fromEntries(Object.entries(options).map(([name, value]) => [name, isOdd(value) ? `${value}` : value]));
}

/** What JSON makes of a part of a request: the handler may change its own at once. @throws ReeveError `invalid_task` */
function copyOf(value: unknown): unknown {
  if (typeof value === 'function' || typeof value === 'symbol') {
    throw invalid(`a ${typeof value} cannot be the payload: JSON does not carry it`);
  }
  const recorded = encodeValue(value, { bytesMax: RECORD_BYTES_MAX, what: 'payload' });
  if (recorded.kind === 'failed') throw invalid(recorded.error.message);
  return JSON.parse(recorded.json ?? 'null') as unknown;
}
