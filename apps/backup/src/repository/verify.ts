import { eachLimited, messageOf } from '@reeve/base';
import { CliError, quote } from '@reeve/command/cli-error';
import { BackupError } from '../backup-error.ts';
import type { StageProgress } from '../stage-progress.ts';
import type { ListedBackup, Manifest } from './manifest.ts';
import type { Repository } from './repository.ts';
import { listObjects } from './stored-files.ts';

const READS_IN_FLIGHT = 4;
const LISTED_MAX = 100;

const CHOICE_ADVICE = 'Choose one with --backup. "reeve backup list" shows them.';

/**
 * Selects a backup by its id, or the newest one. It never falls back to an older one by itself.
 *
 * @param backups the newest first
 * @throws BackupError `backup_damaged`
 */
export function selectBackup<Facts>(
  backups: readonly ListedBackup<Facts>[],
  id: string | undefined,
): Facts | undefined {
  const wanted =
    id
      ?.trim()
      .toLowerCase()
      .replace(/\.json$/, '') ?? 'latest';
  const found = wanted === 'latest' ? backups[0] : backups.find((backup) => backup.id === wanted);
  if (found?.state !== 'damaged') return found?.manifest;
  throw new BackupError(
    { code: 'backup_damaged', advice: CHOICE_ADVICE },
    `Backup ${found.id} is damaged: ${found.reason}`,
  );
}

/** Like `selectBackup`, for a backup that must exist. */
export async function findBackup(repository: Repository, id: string | undefined): Promise<Manifest> {
  const backups = await repository.listBackups();
  const found = selectBackup(backups, id);
  if (found !== undefined) return found;
  const facts = { code: 'not_found' } as const;
  if (backups.length > 0)
    throw new CliError({ ...facts, advice: CHOICE_ADVICE }, `${repository.name} has no backup ${quote(id ?? '')}`);
  throw new CliError(
    {
      ...facts,
      advice: 'Name the directory or URL that "reeve backup --to" wrote to, which contains backups/ and objects/.',
    },
    `${repository.name} has no backups`,
  );
}

/** Reads every object of a backup, and checks its hash. Lists the first of the damaged ones. */
export async function verifyBackup(
  repository: Repository,
  manifest: Manifest,
  { signal, progress }: { readonly signal: AbortSignal; readonly progress: StageProgress },
): Promise<{ readonly objects: number; readonly damaged: number; readonly damage: readonly string[] }> {
  const result = { objects: 0, damaged: 0, damage: [] as string[] };
  const record = (error: unknown) => {
    if (!(error instanceof BackupError) || error.code !== 'backup_damaged') throw error;
    if (++result.damaged <= LISTED_MAX) result.damage.push(messageOf(error));
  };
  const objects = (await listObjects(repository, manifest).catch(record)) ?? new Set<string>();
  progress.begin('files verified', objects.size);
  await eachLimited(objects, READS_IN_FLIGHT, async (sha256) => {
    signal.throwIfAborted();
    await repository.readObject(sha256).catch(record);
    progress.advance(1);
  });
  return { ...result, objects: objects.size };
}

/** Checks that every object of a backup exists, without reading it. @throws BackupError `backup_damaged` */
export async function requireObjects(repository: Repository, manifest: Manifest): Promise<void> {
  const stored = await repository.list('objects');
  for (const sha256 of await listObjects(repository, manifest))
    if (!stored.has(sha256)) throw repository.toDamage(sha256, 'missing');
}
