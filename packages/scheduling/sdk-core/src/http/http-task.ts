import { codeOf } from '@reeve/base';
import { APPLICATION_VALUES } from '@reeve/base/values';
import type { TaskId, TaskStatus } from '@reeve/tasks';
import type { CallOptions } from '../connection/call.ts';
import { decryptBatch, decryptRecord } from '../encryption/decrypt.ts';
import type { Keyring } from '../encryption/keyring.ts';
import { sendEncryptedSignal } from '../encryption/requests.ts';
import { decryptPayload } from '../encryption/work.ts';
import { takeOptions } from '../options/known-options.ts';
import { ReeveError } from '../reeve-error.ts';
import { RETRY_OPTIONS, TOKEN_OPTIONS } from '../results/handle-options.ts';
import type {
  CancelOptions,
  RetryOptions,
  RetryPromise,
  RetryResult,
  ShareableTaskHandle,
  SignalOptions,
  SignalReceipt,
  TaskReport,
  TokenOptions,
} from '../results/task-handle.ts';
import { unwrapResult } from '../results/task-result.ts';
import { checkEventOptions, takeEventOptions } from '../streams/event-options.ts';
import { createStreamResponse } from '../streams/stream-response.ts';
import type {
  FollowedEvent,
  StateEventOptions,
  StreamEvent,
  StreamOptions,
  StreamRequest,
  TaskEvent,
  TaskEventOptions,
  WaitEventOptions,
  WaitsEvent,
} from '../streams/stream-types.ts';
import { newTaskId } from '../submit/task-id.ts';
import { decodeEvent, decodeReport, decodeResult } from '../values/stored-forms.ts';
import { Deadline } from './deadline.ts';
import { withFacts } from './failure.ts';
import { EventFollower } from './follow-events.ts';
import type { HttpClient } from './submit-tasks.ts';
import { postCancel, postSignal, type TaskRoutes, toJson } from './task-writes.ts';

/** The members of the SDK's task handle that `reeve/http` has. */
export type HttpTaskHandle<Result = unknown> = Omit<ShareableTaskHandle<Result>, 'start' | 'rerun' | 'steps'>;

/** Below the idle timeout of common proxies. */
const WAIT_MS = 20_000;
/** As in the SDK, an id that is yet to be submitted is awaited for this long. */
const GRACE_MS = 5_000;
const GRACE_PAUSE_MS = 250;

export class HttpTask<Result = unknown> implements HttpTaskHandle<Result> {
  readonly taskId: TaskId;
  readonly joined: boolean;
  readonly #routes: TaskRoutes;
  readonly #graceMs: number;
  readonly #keyring: Keyring | undefined;

  /** @param placed the response to its submit, if this client has sent that */
  constructor({ transport, keyring }: HttpClient, taskId: TaskId, placed?: { readonly joined?: boolean }) {
    this.taskId = taskId;
    this.joined = placed?.joined === true;
    this.#keyring = keyring;
    this.#routes = { transport, path: `/tasks/${taskId}` };
    this.#graceMs = placed === undefined ? GRACE_MS : 0;
  }

  async describe(given?: CallOptions): Promise<TaskReport> {
    const options = takeOptions(given, 'task.describe()');
    const { transport, path } = this.#routes;
    const report = await transport.call<TaskReport>({ path }, options);
    return decodeReport(APPLICATION_VALUES, await decryptRecord(this.#keyring, report, 'keep'));
  }

  async payload<Payload = unknown>(given?: CallOptions): Promise<Payload> {
    const options = takeOptions(given, 'task.payload()');
    const { transport, path } = this.#routes;
    const { value } = await transport.call<{ readonly value: unknown }>({ path: `${path}/value?of=payload` }, options);
    return APPLICATION_VALUES.decode(await decryptPayload(this.#keyring, { payload: value }), 'payload') as Payload;
  }

  async finished(given: CallOptions = {}): Promise<TaskStatus> {
    const options = takeOptions(given, 'task.finished()');
    const { transport, path } = this.#routes;
    const deadline = new Deadline(options);
    let graceEnd = Date.now() + this.#graceMs;
    const request = { path: `${path}?waitMs=${WAIT_MS}`, waitMs: WAIT_MS };
    try {
      for (;;) {
        const report = await transport
          .repeat<TaskReport & { readonly omitted?: unknown }>(request, deadline)
          .catch((error: unknown) => {
            const code = codeOf(error);
            if ((error as ReeveError).facts?.reason === 'outbox_pending') graceEnd = Date.now() + GRACE_MS;
            if (code !== 'history_unavailable' && (code !== 'task_unknown' || Date.now() >= graceEnd)) throw error;
            deadline.obstacle = error as ReeveError;
          });
        if (report?.omitted !== undefined) throw redactedError(this.taskId);
        if (report?.status !== undefined)
          return decodeResult(APPLICATION_VALUES, await decryptRecord(this.#keyring, report.status, 'throw'));
        if (report === undefined) await deadline.pause(GRACE_PAUSE_MS);
        else deadline.obstacle = undefined;
      }
    } finally {
      deadline.dispose();
    }
  }

  async result(options?: CallOptions): Promise<Result> {
    return unwrapResult(this.taskId, await this.finished(options)) as Result;
  }

  cancel(options: CancelOptions = {}): Promise<void> {
    return postCancel(this.#routes, options).catch((error: unknown) => this.#addStatus(error, options));
  }

  async retry(options?: RetryOptions): RetryPromise {
    const { signal, timeoutMs, ...fields } = takeOptions(options, 'task.retry()', RETRY_OPTIONS);
    const { transport, path } = this.#routes;
    const body = JSON.stringify(fields);
    const request = { method: 'POST', path: `${path}/retry`, body, isWrite: true, key: newTaskId() } as const;
    type Retried = RetryResult & { readonly done: string; readonly newTaskId?: TaskId };
    const response = await transport.call<Retried>(request, { signal, timeoutMs });
    const { done: _, newTaskId: taskId = this.taskId, ...plan } = response;
    return { ...plan, taskId } as Awaited<RetryPromise>;
  }

  sendSignal(name: string, payload?: unknown, options: SignalOptions = {}): Promise<SignalReceipt> {
    const post = <T>(json: string, send: (body: string) => Promise<T>) =>
      sendEncryptedSignal(json, this.#keyring, send);
    return postSignal(this.#routes, { name, payload }, options, post).catch((error: unknown) =>
      this.#addStatus(error, options),
    );
  }

  stream<Value>(name: string, options?: StreamOptions): AsyncGenerator<StreamEvent<Value>, void> {
    return this.#stream(name, takeOptions(options, 'task.stream()', ['after']));
  }

  async *#stream<Value>(name: string, options: StreamOptions): AsyncGenerator<StreamEvent<Value>, void> {
    for await (const event of this.events({ ...options, streams: [name] }))
      if (event.type === 'chunk' || event.type === 'reset') yield event as StreamEvent<Value>;
  }

  events(options?: TaskEventOptions): AsyncGenerator<TaskEvent<Result>, void>;
  events(options: StateEventOptions & { readonly state: boolean }): AsyncGenerator<FollowedEvent<Result>, void>;
  events(options: WaitEventOptions): AsyncGenerator<TaskEvent<Result> | WaitsEvent, void>;
  events(options?: StateEventOptions): AsyncGenerator<FollowedEvent<Result>, void> {
    return this.#events(takeEventOptions(options));
  }

  async *#events(options: StateEventOptions): AsyncGenerator<FollowedEvent<Result>, void> {
    for await (const events of this.#readEvents(options))
      for (const event of events) yield decodeEvent(APPLICATION_VALUES, event) as FollowedEvent<Result>;
  }

  streamResponse(request: StreamRequest, options: StateEventOptions = {}): Response {
    return createStreamResponse((given) => this.#readEvents(given, 'maskPaths=true&'), request, options);
  }

  async createToken(options?: TokenOptions): Promise<string> {
    const { signal, timeoutMs, ...grant } = takeOptions(options, 'createToken()', TOKEN_OPTIONS);
    const { transport, path } = this.#routes;
    const request = { method: 'POST', path: `${path}/tokens`, body: toJson(grant, 'invalid_argument') } as const;
    return (await transport.call<{ readonly token: string }>(request, { signal, timeoutMs })).token;
  }

  #readEvents(options: StateEventOptions, query = ''): AsyncGenerator<readonly FollowedEvent[], void> {
    checkEventOptions(options);
    const { transport, path } = this.#routes;
    const source = { transport, path: `${path}/stream?${query}`, graceMs: this.#graceMs };
    return this.#decrypt(new EventFollower(source, options).read());
  }

  async *#decrypt(batches: AsyncIterable<readonly FollowedEvent[]>): AsyncGenerator<readonly FollowedEvent[], void> {
    for await (const batch of batches) yield decryptBatch(this.#keyring, batch);
  }

  /** An error response lacks the final status, which not every API key may see. */
  async #addStatus(error: unknown, { signal, timeoutMs }: CallOptions): Promise<never> {
    if (!(error instanceof ReeveError) || !['task_finished', 'wait_closed'].includes(error.code)) throw error;
    const status = (await this.describe({ signal, timeoutMs }).catch(() => undefined))?.status;
    throw status === undefined ? error : withFacts(error, { status });
  }
}

function redactedError(taskId: TaskId): ReeveError {
  const advice = 'Use an API key with the "payloads" right.';
  const message = `This API key cannot read the result of task ${taskId}.`;
  return new ReeveError({ code: 'refused', reason: 'not_allowed', taskId, advice }, message);
}
