import { expect, jest, test } from '@jest/globals';
import { startReeve } from '@reeve/library/testing';
import { HistoryStore } from '@reeve/task-store';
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
