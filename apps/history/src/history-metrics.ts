import { Counter, collectDefaultMetrics, Gauge, Registry } from '@prometheus-io/client';
import { type CertificateExpiry, toExpirySample } from '@reeve/base/certificates';
import { HistoryStore } from '@reeve/task-store';
import { namespaceRoot } from '@reeve/tasks';
import type { HistorySession } from './history-session.ts';

const READ_MS_MAX = 2_000;

/** The Prometheus metrics of a history process. Only the archiver reports those of namespaces. */
export class HistoryMetrics {
  readonly registry = new Registry();
  readonly #archived = new Counter({
    name: 'reeve_history_archived_total',
    help: 'Finished runs that this process has archived',
    labelNames: ['reeve_namespace'],
    registers: [this.registry],
  });
  readonly #isArchiver = new Gauge(define('reeve_history_archiver', '1 if this process is the elected archiver'));
  readonly #isUp = new Gauge(define('reeve_history_database_up', '1 if the database answers'));
  readonly #bytes = new Gauge(define('reeve_history_database_bytes', 'Size of the history database'));
  readonly #pending = new Gauge(
    define('reeve_history_pending_runs', 'Finished runs that wait to be archived', 'reeve_namespace'),
  );
  readonly #lag = new Gauge(
    define('reeve_history_lag_seconds', 'How long the oldest pending run has waited', 'reeve_namespace'),
  );
  readonly #stalled = new Gauge(define('reeve_history_stalled', '1 while archiving fails', 'reeve_namespace'));
  readonly #gapRuns = new Gauge(
    define('reeve_history_gap_runs', 'Finished runs that may be missing from history', 'reeve_namespace'),
  );
  readonly #isStoreUp = new Gauge(
    define('reeve_history_blob_store_up', '1 if the blob store works, is the right one, and serves no corrupt data'),
  );
  readonly #lostTasks = new Gauge(
    define('reeve_history_lost_blob_tasks', 'Tasks whose large values the blob store has lost', 'reeve_namespace'),
  );
  readonly #certificate = new Gauge(
    define(
      'reeve_history_certificate_expiry_seconds',
      'Seconds until --cert-file expires. `state` is valid or expiring',
      'source',
      'state',
    ),
  );

  constructor() {
    const gauges = [this.#isArchiver, this.#isUp, this.#bytes, this.#pending, this.#lag, this.#stalled, this.#gapRuns];
    for (const gauge of [...gauges, this.#isStoreUp, this.#lostTasks, this.#certificate])
      this.registry.registerMetric(gauge);
    collectDefaultMetrics({ register: this.registry });
  }

  countArchived(namespace: string, count: number): void {
    this.#archived.inc({ reeve_namespace: namespace }, count);
  }

  showCertificate(expiry: CertificateExpiry | undefined): void {
    this.#certificate.reset();
    if (expiry !== undefined) this.#certificate.set(...toExpirySample(expiry, Date.now()));
  }

  /** @param bytes the size of the database, or undefined if it does not answer */
  async refresh(session: HistorySession | undefined, root: string, bytes: number | undefined): Promise<void> {
    const archiver = session?.archiver;
    this.#isArchiver.set(archiver === undefined ? 0 : 1);
    this.#isUp.set(bytes === undefined ? 0 : 1);
    if (bytes !== undefined) this.#bytes.set(bytes);
    this.#isStoreUp.set(session?.storeMonitor.problem === undefined ? 1 : 0);
    for (const gauge of [this.#pending, this.#lag, this.#stalled, this.#gapRuns, this.#lostTasks]) gauge.reset();
    if (session === undefined || archiver === undefined) return;
    const refreshOne = async (namespace: string) => {
      const labels = { reeve_namespace: namespace };
      const { runs, ms } = archiver.getLag(namespace) ?? { runs: 0, ms: 0 };
      this.#pending.set(labels, runs);
      this.#lag.set(labels, ms / 1_000);
      this.#stalled.set(labels, archiver.isFailing(namespace) ? 1 : 0);
      const store = new HistoryStore(session.client, namespaceRoot({ root, namespace }));
      const state = await store.read({ timeoutMs: READ_MS_MAX }).catch(() => undefined);
      const missing = state?.gaps.reduce((sum, { count }) => sum + Math.max(1, count), 0);
      if (missing !== undefined) this.#gapRuns.set(labels, missing);
      if (state !== undefined) this.#lostTasks.set(labels, state.lost?.tasks ?? 0);
    };
    await Promise.all([...session.registrations.keys()].map(refreshOne));
  }
}

function define(name: string, help: string, ...labelNames: readonly string[]) {
  return { name, help, labelNames, registers: [] };
}
