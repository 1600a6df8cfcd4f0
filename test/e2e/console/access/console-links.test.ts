import { randomBytes } from 'node:crypto';
import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import { connect as openSession } from '@reeve/client';
import { runConsole } from '@reeve/console';
import { LinkStore } from '@reeve/console/links';
import { startReeve } from '@reeve/library/testing';
import { atTestEnd, fourLetterWord, TestProcess } from '@reeve/testkit';
import { browserPath, startBrowser } from '../../browser.ts';
import { enter, startConsole, type TestConsole } from '../../console-stage.ts';
import { reeve } from '../../fleet.ts';

jest.setTimeout(90_000);

let connect = '';
let consoles: readonly [TestConsole, TestConsole];

beforeAll(async () => {
  const started = await startReeve();
  atTestEnd(started.stop);
  connect = started.connect;
  const secret = randomBytes(32);
  consoles = [await startConsole(connect, { secret }), await startConsole(connect, { secret })];
}, 90_000);

async function run(...words: readonly string[]) {
  const child = new TestProcess(reeve(...words, '--connect', connect), {});
  const { code } = await child.exited;
  return { code, stdout: child.stdout.trim(), stderr: child.stderr };
}

const newLink = async (...words: readonly string[]) => (await run('console', 'link', ...words)).stdout;
const whoIs = async (cookie: string, { send }: TestConsole = consoles[0]) =>
  JSON.parse((await send('/api/v1/session', { headers: { cookie } })).body) as { may?: string[]; detail?: string };

test('reeve console link explains that a console runs with --no-links', async () => {
  const place = ['--connect', connect, '--root', '/no-links'];
  const client = await openSession({ servers: connect });
  await client.create('/no-links', Buffer.alloc(0)).finally(() => client.close());
  const options = { connect, root: '/no-links', host: '127.0.0.1', port: 0, secret: randomBytes(32), links: false };
  const running = await runConsole({ ...options, logger: { debug() {}, info() {}, warn() {}, error() {} } });
  const child = new TestProcess(reeve('console', 'link', ...place), {});
  const { code } = await child.exited.finally(() => running.stop());
  expect([code, child.stderr, running.link]).toEqual([
    5,
    expect.stringContaining('--no-links'),
    `http://127.0.0.1:${running.port}`,
  ]);
});

describe('a sign-in link', () => {
  test('signs in one browser, even when several open it on different consoles', async () => {
    const link = await newLink();
    expect(link).toMatch(/^http:\/\/127\.0\.0\.1:\d+\/#key=link_[\w-]{43}$/);
    const cookies = await Promise.all([...consoles, ...consoles, ...consoles].map(({ send }) => enter(send, link)));
    const [cookie = '', ...others] = cookies.filter((one) => one !== '');
    expect(others).toEqual([]);
    for (const one of consoles) expect((await whoIs(cookie, one)).may).toContain('operate');
  });

  test('keeps its state on a console started later', async () => {
    const [used, fresh] = [await newLink(), await newLink()];
    await enter(consoles[0].send, used);
    const later = await startConsole(connect);
    expect([await enter(later.send, used), await enter(later.send, fresh)]).toEqual([
      '',
      expect.stringMatching(/^reeve-/),
    ]);
  });

  test('can be read-only, and is described in JSON output', async () => {
    const { stdout } = await run('console', 'link', '--view', '--json');
    const { console: link, ...rest } = JSON.parse(stdout) as { readonly console: string };
    expect(rest).toEqual({ host: expect.any(String), expiresAt: expect.any(Number) });
    expect((await whoIs(await enter(consoles[0].send, link))).may).toEqual(['read', 'payloads']);
  });

  test('is rejected as an API key, with an explanation', async () => {
    const headers = { authorization: `Bearer ${(await newLink()).split('#key=')[1]}` };
    const { status, body } = await consoles[0].send('/api/v1/tasks', { headers });
    expect({ status, body }).toEqual({ status: 401, body: expect.stringContaining('reeve token create') });
  });

  test('cannot be guessed in a way that loads the coordinators', async () => {
    const port = Number(connect.split(':')[1]);
    const asked = async () => Number(/^Received: (\d+)$/m.exec(await fourLetterWord(port, 'srvr'))?.[1]);
    const before = await asked();
    const guesses = Array.from({ length: 300 }, (_, at) => enter(consoles[0].send, `#key=link_${at}`));
    expect(new Set(await Promise.all(guesses))).toEqual(new Set(['']));
    expect((await asked()) - before).toBeLessThan(300);
    expect(await enter(consoles[0].send, await newLink())).toMatch(/^reeve-/);
  });

  test('cannot be created without a running console', async () => {
    await run('namespaces', 'create', 'quiet');
    const { code, stderr } = await run('console', 'link', '--namespace', 'quiet');
    expect({ code, stderr }).toEqual({
      code: 3,
      stderr: expect.stringMatching(/\bquiet\b.*"reeve console"/s),
    });
  });

  test('does not re-create a namespace that was deleted while the console ran', async () => {
    const client = await openSession({ servers: connect });
    const store = new LinkStore(client, '/reeve/namespaces/gone');
    await expect(store.announce('a-console', { url: 'http://127.0.0.1:1', host: 'here' })).rejects.toThrow(/gone/);
    expect(await client.exists('/reeve/namespaces/gone')).toBeUndefined();
    await client.close();
  });

  const tested = browserPath === undefined ? test.skip : test;

  tested('opens again where it was opened, and elsewhere says that it was used, and how to get another', async () => {
    const link = await newLink();
    const browser = await startBrowser();
    const [own, other] = [await browser.newContext(), await browser.newContext()];
    const page = await own.newPage();
    for (const _ of ['at first', 'again']) {
      await page.goto('about:blank');
      await page.goto(link);
      await page.getByRole('navigation', { name: 'Main' }).waitFor();
    }
    const stranger = await other.newPage();
    await stranger.goto(link);
    await stranger.getByText('This link has already been used').waitFor();
    await stranger.getByText('reeve console link').waitFor();
    await stranger.getByLabel('Console link or API key').fill(await newLink());
    await stranger.keyboard.press('Enter');
    await stranger.getByRole('navigation', { name: 'Main' }).waitFor();
  });

  tested('loads anew where a proxy before the console wants a login again', async () => {
    const browser = await startBrowser();
    const page = await browser.newPage();
    await page.goto(await newLink());
    await page.getByRole('navigation', { name: 'Main' }).waitFor();
    await page.route('**/api/v1/**', (route) => route.fulfill({ status: 401, json: {} }));
    const loaded = page.waitForEvent('load');
    await page.getByRole('link', { name: 'Queues' }).click();
    await loaded;
  });
});
