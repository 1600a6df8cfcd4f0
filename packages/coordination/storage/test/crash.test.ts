import { describe, expect, test } from '@jest/globals';
import { codeOf } from '@reeve/base';
import * as fc from 'fast-check';
import type { Entry } from '../src/batch.ts';
import { segmentHeaderBytes } from '../src/segment.ts';
import { DIRECTORY, type Opened, opened, settingsOf } from './fixtures.ts';
import { MemoryDisk } from './memory-disk.ts';

type Step = { readonly kind: 'append'; readonly payloads: readonly string[] } | { readonly kind: 'snapshot' };

const steps: fc.Arbitrary<Step[]> = fc.array(
  fc.oneof(
    { weight: 5, arbitrary: fc.record({ kind: fc.constant('append' as const), payloads: payloadLists() }) },
    { weight: 1, arbitrary: fc.record({ kind: fc.constant('snapshot' as const) }) },
  ),
  { minLength: 1, maxLength: 12 },
);

function payloadLists(): fc.Arbitrary<string[]> {
  return fc.array(fc.string({ maxLength: 900 }), { minLength: 1, maxLength: 4 });
}

/** Runs the steps until they finish or the disk fails. Returns the appended entries and how many were acknowledged. */
async function perform(disk: MemoryDisk, todo: readonly Step[]): Promise<{ appended: Entry[]; acknowledged: number }> {
  const { storage, log } = await opened(settingsOf(disk, { segmentBytesMax: 2048 }));
  const appended: Entry[] = [];
  for (const step of todo) {
    if (log.faults.length > 0) break;
    if (step.kind === 'append') {
      const entries = step.payloads.map((text, i) => ({ zxid: appended.length + i + 1, payload: Buffer.from(text) }));
      appended.push(...entries);
      storage.append(entries);
      await log.settled(appended.length);
    } else {
      const zxid = storage.lastZxid;
      const slices = [Buffer.from(JSON.stringify(texts(appended.slice(0, zxid))))];
      if (zxid > 0) await storage.snapshot({ zxid, slices, lastZxidSeen: () => zxid });
    }
  }
  return { appended, acknowledged: log.persistedZxid };
}

function texts(entries: readonly Entry[]): string[] {
  return entries.map(({ payload }) => payload.toString());
}

/** The recovered state: the snapshot's contents followed by the entries. */
function state({ snapshot, entries }: Opened): string[] {
  const before: string[] = snapshot === undefined ? [] : JSON.parse(snapshot.slices.join(''));
  return [...before, ...texts(entries)];
}

describe('a crash', () => {
  test('at any byte, by power cut or kill, loses nothing acknowledged and invents nothing', async () => {
    const cut = fc.integer({ min: 1, max: 12_000 });
    await fc.assert(
      fc.property(steps, cut, async (todo, bytesUntilPowerCut) => {
        const disk = new MemoryDisk();
        disk.bytesUntilPowerCut = bytesUntilPowerCut;
        const { appended, acknowledged } = await perform(disk, todo);
        for (const left of [disk.afterPowerCut(), disk.afterKill()]) {
          const recovered = state(await opened(settingsOf(left)));
          expect(recovered).toEqual(texts(appended).slice(0, recovered.length));
          expect(recovered.length).toBeGreaterThanOrEqual(acknowledged);
          expect(state(await opened(settingsOf(left)))).toEqual(recovered);
        }
      }),
      { numRuns: 75 },
    );
  });

  test('that persisted only some sectors of the last write is not treated as corruption', async () => {
    const sectors = fc.array(fc.boolean(), { minLength: 24, maxLength: 24 });
    await fc.assert(
      fc.property(steps, fc.string({ minLength: 600, maxLength: 6000 }), sectors, async (todo, last, kept) => {
        const disk = new MemoryDisk();
        const { appended } = await perform(disk, todo);
        const before = sizes(disk);
        await appendLast(disk, appended.length, last);
        zeroSectors(disk, before, kept);
        const recovered = state(await opened(settingsOf(disk)));
        expect([texts(appended), [...texts(appended), last]]).toContainEqual(recovered);
      }),
      { numRuns: 50 },
    );
  });
});

test('does not resurrect an empty segment that recovery deleted', async () => {
  const disk = new MemoryDisk();
  disk.put(`${DIRECTORY}/log.9`, Buffer.alloc(0));
  await opened(settingsOf(disk));
  expect([...disk.afterPowerCut(() => false).files.keys()]).toEqual([]);
});

describe('a corrupted byte', () => {
  test('at any position fails recovery with a coded error, or loses at most the last write', async () => {
    await fc.assert(
      fc.property(steps, fc.nat(), fc.integer({ min: 1, max: 255 }), async (todo, location, change) => {
        const disk = new MemoryDisk();
        const { appended } = await perform(disk, todo);
        corrupt(disk, location, change);
        const outcome = await opened(settingsOf(disk)).then(state, (error: unknown) => codeOf(error) ?? error);
        if (typeof outcome === 'string') {
          expect(['log_corrupt', 'log_missing', 'snapshot_corrupt', 'format_unknown']).toContain(outcome);
        } else {
          const recovered = outcome as string[];
          expect(recovered).toEqual(texts(appended).slice(0, recovered.length));
          // Only the last write can be mistaken for a torn one.
          expect(recovered.length).toBeGreaterThanOrEqual(appended.length - lastWrite(todo));
        }
      }),
      { numRuns: 125 },
    );
  });
});

function lastWrite(todo: readonly Step[]): number {
  return todo.reduce((last, step) => (step.kind === 'append' ? step.payloads.length : last), 0);
}

async function appendLast(disk: MemoryDisk, lastZxid: number, payload: string): Promise<void> {
  const { storage, log } = await opened(settingsOf(disk, { segmentBytesMax: 1_000_000 }));
  storage.append([{ zxid: lastZxid + 1, payload: Buffer.from(payload) }]);
  await log.settled(lastZxid + 1);
}

function sizes(disk: MemoryDisk): Map<string, number> {
  return new Map([...disk.files].map(([path, { bytes }]) => [path, bytes.length]));
}

/** Zeroes some sectors written since `before`, as a disk that reorders within one write might. */
function zeroSectors(disk: MemoryDisk, before: Map<string, number>, kept: readonly boolean[]): void {
  for (const [path, { bytes }] of disk.files) {
    // A new segment's header is a separate write, synced before the first batch.
    const start = before.get(path) ?? segmentHeaderBytes;
    for (let at = start, i = 0; at < bytes.length; i += 1) {
      const end = Math.min(bytes.length, at - (at % 512) + 512);
      if (kept[i % kept.length] === false) bytes.fill(0, at, end);
      at = end;
    }
  }
}

function corrupt(disk: MemoryDisk, location: number, change: number): void {
  const files = [...disk.files.values()].filter(({ bytes }) => bytes.length > 0);
  const total = files.reduce((sum, { bytes }) => sum + bytes.length, 0);
  let at = total === 0 ? 0 : location % total;
  for (const { bytes } of files) {
    if (at < bytes.length) {
      bytes[at] = (bytes[at] as number) ^ change;
      return;
    }
    at -= bytes.length;
  }
}
