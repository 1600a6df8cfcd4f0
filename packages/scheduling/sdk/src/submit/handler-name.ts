import { isDurable } from '../handlers/durable-mark.ts';
import type { NamedHandler } from '../handlers/handler.ts';
import { check, type Schema } from '../handlers/schema.ts';
import { checkStored } from '../handlers/stored-value.ts';
import { describeEmptied } from '../values/emptied-values.ts';
import { invalid } from './invalid-task.ts';

/** Any handler that can be submitted by reference. */
export type AnyNamedHandler = NamedHandler<unknown, unknown, unknown>;

/** Advice for a value that fits its schema only before it is stored. */
const JSON_ADVICE =
  'The value is stored as JSON, which turns a Date into a string and undefined into null or nothing. Accept that form in the schema, for example with z.coerce.date().';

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
  if (handler.payload !== undefined) await parseAsJson(handler.payload, payload, `payload for handler "${name}"`);
  return name;
}

/** @throws ReeveError `invalid_task` unless the handler can receive the signal of a submit */
export function requireDurable(handler: AnyNamedHandler): void {
  if (isDurable(handler)) return;
  throw invalid(`The handler "${handler.name}" cannot receive a signal.`, 'Declare it with durableHandler().');
}

/** Validates a value after a JSON round trip, and returns the schema's output. @throws ReeveError `invalid_task` */
export async function parseAsJson(schema: Schema, value: unknown, subject: string): Promise<unknown> {
  const checked = await checkStored(schema, toStoredForm(value));
  if (checked.ok) return checked.value;
  const isChangedByJson = (await check(schema, value)).ok;
  throw invalid(
    `Invalid ${subject}: ${checked.message}`,
    isChangedByJson ? (describeEmptied(value, 'value') ?? JSON_ADVICE) : undefined,
  );
}

/** Copies a value through JSON. */
export function toStoredForm(value: unknown): unknown {
  try {
    return JSON.parse(JSON.stringify(value) ?? 'null');
  } catch {
    // Encoding the task reports a value that JSON cannot carry, with the reason.
    return value;
  }
}
