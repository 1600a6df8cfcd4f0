import { join } from 'node:path';
import { formatZxid } from '@reeve/base';
import type { Entry } from './batch.ts';
import { UNFINISHED_RESTORE_FILE } from './file-names.ts';
import { type Contents, selectContents } from './install-files.ts';
import { type LocatedBatch, type SegmentEnd, type SegmentName, SegmentReader } from './segment.ts';
import { type SnapshotFacts, SnapshotReader } from './snapshot-reader.ts';
import { StorageError } from './storage-error.ts';
import type { StorageLocation } from './storage-location.ts';

/** Receives the recovered data: at most one snapshot, then the entries after it. */
export interface RecoverySink {
  /**
   * The newest snapshot. Each slice is valid until the next one is requested. If they end with an error, the sink must forget
   * them, because an older snapshot or the whole log follows.
   */
  snapshot(zxid: number, slices: AsyncIterable<Buffer>): Promise<void>;
  /** Entries in zxid order. The sink may retain the payloads. */
  entries(entries: readonly Entry[]): void;
}

/** A summary of recovery. */
export interface Recovered {
  /** The zxid of the loaded snapshot, or 0 if there was none. */
  readonly snapshotZxid: number;
  readonly snapshotBytes: number;
  /** The last zxid on disk, or 0 in an empty directory. */
  readonly lastZxid: number;
  /** The number of entries replayed, followed by their size. */
  readonly entries: number;
  readonly entryBytes: number;
  /** The size of an incomplete write at the end of the log. */
  readonly tornBytes: number;
}

/** The result of `readStorage`. */
export interface StorageContents {
  readonly recovered: Recovered;
  /** The newest segment and where its valid data ends. Undefined in an empty directory. */
  readonly last: (SegmentEnd & { readonly name: string }) | undefined;
}

/**
 * Reads the newest valid snapshot and the log after it, up to the last complete batch. It modifies nothing, so it is
 * safe while a coordinator is running.
 *
 * @param untilZxid ignores later entries, and snapshots that may contain them
 * @throws StorageError if the files are corrupt or incomplete, or changed during the read
 */
export async function readStorage(
  location: StorageLocation,
  sink: RecoverySink,
  untilZxid = Number.POSITIVE_INFINITY,
): Promise<StorageContents> {
  const { disk, dataDirectory, logDirectory } = location;
  const names = await disk.list(dataDirectory);
  const { snapshots, segments } = selectContents(names, await disk.list(logDirectory));
  refuseForeignData(location, names, snapshots.length + segments.length);
  const chosen = await loadNewestValidSnapshot(location, { snapshots, segments }, sink, untilZxid);
  const from = chosen?.zxid ?? 0;
  const { last, isPastEnd, ...replay } = await new Replay(location, sink, { from, until: untilZxid }).run(segments);
  const reached = Math.max(chosen?.lastZxidSeen ?? 0, snapshots[0]?.zxid ?? 0);
  if (!isPastEnd) refuseGap(location, Math.min(reached, untilZxid), replay.lastZxid);
  return { recovered: { snapshotZxid: from, snapshotBytes: chosen?.bytes ?? 0, ...replay }, last };
}

/** Starting with an empty tree next to existing data would look like data loss. */
function refuseForeignData({ dataDirectory }: StorageLocation, names: readonly string[], ownFiles: number): void {
  if (names.includes(UNFINISHED_RESTORE_FILE)) {
    throw new StorageError({ code: 'restore_unfinished', directory: dataDirectory });
  }
  if (ownFiles > 0 || !names.includes('version-2')) return;
  throw new StorageError({ code: 'foreign_data', directory: dataDirectory });
}

async function loadNewestValidSnapshot(
  location: StorageLocation,
  { snapshots, segments }: Pick<Contents, 'snapshots' | 'segments'>,
  sink: RecoverySink,
  untilZxid: number,
): Promise<SnapshotFacts | undefined> {
  let firstDamage: StorageError | undefined;
  for (const { name } of snapshots.filter(({ zxid }) => zxid <= untilZxid)) {
    try {
      const reader = new SnapshotReader(location.disk, join(location.dataDirectory, name));
      const facts = await reader.readFacts();
      if (facts.lastZxidSeen > untilZxid) continue;
      await sink.snapshot(facts.zxid, reader.slices());
      return facts;
    } catch (error) {
      if (!(error instanceof StorageError) || error.code !== 'snapshot_corrupt') throw error;
      location.logger.warn(
        { event: 'snapshot_damaged', ...error.facts },
        'a snapshot is corrupt; falling back to the previous one and its logs',
      );
      firstDamage ??= error;
    }
  }
  if (firstDamage !== undefined) await refuseWithoutFirstLog(location, segments[0], firstDamage);
  return undefined;
}

/** Without a valid snapshot, the log must start at the first entry. Otherwise, report the corrupt snapshot. */
async function refuseWithoutFirstLog(
  location: StorageLocation,
  first: SegmentName | undefined,
  damage: StorageError,
): Promise<void> {
  if (first === undefined) throw damage;
  const reader = await SegmentReader.open(location.disk, location.logDirectory, first.name);
  const batch = reader.batches().next();
  if (batch.done === true || batch.value.previousZxid !== 0) throw damage;
}

/** The log must reach every zxid that a snapshot reflects. Even a corrupt snapshot's name proves how far it went. */
function refuseGap(location: StorageLocation, reached: number, lastZxid: number): void {
  if (lastZxid >= reached) return;
  throw new StorageError({
    code: 'log_missing',
    directory: location.logDirectory,
    afterZxid: lastZxid,
    found: `the log ends there, but a snapshot shows changes up to ${formatZxid(reached)}`,
  });
}

type Replayed = Omit<Recovered, 'snapshotZxid' | 'snapshotBytes'> &
  Pick<StorageContents, 'last'> & {
    /** Whether the log continues after `untilZxid`. */
    readonly isPastEnd: boolean;
  };

class Replay {
  readonly #location: StorageLocation;
  readonly #sink: RecoverySink;
  readonly #untilZxid: number;
  #lastZxid: number;
  #entries = 0;
  #entryBytes = 0;
  #isPastEnd = false;

  constructor(location: StorageLocation, sink: RecoverySink, range: { readonly from: number; readonly until: number }) {
    this.#location = location;
    this.#sink = sink;
    this.#lastZxid = range.from;
    this.#untilZxid = range.until;
  }

  async run(segments: readonly SegmentName[]): Promise<Replayed> {
    let last: StorageContents['last'];
    for (const [index, { name }] of segments.entries()) {
      const next = segments[index + 1];
      if (next === undefined) last = { name, ...(await this.#read(name)) };
      else if (next.firstZxid > this.#lastZxid + 1) await this.#innerSegment(name);
    }
    const tornBytes = last?.tornBytes ?? 0;
    const [lastZxid, entries, entryBytes] = [this.#lastZxid, this.#entries, this.#entryBytes];
    return { lastZxid, entries, entryBytes, tornBytes, last, isPastEnd: this.#isPastEnd };
  }

  /** A segment is started only after all earlier ones are durable, so a torn write here is corruption. */
  async #innerSegment(name: string): Promise<void> {
    const { goodBytes, tornBytes } = await this.#read(name);
    if (tornBytes > 0) this.#damaged(name, goodBytes, `${tornBytes} invalid bytes are followed by a later log file`);
  }

  async #read(name: string): Promise<SegmentEnd> {
    const batches = (await SegmentReader.open(this.#location.disk, this.#location.logDirectory, name)).batches();
    for (;;) {
      const next = batches.next();
      if (next.done === true) return next.value;
      if (!this.#isPastEnd) this.#batch(name, next.value);
    }
  }

  #batch(name: string, { entries, previousZxid, offset }: LocatedBatch): void {
    const lastZxid = this.#lastZxid;
    const due = entries.filter((entry) => entry.zxid > lastZxid && entry.zxid <= this.#untilZxid);
    const newest = due.at(-1);
    this.#isPastEnd = (entries.at(-1)?.zxid ?? 0) > this.#untilZxid;
    if (previousZxid > lastZxid) this.#gap(name, previousZxid);
    if (newest === undefined && (this.#entries === 0 || this.#isPastEnd)) return;
    if (newest === undefined || (this.#entries > 0 && previousZxid < lastZxid)) {
      this.#damaged(name, offset, `the batch follows zxid ${formatZxid(previousZxid)}, not ${formatZxid(lastZxid)}`);
    }
    this.#sink.entries(due);
    this.#lastZxid = newest.zxid;
    this.#entries += due.length;
    for (const entry of due) this.#entryBytes += entry.payload.length;
  }

  #gap(name: string, previousZxid: number): never {
    throw new StorageError({
      code: 'log_missing',
      directory: this.#location.logDirectory,
      afterZxid: this.#lastZxid,
      found: `${name} continues after ${formatZxid(previousZxid)}`,
    });
  }

  #damaged(name: string, offset: number, what: string): never {
    throw new StorageError({ code: 'log_corrupt', file: join(this.#location.logDirectory, name), offset, what });
  }
}
