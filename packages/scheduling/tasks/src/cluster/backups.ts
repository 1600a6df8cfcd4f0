import { tryParseJson } from '@reeve/base';
import * as z from 'zod';

/** A backup that lacks nothing. Times are milliseconds since the epoch. */
export interface BackupSuccess {
  readonly id: string;
  /** Holds no credentials. */
  readonly destination: string;
  readonly host: string;
  /** The time of the state in it. */
  readonly at: number;
  readonly tookMs: number;
}

export interface BackupFailure {
  readonly host: string;
  readonly at: number;
  readonly message: string;
}

/** What a cluster knows about its backups. */
export interface BackupRecord {
  readonly lastSuccess?: BackupSuccess | undefined;
  readonly lastFailure?: BackupFailure | undefined;
  /** Present while backups are expected. It outlives the processes that take them, so that their absence shows. */
  readonly schedule?: { readonly everyMs: number; readonly since: number } | undefined;
  /** The hosts whose latest scheduled backup has failed. */
  readonly failing?: readonly BackupFailure[] | undefined;
}

export interface BackupProblem {
  readonly code: 'backup_stale' | 'backup_failing';
  readonly message: string;
  readonly advice: string;
  readonly since: number;
}

/** @param root the cluster root */
export function toBackupsPath(root: string): string {
  return `${root}/backups`;
}

const schema = z.lazy((): z.ZodType<BackupRecord> => {
  const [text, number] = [z.string(), z.number()];
  const time = number.min(0).max(8e15);
  const failure = z.object({ host: text, at: time, message: text });
  return z.object({
    lastSuccess: z.object({ id: text, destination: text, host: text, at: time, tookMs: number }).optional(),
    lastFailure: failure.optional(),
    schedule: z.object({ everyMs: number, since: time }).optional(),
    failing: z.array(failure).optional(),
  });
});

export function encodeBackupRecord(record: BackupRecord): Buffer {
  return Buffer.from(JSON.stringify({ v: 1, ...record }));
}

/** An empty or invalid record says nothing. */
export function decodeBackupRecord(data: Buffer | null | undefined): BackupRecord {
  return schema.safeParse(tryParseJson(data ?? null)).data ?? {};
}

/** Lists the failures that still count. A host repeats a failed backup in each period, unless it has left the cluster. */
export function listCurrentFailures(record: BackupRecord, now: number): readonly BackupFailure[] {
  return (record.failing ?? []).filter(({ at }) => now - at <= toAgeMsMax(record));
}

/** A backup is stale once a whole period has been missed. Without a schedule, nothing is a problem. */
export function listBackupProblems(record: BackupRecord, now: number): readonly BackupProblem[] {
  const { schedule, lastSuccess } = record;
  if (schedule === undefined) return [];
  const problems = listCurrentFailures(record, now).map(
    ({ host, at, message }): BackupProblem => ({
      code: 'backup_failing',
      message: `The scheduled backup on ${host} has failed: ${message}`,
      advice: 'Fix the cause. The backup is retried by itself.',
      since: at,
    }),
  );
  const since = Math.max(schedule.since, lastSuccess?.at ?? 0) + toAgeMsMax(record);
  if (now <= since) return problems;
  const message =
    lastSuccess === undefined
      ? 'Backups are scheduled, but none has succeeded'
      : `The last complete backup is stale: it is from ${new Date(lastSuccess.at).toISOString().slice(0, 16)}Z`;
  const advice =
    'Check the logs of the servers that take backups. If you have turned them off, run "reeve backup disable".';
  return [...problems, { code: 'backup_stale', message, advice, since }];
}

function toAgeMsMax({ schedule, lastSuccess }: BackupRecord): number {
  return 2 * Math.max(schedule?.everyMs ?? 0, lastSuccess?.tookMs ?? 0) + (lastSuccess?.tookMs ?? 0);
}
