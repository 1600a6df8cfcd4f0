import {
  hasValue,
  isBlockedPath,
  mapReferences,
  referencesItem,
  resolve,
  type Scope,
  trimFinalNewline,
} from './reference.ts';
import type { Condition } from './workflow.ts';

/** Whether a condition filters the items of a fan-out, instead of skipping the whole step. */
export function isItemCondition({ value, equals }: Condition): boolean {
  return referencesItem([value, equals]);
}

/** Evaluates a condition. A missing path is an error unless the condition tests `exists`. @throws StepError */
export function isConditionMet(condition: Condition, scope: Scope): boolean {
  const { equals, above, below, exists } = condition;
  const value = resolveOperand(condition, scope) ?? null;
  if (exists !== undefined && exists !== (value !== null)) return false;
  if (equals !== undefined && !matches(value, resolve(equals, scope))) return false;
  const number = typeof value === 'string' && value.trim() !== '' ? Number(value) : value;
  if (above !== undefined && !(typeof number === 'number' && number > above)) return false;
  return below === undefined || (typeof number === 'number' && number < below);
}

/** A step that was skipped or failed counts as null, so that one condition can guard a chain of steps. */
function resolveOperand({ value, exists }: Condition, scope: Scope): unknown {
  return mapReferences(value, (reference) => {
    const { $from: path } = reference;
    const isOptional = exists !== undefined || isBlockedPath(path, scope);
    return isOptional && !('default' in reference) && !hasValue(path, scope) ? null : resolve(reference, scope);
  });
}

/** Commands print strings, so the output "true\n" equals `true`. */
function matches(value: unknown, expected: unknown): boolean {
  if (typeof value !== 'string' || typeof expected === 'object') return isDeepEqual(value, expected);
  return trimFinalNewline(value) === trimFinalNewline(String(expected));
}

function isDeepEqual(a: unknown, b: unknown): boolean {
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return a === b;
  const [left, right] = [Object.entries(a), new Map(Object.entries(b))];
  const hasSameShape = Array.isArray(a) === Array.isArray(b) && left.length === right.size;
  return hasSameShape && left.every(([key, value]) => right.has(key) && isDeepEqual(value, right.get(key)));
}
