import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { BackupFacts, BackupStream, CreatedBackup, VersionFences } from '@reeve/archive';
import { formatZxid } from '@reeve/base';
import { usageError } from '@reeve/command/cli-error';
import { type Context, withClient, withoutNamespace } from '@reeve/command/context';
import { withIdentity, withOutputOptions } from '@reeve/command/settings';
import type { CliCommand } from '../action.ts';
import { type RawDataDirs, resolveDataDirs, withDataDirOptions, withFenceAbove } from './data-dir-options.ts';

interface RawBackup extends RawDataDirs {
  readonly out: string;
  readonly connect?: string;
}

interface RawRestore extends RawDataDirs {
  readonly from: string;
  readonly verify?: true;
  readonly fenceAbove?: number;
}

/** The version of a namespace's `primary` znode is the epoch of its primary, which then reads `restored`. */
export const PRIMARY_EPOCHS: VersionFences = {
  name: 'primary',
  siblings: ['masters', 'tasks', 'assignments'],
  notice: 'restored',
};

export function addBackup(coordinator: CliCommand): void {
  coordinator
    .command('backup')
    .summary('Back up a coordinator')
    .description(
      'Write the data of the coordinators to one file, while they keep running. "reeve backup" also covers large values, ' +
        'releases and history. With --data-dir or --config, read ' +
        "a coordinator's files. Otherwise, download it from a coordinator, which requires the READ and ADMIN " +
        'permissions on all znodes.',
    )
    .requiredOption('--out <file>', 'File to write or overwrite, or - for standard output')
    .option(
      '-c, --connect <hosts>',
      'Coordinators to download from, as host:port[,host:port…] (default: $REEVE_CONNECT)',
    )
    .with(withDataDirOptions, withIdentity)
    .globals(withOutputOptions)
    .examples(
      'reeve coordinator backup --connect a:2181,b:2181,c:2181 --out monday.backup',
      'reeve coordinator backup --data-dir ./data --out monday.backup',
    )
    .run((context, _raw, self: CliCommand) => backUp(context, self.optsWithGlobals()));
}

async function backUp(context: Context, raw: RawBackup): Promise<void> {
  const { output, signal } = context;
  if (raw.out !== '-') {
    const { facts, bytes } = await writeBackup(context, raw, raw.out);
    await output.show(
      { ...facts, bytes, file: raw.out },
      () => `${describeBackup(facts)}, ${bytes} bytes in ${raw.out}`,
    );
    return;
  }
  if (process.stdout.isTTY)
    throw usageError(
      'Refusing to write a binary backup to a terminal',
      'Redirect standard output, or pass --out FILE.',
    );
  const { facts, bytes } = await writeBackup(context, raw, { stream: process.stdout, signal });
  // Standard output carries the backup.
  if (output.format === 'json') process.stderr.write(`${JSON.stringify({ ...facts, bytes })}\n`);
  else output.note(`${describeBackup(facts)}, ${bytes} bytes`);
}

async function writeBackup(context: Context, raw: RawBackup, out: string | BackupStream): Promise<CreatedBackup> {
  const { createBackup } = await import('@reeve/archive');
  const { signal } = context;
  if ((raw.config ?? raw.dataDir ?? raw.logDir) === undefined) {
    return withClient(withoutNamespace(context), (session) => createBackup({ session, signal }, out));
  }
  // Not an error, because scripts pass the global `--connect` to every command.
  if (raw.connect !== undefined) {
    context.output.note('Reading the files of the coordinator; --connect is not used with --data-dir or --config.');
  }
  return createBackup(await resolveDataDirs(context, raw), out);
}

export function addRestore(coordinator: CliCommand): void {
  coordinator
    .command('restore')
    .summary('Restore a backup into an empty directory')
    .description(
      'Restore a backup into an empty or new directory, which may contain myid. For an ensemble, restore the same ' +
        'file on every member. Running processes reconnect with new sessions, fencing tokens keep growing, and ' +
        'unfinished at-most-once tasks finish as lost.',
    )
    .requiredOption('--from <file>', 'Backup file, or - for standard input')
    .option('--verify', 'Only verify the integrity of the backup')
    .with(withFenceAbove, withDataDirOptions)
    .globals(withOutputOptions)
    .examples(
      'reeve coordinator restore --from monday.backup --data-dir ./restored',
      'reeve coordinator restore --from monday.backup --config /etc/reeve/zoo.cfg',
      'reeve coordinator restore --from monday.backup --verify',
    )
    .run((context, _raw, self: CliCommand) => restore(context, self.optsWithGlobals()));
}

async function restore(context: Context, raw: RawRestore): Promise<void> {
  const { readBackup, restoreBackup } = await import('@reeve/archive');
  const { output, signal } = context;
  if (raw.verify) {
    const { facts, bytes } = await readBackup(raw.from);
    await output.show({ ...facts, bytes, file: raw.from }, () => `${raw.from} is valid: ${describeBackup(facts)}`);
    return;
  }
  const { dataDirectory, logDirectory, otherFiles, isMember } = await resolveDataDirs(context, raw);
  const { facts, zxidFloor } = await restoreBackup(raw.from, {
    dataDirectory,
    logDirectory,
    keptFiles: otherFiles,
    versionFences: PRIMARY_EPOCHS,
    fenceAbove: raw.fenceAbove,
    signal,
  });
  await output.show(
    { ...facts, dataDirectory, fenceAbove: zxidFloor },
    () => `Restored to ${dataDirectory}: ${describeBackup(facts)}\nNew fencing tokens exceed ${zxidFloor}.`,
  );
  const myid = join(dataDirectory, 'myid');
  if (isMember && !existsSync(myid)) output.note(`Write this member's id to ${myid} before you start it.`);
  output.note(
    'At-most-once tasks that may have run since the backup finish as lost; check them, then retry or delete them.',
  );
}

export function describeBackup({ zxid, znodes, ephemerals, sessions, madeMs }: BackupFacts): string {
  const made = new Date(madeMs).toISOString();
  return `zxid ${formatZxid(zxid)}, ${znodes} znodes (${ephemerals} ephemeral), ${sessions} sessions, created ${made}`;
}
