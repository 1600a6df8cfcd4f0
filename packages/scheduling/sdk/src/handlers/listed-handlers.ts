import { ReeveError } from '../reeve-error.ts';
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
  if (classPrototypes(item).length > 0) return fromInstance(item);
  return Object.entries(item).map(([key, value]) => toEntry(key, value, item));
}

/** The methods of a class instance, and its fields that hold functions or handlers. Getters are not called. */
function fromInstance(instance: object): readonly Entry[] {
  const owners = [instance, ...classPrototypes(instance)].reverse();
  const members = new Map(owners.flatMap((owner) => Object.entries(Object.getOwnPropertyDescriptors(owner))));
  members.delete('constructor');
  return [...members]
    .filter(([, { value }]) => isHandler(value) || (typeof value === 'function' && !isClass(value)))
    .map(([key, { value }]) => toEntry(key, value, instance));
}

/** The prototype chain without `Object.prototype`, which may belong to another realm. */
function classPrototypes(value: object): readonly object[] {
  const prototype = Object.getPrototypeOf(value) as object | null;
  if (prototype === null || Object.getPrototypeOf(prototype) === null) return [];
  return [prototype, ...classPrototypes(prototype)];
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

function isClass(value: unknown): boolean {
  return typeof value === 'function' && Object.getOwnPropertyDescriptor(value, 'prototype')?.writable === false;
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
