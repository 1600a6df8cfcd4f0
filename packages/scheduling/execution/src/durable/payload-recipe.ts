/* Describes the output of a payload schema as JSON, by its differences from the input, and builds it again. */
import { types } from 'node:util';
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { unreachable } from '@reeve/base';
import type { RecordedPayload } from '@reeve/tasks';

const TEMPORAL_TYPES = [
  'Duration',
  'Instant',
  'PlainDate',
  'PlainDateTime',
  'PlainMonthDay',
  'PlainTime',
  'PlainYearMonth',
  'ZonedDateTime',
] as const;

type TemporalType = (typeof TEMPORAL_TYPES)[number];

type Property = readonly [key: string, value: Recipe];

/** How to build a value from the input at the same path. */
export type Recipe =
  /** The input itself. */
  | 0
  | readonly ['json', unknown]
  | readonly ['undefined']
  | readonly ['number' | 'bigint' | 'url' | 'buffer' | 'bytes', string]
  | readonly ['date', number | null]
  | readonly ['temporal', type: TemporalType, text: string]
  | readonly ['regexp', source: string, flags: string]
  | readonly ['array' | 'set' | 'map', readonly Recipe[]]
  | readonly ['object', readonly Property[]]
  /** An instance of a class whose own properties are all data. */
  | readonly ['instance', readonly Property[], className: string]
  /** A value that only the schema can build, such as a function or a client. */
  | readonly ['opaque'];

type InstanceRecipe = Extract<Recipe, readonly ['instance', ...unknown[]]>;

const SAME = 0;
const OPAQUE = ['opaque'] as const;

/** Leaves the whole payload to the schema. */
export const FROM_SCHEMA: Recipe = OPAQUE;

/**
 * Larger recipes are compressed. That of a long list is repetitive, and could otherwise need the blob store for a
 * payload that does not.
 */
const COMPRESS_FROM_LENGTH = 2_048;

export function encodeRecipe(recipe: Recipe): RecordedPayload {
  const json = JSON.stringify(recipe);
  return json.length < COMPRESS_FROM_LENGTH ? { json } : { deflated: deflateRawSync(json).toString('base64') };
}

export function decodeRecipe({ json, deflated = '' }: RecordedPayload): Recipe {
  return JSON.parse(json ?? inflateRawSync(Buffer.from(deflated, 'base64')).toString()) as Recipe;
}

export function describeOutput(output: unknown, input: unknown): Recipe {
  try {
    return toRecipe(output, input);
  } catch {
    // A getter has thrown.
    return FROM_SCHEMA;
  }
}

/** Whether the output has data that may differ in another run of the schema. Dropping keys and parsing dates adds none. */
export function hasNewValues(recipe: Recipe, input: unknown): boolean {
  if (recipe === SAME || recipe[0] === 'undefined' || recipe[0] === 'opaque') return false;
  if (recipe[0] === 'date') return recipe[1] !== (typeof input === 'string' ? Date.parse(input) : input);
  if (recipe[0] === 'object' || recipe[0] === 'instance')
    return recipe[1].some(([key, one]) => hasNewValues(one, readMember(input, key)));
  if (recipe[0] !== 'array' && recipe[0] !== 'set' && recipe[0] !== 'map') return true;
  return recipe[1].some((one, at) => hasNewValues(one, readMember(input, at)));
}

function toRecipe(output: unknown, input: unknown, ancestors = new Set<unknown>()): Recipe {
  if (typeof output === 'function' || typeof output === 'symbol' || ancestors.has(output)) return OPAQUE;
  if (typeof output !== 'object' || output === null) return toPrimitiveRecipe(output, input);
  ancestors.add(output);
  const recipe = toBuiltInRecipe(output) ?? toContainerRecipe(output, input, ancestors);
  ancestors.delete(output);
  return recipe;
}

function toPrimitiveRecipe(output: unknown, input: unknown): Recipe {
  if (output === undefined) return ['undefined'];
  if (Object.is(output, input)) return SAME;
  if (typeof output === 'bigint') return ['bigint', String(output)];
  return typeof output === 'number' && !Number.isFinite(output) ? ['number', String(output)] : ['json', output];
}

/** A subclass is an instance like any other. Classes are identified by name, because the schema may run in another realm. */
function toBuiltInRecipe(output: object): Recipe | undefined {
  const name = nameClass(output);
  if (name === 'Date' && types.isDate(output))
    return ['date', Number.isNaN(output.getTime()) ? null : output.getTime()];
  const temporal = TEMPORAL_TYPES.find((type) => type === name);
  // Some builds of Node.js have no Temporal.
  if (temporal && typeof Temporal === 'object' && output instanceof Temporal[temporal])
    return ['temporal', temporal, String(output)];
  if (name === 'RegExp' && types.isRegExp(output)) return ['regexp', output.source, output.flags];
  if (output instanceof URL && name === 'URL') return ['url', output.href];
  if (!types.isUint8Array(output) || (name !== 'Buffer' && name !== 'Uint8Array')) return undefined;
  return [name === 'Buffer' ? 'buffer' : 'bytes', Buffer.from(output).toString('base64')];
}

function toContainerRecipe(output: object, input: unknown, ancestors: Set<unknown>): Recipe {
  const name = nameClass(output);
  const toItems = (items: Iterable<unknown>) =>
    Array.from(items, (item, at) => toRecipe(item, readMember(input, at), ancestors));
  if (name === 'Set' && types.isSet(output)) return ['set', toItems(output)];
  if (name === 'Map' && types.isMap(output)) return ['map', toItems(output)];
  if (name === 'Array' && Array.isArray(output)) {
    const items = toItems(output);
    const isSame = Array.isArray(input) && input.length === items.length && items.every((item) => item === SAME);
    return isSame ? SAME : ['array', items];
  }
  const keys = Object.keys(output);
  const toProperty = (key: string): Property => [
    key,
    toRecipe(readMember(output, key), readMember(input, key), ancestors),
  ];
  if (name !== 'Object') return toInstanceRecipe(output, toProperty);
  const properties = keys.map(toProperty);
  const inputKeys =
    typeof input === 'object' && input !== null && !Array.isArray(input) ? Object.keys(input) : undefined;
  const isSame =
    inputKeys?.length === keys.length && properties.every(([key, one], at) => one === SAME && key === inputKeys[at]);
  return isSame ? SAME : ['object', properties];
}

function toInstanceRecipe(instance: object, toProperty: (key: string) => Property): Recipe {
  const keys = Object.keys(instance);
  if (keys.length === 0 || types.isNativeError(instance) || ArrayBuffer.isView(instance)) return OPAQUE;
  const properties: Property[] = [];
  for (const key of keys) {
    const property = toProperty(key);
    // An instance that holds functions or the like is probably a client or connection. Do not store it: it may have
    // credentials.
    if (has(property[1], ['opaque'])) return OPAQUE;
    properties.push(property);
  }
  return ['instance', properties, nameClass(instance)];
}

/** Whether `build` needs the output of the schema. */
export function needsSchema(recipe: Recipe): boolean {
  return has(recipe, ['instance', 'opaque']);
}

function has(recipe: Recipe, kinds: readonly string[]): boolean {
  if (recipe === SAME) return false;
  if (kinds.includes(recipe[0])) return true;
  if (recipe[0] === 'object' || recipe[0] === 'instance') return recipe[1].some(([, one]) => has(one, kinds));
  return (
    (recipe[0] === 'array' || recipe[0] === 'set' || recipe[0] === 'map') && recipe[1].some((one) => has(one, kinds))
  );
}

export interface Sources {
  readonly input: unknown;
  /** What the schema makes of the input today. Undefined if it refuses. */
  readonly output: unknown;
}

/** Builds the value that a recipe describes. Without an `output`, an instance lacks its class, and an opaque value is its input. */
export function build(recipe: Recipe, sources: Sources): unknown {
  if (recipe === SAME) return sources.input;
  switch (recipe[0]) {
    case 'json':
      return recipe[1];
    case 'undefined':
      return undefined;
    case 'number':
      return Number(recipe[1]);
    case 'bigint':
      return BigInt(recipe[1]);
    case 'url':
      return new URL(recipe[1]);
    case 'buffer':
      return Buffer.from(recipe[1], 'base64');
    case 'bytes':
      return new Uint8Array(Buffer.from(recipe[1], 'base64'));
    case 'date':
      return new Date(recipe[1] ?? Number.NaN);
    case 'temporal':
      return Temporal[recipe[1]].from(recipe[2]);
    case 'regexp':
      return new RegExp(recipe[1], recipe[2]);
    case 'array':
      return buildItems(recipe[1], sources);
    case 'set':
      return new Set(buildItems(recipe[1], sources));
    case 'map':
      return new Map(buildItems(recipe[1], sources) as [unknown, unknown][]);
    case 'object':
      return buildProperties(recipe[1], sources);
    case 'instance':
      return buildInstance(recipe, sources);
    case 'opaque':
      return sources.output ?? sources.input;
    default:
      return unreachable(recipe);
  }
}

function buildItems(items: readonly Recipe[], { input, output }: Sources): unknown[] {
  const outputs = types.isSet(output) || types.isMap(output) ? [...output] : output;
  return items.map((item, at) => build(item, { input: readMember(input, at), output: readMember(outputs, at) }));
}

function buildProperties(properties: readonly Property[], { input, output }: Sources): object {
  return Object.fromEntries(
    properties.map(([key, one]) => [
      key,
      build(one, { input: readMember(input, key), output: readMember(output, key) }),
    ]),
  );
}

/**
 * Builds an instance with the class of the schema's output and the recorded data. It copies that output and never
 * changes it, because the application may share the object.
 */
function buildInstance(recipe: InstanceRecipe, sources: Sources): object {
  const { input, output } = sources;
  if (typeof output !== 'object' || output === null) return buildProperties(recipe[1], sources);
  if (JSON.stringify(toRecipe(output, input)) === JSON.stringify(recipe)) return output;
  const descriptors = Object.getOwnPropertyDescriptors(buildProperties(recipe[1], sources));
  return Object.create(Object.getPrototypeOf(output), { ...Object.getOwnPropertyDescriptors(output), ...descriptors });
}

function nameClass(value: object): string {
  const prototype = Object.getPrototypeOf(value) as { readonly constructor?: { readonly name?: unknown } } | null;
  return prototype === null ? 'Object' : String(prototype.constructor?.name);
}

function readMember(value: unknown, key: string | number): unknown {
  const has = typeof value === 'object' && value !== null && Object.hasOwn(value, key);
  return has ? (value as Record<string | number, unknown>)[key] : undefined;
}
