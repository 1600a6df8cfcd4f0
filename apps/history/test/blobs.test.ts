import { expect, test } from '@jest/globals';
import { temporaryDirectory } from '@reeve/testkit';
import { type BlobEntry, type BlobUse, decideFate } from '../src/blobs/blob-fate.ts';
import { checkBlobTables } from './blob-contract.ts';
import { idOf } from './runs.ts';

test('blobs beside SQLite are stored in files, and follow their runs', () =>
  checkBlobTables({ kind: 'sqlite', directory: temporaryDirectory(), freeBytesMin: 0 }));

test.each<[Partial<BlobEntry>, BlobUse['inTree'], boolean, boolean]>([
  [{}, 'no_task', false, false],
  [{ releasedAt: 901 }, 'no_task', false, false],
  [{ releasedAt: 900 }, 'no_task', false, true],
  [{ releasedAt: 900 }, 'unreferenced', false, true],
  [{ releasedAt: 0 }, 'no_task', true, false],
  [{ releasedAt: 0, erased: 1 }, 'referenced', false, false],
  [{ erased: 1 }, 'unreferenced', false, false],
  [{ erased: 1 }, 'no_task', false, true],
])('decideFate() for %j, %s, archived %s deletes: %s', (changes, inTree, isArchived, isDeleted) => {
  expect(decide(changes, { inTree, isArchived }) === 'delete').toBe(isDeleted);
});

test('decideFate() never releases a blob of another cluster', () => {
  expect(decide({}, { inTree: 'foreign', isArchived: false })).toMatchObject({ releasedAt: null });
});

function decide(changes: Partial<BlobEntry>, use: BlobUse) {
  const entry = {
    namespace: '',
    taskId: idOf(1),
    id: '',
    bytes: 1,
    uploadedAt: 0,
    checkAt: 0,
    releasedAt: null,
    erased: 0,
  };
  return decideFate({ ...entry, ...changes }, use, { now: 1_000, graceMs: 100, checkMsMin: 1, checkMsMax: 10 });
}
