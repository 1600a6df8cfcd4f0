import { LazyAbort } from '@reeve/attempts/attempt/lazy-abort';
import type { DurableAnswer, DurableRequest } from '@reeve/attempts/journal/durable-messages';
import type { CleanUpStep, JournalAuthor, WaitConditions } from '@reeve/attempts/journal/journal';
import { retryBackoff } from '@reeve/attempts/retry-backoff';
import type { JournalValues } from '@reeve/attempts/values/journal-values';
import { type Clock, codeOf, deferred, ignoreCodes, type Logger, messageOf, unreachable } from '@reeve/base';
import { retry } from '@reeve/base/async';
import { UndoTracker } from '@reeve/durable/undo/undo-tracker';
import { isFinalBlobError, type JournalStore } from '@reeve/task-store';
import {
  type Cancellation,
  hideTextTokens,
  type JournalEntry,
  type ReceivedSignal,
  RecordError,
  type RestartRequest,
  type RetryPolicy,
  type RunningStep,
  type TaskId,
  type WaitTerms,
} from '@reeve/tasks';
import { PermitServer, type PermitServerOptions } from './permit-server.ts';
import type { WakeWaiter } from './wake-waiter.ts';

const DONE: DurableAnswer = { kind: 'done' };
const TAKEN: DurableAnswer = { kind: 'taken' };
/** How long a task is suspended if it cannot download its journal, or upload the record of its payload. */
const OUTAGE_DELAY_MS = 3_000;

export interface DurableServerOptions {
  readonly taskId: TaskId;
  readonly retry: RetryPolicy;
  readonly store: JournalStore;
  readonly values: JournalValues;
  /**
   * Whether the attempt occupies a slot. If so, a blob store outage at its start suspends it instead of blocking the
   * slot.
   */
  readonly holdsSlot: boolean;
  readonly restarts?: number | undefined;
  readonly prepareRestart: (next: {
    readonly payload: unknown;
    readonly signal: AbortSignal;
  }) => Promise<RestartRequest | DurableAnswer>;
  readonly waiter: WakeWaiter;
  readonly onRunningSteps: (steps: readonly RunningStep[]) => void;
  /** Called for the first step with keys. */
  readonly toPermitOptions: () => PermitServerOptions;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Reads the task's cancellation request, which the primary may not have relayed yet. */
  readonly readCancellation: () => Promise<Cancellation | undefined>;
}

/** Serves one attempt of a durable handler or workflow on the worker's side: its journal, waits, permits and cancellation. */
export class DurableServer {
  /** The run that began the journal, once it is loaded. */
  firstRun: number | undefined;
  /** Whether the handler has received its cancellation, or has been replayed with it. */
  isCleaningUp = false;
  /** Present once the handler has returned a restart. */
  restart: RestartRequest | undefined;
  readonly undo = new UndoTracker();
  readonly #options: DurableServerOptions;
  readonly #closed = new LazyAbort();
  readonly #cancelled = deferred<DurableAnswer>();
  readonly #waits = new Map<number, AbortController>();
  readonly #writes = new Set<Promise<DurableAnswer>>();
  /** The number of failed tries of each step that waits for another one. */
  readonly #failures = new Map<string, number>();
  readonly #incompleteSteps = new Map<string, CleanUpStep>();
  /** The last write that waits for an upload, its own or an earlier one. Entries must be written in order. */
  #delayed: Promise<DurableAnswer> | undefined;
  #permits: PermitServer | undefined;

  constructor(options: DurableServerOptions) {
    this.#options = options;
  }

  /** Never rejects. */
  answer(request: DurableRequest): Promise<DurableAnswer> {
    const { clock, store } = this.#options;
    switch (request.do) {
      case 'load':
        this.#permits?.reset();
        this.#options.onRunningSteps([]);
        // If the handler's process has crashed, the attempt loads again. Finish that process's writes first, so that it
        // sees them.
        return Promise.all(this.#writes).then(() => this.#withRetries(() => this.#load(request.author)));
      case 'now':
        return Promise.resolve({ kind: 'done', value: clock.now() });
      case 'record':
        return this.#record(request.entry);
      case 'receive':
        return this.#receive(request.entry, request.terms);
      case 'find_signal':
        return this.#withRetries(async () => ({ kind: 'done', value: await store.findSignalTime(request.entry) }));
      case 'wait':
        return this.#wait(request.id, request.conditions);
      case 'stop_wait':
        this.#waits.get(request.id)?.abort();
        return Promise.resolve(DONE);
      case 'acquire':
        if (this.#closed.aborted) return Promise.resolve(TAKEN);
        this.#permits ??= new PermitServer(this.#options.toPermitOptions());
        return this.#permits.acquire(request);
      case 'release':
        this.#permits?.release(request.id, request.report);
        return Promise.resolve(DONE);
      case 'pause_permits':
        return Promise.resolve(this.#permits?.pause(request.ids)).then((value) => ({ kind: 'done', value }));
      case 'resume_permits':
        this.#permits?.resume();
        return Promise.resolve(DONE);
      case 'hold':
        if (this.#closed.aborted) return Promise.resolve(TAKEN);
        this.#permits ??= new PermitServer(this.#options.toPermitOptions());
        this.#permits.hold(request.hold);
        return Promise.resolve(DONE);
      case 'show_running':
        if (!this.#closed.aborted) this.#options.onRunningSteps(request.steps);
        return Promise.resolve(DONE);
      case 'clean_up':
        this.#onCleanUp(request.step);
        return Promise.resolve(DONE);
      case 'prepare_restart':
        return this.#withRetries(() => this.#prepareRestart(request.payload));
      case 'await_cancel':
        return this.#cancelled.promise;
      default:
        return unreachable(request);
    }
  }

  /** The first clean-up step that has failed or is unfinished. */
  get incompleteCleanUpStep(): CleanUpStep | undefined {
    return this.#incompleteSteps.values().next().value;
  }

  /** The step keys that a `RetryAfter` has put on hold. */
  get heldKeys(): readonly string[] | undefined {
    return this.#permits && [...this.#permits.heldKeys];
  }

  /** Notifies the attempt that its task is cancelled. */
  cancel(): void {
    this.#cancelled.resolve(DONE);
  }

  /** Stops the attempt's waits and retries, and releases its permits. */
  close(): void {
    this.#closed.abort();
    this.#permits?.reset();
    for (const wait of this.#waits.values()) wait.abort();
  }

  #record(entry: JournalEntry): Promise<DurableAnswer> {
    const { store, values } = this.#options;
    this.#logRetry(entry);
    let stored = this.#delayed === undefined && values.isInline(entry) ? entry : undefined;
    const write = async (): Promise<DurableAnswer> => {
      stored ??= await values.store(entry, this.#closed.signal);
      if ((await store.record(values.admit(stored))) === 'taken') return TAKEN;
      this.undo.observe(stored);
      return DONE;
    };
    return this.#write(write, { mayUpload: stored === undefined });
  }

  #receive(entry: JournalEntry, terms: WaitTerms | undefined): Promise<DurableAnswer> {
    const { store, values, clock } = this.#options;
    // Kept across retries of `write`: if the payload's download fails, calling `receive` again would consume a second
    // signal.
    let decided: JournalEntry | 'taken' | undefined;
    const write = async (): Promise<DurableAnswer> => {
      decided ??= await store.receive(values.admit(entry), clock.now(), terms);
      if (decided === 'taken') return TAKEN;
      if (decided?.signal === undefined) return { kind: 'done', value: decided };
      const { name, signal } = decided;
      const [value] = await values.load([decided], this.#closed.signal);
      this.#logSignal(name, signal);
      return { kind: 'done', value };
    };
    return this.#write(write, { mayUpload: false });
  }

  async #prepareRestart(payload: unknown): Promise<DurableAnswer> {
    const { prepareRestart, clock } = this.#options;
    const signal = this.#closed.signal;
    const prepared = await prepareRestart({ payload, signal }).catch(ignoreCodes('blob_store_unavailable'));
    if (prepared === undefined) return { kind: 'suspend', until: clock.now() + OUTAGE_DELAY_MS };
    if ('kind' in prepared) return prepared;
    this.restart = prepared;
    return DONE;
  }

  #onCleanUp(step: CleanUpStep | undefined): void {
    this.isCleaningUp = true;
    if (step?.state === 'succeeded') this.#incompleteSteps.delete(step.name);
    else if (step !== undefined) this.#incompleteSteps.set(step.name, step);
  }

  /**
   * Logs each failed try once. A step with an `undo` is written again before its next try, with the same error, so only
   * an increase of `failures` counts.
   */
  #logRetry({ name: step, state, error, failures = 0, wakeAt: retryAt }: JournalEntry): void {
    const known = this.#failures.get(step) ?? 0;
    if (state === 'pending' && failures > 0) this.#failures.set(step, failures);
    else this.#failures.delete(step);
    if (state !== 'pending' || error === undefined || failures <= known) return;
    const { taskId, logger } = this.#options;
    const facts = { taskId, step, failures, code: error.cause?.code, reason: hideTextTokens(error.message), retryAt };
    logger.warn({ event: 'step_retrying', ...facts }, 'a step failed and will be retried');
  }

  /** Leaves out the payload, which may be confidential. */
  #logSignal(step: string, { name, by }: ReceivedSignal): void {
    const { taskId, logger } = this.#options;
    logger.info({ event: 'signal_received', taskId, step, signal: name, by }, 'a task received a signal');
  }

  async #load(author: JournalAuthor | undefined): Promise<DurableAnswer> {
    const { store, values, holdsSlot, clock, retry: policy, readCancellation } = this.#options;
    const [journal, cancellation] = await Promise.all([store.open(author), readCancellation()]);
    if (journal === 'taken') return TAKEN;
    for (const entry of journal.entries) this.undo.observe(entry);
    for (const { name, state, failures } of journal.entries)
      if (state === 'pending' && failures !== undefined) this.#failures.set(name, failures);
    const loading = values.load(journal.entries, this.#closed.signal);
    const entries = await (holdsSlot ? loading.catch(ignoreCodes('blob_store_unavailable')) : loading);
    if (entries === undefined) return { kind: 'suspend', until: clock.now() + OUTAGE_DELAY_MS };
    const { firstRun: run, hasSchema } = journal.record;
    const origin = { author: journal.record, isNew: store.isCreator && this.firstRun === undefined };
    const isCancelled = cancellation !== undefined;
    this.firstRun = run;
    this.restart = undefined;
    const { restarts } = this.#options;
    this.isCleaningUp = isCancelled;
    this.#incompleteSteps.clear();
    return {
      kind: 'done',
      value: { ...origin, entries, run, restarts, hasSchema, retry: policy, now: clock.now(), isCancelled },
    };
  }

  async #wait(id: number, conditions: WaitConditions): Promise<DurableAnswer> {
    const wait = new AbortController();
    // An attempt that restarts in another process numbers its waits from 1 again, so end the old wait with this id.
    this.#waits.get(id)?.abort();
    this.#waits.set(id, wait);
    await this.#options.waiter.wait(this.#options.taskId, conditions, wait.signal);
    if (this.#waits.get(id) === wait) this.#waits.delete(id);
    return this.#closed.aborted ? TAKEN : DONE;
  }

  #write(write: () => Promise<DurableAnswer>, { mayUpload }: { readonly mayUpload: boolean }): Promise<DurableAnswer> {
    const writing = this.#delayed?.then(() => this.#withRetries(write)) ?? this.#withRetries(write);
    if (mayUpload || this.#delayed !== undefined) this.#delayed = writing;
    this.#writes.add(writing);
    return writing.then((answer) => {
      this.#writes.delete(writing);
      if (this.#delayed === writing) this.#delayed = undefined;
      return answer;
    });
  }

  #withRetries(request: () => Promise<DurableAnswer>): Promise<DurableAnswer> {
    const { taskId, logger } = this.#options;
    return retry(request, {
      backoff: retryBackoff,
      signal: this.#closed.signal,
      onError: (error, { waitMs }) => {
        if (error instanceof RecordError || isFinalBlobError(error)) throw error;
        const facts = { taskId, code: codeOf(error), reason: messageOf(error), waitMs };
        logger.warn({ event: 'journal_unavailable', ...facts }, "cannot access a task's journal; retrying");
      },
    }).catch(toFailureAnswer);
  }
}

function toFailureAnswer(error: unknown): DurableAnswer {
  if (isFinalBlobError(error)) {
    return { kind: 'refused', code: error.code === 'blob_missing' ? error.code : 'step_limit', message: error.message };
  }
  return error instanceof RecordError ? { kind: 'unreadable', message: error.message } : TAKEN;
}
