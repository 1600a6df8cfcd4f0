import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { temporaryDirectory } from '@reeve/testkit';
import * as fc from 'fast-check';
import { readEpochs, writeEpochs } from '../src/epochs.ts';
import { MemoryEpochDisk } from './memory-epoch-disk.ts';

const first = { acceptedEpoch: 7, currentEpoch: 6 };
const second = { acceptedEpoch: 8, currentEpoch: 7 };
const FILE = '/data/epochs';

function written(): MemoryEpochDisk {
  const disk = new MemoryEpochDisk();
  writeEpochs('/data', first, disk);
  return disk;
}

describe('the epochs of a member', () => {
  test('are undefined before the first write', () => {
    expect(readEpochs(temporaryDirectory())).toBeUndefined();
  });

  test('are stored in one readable file', () => {
    const directory = temporaryDirectory();
    writeEpochs(directory, first);
    writeEpochs(directory, second);
    expect(readEpochs(directory)).toEqual(second);
    expect(readdirSync(directory)).toEqual(['epochs']);
    expect(readFileSync(join(directory, 'epochs'), 'utf8')).toMatch(
      /^reeve epochs 1\nacceptedEpoch=8\ncurrentEpoch=7\ncrc32=[0-9a-f]{8}\n$/,
    );
  });

  test.each([0, 1, 2])('keep their old values if the disk fails before step %d of a write', (step) => {
    const disk = written();
    disk.stepsUntilPowerCut = step;
    expect(() => writeEpochs('/data', second, disk)).toThrow('EIO');
    expect(readEpochs('/data', disk.afterPowerCut())).toEqual(first);
    expect([first, second]).toContainEqual(readEpochs('/data', disk));
  });

  test('are durable when writeEpochs() returns', () => {
    const disk = written();
    writeEpochs('/data', second, disk);
    expect(readEpochs('/data', disk.afterPowerCut())).toEqual(second);
  });

  test('are rejected if a byte is changed, removed or added', async () => {
    const text = written().files.get(FILE) ?? '';
    const location = fc.nat({ max: text.length - 1 });
    const changes = fc.oneof(
      fc.tuple(location, fc.integer({ min: 1, max: 127 })).map(([at, by]) => {
        const byte = String.fromCharCode(text.charCodeAt(at) ^ by);
        return text.slice(0, at) + byte + text.slice(at + 1);
      }),
      location.map((length) => text.slice(0, length)),
      fc.string({ minLength: 1 }).map((more) => text + more),
    );
    await fc.assert(
      fc.property(changes, (changed) => {
        const disk = new MemoryEpochDisk();
        disk.files.set(FILE, changed);
        expect(() => readEpochs('/data', disk)).toThrow(/^\/data\/epochs (is corrupt|has format)/);
      }),
    );
  });

  test('in another format are rejected with advice', () => {
    const disk = new MemoryEpochDisk();
    disk.files.set(FILE, 'reeve epochs 2\nsomething else\n');
    expect(() => readEpochs('/data', disk)).toThrow(
      '/data/epochs has format version 2, but this release of Reeve reads only version 1. Run the release that wrote it',
    );
  });

  test.each([
    { acceptedEpoch: 1, currentEpoch: 2 },
    { acceptedEpoch: -1, currentEpoch: -1 },
    { acceptedEpoch: 1.5, currentEpoch: 1 },
  ])('cannot be written as $acceptedEpoch and $currentEpoch', (epochs) => {
    const disk = written();
    expect(() => writeEpochs('/data', epochs, disk)).toThrow('invariant');
    expect(readEpochs('/data', disk)).toEqual(first);
  });
});
