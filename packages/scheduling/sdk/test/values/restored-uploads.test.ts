import { afterEach, beforeEach, describe, expect, jest, test } from '@jest/globals';
import { ClientError } from '@reeve/client';
import { BlobClient, hashBlob, SignalStore, TaskStore } from '@reeve/task-store';
import { getSession } from '../../src/following.ts';
import type { Reeve } from '../../src/index.ts';
import { Stage } from '../stage.ts';

const LARGE = 'x'.repeat(300_000);
const BLOB = { id: 'id', bytes: LARGE.length, sha256: hashBlob(LARGE), preview: 'x' };

let stage: Stage;
let reeve: Reeve;

beforeEach(async () => {
  stage = await Stage.open();
  reeve = await stage.reeve();
  // An earlier restore must not count.
  await stage.client.create(stage.layout.restored, null);
  await reeve.submit('first');
  jest.spyOn(BlobClient.prototype, 'store').mockResolvedValue(BLOB);
});

afterEach(() => {
  jest.restoreAllMocks();
});

/** Stands for a write that is lost with its session. */
function loseSession(cause: 'expiry' | 'restore') {
  return async () => {
    await getSession(reeve).connection.run((client) => client.close());
    if (cause === 'restore') await stage.client.setData(stage.layout.restored, null);
    throw new ClientError({ code: 'session_expired', outcome: 'unknown' }, 'expired');
  };
}

describe('a submit whose upload preceded a new session', () => {
  test('succeeds after an expiry', async () => {
    jest.spyOn(TaskStore.prototype, 'submit').mockImplementationOnce(loseSession('expiry'));
    const { taskId } = await reeve.submit('resize', LARGE);
    expect(await stage.client.exists(stage.layout.task(taskId))).toBeDefined();
  });

  test('fails after a restore, and creates no task', async () => {
    jest.spyOn(TaskStore.prototype, 'submit').mockImplementationOnce(loseSession('restore'));
    const error = await reeve.submit('resize', LARGE).catch((failure) => failure);
    expect(error).toMatchObject({ code: 'blob_store_unavailable' });
    expect(await stage.client.exists(stage.layout.task(error.facts.taskId))).toBeUndefined();
    await reeve.submit('resize', LARGE, { id: error.facts.taskId });
  });
});

test('a signal whose upload preceded a restore fails', async () => {
  const task = await reeve.submit('resize');
  jest.spyOn(SignalStore.prototype, 'send').mockImplementationOnce(loseSession('restore'));
  await expect(task.sendSignal('paid', LARGE)).rejects.toMatchObject({ code: 'blob_store_unavailable' });
});
