import type { NamedHandler } from '../handlers/handler.ts';
import { check } from '../handlers/schema.ts';
import { invalid } from './invalid-task.ts';

/**
 * Validates the payload against the handler's schema and returns the handler's name. @throws ReeveError `invalid_task`
 */
export async function checkedName(handler: NamedHandler<unknown, unknown, unknown>, payload: unknown): Promise<string> {
  // For JavaScript callers.
  if (typeof handler?.name !== 'string' || handler.name === '') {
    const advice = "Pass the name as a string, or declare it: handler({ name: 'resize', run }).";
    throw invalid('Cannot submit a handler that has no name.', advice);
  }
  const checked = await check(handler.payload, payload);
  if (checked.ok) return handler.name;
  throw invalid(`Invalid payload for handler "${handler.name}": ${checked.message}`);
}
