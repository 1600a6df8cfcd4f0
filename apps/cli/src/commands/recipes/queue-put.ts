import { addAbortSignal, type Readable } from 'node:stream';
import { usageError } from '@reeve/command/cli-error';
import type { Context } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { Queue } from '@reeve/recipes';
import { readBytes } from '../../input/bytes-input.ts';
import { servicePath } from '../../input/service-name.ts';
import { textLines } from '../../input/text-lines.ts';
import { withClientUntilStopped } from '../../processes/until-stopped.ts';

/** Batch size for `--lines`. */
const BATCH_LINES = 256;

/** Parsed options of `reeve queue put`. */
export interface RawPut {
  readonly lines?: true;
  readonly priority?: number;
  readonly delay?: number;
  readonly limit?: number;
  readonly timeout?: number;
  readonly try?: true;
}

interface PutLine {
  readonly name: string;
  readonly data: readonly string[];
  readonly raw: RawPut;
}

export async function putIntoQueue(context: Context, line: PutLine): Promise<ExitCode> {
  const { name, raw } = line;
  const path = servicePath(context.settings.root, 'queues', name);
  validateOptions(line);
  const batches =
    raw.lines === true ? readLineBatches(process.stdin, context.stop) : [await readItems(line, context.stop)];
  return withClientUntilStopped(context, async (client) => {
    const whenFull = raw.try === true ? 'refuse' : 'wait';
    const queue = new Queue(client, { path, limit: raw.limit, whenFull });
    const options = { priority: raw.priority, delayMs: raw.delay, timeoutMs: raw.timeout, signal: context.signal };
    let items = 0;
    try {
      for await (const batch of batches) {
        await queue.putMany(batch, options);
        items += batch.length;
      }
      if (context.stop.aborted) return EXIT_CODES.interrupted;
    } finally {
      await queue.stop();
    }
    if (context.output.format === 'json') await context.output.json({ queue: name, items });
    else if (raw.lines === true || items > 1) context.output.note(`Enqueued ${items} items`);
    return EXIT_CODES.ok;
  });
}

function validateOptions({ data, raw }: PutLine): void {
  if (raw.lines === true && data.length > 0 && data.join() !== '-')
    throw usageError('--lines reads standard input and cannot be combined with DATA arguments', 'Remove one of them.');
  if (data.filter((word) => word === '-').length > 1) throw usageError('Standard input (-) can only be used once');
  if (raw.limit === undefined && (raw.try === true || raw.timeout !== undefined))
    throw usageError('--try and --timeout require --limit', 'Without a limit, the queue is never full.');
  if (raw.try === true && raw.timeout !== undefined) throw usageError('--try cannot be combined with --timeout');
}

async function readItems({ data, name }: PutLine, stop: AbortSignal): Promise<readonly Buffer[]> {
  const words = data.length === 0 ? ['-'] : data;
  if (data.length === 0 && process.stdin.isTTY === true)
    throw usageError(
      'No items to enqueue',
      `Example: reeve queue put ${name} "some text". Use - to read standard input.`,
    );
  const items: Buffer[] = [];
  for (const word of words) items.push(await readBytes(word, process.stdin, stop));
  return items;
}

async function* readLineBatches(input: Readable, signal: AbortSignal): AsyncGenerator<readonly Buffer[]> {
  let batch: Buffer[] = [];
  let failure: unknown;
  try {
    for await (const text of textLines(addAbortSignal(signal, input), 'standard input')) {
      batch.push(Buffer.from(text));
      if (batch.length < BATCH_LINES) continue;
      yield batch;
      batch = [];
    }
  } catch (error) {
    failure = error;
  }
  // Lines read before an error or an interrupt are still enqueued.
  yield batch;
  if (failure !== undefined && !signal.aborted) throw failure;
}
