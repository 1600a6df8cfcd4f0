import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { expect, test } from '@jest/globals';
import { silent } from '@reeve/base';
import { atTestEnd } from '@reeve/testkit';
import { EventBroadcaster } from '../src/http/event-broadcaster.ts';

test('EventBroadcaster releases a subscriber that disconnected before it was added', async () => {
  const server = createServer().listen(0, '127.0.0.1');
  atTestEnd(() => void server.close());
  await once(server, 'listening');
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1');
  client.write('GET /api/v1/events HTTP/1.1\r\nhost: localhost\r\n\r\n');
  const [, response] = (await once(server, 'request')) as [unknown, ServerResponse];
  client.destroy();
  await once(response, 'close');
  const live = new EventBroadcaster({ index: { version: 0 } } as never, silent);
  atTestEnd(() => live.stop());
  let ends = 0;
  live.add({ response, taskIds: new Set(), about: new Set(['overview']), seesPayloads: true }, () => {
    ends += 1;
  });
  expect(ends).toBe(1);
});
