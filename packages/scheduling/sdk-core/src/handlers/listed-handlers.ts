import { ReeveError } from '../reeve-error.ts';
import { isClass, isInstance } from './classes.ts';
import { revealMembers } from './durable-mark.ts';
import { type Handler, type HandlerFunction, type HandlerParts, handler, isHandler } from './handler.ts';

type Entry = readonly [name: string, handler: Handler];

/**
 * Resolves the `handlers` of a worker definition. Unlike a module's exports, a list contains nothing else, so an entry
 * that is not a handler is an error.
 */
export function listedHandlers(listed: unknown): ReadonlyMap<string, Handler> {
  if (!isObject(listed)) throw invalid(`handlers must be an object or an array; got ${describe(listed)}.`);
  const found = new Map<string, Handler>();
  for (const [name, one] of Array.isArray(listed) ? listed.flatMap(fromItem) : fromItem(listed)) {
    if (found.has(name)) throw invalid(`The handler name "${name.slice(0, 200)}" is listed twice. Rename one handler.`);
    found.set(name, one);
  }
  if (found.size === 0) throw invalid('handlers must list at least one handler.');
  return found;
}

function fromItem(item: unknown): readonly Entry[] {
  if (!isObject(item) || isHandler(item) || (hasRun(item) && typeof item.name === 'string')) {
    return [toEntry(typeof item === 'function' ? item.name : '', item, undefined)];
  }
  if (isInstance(item)) return fromInstance(item);
  return Object.entries(item).map(([key, value]) => toEntry(key, value, item));
}

/** Only the fields that hold the result of `handler()`. Nothing tells a `private` method or an injected function from a handler. */
function fromInstance(instance: object): readonly Entry[] {
  const declared = Object.entries(instance).filter(([, value]) => isHandler(value));
  if (declared.length > 0) return declared.map(([key, value]) => toEntry(key, value, instance));
  throw invalid(
    `An instance of ${String(instance.constructor?.name).slice(0, 200)} declares no handler, and its methods are not handlers. ` +
      'List them, as in { charge: (order) => billing.charge(order) }, or assign the result of handler() to a field.',
  );
}

function toEntry(key: string, value: unknown, owner: object | undefined): Entry {
  const label = key === '' ? 'An entry of handlers' : `The handler "${key.slice(0, 200)}"`;
  if (isClass(value)) throw invalid(`${label} is a class. Pass an instance, created with "new".`);
  const given = typeof value === 'function' ? { run: (value as HandlerFunction).bind(owner) } : value;
  const parts = isHandler(given) ? revealMembers(given) : given;
  if (!hasRun(parts)) {
    throw invalid(
      `${label} must be a function, the result of handler(), or an object with run(); got ${describe(value)}.`,
    );
  }
  const name = parts.name ?? key;
  if (name === '') throw invalid(`${label} has no name. Give it one, or list it under a key.`);
  return [name, isHandler(parts) ? parts : handler(parts)];
}

function hasRun(value: unknown): value is HandlerParts<unknown, unknown, unknown> {
  return isObject(value) && typeof (value as { run?: unknown }).run === 'function';
}

function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null;
}

function describe(value: unknown): string {
  if (isObject(value)) return 'an object without run()';
  if (typeof value === 'function') return 'a function';
  return typeof value === 'string' ? JSON.stringify(value.slice(0, 200)) : String(value);
}

function invalid(message: string): ReeveError {
  const advice = 'Example: defineWorker({ handlers: { sendEmail } }).';
  return new ReeveError({ code: 'invalid_argument', advice }, message);
}
