import { listFiles, type Manifest } from '@reeve/backup/repository/manifest';
import type { PruneResult } from '@reeve/backup/repository/prune';
import { count, formatBytes } from '@reeve/command/output/format';

/** The JSON form of a backup. */
export function summarize(manifest: Manifest) {
  const { id, at, tookMs, host, zxid, problems, blobs, releases, fleetNamespaces, history } = manifest;
  const archives = history?.namespaces.flatMap(({ runs }) => runs ?? []) ?? [];
  return {
    id,
    state: problems.length === 0 ? ('complete' as const) : ('incomplete' as const),
    at,
    tookMs,
    host,
    zxid,
    bytes: listFiles(manifest).reduce((sum, file) => sum + file.bytes, blobs.bytes),
    blobs: blobs.count,
    deletedBlobs: blobs.deleted,
    releases: releases.length,
    fleetNamespaces,
    runs: archives.length === 0 ? undefined : archives.reduce((sum, archive) => sum + archive.count, 0),
    problems,
  };
}

export function describeContent({ bytes, blobs, releases, runs }: ReturnType<typeof summarize>): string {
  const archive = runs === undefined ? 'no history' : count(runs, 'archived run');
  return `${formatBytes(bytes)}, with ${count(blobs, 'large value')}, ${count(releases, 'release')} and ${archive}`;
}

export function describePrune({ deleted, deletedObjects, postponedBy }: PruneResult): string {
  const backups = `Deleted ${count(deleted.length, 'backup')}`;
  return postponedBy === undefined
    ? `${backups} and ${count(deletedObjects, 'unused file')}`
    : `${backups}. Unused files stay until the next prune, because ${postponedBy} is taking a backup.`;
}
