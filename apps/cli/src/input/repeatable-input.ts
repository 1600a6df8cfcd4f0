import { type FileHandle, open } from 'node:fs/promises';
import { addAbortSignal, type Readable } from 'node:stream';
import { messageOf } from '@reeve/base';
import { interrupted, usageError } from '@reeve/command/cli-error';
import { inputName, isStandardInput } from '@reeve/command/input/contents';

/** Maximum size of piped input, which is buffered in memory. */
const BUFFERED_BYTES_MAX = 1024 * 1024 * 1024;

/** An input that can be read more than once, even if it is a pipe. */
export interface RepeatableInput {
  /** The name used in messages. */
  readonly source: string;
  /** Reads from the beginning on each call. */
  chunks(): AsyncIterable<Buffer>;
  close(): Promise<void>;
}

export interface InputOptions {
  readonly stdin: Readable;
  readonly signal: AbortSignal;
}

/**
 * Opens a file, or standard input for `-`. Anything but a regular file is buffered in memory first.
 *
 * @throws CliError `usage` if it cannot be read, or `interrupted`
 */
export async function openRepeatable(file: string, { stdin, signal }: InputOptions): Promise<RepeatableInput> {
  const source = inputName(file);
  try {
    if (isStandardInput(file)) return await bufferStream(source, addAbortSignal(signal, stdin));
    const handle = await open(file);
    // Keep the handle, so that both reads see the same file even if it is replaced.
    if ((await handle.stat()).isFile()) return fromFile(source, handle);
    return await bufferStream(source, handle.createReadStream({ signal }));
  } catch (error) {
    if (signal.aborted) throw interrupted();
    throw usageError(`Cannot read ${source}: ${messageOf(error)}`);
  }
}

function fromFile(source: string, handle: FileHandle): RepeatableInput {
  return {
    source,
    chunks: () => handle.createReadStream({ start: 0, autoClose: false }),
    close: () => handle.close(),
  };
}

async function bufferStream(source: string, stream: Readable): Promise<RepeatableInput> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of stream) {
    const part = Buffer.from(chunk);
    chunks.push(part);
    bytes += part.length;
    if (bytes > BUFFERED_BYTES_MAX)
      throw usageError('piped input is limited to 1 GiB; write it to a file and pass the file name');
  }
  return {
    source,
    async *chunks() {
      yield* chunks;
    },
    close: async () => {},
  };
}
