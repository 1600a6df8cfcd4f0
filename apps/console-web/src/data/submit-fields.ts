import { isAlias, OPTION_ALIASES, OPTION_NAMES } from '@reeve/sdk-core/options/task-options';
import { RequestError } from './api.ts';
import { parseJson } from './parse-json.ts';

/** The parts of a JSON Schema that decide how a field is typed in. */
export interface FieldSchema {
  readonly type?: string | readonly string[];
  readonly description?: string;
  readonly enum?: readonly string[];
  readonly anyOf?: readonly FieldSchema[];
  readonly properties?: Readonly<Record<string, FieldSchema>>;
  readonly additionalProperties?: FieldSchema | boolean;
}

/** A form field for one task option. */
export interface OptionField {
  readonly name: string;
  readonly label: string;
  readonly kind: 'flag' | 'choice' | 'number' | 'text' | 'list' | 'pairs' | 'json';
  readonly schema: FieldSchema;
}

const KINDS: Readonly<Record<string, OptionField['kind']>> = {
  boolean: 'flag',
  integer: 'number',
  number: 'number',
  string: 'text',
  array: 'list',
};
const REPLACED_BY_ALIAS: ReadonlySet<string> = new Set(Object.values(OPTION_ALIASES).map(({ of }) => of));

/** Derives a field from each option that a request accepts. An alias such as `timeout` replaces `timeoutMs`. */
export function listOptionFields({ properties = {} }: FieldSchema): readonly OptionField[] {
  const position = (name: string) => OPTION_NAMES.indexOf((isAlias(name) ? OPTION_ALIASES[name].of : name) as never);
  return Object.entries(properties)
    .filter(([name]) => position(name) >= 0 && !REPLACED_BY_ALIAS.has(name))
    .sort(([a], [b]) => position(a) - position(b))
    .map(([name, schema]) => ({ name, label: toLabel(name), kind: chooseKind(schema), schema }));
}

function chooseKind(schema: FieldSchema): OptionField['kind'] {
  if (schema.enum !== undefined) return 'choice';
  const { type: types, properties } = schema.anyOf?.[0] ?? schema;
  const [type = ''] = [types].flat();
  return KINDS[type] ?? (type === 'object' && properties === undefined ? 'pairs' : 'json');
}

/** Turns `runAt` into "Run at". */
function toLabel(name: string): string {
  return name.charAt(0).toUpperCase() + name.slice(1).replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
}

/** Returns an example of what to type, for the kinds with a syntax of their own. */
export function describeSyntax({ kind, schema }: OptionField): string | undefined {
  if (kind === 'list') return 'first, second';
  if (kind === 'pairs') return 'name=value, name=value';
  const names = Object.keys(schema.properties ?? {});
  return kind === 'json' ? `{${names.map((name) => `"${name}": …`).join(', ')}}` : undefined;
}

/** Converts typed text to the option's value. The server checks the value. @throws RequestError */
export function parseOption(field: OptionField, typed: string): unknown {
  const { kind, label, schema } = field;
  const text = typed.trim();
  const acceptsObject = kind === 'pairs' || schema.anyOf?.some(({ type }) => type === 'object');
  if (kind === 'json' || (acceptsObject && text.startsWith('{')) || (kind === 'list' && text.startsWith('[')))
    return parseJson(label, text);
  // A key may be a number too, but "007" and "7" are different tenants.
  if (field.name === 'fairnessKey') return text;
  if (kind === 'flag') return true;
  if (kind === 'list') return splitList(text);
  if (kind === 'pairs') return parsePairs(field, text);
  if (kind === 'number' && !/^[+-]?\d+(\.\d+)?$/.test(text)) throw invalid(label, text, 'a number, such as 3');
  return kind === 'number' ? Number(text) : toScalar(schema, text);
}

/** Digits become a number only where the option accepts one. */
function toScalar(schema: FieldSchema, text: string): string | number {
  const types = (schema.anyOf ?? [schema]).flatMap(({ type }) => type ?? []);
  return (types.includes('number') || types.includes('integer')) && /^\d+(\.\d+)?$/.test(text) ? Number(text) : text;
}

export function splitList(text: string): readonly string[] {
  return text.split(',').flatMap((item) => item.trim() || []);
}

function parsePairs({ label, schema: { additionalProperties: values } }: OptionField, text: string): object {
  const pairs = new Map<string, string | number>();
  for (const item of splitList(text)) {
    const [, name, value] = /^([^=]*[^=\s])\s*=\s*(\S.*|)$/.exec(item) ?? [];
    if (name === undefined || value === undefined) throw invalid(label, item, 'name=value, or a JSON object');
    if (pairs.has(name)) throw invalid(label, item, 'each name only once');
    pairs.set(name, typeof values === 'object' ? toScalar(values, value) : value);
  }
  return Object.fromEntries(pairs);
}

function invalid(label: string, text: string, expected: string): RequestError {
  return new RequestError({ detail: `${label}: invalid value "${text.slice(0, 200)}". Expected ${expected}.` });
}
