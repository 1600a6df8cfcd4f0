import { messageOf } from '@reeve/base';
import type { AuthInfo } from '@reeve/client';
import { usageError } from '../cli-error.ts';
import { optionValue } from './option-value.ts';
import { readTextSync } from './text-input.ts';

const parse = optionValue((text: string): readonly AuthInfo[] =>
  text.startsWith('@') ? readLines(text.slice(1)).map(identity) : [identity(text)],
);

/** Parser for the repeatable `--auth` option: `SCHEME:CREDENTIALS`, or `@FILE` with one such entry per line. */
export function addIdentity(text: string, before: readonly AuthInfo[] = []): readonly AuthInfo[] {
  return [...before, ...parse(text)];
}

/** Parses the `SCHEME:CREDENTIALS` lines of the environment variable `name`. @throws CliError `usage` */
export function parseIdentities(text: string, name: string): readonly AuthInfo[] {
  try {
    return text.split('\n').flatMap((line) => (line.trim() === '' ? [] : parse(line.trim())));
  } catch (error) {
    throw usageError(`${name} is invalid. ${messageOf(error)}`);
  }
}

function identity(text: string): AuthInfo {
  const colon = text.indexOf(':');
  if (colon > 0) return { scheme: text.slice(0, colon), auth: Buffer.from(text.slice(colon + 1)) };
  throw usageError('The credentials have no scheme', 'Use digest:user:password, or @FILE with one entry per line.');
}

function readLines(file: string): readonly string[] {
  const lines = readTextSync(file).split(/[\r\n]+/);
  return lines.map((line) => line.trim()).filter((line) => line !== '');
}
