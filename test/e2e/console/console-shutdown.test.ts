import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { json } from 'node:stream/consumers';
import { expect, test } from '@jest/globals';
import { startReeve } from '@reeve/library/testing';
import { atTestEnd, eventually } from '@reeve/testkit';
import { startConsole } from '../console-stage.ts';

test('a stopping console finishes the requests in flight, ends long polls and rejects new requests', async () => {
  const { connect, reeve, stop } = await startReeve();
  atTestEnd(stop);
  const running = await startConsole(connect);
  const { taskId } = await reeve.submit('unserved');
  // The console sends "100 Continue" once it has received the headers.
  const open = async (method: string, path: string) => {
    const headers = {
      authorization: `Bearer ${running.key}`,
      'content-type': 'application/json',
      expect: '100-continue',
    };
    const sent = request({ host: '127.0.0.1', port: running.port, method, path, headers, agent: false });
    const response = once(sent, 'response') as Promise<[IncomingMessage]>;
    await once(sent, 'continue');
    return { sent, read: () => response.then(async ([message]) => [message.statusCode, await json(message)]) };
  };
  const poll = await open('GET', `/api/v1/tasks/${taskId}?waitMs=30000`);
  poll.sent.end();
  const submit = await open('POST', '/api/v1/tasks');
  submit.sent.write('{"handler":');

  const stopped = running.stop();
  const isRefusing = async () => (await fetch(`http://127.0.0.1:${running.port}/healthz`)).status === 503;
  await eventually(isRefusing, { what: 'the console rejects new requests' });
  expect(await poll.read()).toEqual([200, expect.objectContaining({ taskId, state: 'waiting' })]);
  submit.sent.end('"late"}');
  expect(await submit.read()).toEqual([201, expect.objectContaining({ taskId: expect.any(String) })]);
  await stopped;
});
