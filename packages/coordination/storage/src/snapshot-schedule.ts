import type { Recovered } from './read-storage.ts';

export interface SnapshotThresholds {
  /** The entries between snapshots. Such a snapshot waits until the log has the size of the previous one. */
  readonly snapshotEntries: number;
  /** The log bytes between snapshots. Such a snapshot waits until the log has half the size of the previous one. */
  readonly snapshotLogBytes: number;
  /** Less obsolete data than this never causes a snapshot. */
  readonly obsoleteBytesMin: number;
}

/** A large state is written at a stop only if the next start would otherwise read this fraction more. */
const STOP_OBSOLETE_FRACTION = 1 / 8;

/**
 * Decides when to take a snapshot. A start reads the last snapshot and the log after it. A snapshot is due in two cases,
 * and in both its size is proportional to the writes or deletes since the previous one:
 *
 * - The log is long, also compared with the last snapshot. That bounds the replay, which is slower than loading a
 *   snapshot. Snapshots then write at most twice as much as the log does, or three times while the data only grows.
 * - It would discard as much as it writes. So a start reads at most about twice the live data, also after most of it
 *   was deleted.
 *
 * `liveBytes` is the caller's estimate of the size of a snapshot.
 */
export class SnapshotSchedule {
  readonly #thresholds: SnapshotThresholds;
  #entries: number;
  #logBytes: number;
  #snapshotBytes: number;
  /** The estimate at the last snapshot. Comparing estimates with each other cancels their error. */
  #baseBytes: number;

  constructor(thresholds: SnapshotThresholds, recovered: Pick<Recovered, 'entries' | 'entryBytes' | 'snapshotBytes'>) {
    this.#thresholds = thresholds;
    this.#entries = recovered.entries;
    this.#logBytes = recovered.entryBytes;
    this.#snapshotBytes = recovered.snapshotBytes;
    this.#baseBytes = recovered.snapshotBytes;
  }

  isDue(liveBytes: number): boolean {
    const { snapshotEntries, snapshotLogBytes, obsoleteBytesMin } = this.#thresholds;
    if (this.#logBytes >= Math.max(snapshotLogBytes, this.#snapshotBytes / 2)) return true;
    if (this.#entries >= snapshotEntries && this.#logBytes >= this.#snapshotBytes) return true;
    return this.#entries > 0 && this.#baseBytes + this.#logBytes - liveBytes >= Math.max(obsoleteBytesMin, liveBytes);
  }

  isDueAtStop(liveBytes: number): boolean {
    if (this.#entries === 0) return false;
    const extraBytes = this.#logBytes + Math.max(0, this.#baseBytes - liveBytes);
    return liveBytes <= this.#thresholds.obsoleteBytesMin || extraBytes >= liveBytes * STOP_OBSOLETE_FRACTION;
  }

  appended(payloadBytes: number): void {
    this.#entries += 1;
    this.#logBytes += payloadBytes;
  }

  /** Starts a new interval. A snapshot that fails is retried after that interval. */
  begun(liveBytes: number): void {
    this.#entries = 0;
    this.#logBytes = 0;
    this.#baseBytes = liveBytes;
  }

  written(snapshotBytes: number): void {
    this.#snapshotBytes = snapshotBytes;
  }
}
