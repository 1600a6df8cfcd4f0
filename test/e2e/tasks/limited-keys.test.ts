import { beforeAll, describe, expect, test } from '@jest/globals';
import type { AuditLog, LimitedKeys } from '@reeve/console/answers';
import { startReeve } from '@reeve/library/testing';
import { atTestEnd, eventually, TestProcess } from '@reeve/testkit';
import { browserPath, startBrowser } from '../browser.ts';
import { startConsole, type TestConsole } from '../console-stage.ts';
import { reeve } from '../fleet.ts';

let it: TestConsole;
let connect = '';
/** Lets all running tasks finish. */
let release = () => {};

beforeAll(async () => {
  const released = new Promise<void>((resolve) => {
    release = resolve;
  });
  atTestEnd(() => release());
  const started = await startReeve({ handlers: { bill: () => released }, onError: () => {}, concurrency: 20 });
  atTestEnd(started.stop);
  connect = started.connect;
  it = await startConsole(connect);
  const submit = (keys: readonly string[]) => it.ask('/tasks', { handler: 'bill', payload: null, keys });
  for (let at = 0; at < 3; at += 1) await submit(['customer:42']);
  for (let at = 0; at < 2; at += 1) await submit(['serial:a/b']);
}, 90_000);

const change = (name: string, limit: unknown) => it.ask(`/keys/${encodeURIComponent(name)}`, { limit }, 'PATCH');
const keysAre = (keys: readonly object[]) =>
  eventually(
    async () => {
      const found = await it.ask<LimitedKeys>('/keys');
      const told = found.keys.map(({ key, limit, running, ready }) => ({ key, limit, running, ready }));
      return JSON.stringify(told) === JSON.stringify(keys);
    },
    { what: `the keys are ${JSON.stringify(keys)}` },
  );

describe('concurrency keys', () => {
  test('are listed with their running and waiting counts, wherever the limit was set', async () => {
    const serial = { key: 'serial:a/b', limit: 1, running: 1, ready: 1 };
    await keysAre([serial]);
    const set = new TestProcess(reeve('config', 'set', 'limits/customer/atOnce=5', '--connect', connect), {});
    expect(await set.exited).toMatchObject({ code: 0 });
    await keysAre([serial, { key: 'customer:42', limit: 5, running: 3, ready: 0 }]);
    expect(await change('customer:42', 3)).toEqual({ key: 'customer:42', limit: 3 });
    await keysAre([serial, { key: 'customer:42', limit: 3, running: 3, ready: 0 }]);
    await it.ask('/tasks', { handler: 'bill', payload: null, keys: ['customer:42'] });
    await keysAre([{ key: 'customer:42', limit: 3, running: 3, ready: 1 }, serial]);
    expect((await it.ask<{ tasks: number }>('/tasks/groups?key=customer:42')).tasks).toBe(4);
    // A key without its own limit inherits its family's.
    expect(await change('customer:42', false)).toEqual({ key: 'customer:42', limit: 5 });
    await keysAre([serial, { key: 'customer:42', limit: 5, running: 4, ready: 0 }]);
    expect(await change('customer', false)).toEqual({ key: 'customer' });
  });

  test('can be limited with the right permission if the name is valid, and the change is recorded', async () => {
    for (const [name, limit] of [
      ['serial', 2],
      ['custo/mer:a', 2],
      ['no family', 2],
      ['customer', -1],
      ['customer', '2'],
    ] as const)
      expect(await change(name, limit)).toMatchObject({ status: 400, code: 'invalid_argument' });
    const headers = { authorization: `Bearer ${it.readOnlyKey}`, 'content-type': 'application/json' };
    const refused = await it.send('/api/v1/keys/customer', { method: 'PATCH', headers, body: '{"limit":1}' });
    expect(refused.status).toBe(403);
    const { entries } = await it.ask<AuditLog>('/audit');
    expect(entries).toContainEqual(expect.objectContaining({ about: { key: 'customer:42', limit: 3 } }));
  });

  (browserPath === undefined ? test.skip : test)('are limited on the page "Queues", which takes it back', async () => {
    const browser = await startBrowser();
    const page = await browser.newPage();
    await page.goto(it.link.replace('/#', '/queues#'));
    // A slow refresh serves the cached limit of the first test, and the dialog would keep that one.
    await page.getByText('Unlimited').waitFor();
    await page.getByRole('button', { name: 'Set limit: customer', exact: true }).press('Enter');
    // Keys typed immediately go to the dialog.
    await page.keyboard.type('2');
    await page.getByText('reeve keys set customer --limit 2').waitFor();
    await page.keyboard.press('Enter');
    const row = page.getByRole('row', { name: /^customer:42/ });
    await row.getByText('4 of 2').waitFor();
    await page.getByText('Concurrency limit for customer set to 2.').waitFor();
    await page.getByRole('button', { name: 'Undo' }).click();
    await row.waitFor({ state: 'detached' });
    await page.getByText('Unlimited').waitFor();
  });
});
