import { codeOf } from '@reeve/base';
import { onAbort } from '@reeve/base/signals';
import type { Layout } from '@reeve/tasks';
import type { CallOptions } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import { ReeveError } from '../reeve-error.ts';
import { requireSignal } from '../submit/argument-checks.ts';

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
  { connection, layout }: { readonly connection: ReconnectingClient; readonly layout: Layout },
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
