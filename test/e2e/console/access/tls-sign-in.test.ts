import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, jest, test } from '@jest/globals';
import { CertificateAuthority, temporaryDirectory } from '@reeve/testkit';
import { browserPath, openPage, startBrowser } from '../../browser.ts';
import { startServer } from '../../cli/server.ts';

jest.setTimeout(180_000);

(browserPath === undefined ? test.skip : test)(
  'a browser signs in, follows events and signs out over TLS',
  async () => {
    const directory = temporaryDirectory();
    const { cert, key } = new CertificateAuthority().issue({ subject: '/CN=localhost' });
    const file = join(directory, 'reeve.yaml');
    writeFileSync(file, JSON.stringify({ http: { cert, key } }));
    const server = await startServer(['--config', file, '--data-dir', join(directory, 'data'), '--port', '0']);
    const [link = ''] = /https:\/\/\S+#key=\S+/.exec(await server.run('console link')) ?? [];
    const page = await openPage(await startBrowser(), link, { ignoreHTTPSErrors: true, onError: () => {} });
    await page.locator('.live-status.live').waitFor();
    const cookies = await page.context().cookies();
    expect(cookies).toMatchObject([{ name: expect.stringMatching(/^__Host-/), secure: true, httpOnly: true }]);
    expect(page.url()).not.toContain('#key');

    await page.reload();
    await page.getByRole('button', { name: /^Account/ }).click();
    await page.getByRole('button', { name: 'Sign out' }).click();
    await page.getByLabel('Console link or API key').waitFor();
    await page.context().addCookies(cookies);
    expect(await page.evaluate("fetch('/api/v1/tasks').then(({ status }) => status)")).toBe(401);

    const created = await server.run('token create viewer --may read --json');
    await page.getByLabel('Console link or API key').fill(JSON.parse(created).key);
    await page.getByRole('button', { name: 'Sign in' }).click();
    await page.getByRole('button', { name: 'Account: viewer' }).waitFor();
  },
);
