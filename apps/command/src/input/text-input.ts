import type { Readable } from 'node:stream';
import { decodeText, messageOf, TextError } from '@reeve/base';
import { usageError } from '../cli-error.ts';
import { contents, contentsSync, inputName } from './contents.ts';

/** The text of an argument, and its source if it was read from a file or stream. */
export interface ArgumentText {
  readonly text: string;
  readonly source?: string;
}

/** `what` names the argument in error messages. */
interface ArgumentOptions {
  readonly stdin: Readable;
  readonly what: string;
}

/** Reads a text argument: literal text, `@file`, or `-` for standard input. @throws CliError `usage` */
export async function readArgument(argument: string, { stdin, what }: ArgumentOptions): Promise<ArgumentText> {
  if (argument !== '-' && !argument.startsWith('@')) return { text: argument };
  const file = argument === '-' ? '-' : argument.slice(1);
  const source = inputName(file);
  const advice = 'A leading @ names a file to read.';
  const bytes = await contents(file, stdin).catch((error) => fail(what, error, advice));
  return { text: decodeText(bytes, { source }), source };
}

/** Reads and decodes a text file. @throws CliError `usage` */
export async function readText(file: string): Promise<string> {
  const source = inputName(file);
  return decodeText(await contents(file).catch((error) => fail(source, error)), { source });
}

/** Synchronous version of `readText`. @throws CliError `usage` */
export function readTextSync(file: string): string {
  try {
    return decodeText(contentsSync(file), { source: file });
  } catch (error) {
    return fail(file, error);
  }
}

function fail(what: string, error: unknown, advice?: string): never {
  throw error instanceof TextError ? error : usageError(`Cannot read ${what}: ${messageOf(error)}`, advice);
}
