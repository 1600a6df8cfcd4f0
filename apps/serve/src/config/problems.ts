import { nearest } from '@reeve/base';
import { quote } from '@reeve/command/cli-error';
import type { z } from 'zod';

/** A mistake in the configuration, at the key that is to be changed. */
export interface Problem {
  readonly path: readonly PropertyKey[];
  readonly message: string;
}

/** The parts of a JSON Schema that name keys. */
export interface KeySchema {
  readonly title?: string;
  readonly description?: string;
  readonly enum?: readonly string[];
  readonly properties?: Readonly<Record<string, KeySchema>>;
  readonly additionalProperties?: KeySchema | boolean;
  readonly items?: KeySchema;
  readonly anyOf?: readonly KeySchema[];
}

const EXPECTED: Readonly<Record<string, string>> = {
  string: 'text',
  number: 'a number',
  boolean: 'true or false',
  array: 'a list',
  object: 'a mapping of keys to values',
  record: 'a mapping of keys to values',
};

/** Describes the issues of a failed parse. No message quotes a value, which may be a secret. */
export function toProblems(issues: readonly z.core.$ZodIssue[], root: KeySchema): readonly Problem[] {
  const describe = (issue: z.core.$ZodIssue, parent: readonly PropertyKey[]): readonly Problem[] => {
    const path = [...parent, ...issue.path];
    if (issue.code === 'unrecognized_keys') return issue.keys.map((key) => describeUnknownKey(root, path, key));
    const expected = listExpected(issue);
    if (expected !== undefined) {
      const names = new Set(expected.flatMap((type) => EXPECTED[type] ?? []));
      return [{ path, message: `Expected ${[...names].join(', or ')}.` }];
    }
    if (issue.code === 'invalid_union') {
      const meant = issue.errors.find((branch) => !isWrongType(branch)) ?? [];
      return meant.flatMap((inner) => describe(inner, path));
    }
    if (issue.code === 'invalid_value') return [{ path, message: `Expected one of ${issue.values.join(', ')}.` }];
    if (issue.code !== 'too_small') return [{ path, message: issue.message }];
    return [{ path, message: issue.origin === 'array' ? `List at least ${issue.minimum}.` : 'The value is empty.' }];
  };
  return issues.flatMap((issue) => describe(issue, []));
}

/** Returns the accepted types if the value has none of them. */
function listExpected(issue: z.core.$ZodIssue): readonly string[] | undefined {
  if (issue.code === 'invalid_type') return [issue.expected];
  if (issue.code !== 'invalid_union' || !issue.errors.every(isWrongType)) return undefined;
  return issue.errors.flat().flatMap((inner) => listExpected(inner) ?? []);
}

function isWrongType(branch: readonly z.core.$ZodIssue[]): boolean {
  return branch.every((issue) => issue.path.length === 0 && listExpected(issue) !== undefined);
}

function describeUnknownKey(root: KeySchema, path: readonly PropertyKey[], key: string): Problem {
  const known = Object.keys(listKeys(path.reduce(descend, root)));
  const plain = key.replaceAll(/[-_ ]/g, '');
  const sections = Object.entries({ '': root, ...root.properties }).filter(([, inner]) => key in listKeys(inner));
  const places = sections.map(([name]) => (name === '' ? 'at the top level' : `under ${quote(name)}`));
  const similar = nearest(plain, known);
  const isMisplaced = places.length > 0 && similar?.toLowerCase() !== plain.toLowerCase();
  const hint = similar === undefined ? `Valid keys: ${known.join(', ')}.` : `Did you mean ${quote(similar)}?`;
  return { path: [...path, key], message: `Unknown key. ${isMisplaced ? `It belongs ${places.join(' or ')}.` : hint}` };
}

/** The keys of a mapping, which may be one of several alternatives. */
export function listKeys(schema: KeySchema): Readonly<Record<string, KeySchema>> {
  return Object.assign({}, schema.properties, ...(schema.anyOf ?? []).map(listKeys));
}

/** The schema of a key or an item. */
export function descend(schema: KeySchema, key: PropertyKey): KeySchema {
  const { properties, additionalProperties: other, items, anyOf } = schema;
  if (anyOf !== undefined) return { anyOf: anyOf.map((one) => descend(one, key)) };
  return properties?.[String(key)] ?? items ?? (typeof other === 'object' ? other : {});
}
