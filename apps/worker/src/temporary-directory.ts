import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CodedError, codeOf } from '@reeve/base';

class TemporaryDirectoryError extends CodedError<{ readonly code: 'no_temporary_directory' }> {}

/** Writable in many containers whose other file systems are read-only. */
const SHARED_MEMORY = '/dev/shm';

/**
 * Creates a directory whose name starts with `prefix` in the first writable one of `parents`.
 *
 * @throws TemporaryDirectoryError
 */
export function makeTemporaryDirectory(prefix: string, parents: readonly string[] = [tmpdir(), SHARED_MEMORY]): string {
  const reasons: string[] = [];
  for (const parent of parents) {
    try {
      return mkdtempSync(join(parent, prefix));
    } catch (error) {
      reasons.push(`${parent} (${codeOf(error)})`);
    }
  }
  const message = `Cannot create a temporary file in ${reasons.join(' or ')}. Set TMPDIR to a writable directory.`;
  throw new TemporaryDirectoryError({ code: 'no_temporary_directory' }, message);
}
