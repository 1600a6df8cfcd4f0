import { parseMebibytes } from '@reeve/base';
import { quote, usageError } from '../cli-error.ts';
import type { Bounds } from './numbers.ts';
import { optionValue } from './option-value.ts';

/** Parses a memory size to MiB: `512M`, `2G`, `1.5 GiB`, or a bare number of MiB. */
export function parseMemory(text: string): number {
  const mebibytes = parseMebibytes(text);
  if (mebibytes === undefined) throw usageError(`Invalid memory size ${quote(text)}`, 'Examples: 512M, 8G.');
  return mebibytes;
}

/** Creates a parser for a memory option with bounds in MiB. */
export function memoryWithin({ min, max }: Bounds): (text: string) => number {
  return optionValue((text) => {
    const mebibytes = parseMemory(text);
    if (mebibytes >= min && mebibytes <= max) return mebibytes;
    throw usageError(`Memory size ${quote(text)} must be between ${min}M and ${max}M`);
  });
}
