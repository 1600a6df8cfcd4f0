import { type Backoff, backoffMs, codeOf, ignoreCodes } from '@reeve/base';
import { onAbort } from '@reeve/base/signals';
import { setInterval } from '@reeve/base/timers';
import { BlobClient, BlobError, type BlobWaits, type StoreOptions, type TaskDescription } from '@reeve/task-store';
import { type BlobReference, findPayloadBlob, type TaskId, type TaskStatus, withInput } from '@reeve/tasks';
import type { CallOptions } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import type { Session } from '../connection/session-access.ts';
import type { NodeKeyring } from '../encryption/node-cipher.ts';
import { ReeveError } from '../reeve-error.ts';
import { invalidArgument, requireSignal } from '../submit/argument-checks.ts';

const BACKOFF: Backoff = { baseMs: 250, factor: 2, ceilingMs: 2_000, jitter: 0.5 };
/** How often a call notes whether it is connected, so that a timeout can name what took the time. */
const SAMPLE_MS = 500;
const SLOW_ANSWER_MS = 1_000;

interface Place extends Session {
  /** Set in a worker. It counts only in the first call for a connection. */
  readonly waits?: BlobWaits | undefined;
}

interface LoadOptions extends CallOptions {
  readonly isCached?: boolean;
  /** The task that needs the value. It waits for a lost blob as for an outage, or it would fail before the store is restored. */
  readonly waiter?: TaskId;
}

const instances = new WeakMap<ReconnectingClient, LargeValues>();

/** Stores and loads the large values of one connection, with retries until the deadline of each call. */
export class LargeValues {
  readonly blobs: BlobClient;
  readonly #connection: ReconnectingClient;
  #progressAt = Number.NEGATIVE_INFINITY;

  /** All parts of a connection share one instance, which bounds their transfers. */
  static of(place: Place): LargeValues {
    return instances.getOrInsertComputed(place.connection, () => new LargeValues(place));
  }

  private constructor({ connection, layout, waits }: Place) {
    this.#connection = connection;
    const onProgress = () => {
      this.#progressAt = performance.now();
    };
    this.blobs = new BlobClient({
      // A transfer begins with a few requests to the coordinator, and each may wait behind this client's own backlog.
      // Only a slow answer counts as progress, or the retries against a frozen store would extend the timeout.
      run: async (work) => {
        const startedAt = performance.now();
        const answer = await connection.run(work);
        if (performance.now() - startedAt >= SLOW_ANSWER_MS) onProgress();
        return answer;
      },
      layout,
      tls: connection.tls,
      onProgress,
      waits,
    });
  }

  get keyring(): NodeKeyring | undefined {
    return this.#connection.keyring;
  }

  /** Returns undefined if the value stays inline. @throws ReeveError */
  store(value: unknown, target: StoreOptions, options: CallOptions): Promise<BlobReference | undefined> {
    const isPayload = target.what === 'payload';
    return this.#repeat((signal) => this.blobs.store(value, { ...target, signal }), options).catch((cause: unknown) => {
      if (!(cause instanceof BlobError)) throw cause;
      // The spec may just fit, and otherwise its encoder names the way out.
      if (cause.code === 'blob_store_absent' && isPayload) return undefined;
      if (codeOf(cause.cause) === 'no_auth')
        throw new ReeveError({ code: 'refused', reason: 'no_auth' }, cause.message, { cause });
      throw new ReeveError(
        { code: isPayload ? 'invalid_task' : 'invalid_argument', taskId: target.taskId },
        cause.message,
        { cause },
      );
    });
  }

  /** @throws ReeveError `blob_store_unavailable`, `blob_missing` */
  load(blob: BlobReference, { isCached = false, waiter, ...options }: LoadOptions = {}): Promise<unknown> {
    const failIfLost = (error: unknown) => {
      const isLost = error instanceof BlobError && error.facts.isLost === true;
      throw isLost && waiter === undefined ? new BlobError({ code: 'blob_missing' }, error.message) : error;
    };
    return this.#repeat((signal) => this.blobs.load(blob, { signal, isCached, waiter }).catch(failIfLost), options);
  }

  /** Returns the status with its result in place of the reference. */
  async loadResult({ resultBlob, ...status }: TaskStatus, options: LoadOptions): Promise<TaskStatus> {
    return resultBlob === undefined ? status : { ...status, result: await this.load(resultBlob, options) };
  }

  async #repeat<T>(transfer: (signal: AbortSignal) => Promise<T>, { signal, timeoutMs }: CallOptions): Promise<T> {
    const call = this.#connection.call({ signal, timeoutMs: timeoutMs ?? this.#connection.timeoutMs });
    const abandoned = new AbortController();
    let reason = 'The blob store did not complete the transfer in time';
    const samples = { connected: 0, disconnected: 0 };
    const sampler = setInterval(() => {
      samples[this.#connection.outage === undefined ? 'connected' : 'disconnected'] += 1;
    }, SAMPLE_MS).unref();
    try {
      for (let failures = 1; ; failures += 1) {
        call.check(this.#connection.outage);
        try {
          const running = transfer(abandoned.signal).then((value) => ({ value }));
          const done =
            (await call.until(running)) ?? (timeoutMs === undefined ? await this.#outlast(running, signal) : undefined);
          if (done !== undefined) return done.value;
          abandoned.abort();
        } catch (error) {
          if (!(error instanceof BlobError) || error.code !== 'blob_store_unavailable') throw error;
          reason = error.message;
          await call.pause(backoffMs(BACKOFF, failures, Math.random));
        }
      }
    } catch (cause) {
      abandoned.abort();
      if (cause instanceof BlobError && cause.code === 'blob_missing')
        throw new ReeveError({ code: cause.code }, cause.message, { cause });
      const isCoordinatorDown = this.#connection.outage !== undefined && samples.disconnected >= samples.connected;
      if (codeOf(cause) !== 'deadline_exceeded' || isCoordinatorDown) throw cause;
      const advice = 'Check it with "reeve history status", then try again.';
      throw new ReeveError({ code: 'blob_store_unavailable', retryAfterMs: BACKOFF.ceilingMs, advice }, reason, {
        cause,
      });
    } finally {
      clearInterval(sampler);
      call.dispose();
    }
  }

  /** The default timeout limits silence: it waits for a transfer that is slow, or in line behind slow ones. */
  async #outlast<T>(running: Promise<T>, signal: AbortSignal | undefined): Promise<T | undefined> {
    for (;;) {
      const timeoutMs = this.#progressAt + this.#connection.timeoutMs - performance.now();
      if (!(timeoutMs > 0)) return undefined;
      const extension = this.#connection.call({ signal, timeoutMs });
      const done = await extension.until(running).finally(() => extension.dispose());
      if (done !== undefined) return done;
      try {
        extension.check();
      } catch (error) {
        ignoreCodes('deadline_exceeded')(error);
      }
    }
  }
}

/** Returns a task's payload in full, whether it is inline or in the blob store. */
export async function readPayload(
  { taskId, spec: { work } }: Pick<TaskDescription, 'taskId' | 'spec'>,
  load: (blob: BlobReference) => Promise<unknown>,
): Promise<unknown> {
  const blob = findPayloadBlob(work);
  const whole = blob === undefined ? work : withInput(work, await load(blob));
  if (whole.kind === 'command') throw invalidArgument(`Task ${taskId} is a command, which has no payload.`);
  return whole.payload ?? null;
}

const CHECK = { timeoutMs: 5_000 };

export interface Uploads {
  /** For the write that refers to the uploads. */
  readonly signal: AbortSignal;
  /** Call it after each upload. */
  readonly noteUploaded: () => void;
}

/**
 * Runs `work`, which uploads values and then writes their references. The write is retried across sessions, but a backup
 * lacks an upload that nothing referred to, so a restore must end it.
 *
 * @throws ReeveError `blob_store_unavailable` after a restore, whose `cause` is `aborted`
 */
export async function withUploads<T>(
  { connection, layout }: Session,
  { signal }: CallOptions,
  work: (uploads: Uploads) => Promise<T>,
): Promise<T> {
  requireSignal(signal);
  const ended = new AbortController();
  let hasUploaded = false;
  const stopChecking = connection.beforeRenewal(async (client, seenZxid) => {
    if (!hasUploaded) return;
    const mayBeRestored = await client.exists(layout.restored, CHECK).then(
      (stat) => stat !== undefined && stat.mzxid > seenZxid,
      () => true,
    );
    if (mayBeRestored) ended.abort();
  });
  const stopListening = signal && onAbort(signal, () => ended.abort());
  if (signal?.aborted) ended.abort();
  const noteUploaded = () => {
    hasUploaded = true;
  };
  try {
    return await work({ signal: ended.signal, noteUploaded });
  } catch (cause) {
    if (codeOf(cause) !== 'aborted' || !ended.signal.aborted || signal?.aborted) throw cause;
    const message = 'The cluster may have been restored from a backup that lacks the large value of this call.';
    throw new ReeveError({ code: 'blob_store_unavailable', advice: 'Repeat the call.' }, message, { cause });
  } finally {
    stopChecking();
    stopListening?.();
  }
}
