import { codeOf, ignoreCodes } from '@reeve/base';
import type { ValueCodec } from '@reeve/base/values';
import type { Coordination, RequestOptions } from '@reeve/client';
import type { ArchivedRun } from '@reeve/task-index';
import {
  type GuardedOptions,
  type SendResult,
  SensitiveStore,
  SignalStore,
  TaskChangesStore,
  type TaskDescription,
  TaskStore,
} from '@reeve/task-store';
import { type Canceller, SIGNAL_BYTES_MAX, type TaskId, type TaskStatus } from '@reeve/tasks';
import { type EncryptedValue, isEncrypted } from '@reeve/tasks/encrypted';
import { audited } from '../audit/audited.ts';
import type { CallOptions } from '../connection/call.ts';
import type { Session } from '../connection/session-access.ts';
import { decryptBatch } from '../encryption/decrypt.ts';
import { encryptSignal } from '../encryption/signals.ts';
import { decryptEvents, decryptReport, decryptStatus } from '../encryption/tasks.ts';
import { decryptPayload } from '../encryption/work.ts';
import { parseRetryFlags, refusedError, unknownStartError } from '../families/retry-errors.ts';
import type { PlanRequest } from '../families/retry-planner.ts';
import { nameSkippedUndos } from '../families/skipped-undos.ts';
import { TaskRetrier } from '../families/task-retrier.ts';
import { waitForTask } from '../handlers/current-task.ts';
import {
  refuseLatestOnly,
  refuseRecordedWork,
  toArchivedReport,
  toArchivedSteps,
  toRetrySpec,
} from '../history/archived-run.ts';
import type { HistoryClient } from '../history/history-client.ts';
import { takeOptions } from '../options/known-options.ts';
import { ReeveError } from '../reeve-error.ts';
import { findRequestId, findSender, parseSignal, parseWait, readSteps, toRefusal } from '../signals/signals.ts';
import { takeEventOptions } from '../streams/event-options.ts';
import { maskEventValues } from '../streams/masked-events.ts';
import { expiredError, StreamReader, type StreamSource } from '../streams/stream-reader.ts';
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
import { requireBoolean, shortText } from '../submit/argument-checks.ts';
import type { Submitter } from '../submit/submitter.ts';
import type { Placed } from '../submit/unique-submitter.ts';
import { readTokenKey, sealToken } from '../tokens/task-token.ts';
import { parseTokenOptions } from '../tokens/token-options.ts';
import { LargeValues, readPayload, withUploads } from '../values/large-values.ts';
import { decodeEvent, decodeReport, decodeResult, decodeSteps, encodeSignalPayload } from '../values/stored-forms.ts';
import { explainUnfinished } from '../waiting/explain-tasks.ts';
import type { FinalStatuses } from './final-statuses.ts';
import { CANCEL_OPTIONS, RETRY_OPTIONS, SIGNAL_OPTIONS } from './handle-options.ts';
import { explainUnknownRow, readOnceRelayed } from './outbox-rows.ts';
import type { Wait } from './pending-waits.ts';
import type {
  CancelOptions,
  RetryOptions,
  RetryPromise,
  RetryResult,
  ShareableTaskHandle,
  SignalOptions,
  SignalReceipt,
  TaskHandle,
  TaskReport,
  TaskSteps,
  TokenOptions,
} from './task-handle.ts';
import { unknownTaskError, unwrapResult } from './task-result.ts';

/** Returns undefined if the task is not in the tree. */
type TreeRead<T> = (client: Coordination, request: RequestOptions) => Promise<T | undefined>;

type OutgoingSignal = Parameters<SignalStore['send']>[1];

type RetryContext = Pick<PlanRequest, 'workflow' | 'isByParent'> & { readonly finishedUntil?: number | undefined };

/** The state shared by all handles of one connection. */
export interface HandleContext extends Session {
  readonly finalStatuses: FinalStatuses;
  /** Absent for the children of a running task, which stay in the tree. */
  readonly archive?: { readonly history: HistoryClient; readonly submitter: Submitter };
  /** The task whose attempt is calling, if any. */
  readonly caller?: () => TaskId | undefined;
  /** Set in a relay: the writer of an outbox row cannot look up the key of the task that it signals. */
  readonly acceptsSenderKeys?: boolean;
}

/** The `TaskHandle` implementation of a connection. */
export class SubmittedTask<Result = unknown> implements ShareableTaskHandle<Result> {
  readonly taskId: TaskId;
  readonly joined: boolean;
  readonly #origin: Wait['origin'];
  readonly #context: HandleContext;
  #submittedAt: number | undefined;
  #followsSubmit = false;

  constructor(taskId: TaskId, context: HandleContext, origin: Wait['origin'] = 'by_id') {
    this.taskId = taskId;
    this.joined = origin === 'joined';
    this.#origin = origin;
    this.#context = context;
  }

  /** Creates the handle that a single submit returns. */
  static ofSubmit({ taskId, how }: Placed, context: HandleContext): SubmittedTask {
    const task = new SubmittedTask(taskId, context, how);
    task.#followsSubmit = how === 'submitted';
    process.nextTick(() => {
      task.#followsSubmit = false;
    });
    return task;
  }

  /** Whether the submit that returned this handle created the task. For Reeve's own processes. */
  static hasMade(task: TaskHandle): boolean {
    return task instanceof SubmittedTask && task.#origin === 'submitted';
  }

  /** Returns a handle whose events, signals and cancellation never reach a later task with this id. For Reeve's own processes. */
  bindTo(submittedAt: number): SubmittedTask<Result> {
    const bound = new SubmittedTask<Result>(this.taskId, this.#context, this.#origin);
    bound.#submittedAt = submittedAt;
    return bound;
  }

  async describe(given?: CallOptions): Promise<TaskReport> {
    const options = takeOptions(given, 'task.describe()');
    const found = await this.#describe(options);
    const { connection, layout } = this.#context;
    const explain: TreeRead<object> = (client, request) => explainUnfinished(client, { layout, request }, found);
    const report =
      found.status === undefined
        ? { ...found, ...(await connection.run(explain, options)) }
        : { ...found, status: await this.#nameSkippedUndos(found.status, options) };
    const isPlain = found.spec.encryptionKeyId === undefined;
    return decodeReport(this.#codec, isPlain ? report : await decryptReport(connection, report));
  }

  get #codec(): ValueCodec {
    return this.#context.connection.codec;
  }

  async payload<Payload = unknown>(given?: CallOptions): Promise<Payload> {
    const options = takeOptions(given, 'task.payload()');
    const values = LargeValues.of(this.#context);
    const payload = await readPayload(await this.#describe(options), (blob) => values.load(blob, options));
    return this.#codec.decode(await decryptPayload(values.keyring, { payload }), 'payload') as Payload;
  }

  /** The primary ends a lost task without reading its steps, so the stored error cannot name the undos that it has skipped. */
  async #nameSkippedUndos(status: TaskStatus, options?: CallOptions): Promise<TaskStatus> {
    const { outcome, error, finishedAt } = status;
    if (outcome !== 'lost' || error === undefined) return status;
    const lost = { taskId: this.taskId, error, finishedAt };
    return { ...status, error: await nameSkippedUndos(this.#context, lost, options) };
  }

  /** Like `finished`, without downloading a large result. For Reeve's own processes. */
  static awaitStatus(task: TaskHandle, options: CallOptions): Promise<TaskStatus> {
    return task instanceof SubmittedTask ? task.#wait(options, 'reference') : task.finished(options);
  }

  finished(options?: CallOptions): Promise<TaskStatus> {
    return this.#wait(options, 'value').then((status) => decodeResult(this.#codec, status));
  }

  async #wait(options: CallOptions | undefined, result: 'value' | 'reference'): Promise<TaskStatus> {
    const { signal, timeoutMs } = takeOptions(options, 'the wait for a task');
    const waiter = this.#context.caller?.();
    if (this.joined) await this.#describe({ signal, timeoutMs });
    const call = this.#context.connection.call({ signal, timeoutMs });
    // Inside a handler, this frees the slot during the wait.
    const endWait = waitForTask();
    try {
      call.check();
      const { finalStatuses } = this.#context;
      const status = await finalStatuses
        .wait({ taskId: this.taskId, origin: this.#origin, waiter, followsSubmit: this.#followsSubmit }, call)
        .catch((error: unknown) => {
          const taskId = error instanceof ReeveError ? error.facts.joinedTaskId : undefined;
          if (taskId === undefined) throw error;
          return finalStatuses.wait({ taskId, origin: 'joined', waiter }, call);
        });
      const { connection } = this.#context;
      if (status.outcome === 'lost') return decryptStatus(connection, await this.#nameSkippedUndos(status, { signal }));
      if (result === 'reference') return status;
      if (status.resultBlob === undefined) return decryptStatus(connection, status);
      const limits = { timeoutMs: Number.POSITIVE_INFINITY, ...call.request };
      return decryptStatus(connection, await LargeValues.of(this.#context).loadResult(status, limits));
    } finally {
      call.dispose();
      const resuming = endWait();
      if (resuming !== undefined) await resuming;
    }
  }

  async result(options?: CallOptions): Promise<Result> {
    return unwrapResult(this.taskId, await this.finished(options)) as Result;
  }

  async cancel(given?: CancelOptions): Promise<void> {
    const options = takeOptions(given, 'task.cancel()', CANCEL_OPTIONS);
    return this.#audited('cancel', options.by, () => this.cancelAs('operator', options));
  }

  async cancelAs(canceller: Canceller, { by, reason, force, cascade, ...options }: CancelOptions = {}): Promise<void> {
    requireBoolean(force, 'force');
    requireBoolean(cascade, 'cascade');
    const cancellation = {
      ...shortText(by, 'by'),
      ...shortText(reason, 'reason'),
      ...(force && { force }),
      ...(cascade && { cascade }),
    };
    const cancel = async (): Promise<boolean> => {
      const cancelled = await this.#change(
        (store, request) =>
          store.cancel([this.taskId], { ...request, ...cancellation, canceller, submittedAt: this.#submittedAt }),
        options,
      );
      return cancelled.length > 0;
    };
    if (await cancel()) return;
    const { status } = await this.#describe(options);
    // The task was submitted or retried between the two reads.
    if (status === undefined && (await cancel())) return;
    throw finished(this.taskId, status, 'Only a waiting or running task can be cancelled.');
  }

  async start(given?: CallOptions): Promise<void> {
    const options = takeOptions(given, 'task.start()');
    return this.#audited('start', undefined, () => this.#start(options));
  }

  async #start(options?: CallOptions): Promise<void> {
    const { state, status, retry } = await this.#describe(options);
    if (status !== undefined) throw finished(this.taskId, status, 'To run it again, use "reeve tasks retry".');
    if (state === 'running') return;
    // A task that a worker has handed back waits only for its backoff.
    if (retry?.suspended !== undefined && (retry.suspended.missingChange ?? retry.awaitsKeySince) === undefined) {
      if (retry.notBefore <= Date.now()) return;
      const isLimited = retry.suspended.steps !== undefined;
      const advice = `${isLimited ? 'Raise the limits of its step' : 'Send it the signal that it waits for'}, or cancel it.`;
      const message = `Task ${this.taskId} is suspended, and its recorded waits cannot be skipped.`;
      throw new ReeveError({ code: 'invalid_argument', taskId: this.taskId, advice }, message);
    }
    const started = await this.#change((store, request) => store.start([this.taskId], request), options);
    if (started.length === 0) throw unknownTaskError(this.taskId);
  }

  retry(options?: RetryOptions): RetryPromise {
    return this.retryWith({}, options) as RetryPromise;
  }

  /** Like `retry`, with a corrected definition of a workflow, on behalf of the task's parent, or for one run only. */
  async retryWith(context: RetryContext, given?: RetryOptions): Promise<RetryResult> {
    const options = takeOptions(given, 'task.retry()', RETRY_OPTIONS);
    const { taskId, reopen, discard, kept } = await this.#rerun(context, options);
    return { taskId, reopen, discard, kept };
  }

  async rerun(given?: RetryOptions): Promise<ShareableTaskHandle<Result> & RetryResult> {
    return this.#rerun({}, takeOptions(given, 'task.rerun()', RETRY_OPTIONS));
  }

  #audited<T>(verb: 'cancel' | 'start' | 'retry', by: string | undefined, change: () => Promise<T>): Promise<T> {
    const call = { action: `task.${verb}`, call: `task.${verb}()`, object: `task:${this.taskId}`, by } as const;
    return audited(this.#context, call, change);
  }

  #rerun(
    { finishedUntil, ...context }: RetryContext,
    options: RetryOptions = {},
  ): Promise<SubmittedTask<Result> & RetryResult> {
    const { by, dryRun, signal, timeoutMs } = options;
    const retry = async () => {
      requireBoolean(dryRun, 'dryRun');
      const flags = { ...parseRetryFlags(options), ...context };
      const retried = dryRun ? undefined : { at: Date.now(), ...shortText(by, 'by') };
      const request = { flags, retried, finishedUntil, awaitsChildren: true, signal, timeoutMs };
      try {
        const { taskId, ...plan } = await new TaskRetrier(this.#context).retry(this.taskId, request);
        return Object.assign(new SubmittedTask<Result>(taskId, this.#context, this.#origin), plan);
      } catch (error) {
        if (error instanceof ReeveError && error.facts.reason === 'retry_in_doubt') throw error;
        return Object.assign(await this.#submitAgain(error, options), { reopen: [], discard: [], kept: [] });
      }
    };
    return dryRun === true ? retry() : this.#audited('retry', by, retry);
  }

  /** Retries an archived task as a new one. Rethrows the error of the retry in the tree for any other. */
  async #submitAgain(error: unknown, options: RetryOptions): Promise<SubmittedTask<Result>> {
    const { by, newTaskId, from, fromRelease, fresh, force, dryRun, signal, timeoutMs } = options;
    const run = await this.#findArchived(error, options);
    // A task that a relay has submitted during this call is in history too, but the caller has not seen its outcome.
    if (await this.#isInTree(options)) throw error;
    refuseLatestOnly(run);
    if (fresh !== true) refuseRecordedWork(run);
    if ((from ?? fromRelease) !== undefined) throw unknownStartError(options, []);
    if (run.status.error?.undoFailed && force !== true)
      throw refusedError(this.taskId, { reason: 'undo_not_run', inPlace: [] });
    if (dryRun === true) return new SubmittedTask<Result>(this.taskId, this.#context, this.#origin);
    const spec = toRetrySpec(run, { now: Date.now(), ...shortText(by, 'by') });
    const placed = await this.#context.archive?.submitter
      .submitSpec(spec, newTaskId, { signal, timeoutMs })
      .catch((refusal: unknown) => {
        if (!(refusal instanceof ReeveError) || refusal.code !== 'task_duplicate') throw refusal;
        const message = `Task ${this.taskId} cannot be retried, because task ${refusal.facts.taskId} holds its deduplication key.`;
        throw new ReeveError({ code: 'key_taken', taskId: this.taskId }, message, { cause: refusal });
      });
    if (placed === undefined) throw error;
    return new SubmittedTask<Result>(placed.taskId, this.#context, placed.how);
  }

  async sendSignal(name: string, payload?: unknown, given: SignalOptions = {}): Promise<SignalReceipt> {
    const { id, by, wait: reference, ...options } = takeOptions(given, 'task.sendSignal()', SIGNAL_OPTIONS);
    const { taskId } = this;
    const author = shortText(by, 'by');
    const sender = findSender(given) ?? { source: 'sdk', ...author };
    const to = parseWait(reference);
    const wait = to?.wait;
    const key = id ?? findRequestId(given);
    const address = { to, isBare: id === undefined && to === undefined, submittedAt: this.#submittedAt };
    const stored = encodeSignalPayload(this.#codec, payload);
    const inline = { ...parseSignal(name, stored, key), ...author, sender, ...address };
    const result = await this.#sendEncrypted(inline, options).catch((error: unknown) =>
      this.#findArchived(error, options).then(() => 'finished' as const),
    );
    // Without an `id`, only this call's own try can have sent it, before a lost reply.
    if (result === 'sent' || result === 'duplicate') return { duplicate: result === 'duplicate' && key !== undefined };
    if (result !== 'finished') throw toRefusal(result, { taskId, name, wait });
    const { status } = await this.#describe(options);
    if (wait !== undefined) throw toRefusal({ open: [] }, { taskId, name, wait, status });
    throw finished(taskId, status, 'Only a waiting or running task accepts signals.');
  }

  /** Sends a signal with the key of its task. The store refuses any other form before it writes, and names that key. */
  async #sendEncrypted(signal: OutgoingSignal, options: CallOptions): Promise<SendResult> {
    const { connection, acceptsSenderKeys: ofSender = false } = this.#context;
    const { payload } = signal;
    const send = (value: EncryptedValue) =>
      this.#send({ ...signal, payload: value, encryption: { key: value.key, check: value.check, ofSender } }, options);
    if (isEncrypted(payload)) return send(payload);
    // A large payload would be in the blob store before that refusal.
    const first = LargeValues.of(this.#context).blobs.isInline(payload, SIGNAL_BYTES_MAX)
      ? await this.#send(signal, options)
      : { taskKeyId: (await this.#describe(options)).spec.encryptionKeyId };
    if (typeof first === 'string' || !('taskKeyId' in first)) return first;
    const { taskKeyId: keyId } = first;
    if (keyId === undefined) return this.#send(signal, options);
    if (connection.keyring === undefined) return first;
    return send((await encryptSignal(connection.keyring, keyId, payload)) as EncryptedValue);
  }

  #send(inline: OutgoingSignal, options: CallOptions): Promise<SendResult> {
    const { taskId } = this;
    const { connection, layout } = this.#context;
    const values = LargeValues.of(this.#context);
    const send = (signal: OutgoingSignal, limits: CallOptions) =>
      connection.run((client, request) => new SignalStore(client, layout).send(taskId, signal, request), limits);
    if (values.blobs.isInline(inline.payload, SIGNAL_BYTES_MAX)) return send(inline, options);
    return withUploads(this.#context, options, async ({ signal, noteUploaded }) => {
      const target = { taskId, what: 'signal payload', inlineMax: SIGNAL_BYTES_MAX } as const;
      const payloadBlob = await values.store(inline.payload, target, options);
      if (payloadBlob === undefined) return send(inline, options);
      noteUploaded();
      return send({ ...inline, payload: undefined, payloadBlob }, { ...options, signal });
    });
  }

  async steps(given?: CallOptions): Promise<TaskSteps> {
    const options = takeOptions(given, 'task.steps()');
    const target = { layout: this.#context.layout, taskId: this.taskId };
    const read: TreeRead<TaskSteps> = (client, request) =>
      readSteps(client, target, request).catch(ignoreCodes('task_unknown'));
    const steps = await this.#readLiveOrArchived(read, toArchivedSteps, options);
    return decodeSteps(this.#codec, await decryptReport(this.#context.connection, steps));
  }

  stream<Value>(name: string, options?: StreamOptions): AsyncGenerator<StreamEvent<Value>, void> {
    return this.#stream(name, takeOptions(options, 'task.stream()', ['after']));
  }

  async *#stream<Value>(name: string, options: StreamOptions): AsyncGenerator<StreamEvent<Value>, void> {
    const { connection } = this.#context;
    const reader = new StreamReader(this.#toStreamSource('reference'), { ...options, streams: [name] });
    for await (const events of reader.read()) {
      const own = events.filter(({ type }) => type === 'chunk' || type === 'reset');
      for (const event of connection.decrypts ? await decryptBatch(connection.keyring, own) : own)
        yield decodeEvent(this.#codec, event) as StreamEvent<Value>;
    }
  }

  events(options?: TaskEventOptions): AsyncGenerator<TaskEvent<Result>, void>;
  events(options: StateEventOptions & { readonly state: boolean }): AsyncGenerator<FollowedEvent<Result>, void>;
  events(options: WaitEventOptions): AsyncGenerator<TaskEvent<Result> | WaitsEvent, void>;
  events(options?: StateEventOptions): AsyncGenerator<FollowedEvent<Result>, void> {
    return this.#events(takeEventOptions(options));
  }

  async *#events(options: StateEventOptions): AsyncGenerator<FollowedEvent<Result>, void> {
    for await (const events of this.readEvents(options))
      for (const event of events) yield decodeEvent(this.#codec, event) as FollowedEvent<Result>;
  }

  streamResponse(request: StreamRequest, options: StateEventOptions = {}): Response {
    const { connection, layout } = this.#context;
    const read = (given: StateEventOptions) => {
      const call = { signal: given.signal };
      return maskEventValues(this.readEvents(given), {
        readSpec: async () => (await this.#describe(call)).spec,
        readDeclarations: () =>
          connection.run((client, limits) => new SensitiveStore(client, layout).read(limits), call),
      });
    };
    return createStreamResponse(read, request, options);
  }

  /** Like `events`, in batches and with stored forms. For Reeve's own processes. */
  readEvents(options: StateEventOptions): AsyncGenerator<readonly FollowedEvent[], void> {
    const reader = new StreamReader({ ...this.#toStreamSource('value'), submittedAt: this.#submittedAt }, options);
    return decryptEvents(this.#context.connection, reader.read());
  }

  async createToken(options: TokenOptions = {}): Promise<string> {
    const { expiresMs, ...grant } = parseTokenOptions(options);
    const call = { signal: options.signal, timeoutMs: options.timeoutMs };
    const [report, key] = await Promise.all([
      readOnceRelayed(() => this.#describe(call), call.timeoutMs),
      readTokenKey(this.#context, call),
    ]);
    const { taskId, spec, archived } = report;
    if (archived) throw expiredError(taskId, undefined);
    return sealToken(key, { ...grant, taskId, submittedAt: spec.submittedAt, expiresAt: Date.now() + expiresMs });
  }

  #toStreamSource(result: 'value' | 'reference'): StreamSource {
    const { connection, layout } = this.#context;
    return { connection, layout, taskId: this.taskId, awaitStatus: (signal) => this.#wait({ signal }, result) };
  }

  #describe(options?: CallOptions): Promise<TaskReport> {
    const read: TreeRead<TaskReport> = async (client, request) => {
      const found = await new TaskStore(client, this.#context.layout).describe(this.taskId, request);
      return found !== undefined && this.#isOwn(found) ? found : undefined;
    };
    return this.#readLiveOrArchived(read, toArchivedReport, options);
  }

  async #readLiveOrArchived<T>(read: TreeRead<T>, fromRun: (run: ArchivedRun) => T, options?: CallOptions): Promise<T> {
    const { connection, layout } = this.#context;
    const live = await connection.run(read, options);
    if (live !== undefined) return live;
    const archived = this.#findArchived(unknownTaskError(this.taskId), options);
    const run = await archived.catch(ignoreCodes('task_unknown', 'history_unavailable'));
    // A relay may have submitted the task meanwhile. History has it as soon as it finishes, while it is still in the tree.
    const late = await connection.run(async (client, request) => {
      // History's coordinator may be ahead of this client's.
      if (run !== undefined) await client.sync(layout.root, request);
      return read(client, request);
    }, options);
    return late ?? fromRun(await archived);
  }

  #isInTree({ signal, timeoutMs }: CallOptions): Promise<boolean> {
    const { connection, layout } = this.#context;
    return connection.run(
      async (client, request) => {
        await client.sync(layout.root, request);
        return (await client.exists(layout.task(this.taskId), request)) !== undefined;
      },
      { signal, timeoutMs },
    );
  }

  #isOwn({ spec }: Pick<TaskDescription, 'spec'>): boolean {
    return this.#submittedAt === undefined || spec.submittedAt === this.#submittedAt;
  }

  /** Looks in history after the tree has reported `task_unknown`. Rethrows the error if the task is not there. */
  async #findArchived(error: unknown, { signal, timeoutMs }: CallOptions = {}): Promise<ArchivedRun> {
    if (codeOf(error) !== 'task_unknown') throw error;
    const runs = await this.#context.archive?.history.get([this.taskId], { signal, timeoutMs });
    const run = runs?.get(this.taskId);
    if (run !== undefined && this.#isOwn(run)) return run;
    if (this.#origin !== 'by_id') throw error;
    const { connection, layout } = this.#context;
    const explained = await connection.run(
      (client, request) => explainUnknownRow({ client, layout }, this.taskId, request),
      { signal, timeoutMs },
    );
    throw explained ?? error;
  }

  #change<T>(
    work: (store: TaskChangesStore, request: GuardedOptions) => Promise<T>,
    options?: CallOptions,
  ): Promise<T> {
    const { connection, layout } = this.#context;
    return connection.runGuarded((client, request) => work(new TaskChangesStore(client, layout), request), options);
  }
}

/** @param status undefined if the task was unfinished when it was last read */
function finished(taskId: TaskId, status: TaskStatus | undefined, advice: string): ReeveError {
  const outcome = status === undefined ? '' : ` (${status.outcome})`;
  return new ReeveError(
    { code: 'task_finished', taskId, ...(status && { status }), advice },
    `Task ${taskId} has already finished${outcome}.`,
  );
}
