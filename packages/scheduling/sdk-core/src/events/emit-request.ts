/* Turns the arguments of an emit into plain data. It uses nothing of Node. */

import { copyArgument } from '@reeve/base';
import type { ValueCodec } from '@reeve/base/values';
import { requireKnownOptions } from '../options/known-options.ts';
import { parseDurationOption } from '../options/resolve-options.ts';
import { invalid, quoteValue } from '../submit/argument-checks.ts';
import { parseCopy } from '../submit/handler-name.ts';
import { encodePayload } from '../values/stored-forms.ts';
import { type EmitOptions, type EventDefinition, requireEventName } from './event.ts';

const ID_LENGTH_MAX = 256;

/** The fields of an `EmitRequest` that become options of its tasks. */
const TASK_FIELDS = ['tags', 'fairnessKey', 'sensitive', 'encryptionKeyId'] as const;

export const EMIT_OPTIONS = ['id', 'idFor', ...TASK_FIELDS] as const satisfies (keyof EmitOptions)[];

/** An emit as the HTTP API and the outbox take it. */
export interface EmitRequest extends EmitOptions {
  readonly event: string;
  readonly payload?: unknown;
}

/** Checks the form of a request. Building its tasks checks their options. @throws ReeveError `invalid_task`, `invalid_argument` */
export function checkEmitRequest(request: EmitRequest): void {
  const { event, id, idFor } = request;
  requireKnownOptions(request, { of: 'emit()', known: ['event', 'payload', ...EMIT_OPTIONS], code: 'invalid_task' });
  requireEventName(event);
  if (id !== undefined) requireEmitKey(id, 'id');
  if (idFor === undefined) return;
  parseDurationOption(idFor, 'idFor');
  if (id === undefined) throw invalid('"idFor" requires an "id".');
}

/** @throws ReeveError `invalid_task` */
export function requireEmitKey(key: unknown, name: 'id' | 'key'): void {
  if (typeof key === 'string' && key !== '' && key.length <= ID_LENGTH_MAX) return;
  throw invalid(`Invalid ${name} ${quoteValue(key)} of an emit.`, `Use a string of 1 to ${ID_LENGTH_MAX} characters.`);
}

/** Validates an emit, and copies it before it returns. Rejects with `invalid_task` or `invalid_argument`. */
export async function takeEmit(
  event: string | EventDefinition,
  value: unknown,
  options: EmitOptions,
): Promise<EmitRequest> {
  const name = requireEventName(event);
  const { payload: schema, sensitive }: Partial<EventDefinition> = typeof event === 'string' ? {} : event;
  requireKnownOptions(options, { of: 'emit()', known: EMIT_OPTIONS, code: 'invalid_task' });
  const request = copyArgument({
    ...options,
    ...(options.idFor !== undefined && { idFor: parseDurationOption(options.idFor, 'idFor') }),
    ...(sensitive && { sensitive: [sensitive, options.sensitive ?? []].flat() }),
    event: name,
    payload: value ?? null,
  });
  checkEmitRequest(request);
  if (schema !== undefined) await parseCopy(schema, request.payload, `payload for event "${name}"`);
  return request;
}

/** Gives the payload its stored form. @throws ReeveError `invalid_task` */
export function encodeEmit(codec: ValueCodec, request: EmitRequest): EmitRequest {
  return { ...request, payload: encodePayload(codec, { payload: request.payload }) };
}
