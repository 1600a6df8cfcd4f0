import type { Logger } from '@reeve/base';
import type { StorageObserver } from '@reeve/storage';
import { Distribution } from './distribution.ts';

/** Minimum interval between slow-disk warnings. */
const WARN_INTERVAL_MS = 10_000;

export interface StorageStatisticsOptions {
  /** An fsync slower than this logs a warning. */
  readonly syncWarnMs: number;
  readonly logger: Logger;
}

/** Collects storage statistics, and warns when the disk is slow. */
export class StorageStatistics implements StorageObserver {
  /** Milliseconds to write and fsync a batch. */
  readonly syncs = new Distribution();
  /** Log entries per fsync. */
  readonly batches = new Distribution();
  /** Milliseconds to write a snapshot. */
  readonly snapshots = new Distribution();
  snapshotsFailed = 0;
  /** Milliseconds to load the snapshot and log at startup. */
  readonly loads = new Distribution();
  /** Log entries replayed at startup. */
  readonly loadedEntries = new Distribution();
  /** Syncs that took longer than the warning threshold. */
  slowSyncs = 0;
  readonly #options: StorageStatisticsOptions;
  #warnedMs = Number.NEGATIVE_INFINITY;
  #slowSyncsLogged = 0;

  constructor(options: StorageStatisticsOptions) {
    this.#options = options;
  }

  /** Records the recovery at startup. */
  loaded(entries: number, tookMs: number): void {
    this.loads.note(tookMs);
    this.loadedEntries.note(entries);
  }

  synced(entries: number, tookMs: number): void {
    this.syncs.note(tookMs);
    this.batches.note(entries);
    if (tookMs > this.#options.syncWarnMs) this.#slow(entries, tookMs);
  }

  snapshotTaken(tookMs: number): void {
    this.snapshots.note(tookMs);
  }

  snapshotFailed(): void {
    this.snapshotsFailed += 1;
  }

  #slow(entries: number, tookMs: number): void {
    this.slowSyncs += 1;
    const nowMs = performance.now();
    if (nowMs - this.#warnedMs < WARN_INTERVAL_MS) return;
    this.#warnedMs = nowMs;
    const slowSyncs = this.slowSyncs - this.#slowSyncsLogged;
    this.#slowSyncsLogged = this.slowSyncs;
    const facts = { tookMs: Math.round(tookMs), entries, slowSyncs, thresholdMs: this.#options.syncWarnMs };
    this.#options.logger.warn(
      { event: 'disk_slow', ...facts },
      'slow fsync is delaying writes (fsync.warningthresholdms)',
    );
  }
}
