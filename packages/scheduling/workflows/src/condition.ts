import { toPlainJson } from '@reeve/base/values';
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

/** Lists the comparisons within a condition. */
export function listComparisons(condition: Condition | undefined): readonly Condition[] {
  if (condition === undefined) return [];
  const { not, all, any } = condition;
  return (not === undefined ? (all ?? any) : [not])?.flatMap(listComparisons) ?? [condition];
}

/** Lists the values within a condition that may be references. */
export function listOperands(condition: Condition | undefined): readonly unknown[] {
  return listComparisons(condition).flatMap(({ value, equals }) => [value, equals]);
}

/** Whether a condition filters the items of a fan-out, instead of skipping the whole step. */
export function isItemCondition(condition: Condition): boolean {
  return referencesItem(listOperands(condition));
}

/**
 * Evaluates a condition from left to right, until its value is known. A missing path is an error unless its comparison
 * tests `exists`.
 *
 * @throws StepError
 */
export function isConditionMet(condition: Condition, scope: Scope): boolean {
  const { not, all, any } = condition;
  const isMet = (part: Condition) => isConditionMet(part, scope);
  if (not !== undefined) return !isMet(not);
  return all?.every(isMet) ?? any?.some(isMet) ?? compare(condition, scope);
}

/** Whether no values can meet both conditions. It may miss that for conditions of different forms. */
export function areExclusive(a: Condition, b: Condition): boolean {
  if (isDeepEqual(a.not, b) || isDeepEqual(a, b.not)) return true;
  if (a.value === undefined || !isDeepEqual(a.value, b.value)) return false;
  const isLiteral = (value: unknown) => value !== undefined && typeof value !== 'object';
  const [left, right] = [a.equals, b.equals].map((value) => trimFinalNewline(String(value)));
  if (isLiteral(a.equals) && isLiteral(b.equals) && left !== right && toNumber(left) !== toNumber(right)) return true;
  const isAbove = ({ above }: Condition, { below }: Condition) => above !== undefined && above >= (below ?? Number.NaN);
  return isAbove(a, b) || isAbove(b, a) || (a.exists !== undefined && b.exists === !a.exists);
}

function compare(condition: Condition, scope: Scope): boolean {
  const { equals, above, below, exists } = condition;
  const value = toPlainJson(resolveOperand(condition, scope)) ?? null;
  if (exists !== undefined && exists !== (value !== null)) return false;
  if (equals !== undefined) {
    const expected = toPlainJson(resolve(equals, scope));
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
export function toNumber(value: unknown): unknown {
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
