import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, test } from '@jest/globals';
import { ChannelBoundClient } from '../src/channel-bound-client.ts';
import { PostgresPool } from '../src/postgres-pool.ts';

function toRequest(kind: number, rest = ''): Buffer {
  const message = Buffer.from(`R\0\0\0\0\0\0\0\0${rest}`);
  message.writeInt32BE(message.length - 1, 1);
  message.writeInt32BE(kind, 5);
  return message;
}

test.each([
  ['a clear password', toRequest(3)],
  ['an MD5 hash', toRequest(5, 'salt')],
  ['SCRAM without binding', toRequest(10, 'SCRAM-SHA-256\0\0')],
  ['no authentication', Buffer.concat([toRequest(0), Buffer.from('Z\0\0\0\x05I')])],
])('ChannelBoundClient refuses a server that requests %s, and sends it nothing', async (_, request) => {
  const replies = Promise.withResolvers<readonly unknown[]>();
  const server = createServer((socket) =>
    socket.once('data', () => {
      replies.resolve(socket.toArray());
      socket.write(request);
    }),
  ).listen(0, '127.0.0.1');
  server.unref();
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const target = { host: '127.0.0.1', port, user: 'ada', password: 'made-up', Client: ChannelBoundClient };
  const pool = new PostgresPool({ servers: [[target]], needsPrimary: false, ignored: [] }, {});
  await expect(pool.use(async () => {})).rejects.toThrow('offers no channel binding');
  expect(await replies.promise).toEqual([]);
  await pool.close();
  server.close();
});
