import { randomBytes } from 'node:crypto';
import { expect, test } from '@jest/globals';
import { type Deferred, deferred } from '@reeve/base';
import { type BlobClient, BlobWaits, toUnavailableError } from '@reeve/task-store';
import type { BlobReference, TaskId } from '@reeve/tasks';
import { openLease, ValueReferences } from '../src/remote-workers/lease.ts';
import { TRANSFERS, WorkerValues } from '../src/remote-workers/worker-values.ts';

const blob: BlobReference = { id: 'b', bytes: 1, sha256: '', preview: '' };
const UNAVAILABLE = { code: 'blob_store_unavailable' };
const patient = new AbortController().signal;

function createValues() {
  const uploads: Deferred<BlobReference>[] = [];
  const store = () => uploads[uploads.push(deferred()) - 1]?.promise;
  const values = new WorkerValues({ store } as unknown as BlobClient);
  const save = (value: unknown, until = AbortSignal.abort()) =>
    values.store({ taskId: 't' as TaskId, of: 'save', value }, until);
  return { uploads, save };
}

test('WorkerValues continues an upload after its request has ended, for a request with the same value', async () => {
  const { uploads, save } = createValues();
  for (const value of ['a', 'a', 'b']) await expect(save(value)).rejects.toMatchObject(UNAVAILABLE);
  expect(uploads).toHaveLength(2);
  uploads[0]?.resolve(blob);
  expect(await save('a', patient)).toEqual({ kind: 'blob', blob });
  expect(uploads).toHaveLength(2);
});

test('WorkerValues bounds the uploads that wait, and frees the room of a failed one', async () => {
  const { uploads, save } = createValues();
  for (let value = 0; value <= TRANSFERS.transfersMax; value += 1)
    await expect(save(value)).rejects.toMatchObject(UNAVAILABLE);
  expect(uploads).toHaveLength(TRANSFERS.transfersMax);
  uploads[0]?.reject(toUnavailableError('down'));
  await expect(save(0, patient)).rejects.toMatchObject(UNAVAILABLE);
  await expect(save(0)).rejects.toMatchObject(UNAVAILABLE);
  expect(uploads).toHaveLength(TRANSFERS.transfersMax + 1);
});

test('ValueReferences accepts an upload only from its worker and attempt, and never as a lease', () => {
  const key = randomBytes(32);
  const own = new ValueReferences(key, 'a');
  const attempt = { taskId: 't', fence: 1 };
  const text = own.seal({ ...attempt, of: 'upload', blob });
  expect(own.toStored(text, attempt)).toEqual({ kind: 'blob', blob });
  const refused = [
    own.toStored(text, { ...attempt, fence: 2 }),
    own.toStored(text, { ...attempt, taskId: 'u' }),
    own.toStored(own.seal({ ...attempt, of: 'payload', blob }), attempt),
    new ValueReferences(key, 'b').toStored(text, attempt),
  ];
  expect(refused.map(({ kind }) => kind)).toEqual(Array(4).fill('refused'));
  expect(() => openLease(key, text)).toThrow(expect.objectContaining({ code: 'worker_gone' }));
});

test.each(['result', 'save', 'download'] as const)('WorkerValues reports the wait for a %s', async (of) => {
  const fail = () => Promise.reject(toUnavailableError('down'));
  const values = new WorkerValues({ store: fail, load: fail } as unknown as BlobClient);
  const [taskId, waits] = ['t' as TaskId, new BlobWaits()];
  const transfer =
    of === 'download'
      ? values.load({ taskId, blob }, patient, waits)
      : values.store({ taskId, of, value: 1 }, patient, waits);
  await expect(transfer).rejects.toMatchObject(UNAVAILABLE);
  expect(waits.taskIds).toEqual([taskId]);
});
