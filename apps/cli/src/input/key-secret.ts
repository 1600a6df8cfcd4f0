import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { codeOf, messageOf } from '@reeve/base';
import { usageError } from '@reeve/command/cli-error';

const SECRET_BYTES = 32;

/** Reads the console's signing secret, creating the file if it is missing. Without a file, returns a random secret. */
export function keySecret(file: string | undefined): Buffer {
  if (file === undefined) return randomBytes(SECRET_BYTES);
  try {
    // Create the file with owner-only permissions from the start.
    writeFileSync(file, `${randomBytes(SECRET_BYTES).toString('hex')}\n`, { flag: 'wx', mode: 0o600 });
  } catch (error) {
    if (codeOf(error) !== 'EEXIST') throw unusable(file, messageOf(error));
  }
  const secret = Buffer.from(readText(file).trim(), 'hex');
  if (secret.length >= SECRET_BYTES) return secret;
  throw unusable(file, 'it does not contain a console secret');
}

function readText(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch (error) {
    throw unusable(file, messageOf(error));
  }
}

function unusable(file: string, reason: string) {
  return usageError(
    `Cannot use --key-file ${file}: ${reason}`,
    'Choose another file, or delete this one to generate a new secret.',
  );
}
