import { APPLICATION_VALUES } from '@reeve/base/values';
import type { CallOptions } from '../connection/call.ts';
import { encryptRequest } from '../encryption/requests.ts';
import { EMIT_OPTIONS, encodeEmit, takeEmit } from '../events/emit-request.ts';
import type { EmitOptions, Emitted, EventDefinition } from '../events/event.ts';
import { takeOptions } from '../options/known-options.ts';
import { newTaskId } from '../submit/task-id.ts';
import type { HttpClient } from './submit-tasks.ts';
import { toJson } from './task-writes.ts';

/** How long a generated id makes its request safe to repeat, however soon its tasks are deleted. */
const GENERATED_ID_FOR_MS = 300_000;

export async function postEmit(
  { transport, keyring }: HttpClient,
  { event, payload }: { readonly event: string | EventDefinition; readonly payload: unknown },
  given: (EmitOptions & CallOptions) | undefined,
): Promise<Emitted> {
  const { signal, timeoutMs, ...options } = takeOptions(given, 'emit()', EMIT_OPTIONS);
  const request = encodeEmit(APPLICATION_VALUES, await takeEmit(event, payload, options));
  const generated = request.id === undefined && { id: newTaskId(), idFor: GENERATED_ID_FOR_MS };
  const json = toJson({ ...request, ...generated }, 'invalid_task');
  const body = await encryptRequest(json, { keyring, keyId: request.encryptionKeyId, scope: undefined });
  const { tasks, duplicate } = await transport.call<Emitted>(
    { method: 'POST', path: '/emits', body, isWrite: true },
    { signal, timeoutMs },
  );
  // Only this call's own try can have used a generated id, before a lost response.
  return { tasks, duplicate: duplicate && !generated };
}
