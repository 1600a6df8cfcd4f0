/* Reads the permits of steps from the commit log. */
import type { PermitRecord } from '@reeve/tasks';
import type { Commit } from '../../history.ts';

const PERMIT = /^\/reeve\/permits\/[^/]+\/([^~]+)~(\d+)-/;

/** The life of one znode. */
export interface Permit {
  readonly path: string;
  readonly taskId: string;
  readonly fence: number;
  readonly record: PermitRecord;
  readonly created: Commit;
  readonly grants: Grant[];
  deleted?: Commit;
}

/** It lasts until the permit is deleted, or its worker asks again. */
export interface Grant {
  readonly permit: Permit;
  readonly from: Commit;
  to?: Commit;
}

export function listPermits(commits: readonly Commit[]): readonly Permit[] {
  const all: Permit[] = [];
  const live = new Map<string, Permit>();
  const endGrant = ({ grants }: Permit, commit: Commit) => {
    const last = grants.at(-1);
    if (last !== undefined) last.to ??= commit;
  };
  const remove = (permit: Permit, commit: Commit) => {
    endGrant(permit, commit);
    permit.deleted = commit;
    live.delete(permit.path);
  };
  for (const commit of commits) {
    for (const { op, path, data } of commit.changes) {
      const [, taskId, fence] = PERMIT.exec(path) ?? [];
      const permit = live.get(path);
      const record = data as PermitRecord;
      if (taskId !== undefined && op === 'create') {
        all.push({ path, taskId, fence: Number(fence), record, created: commit, grants: [] });
        live.set(path, all.at(-1) as Permit);
      } else if (permit === undefined || op === 'check') continue;
      else if (op === 'delete') remove(permit, commit);
      else if (record.state === 'granted') permit.grants.push({ permit, from: commit });
      else endGrant(permit, commit);
    }
    if (!commit.closesSession) continue;
    for (const permit of live.values()) if (permit.created.session === commit.session) remove(permit, commit);
  }
  return all;
}
