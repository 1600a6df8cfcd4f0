import type { HistoryRestore } from '@reeve/history/backup';
import type { ExportedRun } from '@reeve/task-index';
import type { AuditEntry } from '@reeve/tasks/audit';
import type { Manifest } from '../repository/manifest.ts';
import type { Repository } from '../repository/repository.ts';
import { readBlobIndex, readFile, readLines } from '../repository/stored-files.ts';
import type { StageProgress } from '../stage-progress.ts';

const RUNS_PER_TRANSACTION = 500;

export interface RestoreSource {
  readonly repository: Repository;
  readonly manifest: Manifest;
  readonly progress: StageProgress;
  readonly signal: AbortSignal;
}

export interface RestoredHistory {
  /** `kept`: the database has survived, or was restored before. It gets only the blobs that its store lacks. */
  readonly database: 'restored' | 'kept';
  readonly runs: number;
  /** The blobs that the store lacked. */
  readonly blobs: number;
}

export async function restoreHistory(target: HistoryRestore, source: RestoreSource): Promise<RestoredHistory> {
  const { repository, manifest, progress, signal } = source;
  const namespaces = manifest.history?.namespaces ?? [];
  const isEmpty = (await target.begin()) === 'empty';
  const archives = namespaces.flatMap(({ name, runs }) => (isEmpty && runs !== undefined ? [{ name, ...runs }] : []));
  const runs = archives.reduce((sum, { count }) => sum + count, 0);
  progress.begin('archived runs', runs);
  for (const archive of archives) {
    for await (const page of readLines(readFile(repository, archive), RUNS_PER_TRANSACTION)) {
      signal.throwIfAborted();
      await target.addRuns(archive.name, page as readonly ExportedRun[]);
      progress.advance(page.length);
    }
  }
  for (const { name, audit } of namespaces) {
    if (!isEmpty || audit === undefined) continue;
    for await (const page of readLines(readFile(repository, audit), RUNS_PER_TRANSACTION)) {
      signal.throwIfAborted();
      await target.addAudit(name, page as readonly AuditEntry[]);
    }
  }
  let blobs = 0;
  progress.begin('large values', manifest.blobs.count);
  for await (const page of readBlobIndex(repository, manifest)) {
    const read = async (sha256: string) => {
      signal.throwIfAborted();
      return repository.readObject(sha256);
    };
    signal.throwIfAborted();
    blobs += await target.addBlobs(
      page.map((line) => ({ ...line, content: line.absent ?? (() => read(line.sha256)) })),
    );
    progress.advance(page.filter(({ absent }) => absent === undefined).length);
  }
  await target.finish(new Map(namespaces.map((namespace) => [namespace.name, namespace])));
  return { database: isEmpty ? 'restored' : 'kept', runs, blobs };
}
