import { type Backoff, codeOf, formatZxid, invariant, type Logger, messageOf } from '@reeve/base';
import type { Entry } from './batch.ts';
import type { Disk } from './disk.ts';
import { type IncomingSnapshot, InstallWriter } from './incoming-snapshot.ts';
import { Log, type LogListener } from './log.ts';
import { prepareTruncation } from './log-truncation.ts';
import type { Recovered, RecoverySink } from './read-storage.ts';
import { recover } from './recover.ts';
import { purge } from './retention.ts';
import type { SnapshotPace, SnapshotSource } from './snapshot-chunks.ts';
import { SnapshotSchedule, type SnapshotThresholds } from './snapshot-schedule.ts';
import { writeSnapshot } from './snapshots.ts';
import { StorageError } from './storage-error.ts';
import type { StorageObserver } from './storage-observer.ts';

export interface StorageSettings {
  readonly disk: Disk;
  /** Contains the snapshots. */
  readonly dataDirectory: string;
  /** Contains the log segments. It can be `dataDirectory`, but performs best on its own disk. */
  readonly logDirectory: string;
  readonly logger: Logger;
  /** The size at which a log segment is rolled. */
  readonly segmentBytesMax: number;
  /** The entries between snapshots. A snapshot also waits until the log has grown by the size of the previous one. */
  readonly snapshotEntries: number;
  /** The log bytes between snapshots, or half the size of the previous one if that is more. Default: 128 MiB. */
  readonly snapshotLogBytes?: number;
  /** A snapshot is also due once the obsolete data exceeds both this and the live data. Default: 64 MiB. */
  readonly obsoleteBytesMin?: number;
  /** The number of snapshots to retain, along with the segments they need. */
  readonly snapshotsKept: number | 'all';
  /** The backoff for probing a full disk. */
  readonly retry: Backoff;
  readonly observer?: StorageObserver;
}

export const STORAGE_DEFAULTS = {
  segmentBytesMax: 16 * 1024 * 1024,
  snapshotEntries: 100_000,
  snapshotLogBytes: 128 * 1024 * 1024,
  obsoleteBytesMin: 64 * 1024 * 1024,
  snapshotsKept: 3,
  retry: { baseMs: 250, factor: 2, ceilingMs: 5_000, jitter: 0.2 },
} as const satisfies Partial<StorageSettings>;

/** System error codes that mean the directory is unusable. */
const UNUSABLE_CODES: ReadonlySet<string> = new Set(['EACCES', 'EPERM', 'EROFS', 'ENOTDIR', 'EIO', 'ENOSPC', 'EDQUOT']);

/** The open storage and a summary of its recovery. */
export interface OpenedStorage {
  readonly storage: Storage;
  readonly recovered: Recovered;
}

/**
 * Opens the storage and replays its contents into `sink`. `listener` then receives the results of appends.
 *
 * @throws StorageError if the files are corrupt or incomplete, in which case they are left unchanged
 */
export async function openStorage(
  settings: StorageSettings,
  sink: RecoverySink,
  listener: LogListener,
): Promise<OpenedStorage> {
  const recovered = await recoverFrom(settings, sink);
  return { storage: new Storage(settings, listener, recovered), recovered };
}

async function recoverFrom(settings: StorageSettings, sink: RecoverySink): Promise<Recovered> {
  try {
    return await recover(settings, sink);
  } catch (error) {
    const reason = UNUSABLE_CODES.has(codeOf(error) ?? '') ? messageOf(error) : undefined;
    if (reason === undefined) throw error;
    const directory = settings.logDirectory;
    throw new StorageError({ code: 'directory_unusable', directory, reason }, { cause: error });
  }
}

/** A write-ahead log with snapshots. Entries and snapshot slices are opaque to it. */
export class Storage {
  readonly #settings: StorageSettings & SnapshotThresholds;
  readonly #log: Log;
  readonly #schedule: SnapshotSchedule;
  #snapshotting: { readonly done: Promise<void>; readonly cancel: AbortController } | undefined;
  #hasAbandonedSnapshot = false;
  #installing: InstallWriter | undefined;
  readonly #closing = new AbortController();

  constructor(settings: StorageSettings, listener: LogListener, recovered: Recovered) {
    const { snapshotLogBytes, obsoleteBytesMin } = STORAGE_DEFAULTS;
    this.#settings = { snapshotLogBytes, obsoleteBytesMin, ...settings };
    const { logDirectory: directory } = settings;
    this.#log = new Log({ ...settings, directory }, listener, recovered.lastZxid);
    this.#schedule = new SnapshotSchedule(this.#settings, recovered);
  }

  /** The zxid of the last durable entry. */
  get lastZxid(): number {
    return this.#log.lastZxid;
  }

  /** Bytes appended but not yet durable. The caller must apply backpressure to bound them. */
  get backlogBytes(): number {
    return this.#log.backlogBytes;
  }

  /** Whether the caller should call `snapshot`, given its estimate of a snapshot's size. */
  isSnapshotDue(liveBytes: number): boolean {
    return this.#snapshotting === undefined && !this.#log.isRewriting && this.#schedule.isDue(liveBytes);
  }

  /** Appends entries in zxid order. All pending entries share one write and one sync. */
  append(entries: readonly Entry[]): void {
    this.#log.append(entries);
    for (const entry of entries) this.#schedule.appended(entry.payload.length);
  }

  /** Writes a snapshot in the background, then purges old files. Failures are logged instead of thrown. */
  snapshot(source: SnapshotSource, liveBytes = 0): Promise<void> {
    invariant(!this.#log.isRewriting, 'cannot start a snapshot while the log is being rewritten');
    this.#schedule.begun(liveBytes);
    this.#snapshotting ??= this.#begin(source);
    return this.#snapshotting.done;
  }

  /**
   * Durably drops every entry after `zxid`, after flushing pending entries and cancelling any snapshot in progress.
   * Nothing may be appended until it resolves.
   *
   * A crash leaves a prefix of the log that reaches at least `zxid`. A disk error midway fails the log until a restart.
   *
   * @throws StorageError `beyond_snapshot` if the snapshots are newer than `zxid` and no older history exists
   * @throws StorageError `log_unwritable` if the log has failed
   */
  truncate(zxid: number): Promise<void> {
    return this.#log.rewrite(async () => {
      await this.#cancelSnapshot();
      const { lastZxid } = this;
      return zxid >= lastZxid ? async () => lastZxid : prepareTruncation(this.#settings, zxid);
    });
  }

  /**
   * Starts receiving the leader's snapshot at `zxid`, one at a time. The storage works normally until `finish`, which
   * replaces its contents. Nothing may be appended during `finish`.
   */
  install(zxid: number): IncomingSnapshot {
    invariant(this.#installing === undefined, 'only one snapshot can be installed at a time');
    const writer = new InstallWriter(this.#settings, zxid);
    this.#installing = writer;
    return {
      take: (slice) => writer.take(slice),
      finish: (lastZxidSeen) => this.#install(writer, lastZxidSeen),
      abandon: () => this.#abandon(writer),
    };
  }

  /** Cancels snapshots, flushes pending entries and closes the files. */
  async close(): Promise<void> {
    this.#closing.abort();
    this.#hasAbandonedSnapshot = this.#snapshotting !== undefined;
    await this.#snapshotting?.done;
    await this.#log.close();
    await this.#installing?.abandon();
  }

  /**
   * After `close`, writes a snapshot at full speed if that shortens the next start. Failures are logged instead of
   * thrown, because the log is complete without it.
   */
  async snapshotAtStop(source: SnapshotSource, liveBytes: number, signal: AbortSignal): Promise<void> {
    const isDue = this.#hasAbandonedSnapshot || this.#schedule.isDueAtStop(liveBytes);
    if (isDue && source.zxid <= this.lastZxid) await this.#write(source, { pace: 'foreground', signal });
  }

  async #install(writer: InstallWriter, lastZxidSeen: number): Promise<void> {
    try {
      await this.#log.rewrite(async () => {
        const bytes = await writer.end(lastZxidSeen);
        await this.#cancelSnapshot();
        return async () => {
          await writer.install();
          return this.#resetAfterInstall(writer.zxid, bytes);
        };
      });
    } finally {
      await this.#abandon(writer);
    }
  }

  async #abandon(writer: InstallWriter): Promise<void> {
    await writer.abandon();
    if (this.#installing === writer) this.#installing = undefined;
  }

  #resetAfterInstall(zxid: number, snapshotBytes: number): number {
    this.#schedule.begun(snapshotBytes);
    this.#schedule.written(snapshotBytes);
    const facts = { zxid: formatZxid(zxid), bytes: snapshotBytes };
    const message = "installed the leader's snapshot, replacing the local log";
    this.#settings.logger.info({ event: 'snapshot_installed', ...facts }, message);
    return zxid;
  }

  async #cancelSnapshot(): Promise<void> {
    this.#snapshotting?.cancel.abort();
    await this.#snapshotting?.done;
  }

  #begin(source: SnapshotSource): { readonly done: Promise<void>; readonly cancel: AbortController } {
    const cancel = new AbortController();
    const signal = AbortSignal.any([this.#closing.signal, cancel.signal]);
    const done = this.#write(source, { pace: 'background', signal }).finally(() => {
      this.#snapshotting = undefined;
    });
    return { done, cancel };
  }

  async #write(source: SnapshotSource, { pace, signal }: SnapshotPace): Promise<void> {
    const { logger, snapshotsKept, obsoleteBytesMin, observer } = this.#settings;
    const startedMs = performance.now();
    try {
      const logReaches = (zxid: number) => this.#log.reaches(zxid);
      const bytes = await writeSnapshot(this.#settings, source, { pace, signal, logReaches });
      this.#schedule.written(bytes);
      observer?.snapshotTaken(performance.now() - startedMs);
      const facts = { zxid: formatZxid(source.zxid), bytes };
      logger.info({ event: 'snapshot_taken', ...facts }, 'snapshot taken');
      if (snapshotsKept !== 'all') await purge(this.#settings, { keep: snapshotsKept, obsoleteBytesMin });
    } catch (error) {
      if (signal.aborted) return;
      observer?.snapshotFailed();
      const facts = { zxid: formatZxid(source.zxid), reason: messageOf(error) };
      logger.warn({ event: 'snapshot_failed', ...facts }, 'cannot take a snapshot; retrying later');
    }
  }
}
