import type { InspectFilter, InspectItem } from '@reeve/archive';
import { usageError } from '@reeve/command/cli-error';
import type { Context } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { withOutputOptions } from '@reeve/command/settings';
import type { SessionId } from '@reeve/wire';
import { InvalidArgumentError } from 'commander';
import type { CliCommand } from '../action.ts';
import { type RawDataDirs, resolveDataDirs, withDataDirOptions } from './data-dir-options.ts';

interface RawInspect extends RawDataDirs {
  readonly file?: string;
  readonly path?: string;
  readonly fromZxid?: number;
  readonly toZxid?: number;
  readonly session?: string;
  readonly data?: true;
  readonly tree?: true;
}

export function addInspect(coordinator: CliCommand): void {
  coordinator
    .command('inspect')
    .summary('Inspect transaction logs, snapshots and backups')
    .description(
      'Show the files and transactions in a data directory or a single file, and how start-up would recover ' +
        'them. The coordinator can keep running. Exits with 1 if any data is corrupt.',
    )
    .option('--file <file>', 'Inspect this log, snapshot or backup instead of a directory')
    .option('--path <path>', 'Show only this znode and its descendants')
    .option('--from-zxid <zxid>', 'First transaction to show', zxid)
    .option('--to-zxid <zxid>', 'Last transaction to show; with --tree, show the state after it', zxid)
    .option('--session <id>', 'Show only the transactions of this session', sessionText)
    .option('--data', 'Show znode data as well as its length')
    .option('--tree', 'Show sessions and znodes instead of transactions')
    .with(withDataDirOptions)
    .globals(withOutputOptions)
    .examples(
      'reeve coordinator inspect --data-dir ./data --path /reeve/tasks',
      'reeve coordinator inspect --data-dir ./data --tree --to-zxid 0x1f4',
      'reeve coordinator inspect --file monday.backup --json',
    )
    .run((context, _raw, self: CliCommand) => inspect(context, self.optsWithGlobals()));
}

async function inspect(context: Context, raw: RawInspect): Promise<ExitCode> {
  const { output, signal } = context;
  const { itemLines } = await import('../../output/inspection.ts');
  let exitCode: ExitCode = EXIT_CODES.ok;
  for await (const item of await inspectItems(context, raw)) {
    if (signal.aborted) return output.gone.aborted ? exitCode : EXIT_CODES.interrupted;
    if (item.kind === 'damage' || (item.kind === 'start' && item.verdict === 'refuses')) exitCode = EXIT_CODES.failed;
    await output.show(item, () => itemLines(item, output));
  }
  return exitCode;
}

async function inspectItems(context: Context, raw: RawInspect): Promise<AsyncIterable<InspectItem>> {
  const { inspectFileTree, inspectDirectory, inspectFile, inspectTree } = await import('@reeve/archive');
  const filter = toInspectFilter(raw);
  const { file } = raw;
  if (file === undefined) {
    const place = await resolveDataDirs(context, raw);
    return raw.tree ? inspectTree(place, filter) : inspectDirectory(place, filter);
  }
  if (raw.dataDir !== undefined || raw.config !== undefined)
    throw usageError('--file cannot be combined with --data-dir or --config');
  return raw.tree ? inspectFileTree(file, filter) : inspectFile(file, filter);
}

function toInspectFilter({ path, fromZxid, toZxid, session, data }: RawInspect): InspectFilter {
  return {
    path: path ?? '/',
    fromZxid: fromZxid ?? 0,
    untilZxid: toZxid ?? Number.POSITIVE_INFINITY,
    session: session as SessionId | undefined,
    display: data ? 'shown' : 'counted',
  };
}

/** Parses a hexadecimal (`0x1f4`) or decimal zxid. */
function zxid(text: string): number {
  const number = /^(?:0x[0-9a-f]+|\d+)$/i.test(text) ? Number(text) : Number.NaN;
  if (Number.isSafeInteger(number)) return number;
  throw new InvalidArgumentError('Expected a zxid, such as 0x1f4 or 500.');
}

/** Parses a hexadecimal session id and normalizes it for comparison. */
function sessionText(text: string): string {
  const digits = text.replace(/^0x/i, '');
  if (/^[0-9a-f]{1,16}$/i.test(digits)) return digits.toLowerCase().padStart(16, '0');
  throw new InvalidArgumentError('Expected a session id, such as 0x10000a2b3c40000.');
}
