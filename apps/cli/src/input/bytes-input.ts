import { addAbortSignal, type Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { messageOf } from '@reeve/base';
import { interrupted, usageError } from '@reeve/command/cli-error';
import { contents } from '@reeve/command/input/contents';

/**
 * Reads a data argument: literal text, `@file`, or `-` for standard input.
 *
 * @throws CliError `usage` if the file cannot be read, or `interrupted`
 */
export async function readBytes(argument: string, stdin: Readable, signal: AbortSignal): Promise<Buffer> {
  if (argument === '-') return readAll(stdin, signal);
  if (!argument.startsWith('@')) return Buffer.from(argument, 'utf8');
  try {
    return await contents(argument.slice(1));
  } catch (error) {
    const advice = 'A leading @ names a file. To pass text that starts with @, use - and standard input.';
    throw usageError(`Cannot read the data: ${messageOf(error)}`, advice);
  }
}

async function readAll(stdin: Readable, signal: AbortSignal): Promise<Buffer> {
  try {
    return await buffer(addAbortSignal(signal, stdin));
  } catch (error) {
    throw signal.aborted ? interrupted() : error;
  }
}
