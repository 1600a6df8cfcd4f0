import { copyArgument } from '@reeve/base';
import { isDurable } from '../handlers/durable-mark.ts';
import type { NamedHandler } from '../handlers/handler.ts';
import type { Schema } from '../handlers/schema.ts';
import { checkPayload } from '../handlers/schema-output.ts';
import { invalid } from './argument-checks.ts';

/** Any handler that can be submitted by reference. */
export type AnyNamedHandler = NamedHandler<unknown, unknown, unknown>;

/** Returns the handler's name. @throws ReeveError `invalid_task` if it has none */
export function requireName(handler: AnyNamedHandler): string {
  // For JavaScript callers.
  if (typeof handler?.name === 'string' && handler.name !== '') return handler.name;
  const advice = "Pass the name as a string, or declare it: handler({ name: 'resize', run }).";
  throw invalid('Cannot submit a handler that has no name.', advice);
}

/**
 * Validates the payload as the worker will see it, and returns the handler's name. @throws ReeveError `invalid_task`
 */
export async function checkedName(handler: AnyNamedHandler, payload: unknown): Promise<string> {
  const name = requireName(handler);
  if (handler.payload !== undefined) await parseCopy(handler.payload, payload, `payload for handler "${name}"`);
  return name;
}

/** @throws ReeveError `invalid_task` unless the handler can receive the signal of a submit */
export function requireDurable(handler: AnyNamedHandler): void {
  if (isDurable(handler)) return;
  throw invalid(`The handler "${handler.name}" cannot receive a signal.`, 'Declare it with durableHandler().');
}

/** Returns the output of a schema, which gets a copy because it may change its input. @throws ReeveError `invalid_task` */
export async function parseCopy(schema: Schema, value: unknown, subject: string): Promise<unknown> {
  const checked = await checkPayload(schema, copyArgument(value ?? null));
  if (checked.ok) return checked.value;
  throw invalid(`Invalid ${subject}: ${checked.message}`);
}
