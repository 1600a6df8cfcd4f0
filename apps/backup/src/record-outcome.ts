import { hostname } from 'node:os';
import { messageOf, withoutPasswords } from '@reeve/base';
import { type Context, withClient } from '@reeve/command/context';
import { updateBackupRecord } from '@reeve/task-store';
import type { BackupFailure, BackupRecord } from '@reeve/tasks';
import type { Manifest } from './repository/manifest.ts';

const MESSAGE_LENGTH_MAX = 500;

/** Changes what the cluster knows about its backups. */
export function updateRecord(context: Context, change: (known: BackupRecord) => BackupRecord): Promise<void> {
  return withClient(context, (client) => updateBackupRecord(client, context.settings.root, change));
}

/** Returns the change that records a complete backup, unless the cluster knows a later one. */
export function recordSuccess(record: BackupRecord, manifest: Manifest, destination: string): BackupRecord {
  const { id, host, at, tookMs } = manifest;
  const known = record.lastSuccess?.at ?? 0;
  // Replace a recorded time that lies in the future, or it would hide every later backup.
  return known >= at && known <= Date.now() ? {} : { lastSuccess: { id, destination, host, at, tookMs } };
}

export function toFailure(error: unknown): BackupFailure {
  return { host: hostname(), at: Date.now(), message: withoutPasswords(messageOf(error)).slice(0, MESSAGE_LENGTH_MAX) };
}
