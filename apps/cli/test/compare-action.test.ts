import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, test } from '@jest/globals';
import type { Context } from '@reeve/command/context';
import { showComparison } from '../src/commands/coordinator/compare-action.ts';

test('coordinator compare refuses a leader of Apache ZooKeeper without sending it an unknown word', async () => {
  const words: string[] = [];
  const leader = createServer((socket) =>
    socket.once('data', (word) => {
      words.push(String(word));
      socket.end(String(word) === 'srvr' ? 'Zxid: 0x100000001\nMode: leader\n' : '');
    }),
  );
  await once(leader.listen(0, '127.0.0.1'), 'listening');
  const connect = `127.0.0.1:${(leader.address() as AddressInfo).port}`;
  const context = { settings: { connect, tls: undefined }, signal: new AbortController().signal } as Context;
  try {
    await expect(showComparison(context, {})).rejects.toMatchObject({ code: 'refused' });
    expect(words.toSorted()).toEqual(['mntr', 'srvr']);
  } finally {
    leader.close();
  }
});
