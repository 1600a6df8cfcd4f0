import { expect, jest, test } from '@jest/globals';
import { HistoryStore } from '@reeve/task-store';
import { type BackupRecord, encodeHistoryRecord, Layout } from '@reeve/tasks';
import { readBlobWarning } from '../src/commands/cluster/blob-warning.ts';

const layout = new Layout();
const members = [1, 2, 3].map((id) => `server.${id}=h${id}:2888:3888:participant;2181`).join('\n');

function read(backups: BackupRecord) {
  const znodes = new Map<string, Uint8Array>([
    [layout.blobs, encodeHistoryRecord({ tree: '0123456789ab', bytes: 1 })],
    ['/zookeeper/config', Buffer.from(members)],
  ]);
  const getData = async (path: string) => ({ data: znodes.get(path) ?? Buffer.from(JSON.stringify(backups)) });
  return readBlobWarning({ getData } as never, layout, {});
}

test('readBlobWarning() warns about large values on one disk, unless backups are scheduled', async () => {
  jest.spyOn(HistoryStore.prototype, 'read').mockResolvedValue({ servers: [{ host: 'a', blobs: 'files' }] } as never);
  expect(await read({})).toContain('Set backup.to or history.blobs');
  expect(await read({ schedule: { everyMs: 3_600_000, since: 1 } })).toBeUndefined();
});
