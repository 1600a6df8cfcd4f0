import type { DownloadedBackup } from '@reeve/archive';
import { CodedError } from '@reeve/base';
import type { Coordination, ReadPart, ReadResult } from '@reeve/client';

type Reads = Pick<Coordination, 'getData' | 'getChildren' | 'exists' | 'multiRead' | 'sync'>;

/** Answers reads from a snapshot, so that a backup finds references with the code that a running cluster uses. */
export function toSnapshotClient(snapshot: Pick<DownloadedBackup, 'read' | 'listChildren'>): Coordination {
  const require = <T>(path: string, found: T | undefined): T => {
    if (found === undefined) throw new CodedError({ code: 'no_node' }, `The snapshot has no znode ${path}`);
    return found;
  };
  const read = ({ op, path }: ReadPart): ReadResult => {
    const children = op === 'getChildren' ? snapshot.listChildren(path) : undefined;
    const found = op === 'getChildren' ? children && { children } : snapshot.read(path);
    return found === undefined ? { ok: false, code: 'no_node' } : { ok: true, ...found };
  };
  const reads: Reads = {
    getData: async (path) => require(path, snapshot.read(path)),
    getChildren: async (path) => require(path, snapshot.listChildren(path)),
    exists: async (path) => snapshot.read(path)?.stat,
    multiRead: async (parts) => parts.map(read),
    // A long scan must let the process answer signals and renew its session.
    sync: () => new Promise((resolve) => setImmediate(resolve)),
  };
  return reads as Coordination;
}
