import type { Registry } from '@prometheus-io/client';
import type { RunningMaster } from '@reeve/master';
import {
  type BackupProblem,
  type BackupRecord,
  findCurrentReport,
  listBackupProblems,
  listOutboxProblems,
  type OutboxProblem,
  type OutboxState,
} from '@reeve/tasks';
import { scrapedGauges } from './scraped-gauges.ts';

type Outboxes = Awaited<ReturnType<RunningMaster['readOutboxes']>>;

/** Masters report on backups, because a process that takes them cannot report its own absence. */
export function watchBackups(registry: Registry, master: RunningMaster): void {
  const gauge = scrapedGauges<BackupRecord>(registry, async () => (await master.readBackups()) ?? {});
  const has = (code: BackupProblem['code']) => (record: BackupRecord) =>
    record.schedule && Number(listBackupProblems(record, Date.now()).some((problem) => problem.code === code));
  gauge(
    { name: 'reeve_backup_last_success_timestamp_seconds', help: 'Time of the last complete backup' },
    ({ lastSuccess }) => lastSuccess && lastSuccess.at / 1_000,
  );
  gauge({ name: 'reeve_backup_stale', help: '1 if scheduled backups have missed a whole period' }, has('backup_stale'));
  gauge(
    { name: 'reeve_backup_failing', help: "1 if a server's latest scheduled backup has failed" },
    has('backup_failing'),
  );
}

/** Masters report the capacity on Apache ZooKeeper, which knows nothing of it. Reeve's coordinators report their own. */
export function watchCapacity(registry: Registry, master: RunningMaster): void {
  const gauge = scrapedGauges(registry, async () => {
    const capacity = await master.readCapacity();
    return capacity?.server === 'zookeeper' && capacity.isCounted ? capacity : undefined;
  });
  gauge(
    { name: 'reeve_zookeeper_capacity_bytes', help: 'Usage of Apache ZooKeeper from which new work is refused' },
    (capacity) => capacity?.capacityBytes,
  );
  gauge(
    { name: 'reeve_zookeeper_used_bytes', help: "Heap of Apache ZooKeeper that the cluster's tasks take" },
    (capacity) => capacity?.usedBytes,
  );
}

/** The primary reports on outboxes, because a relay cannot report its own absence. */
export function watchOutboxes(registry: Registry, master: RunningMaster): void {
  const gauge = scrapedGauges(registry, () => master.readOutboxes());
  const named = (name: string, help: string) => ({ name, help, labelNames: ['namespace', 'outbox'] });
  const each = (value: (outbox: OutboxState) => number | undefined) => (outboxes: Outboxes) =>
    outboxes.map((outbox) => [{ namespace: outbox.namespace, outbox: outbox.name }, value(outbox)] as const);
  const has = (outbox: OutboxState, ...codes: readonly OutboxProblem['code'][]) =>
    listOutboxProblems(outbox, Date.now()).some(({ code }) => codes.includes(code));
  gauge(
    named('reeve_outbox_relay_up', '1 if the outbox has a relay that works'),
    each((outbox) => Number(!has(outbox, 'outbox_no_relay', 'outbox_failing'))),
  );
  gauge(
    named('reeve_outbox_late', '1 if a row has waited for longer than `--late-after`'),
    each((outbox) => Number(has(outbox, 'outbox_late'))),
  );
  gauge(
    named('reeve_outbox_waiting_rows', 'Rows that are yet to be submitted; absent while no relay can count them'),
    each((outbox) => findCurrentReport(outbox, Date.now())?.waiting),
  );
  gauge(
    named('reeve_outbox_invalid_rows', 'Rows that the relay has set aside, as last counted'),
    each(({ report }) => report?.invalid ?? 0),
  );
  gauge(
    named('reeve_outbox_oldest_row_seconds', 'Age of the oldest waiting row; absent while no relay can count the rows'),
    each((outbox) => {
      const report = findCurrentReport(outbox, Date.now());
      return report && (report.at - (report.oldestAt ?? report.at)) / 1_000;
    }),
  );
}
