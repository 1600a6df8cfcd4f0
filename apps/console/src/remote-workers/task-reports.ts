import { isDeepStrictEqual } from 'node:util';
import { codeOf, type Deferred, deferred } from '@reeve/base';
import { STORED_FORMS } from '@reeve/base/values';
import { type AttemptSpec, clampFraction, toProgressNote, type WorkerSession } from '@reeve/execution';
import {
  checkStreamName,
  type DeliveredTask,
  encodeStreamValue,
  parseReportedResult,
  type RemotePool,
  toCheckpointRecord,
  toStreamFailure,
} from '@reeve/execution/remote';
import { type CompletionResult, toUnavailableError } from '@reeve/task-store';
import type { AttemptResult, StreamFailure, StreamWrite, TaskId } from '@reeve/tasks';
import type { ValueReferences } from './lease.ts';
import { interrupted } from './lease.ts';
import type { LiveLogs } from './live-logs.ts';
import { findRefusal, RefusedValue } from './poll-body.ts';
import { StoreWait } from './store-wait.ts';
import type { ReportedFinished, ReportedRunning, TurnAnswer, TurnRequest } from './turn-schemas.ts';
import type { StoredValue, WorkerValues } from './worker-values.ts';

export interface TaskReportsOptions {
  readonly pool: RemotePool;
  readonly requests: WorkerSession['requests'];
  readonly values: WorkerValues;
  readonly logs: LiveLogs;
  readonly waits: WorkerSession['blobWaits'];
  readonly references: ValueReferences;
  /** For a result that is repeated because the response was lost: looks up whether it was written. */
  readonly lookUpResult: (taskId: TaskId) => Promise<CompletionResult>;
  /** Hands back a task for which the worker lacks a key. */
  readonly awaitKey: (spec: AttemptSpec, keyId: string | undefined) => void;
  /** Fires when this console stops serving the worker. */
  readonly closed: AbortSignal;
}

/** Records what an HTTP worker reports about its tasks: progress, stream writes, checkpoints and results. */
export class TaskReports {
  readonly #options: TaskReportsOptions;
  /** Results that are being written. */
  readonly #completions = new Map<string, Deferred<CompletionResult>>();
  /** The latest published progress of each task. */
  readonly #progress = new Map<string, string>();
  /** The attempts with a value on its way to the blob store. Their later values wait, so that none overtakes it. */
  readonly #storing = new WeakSet<AttemptSpec>();
  readonly #storeWait = new StoreWait();

  constructor(options: TaskReportsOptions) {
    this.#options = options;
    options.closed.addEventListener('abort', () => {
      for (const completion of this.#completions.values()) completion.reject(interrupted());
    });
  }

  /** Resolves when everything is durable, except the values of the tasks in `unstored`. @param deadline ends the wait for those */
  async record(
    { finished, running }: TurnRequest,
    deadline: number,
  ): Promise<Pick<TurnAnswer, 'finished'> & { unstored: string[] }> {
    const unstored: string[] = [];
    const keepUnstored =
      ({ taskId }: ReportedRunning) =>
      (error: unknown) => {
        if (codeOf(error) !== 'blob_store_unavailable') throw error;
        return void unstored.push(taskId);
      };
    const [answers] = await Promise.all([
      Promise.all(finished.map((one) => this.#onFinished(one, deadline).catch(keepUnstored(one)))),
      Promise.all(
        running
          .filter((one) => this.#hasNews(one))
          .map((one) => this.#onRunning(one, deadline).catch(keepUnstored(one))),
      ),
    ]);
    return { finished: answers.filter((answer) => answer !== undefined), unstored };
  }

  /** Call it when a task is finished, handed back or reassigned. */
  released(taskId: string, result: CompletionResult | 'handed_back'): void {
    this.#completions.get(taskId)?.resolve(result === 'taken' ? 'taken' : 'written');
    this.#completions.delete(taskId);
    this.#progress.delete(taskId);
  }

  /** Every poll lists all attempts, and most have nothing to record. Any field that is not named here is news. */
  #hasNews({ taskId, fence, exchange: _exchange, blocked: _blocked, ...news }: ReportedRunning): boolean {
    if (Object.keys(news).length > 0) return true;
    return this.#options.pool.given(taskId, fence)?.spec.hasStreams === true;
  }

  async #onRunning(reported: ReportedRunning, deadline: number): Promise<void> {
    const { pool, requests, waits } = this.#options;
    const given = pool.given(reported.taskId, reported.fence);
    if (given === undefined) return;
    if (reported.output !== undefined) this.#options.logs.write(given.spec, reported.output);
    if (reported.uploading === true) {
      pool.markReturned(given);
      // The upload may have gone to another console.
      waits.note(given.spec.taskId, 'result');
    }
    const { progress: fraction, note = '' } = reported;
    if (fraction !== undefined && this.#progress.get(reported.taskId) !== `${fraction} ${note}`) {
      this.#progress.set(reported.taskId, `${fraction} ${note}`);
      requests.reportProgress(given.spec, { fraction: clampFraction(fraction), note: toProgressNote(note) });
    }
    // Store the stream writes before the checkpoint. If only the checkpoint fails, the worker does not resend the
    // writes.
    const failure = await this.#storeStreams(reported, given);
    if (failure === undefined) await this.#save(reported, given, deadline);
    else this.#end(given, failure);
  }

  /** Finishes an attempt. Resolves when the result is durable. */
  async #onFinished(reported: ReportedFinished, deadline: number): Promise<TurnAnswer['finished'][number]> {
    const { pool, lookUpResult } = this.#options;
    const { taskId, fence } = reported;
    const given = pool.given(taskId, fence);
    if (given !== undefined && reported.missingKey) {
      this.#completions.set(taskId, deferred());
      pool.drop(given);
      this.#options.awaitKey(given.spec, reported.missingKey === true ? undefined : reported.missingKey);
    } else if (given !== undefined) {
      pool.markReturned(given);
      this.#options.logs.complete(given.spec, reported.output);
      // No attempt follows a success, and a full coordinator would defer the task for its checkpoint.
      if (!this.#isSuccess(parseReportedResult(reported, given.at), given)) await this.#save(reported, given, deadline);
      const failure = await this.#storeStreams(reported, given);
      if (failure === undefined) await this.#storeResult(reported, given, deadline);
      else this.#finish(reported, given, failure);
    }
    return { taskId, is: await (this.#completions.get(taskId)?.promise ?? lookUpResult(taskId as TaskId)) };
  }

  async #storeResult(reported: ReportedFinished, given: DeliveredTask, deadline: number): Promise<void> {
    const { values, references, closed } = this.#options;
    const result = parseReportedResult(reported, given.at);
    if (!this.#isSuccess(result, given)) return this.#finish(reported, given, result);
    const finish = (stored: StoredValue) => {
      if (stored.kind === 'inline') this.#finish(reported, given, result);
      else if (stored.kind === 'blob')
        this.#finish(reported, given, { ...result, result: undefined, resultBlob: stored.blob });
      else this.#finish(reported, given, toRefusal(given, { code: 'result_invalid', message: stored.message }));
    };
    if (reported.resultReference !== undefined) return finish(references.toStored(reported.resultReference, given));
    const refusal = findRefusal(result.result, 'result');
    if (refusal !== undefined) return finish({ kind: 'refused', message: refusal });
    const value = { taskId: given.spec.taskId, of: 'result', value: result.result } as const;
    if (!values.needsStore(value)) return finish({ kind: 'inline' });
    await this.#inBackground(given, { value: result.result, deadline }, async () =>
      finish(await values.store(value, closed, this.#options.waits)),
    );
  }

  /** The result of an attempt that was asked to stop is discarded. */
  #isSuccess(result: AttemptResult, given: DeliveredTask): result is Extract<AttemptResult, { kind: 'succeeded' }> {
    return result.kind === 'succeeded' && this.#options.pool.reasonToStop(given.taskId, given.fence) === undefined;
  }

  #finish(reported: ReportedFinished, given: DeliveredTask, result: AttemptResult): void {
    const { pool, requests } = this.#options;
    if (!this.#isOpen(given)) return;
    if (reported.log !== undefined)
      requests.onOutput(given.spec, [{ at: Date.now(), stream: 'log', text: reported.log }]);
    if (reported.returned !== true || given.spec.repeat !== 'once') return this.#end(given, result);
    this.#completions.set(given.taskId, deferred());
    pool.takeBack(given);
  }

  #end(given: DeliveredTask, result: AttemptResult): void {
    if (!this.#isOpen(given)) return;
    this.#completions.set(given.taskId, deferred());
    this.#options.pool.end(given, result);
  }

  /** False if a concurrent poll has reported the same result, or the attempt has lost its task. */
  #isOpen(given: DeliveredTask): boolean {
    if (this.#options.closed.aborted) throw interrupted();
    return this.#options.pool.given(given.taskId, given.fence) === given;
  }

  /** Also voids the chunks of earlier attempts. Returns the failure of an attempt whose writes cannot be stored. */
  async #storeStreams(reported: ReportedRunning, { spec, at }: DeliveredTask): Promise<AttemptResult | undefined> {
    const { pool, requests } = this.#options;
    // The engine stores the writes of a durable handler, and keeps those of its recorded steps.
    if (pool.handlers.isDurable(spec)) return undefined;
    if (!reported.writes?.length && spec.hasStreams !== true) return undefined;
    const writes = parseReportedWrites(reported);
    if (Array.isArray(writes)) for (const write of writes) requests.writeStream(spec, write);
    const failure = Array.isArray(writes) ? await requests.flushStreams(spec) : writes;
    return failure && { ...toStreamFailure(failure), startedAt: at };
  }

  async #save(reported: ReportedRunning, given: DeliveredTask, deadline: number): Promise<void> {
    const { requests, values, references, closed } = this.#options;
    const { save: state, saveReference } = reported;
    const { spec } = given;
    if ((!('save' in reported) && saveReference === undefined) || !this.#isOpen(given)) return;
    this.#requireIdle(given);
    const write = async (stored: StoredValue) => {
      if (!this.#isOpen(given)) return;
      // Fail only this task if its checkpoint is too large. The worker cannot know the cluster's limit, and rejecting
      // the poll would stop its other tasks.
      if (stored.kind === 'refused')
        this.#end(
          given,
          toRefusal(given, { code: 'handler_failed', errorCode: 'state_invalid', message: stored.message }),
        );
      else
        await requests.save(
          spec,
          state,
          toCheckpointRecord(spec, state, stored.kind === 'blob' ? stored.blob : undefined),
        );
    };
    if (saveReference !== undefined) return write(references.toStored(saveReference, given));
    const refusal = findRefusal(state, 'state');
    if (refusal !== undefined) return write({ kind: 'refused', message: refusal });
    // Workers repeat the state in each poll, so an unchanged one is skipped.
    if (isDeepStrictEqual(state, spec.checkpoint?.state)) return;
    const value = { taskId: spec.taskId, of: 'save', value: state } as const;
    if (!values.needsStore(value)) return write({ kind: 'inline' });
    await this.#inBackground(given, { value: state, deadline }, async () =>
      write(await values.store(value, closed, this.#options.waits)),
    );
  }

  /** Waits a while for `work`, which then continues without the poll. @throws BlobError `blob_store_unavailable` */
  async #inBackground(
    given: DeliveredTask,
    { value, deadline }: { readonly value: unknown; readonly deadline: number },
    work: () => Promise<void>,
  ): Promise<void> {
    this.#requireIdle(given);
    this.#storing.add(given.spec);
    const done = work().finally(() => this.#storing.delete(given.spec));
    await this.#storeWait.wait(done, value, deadline);
    this.#requireIdle(given);
  }

  #requireIdle({ spec }: DeliveredTask): void {
    if (this.#storing.has(spec)) throw toUnavailableError('A value of the task is on its way to the blob store.');
  }
}

function toRefusal({ at }: DeliveredTask, error: Extract<AttemptResult, { kind: 'failed' }>['error']): AttemptResult {
  return { kind: 'failed', error, retry: 'never', startedAt: at, isItemError: true };
}

/** Converts the stream writes of a poll. An invalid one fails its own task, and not the poll. */
function parseReportedWrites({ fence, writes = [] }: ReportedRunning): StreamWrite[] | StreamFailure {
  // Each poll may reach another console, which continues the same attempt.
  const parsed: StreamWrite[] = [{ kind: 'begin', owner: `fence ${fence}` }];
  for (const { serial, stream, value } of writes) {
    if (value instanceof RefusedValue)
      return { code: 'stream_invalid', message: value.describe(stream === undefined ? 'state' : 'chunk') };
    const json =
      stream === undefined
        ? encodeStreamValue(value, 'state', STORED_FORMS)
        : (checkStreamName(stream) ?? encodeStreamValue(value, 'chunk', STORED_FORMS));
    if (typeof json !== 'string') return json;
    parsed.push(stream === undefined ? { kind: 'publish', json, serial } : { kind: 'chunk', stream, json, serial });
  }
  return parsed;
}
