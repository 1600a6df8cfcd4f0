import { messageOf } from '@reeve/base';
import { onAbort } from '@reeve/base/signals';
import { setTimeout } from '@reeve/base/timers';
import { AttemptValues } from '@reeve/execution/remote';
import { type BlobClient, type BlobWaits, hashBlob, isFinalBlobError, toUnavailableError } from '@reeve/task-store';
import { type BlobReference, RECORD_BYTES_MAX, type TaskId, VALUE_BYTES_MAX } from '@reeve/tasks';

/** A worker may transfer a larger value in a request of its own, instead of a poll. */
export const INLINE_BYTES_MAX = RECORD_BYTES_MAX;
/** The values that a console holds in memory for transfers. */
export const TRANSFERS = { bytesMax: 8 * VALUE_BYTES_MAX, transfersMax: 256 };
/** How long the outcome of a transfer waits for its worker to ask again. */
const KEEP_MS = 60_000;

export interface ReportedValue {
  readonly taskId: TaskId;
  readonly of: 'result' | 'save';
  readonly value: unknown;
}

export type StoredValue =
  | { readonly kind: 'blob'; readonly blob: BlobReference }
  | { readonly kind: 'inline' }
  | { readonly kind: 'refused'; readonly message: string };

interface Transfer {
  readonly bytes: number;
  readonly outcome: Promise<unknown>;
  expiry?: NodeJS.Timeout;
}

/**
 * Moves the large values of HTTP workers to and from the blob store. A transfer may take minutes, so it outlives the
 * request that began it, and the worker's session at this console. A repeated request joins it.
 */
export class WorkerValues {
  readonly #blobs: BlobClient;
  readonly #values: AttemptValues;
  readonly #transfers = new Map<string, Transfer>();
  readonly #stopped = new AbortController();
  #bytes = 0;

  constructor(blobs: BlobClient) {
    this.#blobs = blobs;
    this.#values = new AttemptValues(blobs);
  }

  needsStore({ of, value }: ReportedValue): boolean {
    if (of === 'save') return this.#values.needsStoreState(value);
    return this.#values.needsStore({ kind: 'succeeded', result: value, startedAt: 0 });
  }

  /**
   * @param until ends the wait, but not the upload
   * @param waits those of the worker's session, if this console holds it
   * @throws BlobError `blob_store_unavailable`
   */
  store(reported: ReportedValue, until: AbortSignal, waits?: BlobWaits): Promise<StoredValue> {
    const { taskId, of } = reported;
    const json = JSON.stringify(reported.value);
    const key = `${taskId} ${of} ${hashBlob(json)}`;
    const join = () => this.#join({ key, bytes: json.length, until }, () => this.#upload(reported));
    return waits?.observe({ taskId, value: of }, join) ?? join();
  }

  /** Takes the same arguments as `store`. @throws BlobError */
  load(
    { taskId, blob }: { readonly taskId: string; readonly blob: BlobReference },
    until: AbortSignal,
    waits?: BlobWaits,
  ): Promise<unknown> {
    const download = () => this.#blobs.load(blob, { signal: this.#stopped.signal });
    const join = () => this.#join({ key: blob.id, bytes: blob.bytes, until }, download);
    return waits?.observe({ taskId: taskId as TaskId, value: blob.id }, join) ?? join();
  }

  stop(): void {
    this.#stopped.abort();
  }

  async #upload({ taskId, of, value }: ReportedValue): Promise<StoredValue> {
    const { signal } = this.#stopped;
    if (of === 'result') {
      const result = await this.#values.storeResult(
        { taskId },
        { kind: 'succeeded', result: value, startedAt: 0 },
        signal,
      );
      if (result.kind === 'failed') return { kind: 'refused', message: result.error.message };
      return toStored(result.kind === 'succeeded' ? result.resultBlob : undefined);
    }
    try {
      return toStored(await this.#values.storeState(taskId, value, signal));
    } catch (error) {
      if (!isFinalBlobError(error)) throw error;
      return { kind: 'refused', message: error.message };
    }
  }

  async #join<T>(
    { key, bytes, until }: { readonly key: string; readonly bytes: number; readonly until: AbortSignal },
    work: () => Promise<T>,
  ): Promise<T> {
    const transfer = this.#transfers.get(key) ?? this.#begin(key, bytes, work);
    await waitUntil(transfer.outcome, until);
    if (until.aborted) throw toUnavailableError('The blob store has not finished the transfer yet.');
    this.#forget(key, transfer);
    return (transfer.outcome as Promise<T>).catch((error: unknown) => {
      throw isFinalBlobError(error) ? error : toUnavailableError(messageOf(error));
    });
  }

  #begin(key: string, bytes: number, work: () => Promise<unknown>): Transfer {
    if (this.#transfers.size >= TRANSFERS.transfersMax || this.#bytes + bytes > TRANSFERS.bytesMax)
      throw toUnavailableError('Too many values are waiting for the blob store.');
    const transfer: Transfer = { bytes, outcome: work() };
    this.#transfers.set(key, transfer);
    this.#bytes += bytes;
    const forget = () => this.#forget(key, transfer);
    transfer.outcome.then(() => {
      transfer.expiry = setTimeout(forget, KEEP_MS);
      transfer.expiry.unref();
    }, forget);
    return transfer;
  }

  #forget(key: string, transfer: Transfer): void {
    clearTimeout(transfer.expiry);
    if (this.#transfers.get(key) !== transfer) return;
    this.#transfers.delete(key);
    this.#bytes -= transfer.bytes;
  }
}

function toStored(blob: BlobReference | undefined): StoredValue {
  return blob === undefined ? { kind: 'inline' } : { kind: 'blob', blob };
}

/** Resolves when `promise` settles or `signal` fires. */
function waitUntil(promise: Promise<unknown>, signal: AbortSignal): Promise<void> {
  if (signal.aborted) return Promise.resolve();
  return new Promise((resolve) => {
    const end = () => {
      unsubscribe();
      resolve();
    };
    const unsubscribe = onAbort(signal, end);
    promise.then(end, end);
  });
}
