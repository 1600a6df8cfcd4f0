import { expect, test } from '@jest/globals';
import { ReconnectingClient } from '../src/connection/reconnecting-client.ts';

test('an operation ends at its deadline while an attempt to reconnect continues', async () => {
  const open = () => new Promise<never>(() => {});
  const connection = new ReconnectingClient({ open, connect: 'db1:2181', root: '/reeve', timeoutMs: 1 });
  await expect(connection.run(async () => {})).rejects.toMatchObject({
    code: 'deadline_exceeded',
    message: expect.stringContaining('no coordinator is available at db1:2181'),
  });
});
