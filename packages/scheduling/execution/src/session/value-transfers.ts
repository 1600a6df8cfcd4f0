import { type AttemptResult, toFailure } from '@reeve/attempts/attempt/attempt-result';
import type { AttemptSpec } from '@reeve/attempts/attempt/attempt-spec';
import { retryBackoff } from '@reeve/attempts/retry-backoff';
import { type Backoff, type Logger, messageOf } from '@reeve/base';
import { retry, TIMED_OUT, withTimeout } from '@reeve/base/async';
import { onAbort } from '@reeve/base/signals';
import { sleep } from '@reeve/base/timers';
import { BlobError, isFinalBlobError, toUnavailableError } from '@reeve/task-store';
import { estimateJsonSize, type TaskError, type TaskId } from '@reeve/tasks';
import type { AttemptValues } from '../values/attempt-values.ts';
import type { ActiveAssignment } from './active-assignment.ts';
import { DELAY_MS_MAX, DownloadDelays } from './download-delays.ts';

const UPLOAD_BACKOFF: Backoff = { baseMs: 250, factor: 2, ceilingMs: 5_000, jitter: 0.5 };
/** Other downloads succeed while a blob is lost, so a loss counts as over once no download has met one for this long. */
const LOSS_OVER_MS = 2 * DELAY_MS_MAX;
/** Downloads lend their slots once the store has been silent for `ms`. Each first gets `checkMsMin` to finish. */
const SILENCE = { ms: 1_000, checkMsMin: 50 };
/** How long a downloaded task waits to get its slot back. If it were handed back at once, a slow store would starve it. */
const RECLAIM_MS = 60_000;
const STORE_UNAVAILABLE = 'The blob store is unavailable. The log of the worker has the reason.';
/** Beyond these, an upload keeps its slot and a download gives up, which bounds the worker's memory. */
const STALLED_MAX = 1_000;
const STALLED_BYTES_MAX = 128 * 1024 * 1024;

/** No clean-up has run, so the message has to say that the work was done. */
const RESULT_DISCARDED: TaskError = {
  code: 'cancelled',
  message: 'The handler had returned, and its result was waiting for the blob store when the task was cancelled',
};

/** What to do with an assignment after its download. */
type DownloadEnd =
  | { readonly kind: 'start' | 'hand_back' }
  | { readonly kind: 'fail'; readonly error: TaskError }
  | { readonly kind: 'defer'; readonly error: TaskError; readonly delayMs: number };

interface DownloadOptions {
  readonly isCached: boolean;
  /** False if a retry record would cost the task its place in line, or replace an earlier one. */
  readonly mayDefer: boolean;
  /** Returns the error that ends a task whose input is gone for good. It is retried if it rejects. */
  readonly toFinalError: (error: TaskError, signal: AbortSignal) => Promise<TaskError>;
  readonly onEnd: (end: DownloadEnd) => void;
}

interface Transfer {
  readonly kind: 'download' | 'upload';
  readonly released: AbortController;
}

interface Loan {
  /** The memory that the transfer holds, or will hold. */
  readonly bytes: number;
  /** Whether the handler may still start under this assignment. */
  readonly mayStart: boolean;
}

export interface ValueTransfersOptions {
  readonly values: AttemptValues;
  readonly logger: Logger;
  /** Whether a cancellation ends the wait of the assignment's result for the store. */
  readonly discardsResult: (active: ActiveAssignment) => boolean;
  /** Called when `extraSlots` changes. */
  readonly onSlots: () => void;
}

/** The assignments that are not in the pool, because their payload is being downloaded or their result uploaded. */
export class ValueTransfers {
  readonly #options: ValueTransfersOptions;
  readonly #transfers = new Map<ActiveAssignment, Transfer>();
  /** The transfers that have lent their slots. */
  readonly #stalled = new Map<ActiveAssignment, Loan>();
  readonly #running = new Set<Promise<void>>();
  readonly #failingSince = new Map<Transfer['kind'], number>();
  readonly #delays = new DownloadDelays();
  #loss: { readonly since: number; readonly seenAt: number } | undefined;
  #loads = 0;
  #silentSince = 0;

  constructor(options: ValueTransfersOptions) {
    this.#options = options;
  }

  /** The slots that other tasks may use while the store fails. */
  get extraSlots(): number {
    return this.#stalled.size;
  }

  /** The tasks that have lent their slots, and do not run their handlers again under their assignments. */
  get stalled(): readonly TaskId[] {
    return [...this.#stalled].flatMap(([{ taskId }, { mayStart }]) => (mayStart ? [] : [taskId]));
  }

  get downloading(): readonly AttemptSpec[] {
    return [...this.#transfers].flatMap(([{ attemptSpec }, { kind }]) => (kind === 'download' && attemptSpec) || []);
  }

  find(active: ActiveAssignment): Transfer['kind'] | undefined {
    return this.#transfers.get(active)?.kind;
  }

  /** Call it when the store has sent bytes of a value. Heartbeats do not count: history also sends them while S3 is frozen. */
  noteProgress(): void {
    this.#silentSince = performance.now();
  }

  download(active: ActiveAssignment, { isCached, mayDefer, toFinalError, onEnd }: DownloadOptions): void {
    const spec = active.attemptSpec as AttemptSpec;
    this.#begin(active, { kind: 'download', onEnd }, async (signal): Promise<DownloadEnd> => {
      try {
        await this.#load(active, { signal, isCached });
        this.#failingSince.delete('download');
        spec.queuedMs = performance.now() + (this.#stalled.has(active) ? RECLAIM_MS : 0);
        return { kind: 'start' };
      } catch (cause) {
        signal.throwIfAborted();
        const message = messageOf(cause);
        if (isFinalBlobError(cause)) {
          const complete = () => toFinalError({ code: cause.code, message }, signal);
          return { kind: 'fail', error: await retry(complete, { backoff: retryBackoff, signal }) };
        }
        const isLost = cause instanceof BlobError && cause.facts.isLost === true;
        const outageMs = isLost ? this.#noteLoss() : this.#noteFailure('download', cause);
        // Every reader of the task sees its error, so the store's address stays in the log.
        const error = { code: 'blob_store_unavailable', message: isLost ? message : STORE_UNAVAILABLE };
        if (mayDefer) return { kind: 'defer', delayMs: this.#delays.defer(outageMs, performance.now()), error };
        this.#lendSlot(active, { bytes: 0, mayStart: false });
        await sleep(this.#delays.hold(outageMs), { signal });
        return { kind: 'hand_back' };
      }
    });
  }

  /** Retries until the result is stored, a cancellation discards it, or the assignment is released. */
  upload(active: ActiveAssignment, result: AttemptResult, onEnd: (stored: AttemptResult) => void): void {
    const spec = active.attemptSpec as AttemptSpec;
    const tryOnce = async (signal: AbortSignal): Promise<AttemptResult> => {
      try {
        const stored = await this.#options.values.storeResult(spec, result, signal);
        this.#failingSince.delete('upload');
        return stored;
      } catch (error) {
        signal.throwIfAborted();
        if (this.#options.discardsResult(active)) return { ...result, ...toFailure(RESULT_DISCARDED) };
        this.#noteFailure('upload', error);
        this.#lendSlot(active, { bytes: estimateJsonSize(result) + estimateJsonSize(spec.work), mayStart: false });
        throw error;
      }
    };
    this.#begin(active, { kind: 'upload', onEnd }, (signal) =>
      retry(() => tryOnce(signal), { backoff: UPLOAD_BACKOFF, signal }),
    );
  }

  /** Stops the assignment's transfer, whose callback is then not called. */
  release(active: ActiveAssignment): void {
    if (this.#transfers.size === 0) return;
    this.#transfers.get(active)?.released.abort();
    this.#remove(active);
  }

  close(): void {
    this.#stalled.clear();
    for (const active of this.#transfers.keys()) this.release(active);
  }

  /** Returns undefined if no transfer is in progress. */
  settled(): Promise<unknown> | undefined {
    return this.#running.size === 0 ? undefined : Promise.all(this.#running);
  }

  /** Loads the inputs. A frozen store fails a request only after many seconds, so the slot is lent before that. */
  async #load(
    active: ActiveAssignment,
    { signal, isCached }: { signal: AbortSignal; isCached: boolean },
  ): Promise<void> {
    const { values } = this.#options;
    const spec = active.attemptSpec as AttemptSpec;
    const { payload, saved } = values.findInputBlobs(spec);
    const abandoned = new AbortController();
    const unsubscribe = onAbort(signal, () => abandoned.abort(signal.reason));
    if (this.#loads === 0) this.#silentSince = performance.now();
    this.#loads += 1;
    try {
      const loaded = values.load(spec, { signal: abandoned.signal, isCached });
      const patienceMs = () => this.#silentSince + SILENCE.ms - performance.now();
      do {
        if ((await withTimeout(loaded, Math.max(SILENCE.checkMsMin, patienceMs()))) !== TIMED_OUT) return;
      } while (patienceMs() > 0);
      signal.throwIfAborted();
      if (this.#lendSlot(active, { bytes: (payload?.bytes ?? 0) + (saved?.bytes ?? 0), mayStart: true }))
        return await loaded;
      abandoned.abort();
      throw toUnavailableError('The blob store is silent, and too many values are waiting for it.');
    } finally {
      this.#loads -= 1;
      unsubscribe();
    }
  }

  /** @param work rejects only when its signal is aborted */
  #begin<T>(
    active: ActiveAssignment,
    { kind, onEnd }: { readonly kind: Transfer['kind']; readonly onEnd: (end: T) => void },
    work: (signal: AbortSignal) => Promise<T>,
  ): void {
    const released = new AbortController();
    this.#transfers.set(active, { kind, released });
    const deliver = (end: T) => {
      if (released.signal.aborted) return;
      this.#remove(active);
      onEnd(end);
    };
    const running: Promise<void> = work(released.signal)
      .then(deliver, () => {})
      .finally(() => this.#running.delete(running));
    this.#running.add(running);
  }

  #remove(active: ActiveAssignment): void {
    this.#transfers.delete(active);
    if (this.#stalled.delete(active)) this.#options.onSlots();
  }

  /** Returns false if a bound forbids the loan. */
  #lendSlot(active: ActiveAssignment, loan: Loan): boolean {
    const earlier = this.#stalled.get(active);
    if (earlier?.mayStart === loan.mayStart) return true;
    if (earlier === undefined) {
      const total = [...this.#stalled.values()].reduce((sum, { bytes }) => sum + bytes, loan.bytes);
      if (this.#stalled.size >= STALLED_MAX || total > STALLED_BYTES_MAX) return false;
    }
    this.#stalled.set(active, loan);
    this.#options.onSlots();
    return true;
  }

  /** Returns how long downloads have met lost blobs. History logs the loss. */
  #noteLoss(): number {
    const now = performance.now();
    const since = this.#loss !== undefined && now - this.#loss.seenAt < LOSS_OVER_MS ? this.#loss.since : now;
    this.#loss = { since, seenAt: now };
    return now - since;
  }

  /** Logs the first failure of an outage, and returns how long that has lasted. */
  #noteFailure(kind: Transfer['kind'], error: unknown): number {
    const since = this.#failingSince.get(kind);
    if (since !== undefined) return performance.now() - since;
    this.#failingSince.set(kind, performance.now());
    this.#options.logger.warn(
      { event: 'blob_store_unavailable', transfer: kind, reason: messageOf(error) },
      'cannot transfer large values; their tasks wait for the blob store',
    );
    return 0;
  }
}
