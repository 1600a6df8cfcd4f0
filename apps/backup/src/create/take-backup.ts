import { hostname } from 'node:os';
import type { Context } from '@reeve/command/context';
import { BackupError } from '../backup-error.ts';
import { withBackupLock } from '../repository/locks.ts';
import { createBackupId, listManifests, type Manifest } from '../repository/manifest.ts';
import type { Repository } from '../repository/repository.ts';
import { ObjectWriter } from '../repository/stored-files.ts';
import type { StageProgress } from '../stage-progress.ts';
import { ClusterCopy, type CopyOptions } from './cluster-copy.ts';
import { readClusterId } from './cluster-id.ts';
import { copyUntilStable } from './copy-until-stable.ts';

export interface BackupOptions {
  readonly repository: Repository;
  /** Whether to include the archived runs and their blobs. */
  readonly history: boolean;
  readonly progress: StageProgress;
}

export interface TakenBackup {
  readonly manifest: Manifest;
  /** The compressed size of what earlier backups did not have. */
  readonly copiedBytes: number;
}

/** Backs up a running cluster. The manifest lists what could not be copied. @param context of the default namespace */
export function takeBackup(context: Context, options: BackupOptions): Promise<TakenBackup> {
  const { repository, progress } = options;
  const startedAt = Date.now();
  return withBackupLock(repository, { progress, signal: context.signal }, async (lock) => {
    const earlier = listManifests(await repository.listBackups());
    const objects = await ObjectWriter.open(repository);
    const intact = earlier
      .flatMap(({ releases }) => releases)
      .filter(({ archive }) => archive.parts.every((sha256) => objects.has(sha256)));
    const storedReleases = new Map(intact.map(({ digest, archive }) => [digest, archive]));
    const { copy, cluster } = await copyCluster({ context, objects, storedReleases, progress }, (own) =>
      requireSuccessor(own, earlier[0], repository.name),
    );
    const content = await copy.finish(options);
    const { at, zxid } = copy;
    const tookMs = Math.max(0, Date.now() - startedAt);
    const manifest: Manifest = { id: createBackupId(at), cluster, zxid, at, tookMs, host: hostname(), ...content };
    context.signal.throwIfAborted();
    lock.check();
    await repository.writeManifest(manifest);
    return { manifest, copiedBytes: objects.copiedBytes };
  });
}

function copyCluster(options: CopyOptions, check: (own: Pick<Manifest, 'cluster' | 'zxid'>) => void) {
  return copyUntilStable(async () => {
    const copy = await ClusterCopy.begin(options);
    const cluster = await readClusterId(copy.client, options.context.settings.place.root);
    check({ cluster, zxid: copy.zxid });
    await copy.copyReferences();
    return { copy, cluster, gaps: copy.gaps };
  });
}

/**
 * Refuses to back up a cluster that is another one, or older, than that of the newest backup. An empty or outdated
 * cluster would otherwise hide, and then prune, the backups that a restore needs.
 */
export function requireSuccessor(
  own: Pick<Manifest, 'cluster' | 'zxid'>,
  newest: Pick<Manifest, 'id' | 'cluster' | 'zxid'> | undefined,
  destination: string,
): void {
  if (newest === undefined || (newest.cluster === own.cluster && newest.zxid <= own.zxid)) return;
  const [message, advice] =
    newest.cluster === own.cluster
      ? [
          `has a later state of this cluster, in backup ${newest.id}`,
          'If the cluster was restored elsewhere, stop these servers.',
        ]
      : ['holds the backups of another cluster', 'If this cluster replaces that one, run "reeve restore".'];
  throw new BackupError(
    { code: 'backup_conflict', advice: `${advice} Otherwise, back up to another directory or prefix.` },
    `${destination} ${message}`,
  );
}
