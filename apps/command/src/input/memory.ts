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

/** Parser for the size of the archive. A small bare number was probably meant as GiB, and would delete the archive. */
export const archiveSize = optionValue((text) => {
  const bare = Number(text);
  if (bare > 0 && bare < 1024) throw usageError(`Size ${quote(text)} has no unit`, `Write ${bare}G or ${bare}M.`);
  return memoryWithin({ min: 1, max: 1024 ** 3 })(text);
});
