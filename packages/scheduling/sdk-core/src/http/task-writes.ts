/* The writes that an API key and a task token send in the same way. */

import { messageOf } from '@reeve/base';
import { APPLICATION_VALUES } from '@reeve/base/values';
import { takeOptions } from '../options/known-options.ts';
import { ReeveError } from '../reeve-error.ts';
import { CANCEL_OPTIONS, SIGNAL_OPTIONS } from '../results/handle-options.ts';
import type { CancelOptions, SignalOptions, SignalReceipt } from '../results/task-handle.ts';
import { requireSignalName } from '../submit/argument-checks.ts';
import { newTaskId } from '../submit/task-id.ts';
import { encodeSignalPayload } from '../values/stored-forms.ts';
import type { Transport } from './transport.ts';

/** The routes of one task. */
export interface TaskRoutes {
  readonly transport: Transport;
  readonly path: string;
}

export async function postSignal(
  { transport, path }: TaskRoutes,
  { name, payload }: { readonly name: string; readonly payload: unknown },
  given: SignalOptions,
  post: (json: string, send: (body: string) => Promise<SignalReceipt>) => Promise<SignalReceipt> = (json, send) =>
    send(json),
): Promise<SignalReceipt> {
  const { id, wait, by, ...options } = takeOptions(given, 'task.sendSignal()', SIGNAL_OPTIONS);
  requireSignalName(name);
  const stored = encodeSignalPayload(APPLICATION_VALUES, payload);
  const json = toJson({ payload: stored, id, requestId: newTaskId(), wait, by }, 'invalid_argument');
  const { duplicate } = await post(json, (body) =>
    transport.call({ method: 'POST', path: `${path}/signals/${name}`, body, isWrite: true }, options),
  );
  // Without an `id`, only this call's own try can have sent it, before a lost response.
  return { duplicate: duplicate && id !== undefined };
}

export async function postCancel({ transport, path }: TaskRoutes, given: CancelOptions): Promise<void> {
  const { by, reason, force, cascade, ...options } = takeOptions(given, 'task.cancel()', CANCEL_OPTIONS);
  const body = toJson({ by, reason, force, cascade }, 'invalid_argument');
  const recover = ({ outcome }: { readonly outcome: string | undefined }) => (outcome === 'cancelled' ? {} : undefined);
  await transport.call({ method: 'POST', path: `${path}/cancel`, body, isWrite: true, recover }, options);
}

/** @throws ReeveError with this code if JSON cannot carry the fields */
export function toJson(fields: object, code: 'invalid_task' | 'invalid_argument'): string {
  try {
    return JSON.stringify(fields);
  } catch (cause) {
    throw new ReeveError({ code }, `The request is not JSON-serializable: ${messageOf(cause)}`, { cause });
  }
}
