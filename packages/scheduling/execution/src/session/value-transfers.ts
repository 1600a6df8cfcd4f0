import { type Backoff, type Logger, messageOf } from '@reeve/base';
import { retry } from '@reeve/base/async';
import { sleep } from '@reeve/base/timers';
import { BlobError, isFinalBlobError } from '@reeve/task-store';
import { estimateJsonSize, type TaskError, type TaskId } from '@reeve/tasks';
import { type AttemptResult, toFailure } from '../attempt/attempt-result.ts';
import type { AttemptSpec } from '../attempt/attempt-spec.ts';
import type { AttemptValues } from '../values/attempt-values.ts';
import type { ActiveAssignment } from './active-assignment.ts';
import { DELAY_MS_MAX, DownloadDelays } from './download-delays.ts';

const UPLOAD_BACKOFF: Backoff = { baseMs: 250, factor: 2, ceilingMs: 5_000, jitter: 0.5 };
/** Other downloads succeed while a blob is lost, so a loss counts as over once no download has met one for this long. */
const LOSS_OVER_MS = 2 * DELAY_MS_MAX;
/** Beyond these, a transfer that waits for the store keeps its slot, which bounds the worker's memory. */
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
  readonly onEnd: (end: DownloadEnd) => void;
}

interface Transfer {
  readonly kind: 'download' | 'upload';
  readonly released: AbortController;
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
  /** The memory of each transfer that has lent its slot. */
  readonly #stalled = new Map<ActiveAssignment, number>();
  readonly #running = new Set<Promise<void>>();
  readonly #failingSince = new Map<Transfer['kind'], number>();
  readonly #delays = new DownloadDelays();
  #loss: { readonly since: number; readonly seenAt: number } | undefined;

  constructor(options: ValueTransfersOptions) {
    this.#options = options;
  }

  /** The slots that other tasks may use while the store fails. */
  get extraSlots(): number {
    return this.#stalled.size;
  }

  /** The tasks that have lent those slots. None of them runs its handler again under its assignment. */
  get stalled(): readonly TaskId[] {
    return [...this.#stalled.keys()].map(({ taskId }) => taskId);
  }

  get downloading(): readonly AttemptSpec[] {
    return [...this.#transfers].flatMap(([{ attemptSpec }, { kind }]) => (kind === 'download' && attemptSpec) || []);
  }

  find(active: ActiveAssignment): Transfer['kind'] | undefined {
    return this.#transfers.get(active)?.kind;
  }

  download(active: ActiveAssignment, { isCached, mayDefer, onEnd }: DownloadOptions): void {
    const spec = active.attemptSpec as AttemptSpec;
    this.#begin(active, { kind: 'download', onEnd }, async (signal): Promise<DownloadEnd> => {
      try {
        await this.#options.values.load(spec, { signal, isCached });
        this.#failingSince.delete('download');
        spec.queuedMs = performance.now();
        return { kind: 'start' };
      } catch (cause) {
        signal.throwIfAborted();
        const message = messageOf(cause);
        if (isFinalBlobError(cause)) return { kind: 'fail', error: { code: cause.code, message } };
        const isLost = cause instanceof BlobError && cause.facts.isLost === true;
        const outageMs = isLost ? this.#noteLoss() : this.#noteFailure('download', cause);
        const error = { code: 'blob_store_unavailable', message };
        if (mayDefer) return { kind: 'defer', delayMs: this.#delays.defer(outageMs, performance.now()), error };
        this.#lendSlot(active, 0);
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
        this.#lendSlot(active, estimateJsonSize(result) + estimateJsonSize(spec.work));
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

  #lendSlot(active: ActiveAssignment, bytes: number): void {
    if (this.#stalled.has(active) || this.#stalled.size >= STALLED_MAX) return;
    if ([...this.#stalled.values()].reduce((sum, held) => sum + held, bytes) > STALLED_BYTES_MAX) return;
    this.#stalled.set(active, bytes);
    this.#options.onSlots();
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
