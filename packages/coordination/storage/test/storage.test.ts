import { crc32 } from 'node:zlib';
import { describe, expect, test } from '@jest/globals';
import { codeOf } from '@reeve/base';
import { Batch } from '../src/batch.ts';
import type { DiskFile, OpenMode } from '../src/disk.ts';
import { DIRECTORY, entry, names, opened, settingsOf, snapshotAt, written, zxids } from './fixtures.ts';
import { MemoryDisk } from './memory-disk.ts';

/** A disk that blocks writes containing a given text until they are released. */
class HoldingDisk extends MemoryDisk {
  readonly events: string[] = [];
  release = () => {};
  readonly #released = new Promise<void>((resolve) => {
    this.release = resolve;
  });

  override async open(path: string, mode: OpenMode): Promise<DiskFile> {
    const file = await super.open(path, mode);
    const write = file.write.bind(file);
    file.write = async (bytes, position) => {
      const isHeld = Buffer.from(bytes).includes('held');
      if (isHeld) await this.#released;
      await write(bytes, position);
      if (isHeld) this.events.push('the entry is on disk');
    };
    return file;
  }

  override async rename(from: string, to: string): Promise<void> {
    await super.rename(from, to);
    this.events.push(`${to} is whole`);
  }
}

async function refusal(disk: MemoryDisk): Promise<{ code: string | undefined; message: string }> {
  const error: unknown = await opened(settingsOf(disk)).then(
    () => undefined,
    (reason: unknown) => reason,
  );
  return { code: codeOf(error), message: String(error) };
}

function bytesOf(disk: MemoryDisk, name: string): Buffer {
  return disk.files.get(`${DIRECTORY}/${name}`)?.bytes ?? Buffer.alloc(0);
}

async function turns(count: number): Promise<void> {
  for (let turn = 0; turn < count; turn += 1) await new Promise((resolve) => setImmediate(resolve));
}

function flip(disk: MemoryDisk, name: string, offset: number): void {
  const bytes = bytesOf(disk, name);
  bytes[offset] = (bytes[offset] as number) ^ 0x10;
}

describe('the storage', () => {
  test('recovers nothing from an empty directory', async () => {
    const { recovered, entries, snapshot } = await opened(settingsOf(new MemoryDisk()));
    expect(recovered).toMatchObject({ lastZxid: 0, entries: 0, tornBytes: 0 });
    expect([entries, snapshot]).toEqual([[], undefined]);
  });

  test('recovers acknowledged entries after a power cut, in order and byte for byte', async () => {
    const disk = new MemoryDisk();
    await written(disk, 25);
    const { entries } = await opened(settingsOf(disk.afterPowerCut()));
    expect(entries).toEqual(Array.from({ length: 25 }, (_, i) => entry(i + 1)));
  });

  test('batches the entries that arrive during a write', async () => {
    const disk = new MemoryDisk();
    const { storage, log } = await opened(settingsOf(disk));
    for (let zxid = 1; zxid <= 50; zxid += 1) storage.append([entry(zxid)]);
    const said: number[] = [];
    await log.until(() => {
      said.push(log.persistedZxid);
      return log.persistedZxid === 50;
    });
    expect(said).toEqual([0, 1, 50]);
  });

  test('gives an oversized entry its own segment', async () => {
    const disk = new MemoryDisk();
    const { storage, log } = await opened(settingsOf(disk));
    storage.append([entry(1)]);
    await log.settled(1);
    storage.append([entry(2, 'x'.repeat(10_000))]);
    await log.settled(2);
    await storage.close();
    const { entries } = await opened(settingsOf(disk));
    expect(entries.map(({ payload }) => payload.length)).toEqual([9, 10_000]);
    expect(names(disk)).toEqual(['log.1', 'log.2']);
  });

  test('rolls segments, and trims the trailing zeros on close', async () => {
    const disk = new MemoryDisk();
    const { storage } = await written(disk, 200);
    await storage.close();
    expect(names(disk).length).toBeGreaterThan(2);
    expect(names(disk).every((name) => /^log\.[0-9a-f]+$/.test(name))).toBe(true);
    expect((await opened(settingsOf(disk))).entries).toHaveLength(200);
  });

  test('switches early from a growing segment to the first preallocated one', async () => {
    const disk = new MemoryDisk();
    const first = await written(disk, 50);
    expect(names(disk).filter((name) => name !== 'log.spare')).toHaveLength(2);
    expect(bytesOf(disk, 'log.1').length).toBeLessThan(4096);
    for (let zxid = 51; zxid <= 80; zxid += 1) {
      first.storage.append([entry(zxid)]);
      await first.log.settled(zxid);
    }
    expect(names(disk).filter((name) => name !== 'log.spare')).toHaveLength(2);
    expect((await opened(settingsOf(disk.afterPowerCut()))).entries).toHaveLength(80);
  });

  test('preallocates after many small batches, long before they fill a megabyte', async () => {
    const disk = new MemoryDisk();
    const settings = { segmentBytesMax: 1024 * 1024 };
    const first = await written(disk, 200, settings);
    expect(names(disk)).toEqual(['log.1']);
    for (let zxid = 201; zxid <= 300; zxid += 1) {
      first.storage.append([entry(zxid)]);
      await first.log.settled(zxid);
    }
    expect(bytesOf(disk, names(disk)[1] ?? '')).toHaveLength(settings.segmentBytesMax);
    expect((await opened(settingsOf(disk.afterPowerCut(), settings))).entries).toHaveLength(300);
  });

  test('survives the deletion of its spare segment', async () => {
    const disk = new MemoryDisk();
    const open = await written(disk, 35);
    for (let zxid = 36; zxid <= 100; zxid += 1) {
      disk.files.delete(`${DIRECTORY}/log.spare`);
      open.storage.append([entry(zxid)]);
      await open.log.settled(zxid);
    }
    expect(open.log.faults).toEqual([]);
    expect((await opened(settingsOf(disk))).entries).toHaveLength(100);
  });

  test('continues appending after a restart', async () => {
    const disk = new MemoryDisk();
    await (await written(disk, 3)).storage.close();
    await (await written(disk, 6)).storage.close();
    expect(zxids((await opened(settingsOf(disk))).entries)).toEqual([1, 2, 3, 4, 5, 6]);
  });

  test('makes a snapshot due after snapshotEntries entries', async () => {
    const open = await written(new MemoryDisk(), 9);
    expect(open.storage.isSnapshotDue(0)).toBe(false);
    open.storage.append([entry(10)]);
    await open.log.settled(10);
    expect(open.storage.isSnapshotDue(0)).toBe(true);
    await snapshotAt(open, 10);
    expect(open.storage.isSnapshotDue(0)).toBe(false);
  });

  test('recovers a snapshot slice by slice, then the entries after it', async () => {
    const disk = new MemoryDisk();
    const open = await written(disk, 12);
    await snapshotAt(open, 10, 12);
    open.storage.append([entry(13)]);
    await open.log.settled(13);
    const { snapshot, entries, recovered } = await opened(settingsOf(disk.afterPowerCut()));
    expect(snapshot).toEqual({ zxid: 10, slices: ['state at 10', 'and more'] });
    expect(zxids(entries)).toEqual([11, 12, 13]);
    expect(recovered).toMatchObject({ snapshotZxid: 10, lastZxid: 13, entries: 3 });
  });

  test('retains only the newest snapshots and the segments they need', async () => {
    const disk = new MemoryDisk();
    const open = await written(disk, 10, { segmentBytesMax: 512 });
    for (const zxid of [10, 20, 30, 40]) {
      for (let next = open.storage.lastZxid + 1; next <= zxid + 1; next += 1) open.storage.append([entry(next)]);
      await open.log.settled(zxid + 1);
      await snapshotAt(open, zxid);
    }
    await open.storage.close();
    expect(names(disk)).toEqual(['log.17', 'log.21', 'snapshot.1e', 'snapshot.28']);
    disk.files.delete(`${DIRECTORY}/snapshot.28`);
    expect(zxids((await opened(settingsOf(disk))).entries).at(-1)).toBe(41);
  });

  test('cancels a snapshot in progress when it closes', async () => {
    const disk = new MemoryDisk();
    const open = await written(disk, 3);
    function* endless() {
      for (;;) yield Buffer.alloc(1000);
    }
    const snapshot = open.storage.snapshot({ zxid: 3, slices: endless(), lastZxidSeen: () => 3 });
    await open.storage.close();
    await snapshot;
    expect(names(disk)).toEqual(['log.1']);
  });

  test('completes a snapshot only after the entries it reflects are durable', async () => {
    const disk = new HoldingDisk();
    const { storage } = await written(disk, 3);
    storage.append([entry(4, 'held')]);
    const lastZxidSeen = () => {
      void turns(20).then(disk.release);
      return 4;
    };
    await storage.snapshot({ zxid: 3, slices: [Buffer.from('state at 3')], lastZxidSeen });
    expect(disk.events).toEqual(['the entry is on disk', `${DIRECTORY}/snapshot.3 is whole`]);
    await storage.close();
  });

  test('discards a snapshot that reflects an entry the log never persisted', async () => {
    const disk = new MemoryDisk();
    const open = await written(disk, 3);
    await snapshotAt(open, 3, 4);
    expect(names(disk)).toEqual(['log.1']);
  });

  test('is unchanged by a failed snapshot, and can retry it', async () => {
    const disk = new MemoryDisk();
    const open = await written(disk, 3);
    disk.failing = 'ENOSPC';
    await snapshotAt(open, 3);
    disk.failing = undefined;
    expect(names(disk)).toEqual(['log.1']);
    await snapshotAt(open, 3);
    expect(names(disk)).toContain('snapshot.3');
  });
});

describe('corruption', () => {
  test('a corrupt newest snapshot falls back to the previous one and its logs', async () => {
    const disk = new MemoryDisk();
    const open = await written(disk, 10);
    await snapshotAt(open, 5);
    await snapshotAt(open, 10);
    flip(disk, 'snapshot.a', 45);
    const { snapshot, entries } = await opened(settingsOf(disk));
    expect(snapshot?.zxid).toBe(5);
    expect(zxids(entries)).toEqual([6, 7, 8, 9, 10]);
  });

  test('a corrupt only snapshot falls back to a complete log', async () => {
    const disk = new MemoryDisk();
    await snapshotAt(await written(disk, 10), 10);
    flip(disk, 'snapshot.a', 45);
    expect(zxids((await opened(settingsOf(disk))).entries)).toHaveLength(10);
  });

  test('a corrupt only snapshot with a purged log fails with the file name', async () => {
    const disk = new MemoryDisk();
    await snapshotAt(await written(disk, 10), 10);
    flip(disk, 'snapshot.a', 45);
    disk.files.delete(`${DIRECTORY}/log.1`);
    const { code, message } = await refusal(disk);
    expect(code).toBe('snapshot_corrupt');
    expect(message).toContain('/data/snapshot.a is corrupt (checksum mismatch in the slice at byte 32)');
  });

  test('a corrupt snapshot still proves how far the log must reach', async () => {
    const disk = new MemoryDisk();
    const open = await written(disk, 5);
    await snapshotAt(open, 5);
    open.storage.append([entry(6)]);
    await open.log.settled(6);
    await snapshotAt(open, 6);
    flip(disk, 'snapshot.6', 45);
    disk.files.delete(`${DIRECTORY}/log.1`);
    const { code, message } = await refusal(disk);
    expect(code).toBe('log_missing');
    expect(message).toContain('the log ends there, but a snapshot shows changes up to 0x6');
  });

  test('a missing segment fails with the missing zxid', async () => {
    const disk = new MemoryDisk();
    await (await written(disk, 200)).storage.close();
    const lost = names(disk)[1] as string;
    disk.files.delete(`${DIRECTORY}/${lost}`);
    const { code, message } = await refusal(disk);
    expect(code).toBe('log_missing');
    expect(message).toContain(
      `is missing the log after zxid 0x${(Number.parseInt(lost.slice(4), 16) - 1).toString(16)}`,
    );
  });

  test('a corrupt batch followed by valid ones fails with the file, offset and advice', async () => {
    const disk = new MemoryDisk();
    await written(disk, 3);
    flip(disk, 'log.1', 32 + 32 + 14);
    const { code, message } = await refusal(disk);
    expect(code).toBe('log_corrupt');
    expect(message).toContain(
      '/data/log.1 is corrupt at byte 32: an invalid batch is followed by a valid one at byte 96',
    );
    expect(message).toContain('truncate the file to 32 bytes');
  });

  test('a batch that looks torn but is followed by valid ones is corruption', async () => {
    const disk = new MemoryDisk();
    await written(disk, 3);
    bytesOf(disk, 'log.1').fill(0, 32, 96);
    expect((await refusal(disk)).code).toBe('log_corrupt');
  });

  test('a complete but corrupt last batch is not mistaken for a torn write', async () => {
    const disk = new MemoryDisk();
    await written(disk, 1);
    flip(disk, 'log.1', 32 + 32 + 14);
    expect((await refusal(disk)).code).toBe('log_corrupt');
  });

  test('a ZooKeeper data directory is not mistaken for an empty one', async () => {
    const disk = new MemoryDisk();
    await disk.open(`${DIRECTORY}/version-2`, 'buffered');
    expect(await refusal(disk)).toMatchObject({ code: 'foreign_data' });
  });

  test('a newer format is rejected', async () => {
    const disk = new MemoryDisk();
    await written(disk, 1);
    const bytes = bytesOf(disk, 'log.1');
    bytes.writeUInt32BE(7, 8);
    bytes.writeUInt32BE(crc32(bytes.subarray(0, 12)), 12);
    expect(await refusal(disk)).toMatchObject({ code: 'format_unknown' });
  });

  test('an older format is rejected with advice', async () => {
    const disk = new MemoryDisk();
    const header = Buffer.alloc(32);
    header.write('ReeveLog');
    header.writeUInt32BE(1, 8);
    header.writeUInt32BE(crc32(header.subarray(0, 12)), 12);
    header.write('mark', 28);
    await (await disk.open(`${DIRECTORY}/log.1`, 'durable')).write(header, 0);
    expect((await refusal(disk)).message).toContain(
      '/data/log.1 has format version 1, but this release of Reeve reads only version 2. Run the release that wrote it, or',
    );
  });

  test('a segment with a zeroed header but later data is not mistaken for a new one', async () => {
    const disk = new MemoryDisk();
    await written(disk, 20);
    bytesOf(disk, 'log.1').fill(0, 0, 512);
    expect((await refusal(disk)).code).toBe('log_corrupt');
  });
});

/** A payload that contains a forged empty batch at every possible alignment. */
function crafted(nonce: number): Buffer {
  const evil = new Batch(1000).seal(0, nonce).subarray(0, 32);
  const data = Buffer.alloc(33 * 32 + 64, 'A');
  for (let shift = 0; shift < 32; shift += 1) evil.copy(data, 33 * shift);
  return data;
}

describe('a payload that imitates a batch', () => {
  test('is not mistaken for a batch after a torn write, even with the right nonce', async () => {
    const disk = new MemoryDisk();
    const { storage, log } = await written(disk, 1);
    const nonce = bytesOf(disk, 'log.1').readUInt32BE(16);
    storage.append([{ zxid: 2, payload: Buffer.concat([crafted(nonce), Buffer.alloc(2000, 'B')]) }]);
    await log.settled(2);
    bytesOf(disk, 'log.1').fill(0, 2048);
    expect(zxids((await opened(settingsOf(disk))).entries)).toEqual([1]);
  });

  test('is not mistaken for a batch when the torn header never reached the disk', async () => {
    const disk = new MemoryDisk();
    const { storage, log } = await written(disk, 1);
    const nonce = bytesOf(disk, 'log.1').readUInt32BE(16);
    storage.append([{ zxid: 2, payload: Buffer.concat([Buffer.alloc(500, 'B'), crafted((nonce + 1) >>> 0)]) }]);
    await log.settled(2);
    bytesOf(disk, 'log.1').fill(0, 96, 512);
    expect(zxids((await opened(settingsOf(disk))).entries)).toEqual([1]);
  });

  test('cannot predict the checksum, because each segment has its own nonce', async () => {
    const disk = new MemoryDisk();
    await written(disk, 200);
    const logs = names(disk).filter((name) => name !== 'log.spare');
    expect(logs.length).toBeGreaterThan(2);
    expect(new Set(logs.map((name) => bytesOf(disk, name).readUInt32BE(16))).size).toBe(logs.length);
  });
});

describe('disk failures', () => {
  test('a full disk rejects entries until space is freed', async () => {
    const disk = new MemoryDisk();
    const { storage, log } = await written(disk, 2);
    disk.freeBytes = 20;
    storage.append([entry(3)]);
    await log.until(() => log.faults.length === 1);
    expect(log.faults[0]?.code).toBe('disk_full');
    storage.append([entry(4)]);
    disk.freeBytes = Number.POSITIVE_INFINITY;
    await log.until(() => log.recoveries === 1);
    storage.append([entry(3, 'another third')]);
    await log.settled(3);
    expect((await opened(settingsOf(disk.afterPowerCut()))).entries).toEqual([
      entry(1),
      entry(2),
      entry(3, 'another third'),
    ]);
  });

  test('no segment is preallocated when space is scarce', async () => {
    const disk = new MemoryDisk();
    disk.freeBytes = 3 * 4096;
    const { log } = await written(disk, 100);
    expect(log.faults).toEqual([]);
    expect(names(disk)).toEqual(['log.1', 'log.40']);
  });

  test('a disk that fills up during the first write leaves no files', async () => {
    const disk = new MemoryDisk();
    const { storage, log } = await opened(settingsOf(disk));
    disk.freeBytes = 40;
    storage.append([entry(1)]);
    await log.until(() => log.faults.length === 1);
    disk.freeBytes = Number.POSITIVE_INFINITY;
    await log.until(() => log.recoveries === 1);
    expect(names(disk)).toEqual([]);
    storage.append([entry(1)]);
    await log.settled(1);
    expect(zxids((await opened(settingsOf(disk))).entries)).toEqual([1]);
  });

  test('a full disk that then fails permanently is not probed again', async () => {
    const disk = new MemoryDisk();
    const { storage, log } = await written(disk, 2);
    disk.freeBytes = 20;
    storage.append([entry(3)]);
    await log.until(() => log.faults.length === 1);
    disk.failing = 'EIO';
    await log.until(() => log.faults.length === 2);
    expect(log.faults.map(({ code }) => code)).toEqual(['disk_full', 'disk_failed']);
    disk.failing = undefined;
    disk.freeBytes = Number.POSITIVE_INFINITY;
    storage.append([entry(3)]);
    await storage.close();
    expect([log.recoveries, log.persistedZxid]).toEqual([0, 2]);
  });

  test('a failed sync is never retried, because the page cache cannot be trusted', async () => {
    const disk = new MemoryDisk();
    const { storage, log } = await written(disk, 2);
    disk.failing = 'EIO';
    storage.append([entry(3)]);
    await log.until(() => log.faults.length === 1);
    expect(log.faults[0]?.code).toBe('disk_failed');
    disk.failing = undefined;
    storage.append([entry(3)]);
    await storage.close();
    expect([log.recoveries, log.persistedZxid]).toEqual([0, 2]);
    expect(zxids((await opened(settingsOf(disk))).entries)).toEqual([1, 2]);
  });
});
