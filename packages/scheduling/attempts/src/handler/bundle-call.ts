import { messageOf } from '@reeve/base';
import type { BatchItem, FailedAttempt, Handler, Middleware } from '@reeve/sdk-core/handlers';
import { type Batching, ReeveError } from '@reeve/sdk-core/in-handler';
import { findBatchKey } from '@reeve/tasks/bundles';
import { VALUE_BYTES_MAX } from '@reeve/tasks/task';
import {
  type AttemptResult,
  type Failure,
  failed,
  serializeValue,
  toDeferral,
  toHandlerFailure,
} from '../attempt/attempt-result.ts';
import type { RunMessage } from '../attempt/messages.ts';
import { isPermanent } from '../attempt/task-error.ts';
import { AttemptError, toFailedAttempt } from './failed-attempt.ts';
import { runMiddleware } from './middleware.ts';
import { parsePayload, parseStablePayload } from './parse-payload.ts';
import { parseResult } from './parse-result.ts';
import type { RunningAttempt } from './running-attempt.ts';

interface BatchHandler extends Handler {
  readonly batching: Batching;
  readonly middleware?: readonly Middleware[] | undefined;
  readonly onFailure?: ((error: unknown, attempt: FailedAttempt) => void) | undefined;
}

/** A task whose payload the handler gets. */
interface ValidItem {
  readonly message: RunMessage;
  readonly submitted: unknown;
  readonly payload: unknown;
}

function refuseMember(): never {
  const advice = 'They belong to a single task. Use reeve.submit(), or a plain handler.';
  throw new ReeveError({ code: 'invalid_argument', advice }, 'A batch handler has no save, submit, stream or publish.');
}

const REFUSED_MEMBERS = { save: refuseMember, submit: refuseMember, stream: refuseMember, publish: refuseMember };

/** Calls a batch handler once, for the tasks of a bundle or for a single task, and finds the result of each. */
export class BundleCall {
  readonly #attempt: RunningAttempt;
  readonly #handler: BatchHandler;
  readonly #results = new Map<RunMessage, AttemptResult>();

  constructor(attempt: RunningAttempt, handler: BatchHandler) {
    this.#attempt = attempt;
    this.#handler = handler;
  }

  /** Resolves to the result of a single task. For a bundle, it resolves to a JSON text that lists the result of each task. */
  async run(): Promise<unknown> {
    const { message } = this.#attempt;
    const valid = await this.#parsePayloads(message.items ?? [message]);
    if (valid.length > 0) await this.#call(valid);
    if (message.items !== undefined) return `[${message.items.map((item) => this.#toJson(item)).join()}]`;
    const result = this.#results.get(message) as AttemptResult;
    if (result.kind === 'succeeded') return result.result;
    this.#attempt.onFailure = undefined;
    throw new AttemptError(result);
  }

  async #parsePayloads(messages: readonly RunMessage[]): Promise<readonly ValidItem[]> {
    const { payload: schema } = this.#handler;
    const valid: ValidItem[] = [];
    for (const message of messages) {
      try {
        const submitted = this.#decode(message);
        const parse = message.retriesLeft ? parseStablePayload : parsePayload;
        valid.push({ message, submitted, payload: schema === undefined ? submitted : await parse(schema, submitted) });
      } catch (thrown) {
        this.#failItem(message, thrown);
      }
    }
    return valid;
  }

  #decode({ work }: RunMessage): unknown {
    try {
      return this.#attempt.codec.decode(work.kind === 'handler' ? work.payload : undefined, 'payload');
    } catch (error) {
      throw new AttemptError(failed('payload_invalid', messageOf(error), 'never'));
    }
  }

  async #call(valid: readonly ValidItem[]): Promise<void> {
    const { batching, middleware = [] } = this.#handler;
    const context = Object.assign(this.#attempt.context, REFUSED_MEMBERS, {
      payload: Object.freeze(valid.map(({ submitted }) => submitted)),
      key: findBatchKey(this.#attempt.message, batching.policy.by),
      items: Object.freeze(valid.map(({ message }) => toBatchItem(message))),
    });
    // Outcomes are matched by position, so sorting in place would give tasks each other's results.
    const payloads = Object.freeze(valid.map(({ payload }) => payload));
    let outcomes: readonly unknown[];
    try {
      const call = async () => batching.run(payloads, context);
      outcomes = toOutcomes(await runMiddleware(middleware, context, call), valid.length);
    } catch (thrown) {
      return this.#failCall(valid, thrown);
    }
    for (const [at, { message }] of valid.entries()) {
      const outcome = outcomes[at];
      try {
        if (!Object.hasOwn(outcomes, at)) throw toMissingOutcome(at);
        if (Error.isError(outcome) || outcome instanceof Error) throw outcome;
        const result = this.#handler.result === undefined ? outcome : await parseResult(this.#handler, outcome);
        this.#results.set(message, { kind: 'succeeded', result });
      } catch (thrown) {
        this.#failItem(message, thrown);
      }
    }
  }

  #failCall(valid: readonly ValidItem[], thrown: unknown): void {
    if (valid.length > 1 && isPermanent(thrown)) return this.#split(valid, toHandlerFailure(thrown));
    // Unless a task has its own failure, this one ends the attempt like that of any handler.
    if (this.#results.size === 0) throw thrown;
    for (const { message } of valid) this.#fail(message, toItemFailure(thrown), thrown);
  }

  /** The halves go back to the primary, so that each further call passes the limits. */
  #split(valid: readonly ValidItem[], { error }: Failure): void {
    const message = `The batch of ${valid.length} tasks was rejected, and is split to find the cause: ${error.message}`;
    const deferral = { ...toDeferral(failed('deferred', message, 'later')), tryAfterMs: 0 };
    const middle = Math.ceil(valid.length / 2);
    for (const items of [valid.slice(0, middle), valid.slice(middle)]) {
      const { taskId, attempt } = (items[0] as ValidItem).message;
      const half = { id: `${taskId}-${attempt}`, size: items.length };
      for (const item of items) this.#results.set(item.message, { ...deferral, half });
    }
  }

  #failItem(message: RunMessage, thrown: unknown): Failure {
    return this.#fail(message, { ...toItemFailure(thrown), isItemError: true }, thrown);
  }

  #fail(message: RunMessage, failure: Failure, thrown: unknown): Failure {
    this.#results.set(message, failure);
    const attempt = toFailedAttempt(message, failure);
    if (attempt !== undefined && !this.#attempt.isAborted) this.#handler.onFailure?.(thrown, attempt);
    return failure;
  }

  #toJson(message: RunMessage): string {
    const result = this.#results.get(message) as AttemptResult;
    if (result.kind === 'failed') return JSON.stringify(result);
    const { codec } = this.#attempt;
    const encoded = serializeValue(result.result, { bytesMax: VALUE_BYTES_MAX, what: 'result', codec });
    if (encoded.kind === 'failed') return JSON.stringify(this.#failItem(message, new AttemptError(encoded)));
    return `{"kind":"succeeded"${encoded.json === undefined ? '' : `,"result":${encoded.json}`}}`;
  }
}

function toItemFailure(thrown: unknown): Failure {
  return thrown instanceof AttemptError ? thrown.failure : toHandlerFailure(thrown);
}

function toBatchItem({
  taskId,
  attempt,
  retriesLeft = 0,
  deferrals = 0,
  submittedAt,
  fence,
  tags,
}: RunMessage): BatchItem {
  return { taskId, attempt, retriesLeft, deferrals, submittedAt, fence, tags: { ...tags } };
}

function toMissingOutcome(at: number): AttemptError {
  const message = `The batch handler returned an array with a hole at index ${at}. Set an outcome for each payload.`;
  return new AttemptError(failed('result_invalid', message, 'policy'));
}

/** With a wrong count, no outcome can be matched to its task. */
function toOutcomes(returned: unknown, count: number): readonly unknown[] {
  if (returned === undefined) return Array.from({ length: count });
  if (!Array.isArray(returned) || returned.length !== count) {
    const got = Array.isArray(returned) ? `${returned.length} outcomes` : `a value of type ${typeof returned}`;
    const message = `The batch handler returned ${got} for ${count} payloads. Return an array with one outcome for each, or nothing.`;
    throw new AttemptError(failed('result_invalid', message, 'policy'));
  }
  return returned;
}
