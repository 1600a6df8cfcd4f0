import type { NamedHandler } from '../handlers/handler.ts';
import { check } from '../handlers/schema.ts';
import { invalid } from './invalid-task.ts';

/** The name that tasks call a handler by, when the payload fits it. @throws ReeveError `invalid_task` */
export async function checkedName(handler: NamedHandler<unknown, unknown, unknown>, payload: unknown): Promise<string> {
  // For callers without types.
  if (typeof handler?.name !== 'string' || handler.name === '') {
    const advice = "Give its name, or name it: handler({ name: 'resize', run }).";
    throw invalid('there is no handler with a name to submit a task for', advice);
  }
  const checked = await check(handler.payload, payload);
  if (checked.ok) return handler.name;
  throw invalid(`the payload does not fit the handler "${handler.name}": ${checked.message}`);
}
