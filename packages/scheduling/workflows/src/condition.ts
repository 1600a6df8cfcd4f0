import {
  hasValue,
  isBlockedPath,
  isReference,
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
  if (equals !== undefined) {
    const expected = resolve(equals, scope);
    // A reference may read a command's output too. A string in the definition is meant as text.
    if (
      !matches(value, expected) &&
      !isSameNumber(value, expected) &&
      !(isReference(equals) && isSameNumber(expected, value))
    )
      return false;
  }
  const number = toNumber(value);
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

/** Commands print strings, so the output "0.00" counts as a number. */
function toNumber(value: unknown): unknown {
  return typeof value === 'string' && value.trim() !== '' ? Number(value) : value;
}

/** Beyond the safe integers, different ids round to the same number. */
function isSameNumber(value: unknown, expected: unknown): boolean {
  return typeof expected === 'number' && Math.abs(expected) <= Number.MAX_SAFE_INTEGER && toNumber(value) === expected;
}

function isDeepEqual(a: unknown, b: unknown): boolean {
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return a === b;
  const [left, right] = [Object.entries(a), new Map(Object.entries(b))];
  const hasSameShape = Array.isArray(a) === Array.isArray(b) && left.length === right.size;
  return hasSameShape && left.every(([key, value]) => right.has(key) && isDeepEqual(value, right.get(key)));
}
