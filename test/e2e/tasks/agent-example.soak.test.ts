import { once } from 'node:events';
import { cpSync } from 'node:fs';
import { createServer } from 'node:http';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from '@jest/globals';
import { startReeve } from '@reeve/library/testing';
import { atTestEnd, startProcess, temporaryDirectory } from '@reeve/testkit';
import { browserPath, openPage, startBrowser } from '../browser.ts';
import { linkModules } from '../documentation/modules.ts';
import { reeve } from '../fleet.ts';
import { expectTexts } from '../page-assertions.ts';

const EXAMPLE = fileURLToPath(new URL('../../../examples/agent', import.meta.url));
const LOCAL_FILES = ['node_modules', 'reeve-data'];

(browserPath === undefined ? test.skip : test)(
  'examples/agent shows the answer exactly once after a reload, a deployment and a killed worker',
  async () => {
    const project = temporaryDirectory();
    cpSync(EXAMPLE, project, { recursive: true, filter: (path) => !LOCAL_FILES.includes(basename(path)) });
    linkModules(project);
    const cluster = await startReeve({ history: true });
    atTestEnd(cluster.stop);
    const env = { REEVE_CONNECT: cluster.connect };
    const argv = reeve('worker', '--handlers', join(project, 'handlers.js'), '--slots', '1', '--session-timeout', '4s');
    const startServer = (port: string) =>
      startProcess([process.execPath, join(project, 'server.js')], {
        env: { ...env, PORT: port },
        ready: /http.*\n/,
        readyDeadlineMs: 60_000,
      });
    const [worker, server, browser] = await Promise.all([
      // This model stalls after its first word.
      startProcess(argv, { env: { ...env, TOKEN_MS: '1000000' } }),
      startServer('0'),
      startBrowser(),
    ]);
    const errors: string[] = [];
    const origin = server.stdout.replace('Open', '').trim();
    const page = await openPage(browser, origin, { onError: (text) => errors.push(text) });
    const answer = page.locator('#answer');

    await page.getByLabel('Question').fill('<b>Where?</b>');
    await page.getByRole('button', { name: 'Ask' }).click();
    await page.getByRole('button', { name: 'Approve' }).click();
    await expectTexts(answer, ['You ']);
    await page.reload();
    await expectTexts(answer, ['You ']);

    server.kill('SIGKILL');
    await server.exited;
    const { port } = new URL(origin);
    const proxy = createServer((_, reply) => reply.writeHead(502, { connection: 'close' }).end());
    const refused = page.waitForResponse((response) => response.request().resourceType() === 'eventsource');
    proxy.listen(Number(port), '127.0.0.1');
    expect((await refused).status()).toBe(502);
    await once(proxy.close(), 'close');
    await startServer(port);
    await page.getByText('Status: answering').waitFor();
    await expectTexts(answer, ['You ']);
    // The browser has logged the failed requests.
    errors.length = 0;

    worker.kill('SIGKILL');
    await startProcess(argv, { env: { ...env, TOKEN_MS: '1' } });

    const { composeAnswer, searchOrders } = await import(join(EXAMPLE, 'mocks.js'));
    for (const _ of ['live', 'reloaded']) {
      await page.getByText('Status: answered').waitFor();
      expect(await answer.textContent()).toBe(composeAnswer('<b>Where?</b>', searchOrders()));
      await page.reload();
    }
    const stranger = await fetch(`${origin}chats/${new URL(page.url()).searchParams.get('chat')}/events`);
    expect({ status: stranger.status, errors }).toEqual({ status: 404, errors: [] });
  },
  120_000,
);
