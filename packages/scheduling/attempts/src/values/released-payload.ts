/* Reads the output of a payload schema as release 1.3 has recorded it, so that its unfinished tasks keep their payloads. */
import { types } from 'node:util';
import { inflateRawSync } from 'node:zlib';
import { copyArgument, unreachable } from '@reeve/base';
import type { Schema } from '@reeve/sdk-core/handlers';
import { checkPayload, listNewParts } from '@reeve/sdk-core/in-handler';
import type { RecordedPayload } from '@reeve/tasks';
import { applyAcceptedParts } from './refused-payload.ts';

type TemporalType =
  'Duration' | 'Instant' | `Plain${'Date' | 'DateTime' | 'MonthDay' | 'Time' | 'YearMonth'}` | 'ZonedDateTime';

type Property = readonly [key: string, value: Recipe];

/** How to build a value from the input at the same path. */
type Recipe =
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

interface Submitted {
  readonly schema: Schema | undefined;
  readonly input: unknown;
}

export async function restoreDurablePayload(recorded: RecordedPayload, submitted: Submitted): Promise<unknown> {
  const recipe = decodeRecipe(recorded);
  const checked = has(recipe, ['instance', 'opaque']) ? await tryParse(submitted) : undefined;
  return build(recipe, { input: submitted.input, output: checked?.value });
}

export async function restorePlainPayload(
  recorded: RecordedPayload,
  submitted: Submitted & { readonly schema: Schema },
): Promise<unknown> {
  const recipe = decodeRecipe(recorded);
  if (recipe !== SAME && recipe[0] === 'opaque') return applyAcceptedParts(submitted.schema, submitted.input);
  const checked = await tryParse(submitted);
  const built = build(recipe, { input: submitted.input, output: checked?.value });
  return checked === undefined ? built : merge(built, checked.value);
}

function decodeRecipe({ json, deflated = '' }: RecordedPayload): Recipe {
  return JSON.parse(json ?? inflateRawSync(Buffer.from(deflated, 'base64')).toString()) as Recipe;
}

async function tryParse({ schema, input }: Submitted): Promise<{ readonly value: unknown } | undefined> {
  const checked = schema && (await checkPayload(schema, copyArgument(input)).catch(() => undefined));
  return checked?.ok === true ? checked : undefined;
}

/** The recorded values in the shape of today's schema. A deployment that fixes a handler may add a field or change its type. */
function merge(recorded: unknown, current: unknown): unknown {
  const type = nameType(current);
  if (type !== nameType(recorded)) return current;
  if (type !== 'Object' && type !== 'Array') return recorded;
  const members = recorded as Record<string, unknown>;
  if (Array.isArray(recorded))
    return recorded.map((item, at) => (at in (current as unknown[]) ? merge(item, (current as unknown[])[at]) : item));
  const entries = Object.entries(current as object);
  return Object.fromEntries(
    entries.map(([key, value]) => [key, Object.hasOwn(members, key) ? merge(members[key], value) : value]),
  );
}

function nameType(value: unknown): string {
  if (typeof value !== 'object' || value === null) return value === null ? 'null' : typeof value;
  return (Object.getPrototypeOf(value) as object | null)?.constructor?.name ?? 'Object';
}

function has(recipe: Recipe, kinds: readonly string[]): boolean {
  if (recipe === SAME) return false;
  if (kinds.includes(recipe[0])) return true;
  if (recipe[0] === 'object' || recipe[0] === 'instance') return recipe[1].some(([, one]) => has(one, kinds));
  return (
    (recipe[0] === 'array' || recipe[0] === 'set' || recipe[0] === 'map') && recipe[1].some((one) => has(one, kinds))
  );
}

interface Sources {
  readonly input: unknown;
  /** What the schema makes of the input today. Undefined if it refuses. */
  readonly output: unknown;
}

/** Builds the value that a recipe describes. Without an `output`, an instance lacks its class, and an opaque value is its input. */
function build(recipe: Recipe, sources: Sources): unknown {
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
  const { output } = sources;
  if (typeof output !== 'object' || output === null) return buildProperties(recipe[1], sources);
  const recorded = buildProperties(recipe[1], sources);
  if (listNewParts(recorded, { ...output }, '').next().done) return output;
  const descriptors = Object.getOwnPropertyDescriptors(recorded);
  return Object.create(Object.getPrototypeOf(output), { ...Object.getOwnPropertyDescriptors(output), ...descriptors });
}

function readMember(value: unknown, key: string | number): unknown {
  const has = typeof value === 'object' && value !== null && Object.hasOwn(value, key);
  return has ? (value as Record<string | number, unknown>)[key] : undefined;
}
