/* Applies the payload schema. Its output is never stored, so every attempt computes it again. */
import { copyArgument } from '@reeve/base';
import type { Schema } from '@reeve/sdk-core/handlers';
import { checkPayload, listNewParts } from '@reeve/sdk-core/in-handler';
import { failed } from '../attempt/attempt-result.ts';
import { AttemptError } from './failed-attempt.ts';
import type { RunningAttempt } from './running-attempt.ts';

/** Bounds the memory for a schema whose paths contain data, such as the keys of a record. */
const STABLE_PATHS_MAX = 1_000;

/** The paths at which each schema has twice produced the same value. */
const stablePaths = new WeakMap<Schema, Set<string>>();

/** @throws AttemptError `payload_invalid` */
export async function parsePayload(schema: Schema | undefined, payload: unknown): Promise<unknown> {
  const checked = await checkPayload(schema, payload);
  if (checked.ok) return checked.value;
  throw new AttemptError(failed('payload_invalid', `Invalid payload: ${checked.message}`, 'never'));
}

/**
 * Like `parsePayload`, for a task that expects the same payload in its next attempt. It refuses a schema that generates
 * values, which it finds by parsing twice.
 */
export async function parseStablePayload(schema: Schema | undefined, input: unknown): Promise<unknown> {
  if (schema === undefined) return input;
  // A schema may change its input in place.
  const output = await parsePayload(schema, copyArgument(input));
  const stable = stablePaths.getOrInsertComputed(schema, () => new Set());
  const parts = listNewParts(output, input, 'payload');
  const produced = new Set(parts.map(({ path, isAdded }) => `${isAdded} ${path.replace(/\[\d+]/g, '[]')}`));
  if (produced.isSubsetOf(stable)) return output;
  // Lets the clock advance, which a timer would not do under a test's fake timers. A process does this once per path.
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1);
  const [part] = listNewParts(output, await parsePayload(schema, copyArgument(input)), 'payload');
  if (part !== undefined) {
    const message = `The payload schema generates another ${part.path.slice(0, 200)} each time, so a retry or replay would get another payload. Generate the value before the submit, or in a step.`;
    throw new AttemptError(failed('payload_invalid', message, 'never'));
  }
  for (const one of produced) if (stable.size < STABLE_PATHS_MAX) stable.add(one);
  return output;
}

/** @throws AttemptError `payload_invalid` */
export async function resolvePlainPayload(
  { context, message }: RunningAttempt,
  schema: Schema | undefined,
): Promise<unknown> {
  const { savedPayload, retriesLeft = 0 } = message;
  if (schema === undefined || savedPayload === undefined)
    return (retriesLeft > 0 ? parseStablePayload : parsePayload)(schema, context.payload);
  const { restorePlainPayload } = await import('../values/released-payload.ts');
  return restorePlainPayload(savedPayload, { schema, input: context.payload });
}
