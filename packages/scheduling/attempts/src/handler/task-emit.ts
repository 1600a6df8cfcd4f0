import type { ValueCodec } from '@reeve/base/values';
import type { EventDefinition, TaskEmitOptions } from '@reeve/sdk-core/handlers';
import { type EmitRequest, encodeEmit, requireEmitKey, requireEventName, takeEmit } from '@reeve/sdk-core/in-handler';

/** The arguments of `context.emit()`. */
export type EmitArguments = [event: string | EventDefinition, payload?: unknown, options?: TaskEmitOptions];

/** A call of `context.emit()`. */
export interface TaskEmit {
  /** Identifies it within its task, such as `emit invoice.paid 42`. */
  readonly name: string;
  /** Rejects if the call is invalid. */
  readonly request: Promise<EmitRequest>;
}

/** Copies the arguments, so that the handler may change them. @throws ReeveError if the call has no valid name */
export function takeTaskEmit(codec: ValueCodec, [event, payload, { key, ...options } = {}]: EmitArguments): TaskEmit {
  if (key !== undefined) requireEmitKey(key, 'key');
  const name = ['emit', requireEventName(event), key ?? options.id ?? []].flat().join(' ');
  const request = takeEmit(event, payload, options).then((taken) => encodeEmit(codec, taken));
  // A replay does not await it.
  request.catch(() => {});
  return { name, request };
}
