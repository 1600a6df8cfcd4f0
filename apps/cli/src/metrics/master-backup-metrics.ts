import { Gauge, type Registry } from '@prometheus-io/client';
import type { RunningMaster } from '@reeve/master';
import { type BackupProblem, type BackupRecord, listBackupProblems } from '@reeve/tasks';

/** Masters report on backups, because a process that takes them cannot report its own absence. */
export function watchBackups(registry: Registry, master: Pick<RunningMaster, 'readBackups'>): void {
  let reading: Promise<BackupRecord | undefined> | undefined;
  const gauge = (name: string, help: string, value: (record: BackupRecord) => number | undefined) => {
    new Gauge({
      name,
      help,
      registers: [registry],
      async collect() {
        reading ??= master.readBackups().finally(() => {
          reading = undefined;
        });
        const found = value((await reading) ?? {});
        if (found === undefined) this.remove();
        else this.set(found);
      },
    });
  };
  const has = (code: BackupProblem['code']) => (record: BackupRecord) =>
    record.schedule && Number(listBackupProblems(record, Date.now()).some((problem) => problem.code === code));
  gauge(
    'reeve_backup_last_success_timestamp_seconds',
    'Time of the last complete backup',
    ({ lastSuccess }) => lastSuccess && lastSuccess.at / 1_000,
  );
  gauge('reeve_backup_stale', '1 if scheduled backups have missed a whole period', has('backup_stale'));
  gauge('reeve_backup_failing', "1 if a server's latest scheduled backup has failed", has('backup_failing'));
}
