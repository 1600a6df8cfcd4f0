import type { BackupFacts } from '@reeve/archive';
import { formatZxid } from '@reeve/base';
import type { Command } from 'commander';
import { usageError } from '../../cli-error.ts';
import type { Context } from '../../context.ts';
import { EXIT_CODES, type ExitCode } from '../../exit-codes.ts';
import { withOutputOptions } from '../../settings.ts';
import { type Act, examples } from '../action.ts';
import { allOptions, type RawDataDirs, resolveDataDirs, withDataDirOptions } from './data-dir-options.ts';

interface RawBackup extends RawDataDirs {
  readonly out: string;
}

interface RawRestore extends RawDataDirs {
  readonly from: string;
  readonly verify?: true;
}

export function addBackup(coordinator: Command, act: Act): void {
  const command = coordinator
    .command('backup')
    .summary('Back up a coordinator')
    .description('Write a backup of a data directory to one file. The coordinator can keep running.')
    .requiredOption('--out <file>', 'File to write or overwrite, or - for standard output');
  withOutputOptions(withDataDirOptions(command))
    .addHelpText('after', examples('reeve coordinator backup --data-dir ./data --out monday.backup'))
    .action((_raw, self: Command) => act(self, (context) => backUp(context, allOptions(self))));
}

async function backUp(context: Context, raw: RawBackup): Promise<ExitCode> {
  const { createBackup } = await import('@reeve/archive');
  const place = await resolveDataDirs(context, raw);
  const { output, signal } = context;
  if (raw.out !== '-') {
    const { facts, bytes } = await createBackup(place, raw.out);
    await output.show(
      { ...facts, bytes, file: raw.out },
      () => `${describeBackup(facts)}, ${bytes} bytes in ${raw.out}`,
    );
    return EXIT_CODES.ok;
  }
  if (process.stdout.isTTY)
    throw usageError(
      'Refusing to write a binary backup to a terminal',
      'Redirect standard output, or pass --out FILE.',
    );
  const { facts, bytes } = await createBackup(place, { stream: process.stdout, signal });
  // Standard output carries the backup.
  if (output.format === 'json') process.stderr.write(`${JSON.stringify({ ...facts, bytes })}\n`);
  else output.note(`${describeBackup(facts)}, ${bytes} bytes`);
  return EXIT_CODES.ok;
}

export function addRestore(coordinator: Command, act: Act): void {
  const command = coordinator
    .command('restore')
    .summary('Restore a backup into an empty directory')
    .description(
      'Restore a backup into an empty or new directory, with the same znodes, zxids, sequence counters and ' +
        'sessions. Clients have one session timeout to reconnect before their sessions and ephemeral znodes are ' +
        'removed.',
    )
    .requiredOption('--from <file>', 'Backup file, or - for standard input')
    .option('--verify', 'Only verify the integrity of the backup');
  withOutputOptions(withDataDirOptions(command))
    .addHelpText(
      'after',
      examples(
        'reeve coordinator restore --from monday.backup --data-dir ./restored',
        'reeve coordinator restore --from monday.backup --verify',
      ),
    )
    .action((_raw, self: Command) => act(self, (context) => restore(context, allOptions(self))));
}

async function restore(context: Context, raw: RawRestore): Promise<ExitCode> {
  const { readBackup, restoreBackup } = await import('@reeve/archive');
  const { output, signal } = context;
  if (raw.verify) {
    const { facts, bytes } = await readBackup(raw.from);
    await output.show({ ...facts, bytes, file: raw.from }, () => `${raw.from} is valid: ${describeBackup(facts)}`);
    return EXIT_CODES.ok;
  }
  const { dataDirectory, logDirectory } = await resolveDataDirs(context, raw);
  const { facts } = await restoreBackup(raw.from, { dataDirectory, logDirectory, signal });
  await output.show({ ...facts, dataDirectory }, () => `Restored to ${dataDirectory}: ${describeBackup(facts)}`);
  if (facts.sessions > 0) {
    output.note('Restored sessions expire, with their ephemeral znodes, unless their clients reconnect in time.');
  }
  return EXIT_CODES.ok;
}

function describeBackup({ zxid, znodes, ephemerals, sessions, madeMs }: BackupFacts): string {
  const made = new Date(madeMs).toISOString();
  return `zxid ${formatZxid(zxid)}, ${znodes} znodes (${ephemerals} ephemeral), ${sessions} sessions, created ${made}`;
}
