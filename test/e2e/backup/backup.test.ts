import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { temporaryDirectory } from '@reeve/testkit';
import { largePayload, Site } from './site.ts';

test('a waiting task with a large payload survives the loss of its machine', async () => {
  const backups = join(temporaryDirectory(), 'backups');
  const old = await new Site().start('history');
  const payload = largePayload();
  const { taskId } = await (await old.connect()).submit('measure', payload);
  const backup = await old.succeed('backup', '--to', backups);
  expect(backup).toMatchObject({ state: 'complete', blobs: 1 });
  await old.lose();

  const fresh = new Site();
  expect(await fresh.restore(backups)).toMatchObject({ code: 0, json: [{ id: backup.id, history: { blobs: 1 } }] });
  await fresh.start('history');
  expect(await fresh.succeed('tasks', 'get', taskId, '--payload')).toEqual(payload);
});
