import type { CallOptions, Reeve } from '@reeve/sdk';
import { getSession } from '@reeve/sdk/following';
import { readBackupRecord } from '@reeve/task-store';
import { type BackupProblem, type BackupRecord, listBackupProblems } from '@reeve/tasks';

export interface BackupStatus extends Omit<BackupRecord, 'failing'> {
  readonly problems: readonly BackupProblem[];
}

/** Returns undefined if the cluster knows of no backup, or hides them from the caller. */
export async function readBackups(reeve: Reeve, options: CallOptions): Promise<BackupStatus | undefined> {
  const { connection, layout } = getSession(reeve);
  const record = await connection.run((client, request) => readBackupRecord(client, layout.root, request), options);
  const { failing: _, ...known } = record;
  return Object.keys(known).length === 0 ? undefined : { ...known, problems: listBackupProblems(record, Date.now()) };
}
