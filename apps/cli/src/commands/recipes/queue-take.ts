import { type Backoff, backoffMs, codeOf } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import type { Client } from '@reeve/client';
import { CliError, usageError } from '@reeve/command/cli-error';
import type { Context } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { Queue, type QueueItem } from '@reeve/recipes';
import { servicePath } from '../../input/service-name.ts';
import { runGated } from '../../processes/gated-command.ts';
import { withClientUntilStopped } from '../../processes/until-stopped.ts';
import { toDataText } from '../../znodes/data-text.ts';
import type { RawLockOptions } from './lock-options.ts';
import { graceAfterLossMs, gracePeriodMs, safetyMarginMs, toSessionOptions } from './run-locked.ts';

/** With `--follow`, the backoff after consecutive command failures. */
const failureBackoff: Backoff = { baseMs: 100, factor: 2, ceilingMs: 5_000, jitter: 0.2 };

/** Parsed options of `reeve queue take`. */
export interface RawTake extends Pick<RawLockOptions, 'timeout' | 'try' | 'sessionTimeout' | 'grace'> {
  readonly count?: number;
  readonly follow?: true;
  readonly raw?: true;
  readonly attempts?: number;
}

interface Consumer {
  readonly name: string;
  readonly raw: RawTake;
  readonly context: Context;
  readonly client: Client;
  readonly queue: Queue;
  /** The dead-letter queue. */
  readonly failed: Queue;
}

export async function takeFromQueue(context: Context, name: string, raw: RawTake): Promise<ExitCode> {
  const path = servicePath(context.settings.root, 'queues', name);
  validateOptions(context, raw);
  const work = async (client: Client) => {
    const safetyMs = context.line === undefined ? undefined : safetyMarginMs(client);
    const queue = new Queue(client, { path, safetyMs });
    const failed = new Queue(client, { path: `${path}.failed` });
    try {
      return await takeAll({ name, raw, context, client, queue, failed });
    } finally {
      await Promise.all([queue.stop(), failed.stop()]);
    }
  };
  return withClientUntilStopped(context, work, toSessionOptions(raw));
}

function validateOptions({ line }: Context, raw: RawTake): void {
  if (raw.try === true && raw.timeout !== undefined) throw usageError('--try cannot be combined with --timeout');
  if (raw.follow === true && (raw.count !== undefined || raw.try === true))
    throw usageError('--follow cannot be combined with --count or --try');
  if (line?.length === 0) throw usageError('Missing command after "--"');
  if (line === undefined && raw.attempts !== undefined)
    throw usageError('--attempts requires a command', 'Put the command after "--".');
  if (line !== undefined && raw.raw === true) throw usageError('--raw cannot be combined with a command');
}

async function takeAll(consumer: Consumer): Promise<ExitCode> {
  const { raw, context } = consumer;
  const { signal, stop } = context;
  const countMax = raw.follow === true ? Number.POSITIVE_INFINITY : (raw.count ?? 1);
  let failures = 0;
  for (let taken = 0; taken < countMax; taken += 1) {
    const item = await next(consumer);
    if (item === 'stopped') return stop.aborted ? EXIT_CODES.interrupted : EXIT_CODES.ok;
    const exitCode = await processItem(consumer, item);
    if (stop.aborted) return EXIT_CODES.interrupted;
    failures = exitCode === EXIT_CODES.ok ? 0 : failures + 1;
    if (failures === 0) continue;
    if (raw.follow !== true) return exitCode;
    await sleep(backoffMs(failureBackoff, failures, Math.random), { signal }).catch(() => undefined);
  }
  return EXIT_CODES.ok;
}

async function next({ queue, raw, context, name }: Consumer): Promise<QueueItem | 'stopped'> {
  const { signal } = context;
  const timeoutMs = raw.try === true ? 0 : raw.timeout;
  try {
    return await queue.take({ signal, timeoutMs });
  } catch (error) {
    if (signal.aborted) return 'stopped';
    if (codeOf(error) !== 'deadline_exceeded') throw error;
    const when = raw.try === true ? '' : ' before the timeout';
    throw new CliError({ code: 'not_obtained' }, `No item was available in queue "${name}"${when}`);
  }
}

/** Prints an item or runs the command on it, then acknowledges or requeues it. */
async function processItem(consumer: Consumer, item: QueueItem): Promise<ExitCode> {
  const { line, stop } = consumer.context;
  if (line === undefined) return print(consumer, item);
  const env = {
    REEVE_ITEM: itemName(item),
    REEVE_ATTEMPT: String(item.attempts),
    REEVE_FENCE: String(item.fence),
  };
  const times = { graceMs: gracePeriodMs(consumer.raw), lostGraceMs: () => graceAfterLossMs(consumer.client) };
  const end = await runGated({ line, env, input: item.data, lost: item.signal, stop, ...times });
  if (end.by === 'loss') throw lost(item);
  if (end.by === 'stop') {
    await item.giveBack();
    return EXIT_CODES.interrupted;
  }
  if (end.exitCode === 0) await item.done();
  else await handleFailure(consumer, item, end.exitCode);
  return end.exitCode;
}

async function print({ context, raw }: Consumer, item: QueueItem): Promise<ExitCode> {
  const { output } = context;
  const { data, priority, attempts } = item;
  if (output.format === 'json') await output.json({ item: itemName(item), ...toDataText(data), priority, attempts });
  else await output.bytes(raw.raw === true ? data : Buffer.concat([data, Buffer.from('\n')]));
  // The reader closed the pipe, so the item was not delivered.
  if (output.gone.aborted) await item.giveBack();
  else await item.done();
  return EXIT_CODES.ok;
}

async function handleFailure(
  { raw, failed, name, context }: Consumer,
  item: QueueItem,
  exitCode: number,
): Promise<void> {
  const { output } = context;
  const what = `${itemName(item)}: the command exited with ${exitCode} on attempt ${item.attempts}`;
  if (raw.attempts === undefined || item.attempts < raw.attempts) {
    await item.giveBack();
    return output.note(`${what}; item requeued`);
  }
  await failed.put(item.data, { priority: item.priority });
  await item.done();
  output.note(`${what}; item moved to queue "${name}.failed"`);
}

function lost(item: QueueItem): CliError {
  const advice = 'Check for partial work: another consumer will process the item again.';
  const message = `Lost item ${itemName(item)} and stopped the command; the item will be requeued`;
  return new CliError({ code: 'lost', advice }, message);
}

function itemName({ path }: QueueItem): string {
  return path.slice(path.lastIndexOf('/') + 1);
}
