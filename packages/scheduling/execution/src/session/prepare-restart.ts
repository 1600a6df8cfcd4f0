import type { DurableAnswer } from '@reeve/attempts/journal/durable-messages';
import { codeOf } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { addBucket, type BlobClient, isFinalBlobError } from '@reeve/task-store';
import { type Layout, RESTART_INLINE_BYTES_MAX, type RestartRequest } from '@reeve/tasks';
import type { ActiveAssignment } from './active-assignment.ts';

interface RestartServices {
  readonly client: Coordination;
  readonly layout: Layout;
  readonly blobs: BlobClient;
}

type Refused = Extract<DurableAnswer, { kind: 'refused' }>;

/**
 * Builds the request that ends a run, and does all that could otherwise fail its write. Rejects only if another try may succeed.
 */
export async function prepareRestart(
  { client, layout, blobs }: RestartServices,
  { taskId, attemptSpec }: ActiveAssignment,
  { payload, signal }: { readonly payload: unknown; readonly signal: AbortSignal },
): Promise<RestartRequest | Refused> {
  const request = { do: 'restart', run: attemptSpec?.run ?? 0, count: (attemptSpec?.restarts ?? 0) + 1 } as const;
  try {
    await addBucket(client, layout.requests, taskId);
    const inlineMax = RESTART_INLINE_BYTES_MAX;
    if (blobs.isInline(payload, inlineMax)) return { ...request, payload };
    const payloadBlob = await blobs.store(payload, { taskId, what: 'payload', inlineMax, signal, waiter: taskId });
    return payloadBlob === undefined ? { ...request, payload } : { ...request, payload: null, payloadBlob };
  } catch (error) {
    if (isFinalBlobError(error)) return refuse('payload_invalid', error.message);
    if (codeOf(error) !== 'no_auth') throw error;
    return refuse('restart_refused', 'The worker is not authorized. Apply the roles again, then retry the task.');
  }
}

function refuse(code: Refused['code'], reason: string): Refused {
  return { kind: 'refused', code, message: `Cannot restart the task. ${reason}` };
}
