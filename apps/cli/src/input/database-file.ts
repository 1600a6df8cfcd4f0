import { decodeText, messageOf } from '@reeve/base';
import { usageError } from '@reeve/command/cli-error';
import { contentsSync } from '@reeve/command/input/contents';

/** Reads the file of `--database-file`. */
export function readUrlFile(file: string): string {
  try {
    return decodeText(contentsSync(file), { source: file });
  } catch (error) {
    throw usageError(`Cannot read --database-file ${file}: ${messageOf(error)}`);
  }
}
