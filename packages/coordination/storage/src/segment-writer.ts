import { join } from 'node:path';
import { codeOf, type Logger, messageOf } from '@reeve/base';
import type { Batch } from './batch.ts';
import type { Disk, DiskFile } from './disk.ts';
import { newNonce, SPARE_NAME, segmentHeader, segmentHeaderBytes, segmentName } from './segment.ts';

export interface SegmentSettings {
  readonly directory: string;
  readonly disk: Disk;
  readonly logger: Logger;
  /** The size at which a log segment is rolled. */
  readonly segmentBytesMax: number;
}

interface OpenSegment {
  readonly path: string;
  readonly file: DiskFile;
  readonly nonce: number;
  /** Whether the file was preallocated with zeros. */
  readonly isPreallocated: boolean;
  /** The end of the valid data. */
  position: number;
  batches: number;
}

type Spare =
  | { readonly kind: 'none' }
  | { readonly kind: 'filling'; readonly done: Promise<void> }
  | { readonly kind: 'ready'; readonly file: DiskFile };

const FILL_BYTES = 256 * 1024;
/** Preallocate only if this many segments fit on the disk. Scarce space is left for entries. */
const SPARE_ROOM_FILES = 4;
/** How long to pause preallocation after a failure. */
const SPARE_RETRY_MS = 60_000;
/** Preallocate once this much of a segment, or half of it, is written. A mostly idle log needs no spare. */
const SPARE_DUE_BYTES = 1024 * 1024;
/** Or once this many batches are written, because small writes one after another gain most from it. */
const SPARE_DUE_BATCHES = 256;
/** How often to check that the segment still exists. Writes to a deleted file succeed silently. */
const EXISTS_CHECK_MS = 1_000;

/**
 * Writes the log segments. It preallocates the next segment with zeros, and switches to it early if the current one was
 * not preallocated. A sync takes a third of the time when the file does not grow, because no metadata changes.
 */
export class SegmentWriter {
  readonly #settings: SegmentSettings;
  #current: OpenSegment | undefined;
  #checkedMs = 0;
  #spare: Spare = { kind: 'none' };
  #spareNotBeforeMs = 0;
  /** The chain of previous segments being closed. */
  #closingPrevious: Promise<void> = Promise.resolve();
  #closing = false;

  constructor(settings: SegmentSettings) {
    this.#settings = settings;
  }

  /** Writes and syncs a batch that follows `previousZxid`. */
  async write(batch: Batch, previousZxid: number): Promise<void> {
    const segment = this.#segmentFor(batch) ?? (await this.#begin(batch.firstZxid));
    await segment.file.write(batch.seal(previousZxid, segment.nonce), segment.position);
    if (performance.now() - this.#checkedMs > EXISTS_CHECK_MS) await this.#checkExists(segment);
    segment.position += batch.length;
    segment.batches += 1;
    if (this.#needsSpare(segment)) this.#prepareSpare();
  }

  /** Truncates the segment after a failed write, so that no part of that write is ever read. */
  async repair(): Promise<void> {
    await this.#spareSettled();
    await this.#dropSpare();
    const segment = this.#current;
    if (segment === undefined) return;
    await segment.file.truncate(segment.position);
    this.#current = undefined;
    await segment.file.close();
    if (segment.position <= segmentHeaderBytes) await this.#settings.disk.remove(segment.path);
  }

  /** Trims and closes the current segment. The next batch starts a new one. */
  async finishCurrent(): Promise<void> {
    await this.#closingPrevious;
    const segment = this.#current;
    if (segment === undefined) return;
    this.#current = undefined;
    await this.#close(segment);
  }

  /** Trims and closes the current segment, and deletes the spare. */
  async close(): Promise<void> {
    this.#closing = true;
    await this.#spareSettled();
    try {
      await this.#dropSpare();
    } finally {
      await this.finishCurrent();
    }
  }

  async #checkExists({ path }: OpenSegment): Promise<void> {
    await this.#settings.disk.size(path);
    this.#checkedMs = performance.now();
  }

  #segmentFor(batch: Batch): OpenSegment | undefined {
    const segment = this.#current;
    if (segment === undefined) return undefined;
    if (!segment.isPreallocated && this.#spare.kind === 'ready') return undefined;
    return segment.position + batch.length > this.#settings.segmentBytesMax ? undefined : segment;
  }

  #needsSpare({ position, batches, isPreallocated }: OpenSegment): boolean {
    const dueBytes = Math.min(SPARE_DUE_BYTES, this.#settings.segmentBytesMax / 2);
    const isDue = position > dueBytes || (!isPreallocated && batches >= SPARE_DUE_BATCHES);
    return this.#spare.kind === 'none' && isDue && performance.now() >= this.#spareNotBeforeMs;
  }

  async #begin(firstZxid: number): Promise<OpenSegment> {
    const { directory, disk } = this.#settings;
    const path = join(directory, segmentName(firstZxid));
    const segment = { path, ...(await this.#newFile(path)), nonce: newNonce(), position: 0, batches: 0 };
    this.#closePrevious();
    this.#current = segment;
    const header = segmentHeader(segment.nonce);
    await segment.file.write(header, 0);
    await disk.syncDirectory(directory);
    segment.position = header.length;
    return segment;
  }

  async #newFile(path: string): Promise<Pick<OpenSegment, 'file' | 'isPreallocated'>> {
    const { directory, disk } = this.#settings;
    const spare = this.#spare;
    if (spare.kind !== 'ready') return { file: await disk.open(path, 'durable'), isPreallocated: false };
    this.#spare = { kind: 'none' };
    try {
      await disk.rename(join(directory, SPARE_NAME), path);
    } catch (error) {
      await spare.file.close();
      if (codeOf(error) !== 'ENOENT') throw error;
      // The spare was deleted externally.
      return this.#newFile(path);
    }
    return { file: spare.file, isPreallocated: true };
  }

  /** Closes the previous segment in the background. If trimming fails, the trailing zeros are harmless. */
  #closePrevious(): void {
    const segment = this.#current;
    if (segment === undefined) return;
    this.#closingPrevious = this.#closingPrevious
      .then(() => this.#close(segment))
      .catch((error: unknown) => {
        this.#settings.logger.debug(
          { file: segment.path, reason: messageOf(error) },
          'cannot trim the unused end of a log file; leaving it',
        );
      });
  }

  async #close({ file, position }: OpenSegment): Promise<void> {
    try {
      await file.truncate(position);
    } finally {
      await file.close();
    }
  }

  #prepareSpare(): void {
    const done = this.#fillSpare().catch((error: unknown) => {
      this.#noSpare();
      this.#settings.logger.debug(
        { reason: messageOf(error) },
        'cannot preallocate the next log file; creating it when needed',
      );
    });
    this.#spare = { kind: 'filling', done };
  }

  #noSpare(): void {
    this.#spare = { kind: 'none' };
    this.#spareNotBeforeMs = performance.now() + SPARE_RETRY_MS;
  }

  async #fillSpare(): Promise<void> {
    const { directory, disk, segmentBytesMax } = this.#settings;
    const path = join(directory, SPARE_NAME);
    await disk.remove(path);
    if ((await disk.spaceLeft(directory)) < segmentBytesMax * SPARE_ROOM_FILES) return this.#noSpare();
    const file = await disk.open(path, 'durable');
    try {
      const zeros = Buffer.alloc(Math.min(FILL_BYTES, segmentBytesMax));
      for (let at = 0; at < segmentBytesMax && !this.#closing; at += zeros.length) {
        await file.write(zeros.subarray(0, segmentBytesMax - at), at);
      }
      this.#spare = { kind: 'ready', file };
    } catch (error) {
      await file.close();
      await disk.remove(path);
      throw error;
    }
  }

  async #spareSettled(): Promise<void> {
    if (this.#spare.kind === 'filling') await this.#spare.done;
  }

  async #dropSpare(): Promise<void> {
    const { directory, disk } = this.#settings;
    const spare = this.#spare;
    if (spare.kind !== 'ready') return;
    this.#spare = { kind: 'none' };
    await spare.file.close();
    await disk.remove(join(directory, SPARE_NAME));
  }
}
