import { describe, expect, test } from '@jest/globals';
import { SnapshotSchedule } from '../src/snapshot-schedule.ts';
import { entry, names, type Opened, opened, settingsOf, written } from './fixtures.ts';
import { MemoryDisk } from './memory-disk.ts';

const never = new AbortController().signal;

function scheduleAfter(snapshotBytes: number, logBytes: number): SnapshotSchedule {
  const recovered = { snapshotBytes, entries: logBytes === 0 ? 0 : 1, entryBytes: logBytes };
  return new SnapshotSchedule({ snapshotEntries: 100, snapshotLogBytes: 60_000, obsoleteBytesMin: 1_000 }, recovered);
}

describe('SnapshotSchedule', () => {
  test.each([
    ['small data is overwritten up to the minimum', 10, 999, 10, false],
    ['small data is overwritten beyond the minimum', 10, 1_000, 10, true],
    ['the data only grows', 0, 50_000, 50_000, false],
    ['the data grows by a long log of few entries', 0, 60_000, 60_000, true],
    ['the log is long, but less than half of the snapshot', 200_000, 99_999, 299_999, false],
    ['the log is long, and half of the snapshot', 200_000, 100_000, 300_000, true],
    ['less than all large data is overwritten', 50_000, 49_999, 50_000, false],
    ['all large data is overwritten', 50_000, 50_000, 50_000, true],
    ['half of the data is deleted', 50_000, 10, 25_000, true],
    ['nothing was written since the snapshot', 50_000, 0, 10, false],
  ])('isDue() when %s', (_, snapshotBytes, logBytes, liveBytes, isDue) => {
    expect(scheduleAfter(snapshotBytes, logBytes).isDue(liveBytes)).toBe(isDue);
  });

  test.each([
    ['grows', 1],
    ['is overwritten', 0],
  ])('bounds the replay and the bytes written while the data %s', (_, growth) => {
    const schedule = scheduleAfter(100_000, 0);
    let [live, snapshot, log, written] = [100_000, 100_000, 0, 0];
    for (let logged = 5_000; logged <= 10_000_000; logged += 5_000) {
      schedule.appended(5_000);
      [live, log] = [live + 5_000 * growth, log + 5_000];
      expect(log).toBeLessThanOrEqual(Math.max(60_000, snapshot / 2) + 5_000);
      if (!schedule.isDue(live)) continue;
      schedule.begun(live);
      schedule.written(live);
      [snapshot, log, written] = [live, 0, written + live];
      expect(written).toBeLessThanOrEqual(logged * (2 + growth));
    }
  });

  test('isDue() is not misled by an estimate far below the real size', () => {
    const schedule = scheduleAfter(0, 0);
    schedule.begun(10);
    schedule.written(50_000);
    schedule.appended(1);
    expect(schedule.isDue(10)).toBe(false);
  });

  test.each([
    ['small data has changed', 10, 1, 10, true],
    ['nothing has changed', 10, 0, 10, false],
    ['large data has barely changed', 80_000, 9_999, 80_000, false],
    ['large data has a long log', 80_000, 10_000, 80_000, true],
    ['large data has shrunk', 80_000, 1, 60_000, true],
  ])('isDueAtStop() when %s', (_, snapshotBytes, logBytes, liveBytes, isDue) => {
    expect(scheduleAfter(snapshotBytes, logBytes).isDueAtStop(liveBytes)).toBe(isDue);
  });
});

describe('the storage', () => {
  const limits = { snapshotEntries: 1_000_000, obsoleteBytesMin: 8_192, snapshotsKept: 3 };

  /** Appends an entry and takes a snapshot if one is due, as a member does. */
  async function write({ storage, log }: Opened, payloadBytes: number, liveBytes: number): Promise<void> {
    const zxid = storage.lastZxid + 1;
    storage.append([entry(zxid, 'x'.repeat(payloadBytes))]);
    await log.settled(zxid);
    if (!storage.isSnapshotDue(liveBytes)) return;
    await storage.snapshot({ zxid, slices: [Buffer.alloc(liveBytes, 1)], lastZxidSeen: () => zxid }, liveBytes);
  }

  async function usedBytes(disk: MemoryDisk): Promise<number> {
    const sizes = await Promise.all([...disk.files.keys()].map((path) => disk.size(path)));
    return sizes.reduce((sum, size) => sum + size, 0);
  }

  test('keeps three snapshots and a short log while few large writes overwrite small data', async () => {
    const disk = new MemoryDisk();
    const open = await opened(settingsOf(disk, limits));
    for (let i = 0; i < 200; i += 1) await write(open, 1_000, 1_000);
    expect(names(disk).filter((name) => name.startsWith('snapshot.'))).toHaveLength(3);
    expect(await usedBytes(disk)).toBeLessThan(50_000);
    await open.storage.close();
    expect((await opened(settingsOf(disk, limits))).recovered.entryBytes).toBeLessThan(10_000);
  });

  test('frees the disk when the data is deleted', async () => {
    const disk = new MemoryDisk();
    const open = await opened(settingsOf(disk, limits));
    for (let i = 1; i <= 200; i += 1) await write(open, 1_000, i * 1_000);
    expect(await usedBytes(disk)).toBeGreaterThan(200_000);
    await write(open, 10, 100);
    expect(await usedBytes(disk)).toBeLessThan(15_000);
    await open.storage.close();
    expect((await opened(settingsOf(disk, limits))).recovered).toMatchObject({ lastZxid: 201, entries: 0 });
  });

  test.each([
    ['replays nothing after a snapshot at the stop', 3, { snapshotZxid: 3, entries: 0 }],
    ['takes no snapshot at the stop of changes that its log lacks', 4, { snapshotZxid: 0, entries: 3 }],
  ])('%s', async (_, zxid, recovered) => {
    const disk = new MemoryDisk();
    const { storage } = await written(disk, 3);
    await storage.close();
    await storage.snapshotAtStop({ zxid, slices: [Buffer.from('state')], lastZxidSeen: () => zxid }, 5, never);
    expect((await opened(settingsOf(disk))).recovered).toMatchObject(recovered);
  });
});
