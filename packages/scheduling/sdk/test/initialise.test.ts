import { expect, test } from '@jest/globals';
import { connect } from '@reeve/client';
import { initialise } from '@reeve/task-store';
import { BUCKET_FOLDERS, buckets, Layout } from '@reeve/tasks';
import { atTestEnd } from '@reeve/testkit';
import { Stage } from './stage.ts';

const stage = await Stage.open();

/** Makes a write and returns its zxid, which is the latest one. */
const zxid = async () => Number((await stage.client.setData('/reeve', null)).mzxid);

test.each([
  ['on an empty coordinator', []],
  [
    'where one was interrupted in the middle',
    ['/b', '/b/root', '/b/root/tasks', '/b/root/tasks/00', '/b/root/tasks/80'],
  ],
])(
  'of concurrent initialisations, one creates the znodes and the others write almost nothing: %s',
  async (_, before) => {
    const layout = new Layout(before.length === 0 ? '/a' : '/b/root');
    for (const path of before) await stage.client.create(path, null);
    const open = () => connect({ servers: `127.0.0.1:${stage.port}` });
    const clients = await Promise.all(Array.from({ length: 8 }, open));
    atTestEnd(async () => void (await Promise.all(clients.map((client) => client.close()))));
    const start = await zxid();
    await Promise.all(clients.map((client) => initialise(client, layout)));
    expect((await zxid()) - start).toBeLessThan(4 * clients.length);
    for (const folder of [...BUCKET_FOLDERS, 'uniques'] as const) {
      expect((await stage.client.getChildren(layout[folder])).toSorted()).toEqual(buckets);
    }
    expect(await stage.client.exists(layout.primary)).toBeDefined();
  },
);
