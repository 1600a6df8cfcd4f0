import { expect, test } from '@jest/globals';
import { Fleets } from '@reeve/operations/fleets/fleets';
import { Stage } from './stage.ts';

test('an unreadable fleet fails no call about hosts or other fleets', async () => {
  const { client, layout } = await Stage.open();
  await client.create(`${layout.root}/fleets`, null);
  await client.create(`${layout.root}/fleets/broken`, Buffer.from('{'));
  const fleets = new Fleets(client, layout.root);
  await expect(fleets.list()).rejects.toThrow();
  expect(await fleets.readHostReports()).toEqual([]);
  for (const name of ['other', '../fleets/broken']) {
    expect(await fleets.find(name)).toBeUndefined();
    expect(await fleets.delete(name)).toBe(false);
  }
});
