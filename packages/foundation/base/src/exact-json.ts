import { isNestedDeeper, jsonStringEnd, NESTING_MAX } from './json-text.ts';
import { jsonProblem } from './secrets.ts';

/** The parsed value, or a problem phrased to follow the name of the input. */
export type JsonReading =
  { readonly value: unknown } | { readonly problem: string; readonly kind: 'syntax' | 'changed' | 'nested' };

/** Matches numbers that may lose precision: more than 15 digits, or an exponent. It skips those inside words, such as UUIDs. */
const SUSPICIOUS = /(?:^|[:,[\s])-?\d(?:[\d.]{15}|[\d.]{0,14}[eE])/;
const QUOTE_OR_NUMBER = /"|-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?/g;
/** The maximum precision of `toPrecision`. */
const DIGITS_MAX = 100;

/** Parses JSON, rejecting numbers that would lose precision and excessive nesting. */
export function readJson(text: string): JsonReading {
  let value: unknown;
  try {
    value = JSON.parse(text) as unknown;
  } catch (error) {
    return { kind: 'syntax', problem: `is not JSON: ${jsonProblem(error)}` };
  }
  if (isNestedDeeper(text, NESTING_MAX)) {
    return { kind: 'nested', problem: `is nested more than ${NESTING_MAX} levels deep` };
  }
  const changed = SUSPICIOUS.test(text) ? changedNumber(text) : undefined;
  if (changed === undefined) return { value };
  const problem = `holds the number ${changed}, which would become ${Number(changed)}: put it in quotes to keep it`;
  return { kind: 'changed', problem };
}

/** Returns the first number in a JSON text that would lose precision. */
export function changedNumber(json: string): string | undefined {
  QUOTE_OR_NUMBER.lastIndex = 0;
  for (let found = QUOTE_OR_NUMBER.exec(json); found !== null; found = QUOTE_OR_NUMBER.exec(json)) {
    if (found[0] === '"') QUOTE_OR_NUMBER.lastIndex = jsonStringEnd(json, found.index) + 1;
    else if (!roundTrips(found[0])) return found[0];
  }
  return undefined;
}

/** Whether a number survives a round trip. `1.50` becoming 1.5 counts as surviving. */
function roundTrips(literal: string): boolean {
  const number = Number(literal);
  if (!Number.isFinite(number)) return false;
  const wanted = decimal(literal);
  if (decimal(String(number)) === wanted) return true;
  // Other languages print doubles with 17 or more digits, which still denote the same number.
  const digits = wanted.split('e')[0]?.length ?? 0;
  const isFraction = /[.eE]/.test(literal);
  return isFraction && digits >= 17 && digits <= DIGITS_MAX && decimal(number.toPrecision(digits)) === wanted;
}

/** Returns a canonical form of a number: its significant digits and exponent. */
function decimal(literal: string): string {
  const [, whole = '', fraction = '', exponent = '0'] = /^-?(\d+)(?:\.(\d+))?(?:e([+-]?\d+))?$/i.exec(literal) ?? [];
  const digits = `${whole}${fraction}`.replace(/^0+/, '');
  const significant = digits.replace(/(?<!0)0+$/, '');
  if (significant === '') return '0';
  return `${significant}e${Number(exponent) - fraction.length + digits.length - significant.length}`;
}
