import type { Readable } from 'node:stream';
import { readJson } from '@reeve/base';
import { usageError } from '../cli-error.ts';
import { readArgument } from './text-input.ts';

/** Reads a JSON argument: inline, `@file`, or `-` for standard input. */
export async function readPayload(argument: string, stdin: Readable, option = '--payload'): Promise<unknown> {
  const what = option === '--payload' ? 'the payload' : `the ${option} file`;
  const { text, source = option } = await readArgument(argument, { stdin, what });
  const read = readJson(text);
  if ('value' in read) return read.value;
  const advice = `Quote it for the shell, as in ${option} '{"name": "value"}', or use ${option} @file.json.`;
  throw usageError(`${source} ${read.problem}`, read.kind === 'syntax' ? advice : undefined);
}
