import { accessSync, constants } from 'node:fs';
import { resolve } from 'node:path';
import { messageOf } from '@reeve/base';
import { usageError } from '../cli-error.ts';

/** Checks that the files are readable and returns their absolute paths. */
export function readableFiles(files: readonly string[]): readonly string[] {
  return files.map((file) => {
    try {
      accessSync(file, constants.R_OK);
      return resolve(file);
    } catch (error) {
      throw usageError(`Cannot read ${file}: ${messageOf(error)}`);
    }
  });
}
