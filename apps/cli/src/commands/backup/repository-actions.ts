import { statSync } from 'node:fs';
import type { ListedBackup } from '@reeve/backup/repository/manifest';
import { pruneBackups } from '@reeve/backup/repository/prune';
import { openRepository } from '@reeve/backup/repository/repository';
import { findBackup, verifyBackup } from '@reeve/backup/repository/verify';
import { StageProgress } from '@reeve/backup/stage-progress';
import { usageError } from '@reeve/command/cli-error';
import type { Context } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { ago, count } from '@reeve/command/output/format';
import { barStream } from '@reeve/command/output/progress';
import type { Column } from '@reeve/command/output/table';
import { renderTable } from '@reeve/command/output/table';
import { describeBackup } from '../coordinator/backup-command.ts';
import { describeContent, describePrune, summarize } from './describe-backup.ts';
import type { RawRepository } from './options.ts';

/** Whether `--from` names the single file of `reeve coordinator backup`. */
export function isBackupFile({ from, backup }: RawRepository): boolean {
  const isFile = from === '-' || statSync(from, { throwIfNoEntry: false })?.isDirectory() === false;
  if (isFile && backup !== undefined)
    throw usageError('--backup cannot be used with a backup file', 'Remove the option.');
  return isFile;
}

/** `reeve backup list`. */
export async function listBackups({ output }: Context, { from }: RawRepository): Promise<void> {
  const repository = openRepository(from, '--from');
  const backups = await repository.listBackups();
  if (backups.length === 0) output.note(`${repository.name} has no backups`);
  else if (output.format === 'text') await output.line(renderTable(COLUMNS, backups, output));
  else
    for (const backup of backups) await output.json(backup.state === 'damaged' ? backup : summarize(backup.manifest));
}

const COLUMNS: readonly Column<ListedBackup>[] = [
  { head: 'BACKUP', text: ({ id }) => id },
  { head: 'AGE', text: (backup) => ('manifest' in backup ? ago(backup.manifest.at, Date.now()) : '') },
  { head: 'STATE', text: ({ state }) => state },
  {
    head: 'CONTENT',
    text: (backup) =>
      'manifest' in backup
        ? (backup.manifest.problems[0] ?? describeContent(summarize(backup.manifest)))
        : backup.reason,
  },
];

/** `reeve backup verify`. */
export async function verify({ output, signal }: Context, raw: RawRepository): Promise<ExitCode> {
  if (isBackupFile(raw)) {
    const { facts, bytes } = await (await import('@reeve/archive')).readBackup(raw.from);
    await output.show({ ...facts, bytes, file: raw.from }, () => `${raw.from} is valid: ${describeBackup(facts)}`);
    return EXIT_CODES.ok;
  }
  const repository = openRepository(raw.from, '--from');
  const manifest = await findBackup(repository, raw.backup);
  const progress = new StageProgress(barStream(output), output);
  const found = await verifyBackup(repository, manifest, { signal, progress }).finally(() => progress.stop());
  const summary = summarize(manifest);
  const state = found.damaged > 0 ? 'damaged' : summary.state;
  const verdict = {
    complete: `is intact: ${describeContent(summary)}`,
    incomplete: 'is incomplete',
    damaged: `has ${count(found.damaged, 'damaged file')}. Delete the corrupt ones, so that the next backup writes them again.`,
  }[state];
  await output.show({ ...summary, ...found, state }, () =>
    [...found.damage, ...summary.problems, `Backup ${summary.id} ${verdict}`].join('\n'),
  );
  return state === 'complete' ? EXIT_CODES.ok : EXIT_CODES.failed;
}

/** `reeve backup prune`. */
export async function prune({ output, signal }: Context, { from, keep }: RawRepository): Promise<void> {
  if (keep === undefined) throw usageError('--keep is required', 'Example: --keep 48.');
  const repository = openRepository(from, '--from');
  // Fail if the directory has no backups: a mistyped one must not get a lock file, or lose files that look like
  // objects.
  if ((await repository.listBackups()).length === 0) await findBackup(repository, undefined);
  const result = await pruneBackups(repository, { keep, signal });
  await output.show(result, () => describePrune(result));
}
