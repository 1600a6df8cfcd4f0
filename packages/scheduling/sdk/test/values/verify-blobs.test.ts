import { afterEach, expect, jest, test } from '@jest/globals';
import { verifyBlobs } from '@reeve/operations/verify-blobs';
import { getSession } from '@reeve/sdk-core/connection/session-access';
import { LargeValues } from '@reeve/sdk-core/values/large-values';
import { Stage } from '../stage.ts';

const TASKS = 300;

afterEach(() => {
  jest.restoreAllMocks();
});

/** Submits tasks whose payloads are in a blob store that does not run. */
async function openWithBlobs() {
  const reeve = await (await Stage.open()).reeve();
  let blobs = 0;
  const { blobs: client } = LargeValues.of(getSession(reeve));
  const toReference = async () => ({ id: `blob-${++blobs}`, bytes: 1e6, sha256: '0'.repeat(64), preview: '' });
  jest.spyOn(client, 'isInline').mockReturnValue(false);
  jest.spyOn(client, 'store').mockImplementation(toReference);
  await Promise.all(Array.from({ length: TASKS }, () => reeve.submit('large', 'x')));
  return { reeve, client };
}

test('verifyBlobs() reads many buckets at once, reports each task, and ends when the store is down', async () => {
  const { reeve, client } = await openWithBlobs();
  const load = jest.spyOn(client, 'load').mockResolvedValue('x');
  const run = jest.spyOn(getSession(reeve).connection, 'run');
  const onTask = jest.fn();
  expect(await verifyBlobs(reeve, { onTask })).toMatchObject({ blobs: TASKS, failed: 0 });
  expect(onTask).toHaveBeenCalledTimes(TASKS);
  expect(run.mock.calls.length).toBeLessThan(40);

  load.mockRestore();
  await expect(verifyBlobs(reeve, { timeoutMs: 2_000 })).rejects.toMatchObject({ code: 'blob_store_unavailable' });
});
