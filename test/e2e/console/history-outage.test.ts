import { once } from 'node:events';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { expect, jest, test } from '@jest/globals';
import { startReeve } from '@reeve/library/testing';
import { getSession } from '@reeve/sdk/following';
import { HistoryStore } from '@reeve/task-store';
import { SensitiveHandlers } from '@reeve/tasks';
import { atTestEnd, freePort } from '@reeve/testkit';
import { startConsole } from '../console-stage.ts';

const UNKNOWN_ID = '01900000-0000-7000-8000-000000000000';

test("the console logs the address of an unreachable history, and keeps it out of the API's responses", async () => {
  const cluster = await startReeve();
  atTestEnd(cluster.stop);
  const host = `127.0.0.1:${await freePort()}`;
  const state = { servers: [{ address: `http://${host}`, host: 'history-1' }], token: 'token', gaps: [] };
  const read = jest.spyOn(HistoryStore.prototype, 'read').mockResolvedValue(state as never);
  atTestEnd(() => read.mockRestore());
  const warn = jest.fn();
  const web = await startConsole(cluster.connect, { logger: { debug() {}, info() {}, warn, error() {} } });

  for (const path of [`/tasks/${UNKNOWN_ID}`, '/tasks', '/failures?archived']) {
    const body = JSON.stringify(await web.ask(path));
    expect([path, body]).toEqual([path, expect.stringContaining('history_unavailable')]);
    expect(body).not.toContain(host);
  }
  const logged = { event: 'console_history_unavailable', reason: expect.stringContaining(host) };
  expect(warn).toHaveBeenCalledWith(logged, expect.any(String));
  await expect(cluster.reeve.task(UNKNOWN_ID).describe()).rejects.toThrow(host);
}, 90_000);

test('a client that hides reasons still repeats a search for a history of version 1.2', async () => {
  const cluster = await startReeve();
  atTestEnd(cluster.stop);
  const port = await freePort();
  const server = createServer(async (request, response) => {
    const isRejected = (await text(request)).includes('"sensitive"');
    response.statusCode = isRejected ? 400 : 200;
    response.end(JSON.stringify(isRejected ? { message: 'Unrecognized key: "sensitive"' } : { runs: [] }));
  });
  await once(server.listen(port, '127.0.0.1'), 'listening');
  atTestEnd(() => void server.close());
  const { history } = getSession(cluster.reeve);
  history.maskSearches(async () => new SensitiveHandlers());
  history.hideReasons(() => {});
  const known = { servers: [{ address: `http://127.0.0.1:${port}` }] } as never;
  expect(await history.call('list', { filter: { text: ['a'] } } as never, { known })).toEqual({ runs: [] });
}, 90_000);
