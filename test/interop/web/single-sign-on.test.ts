import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeAll, describe, expect, jest, test } from '@jest/globals';
import { startReeve, type TestReeve } from '@reeve/library/testing';
import {
  accepts,
  atTestEnd,
  eventually,
  freePort,
  startProcess,
  type TestProcess,
  temporaryDirectory,
} from '@reeve/testkit';
import type { Browser, Page } from 'playwright-core';
import { browserPath, startBrowser } from '../../e2e/browser.ts';
import { reeve } from '../../e2e/fleet.ts';
import { expectCount, expectFlawlessInAllViews, expectValue } from '../../e2e/page-assertions.ts';
import { describeWith } from '../foreign-cases.ts';
import { CLIENT, INSTALLED, type Provider, startOauth2Proxy, startProvider } from './identity-providers.ts';

jest.setTimeout(120_000);

const NGINX = '/usr/sbin/nginx';
const CALLBACK = '/api/v1/oidc/callback';
const GRANTS = [
  'group:engineering=read',
  'group:on-call=read,payloads,operate',
  'email:ada@example.com=admin,read',
] as const;

let cluster: TestReeve;
let browser: Browser;
let scriptErrors: string[] = [];
const keyFile = join(temporaryDirectory(), 'key');

function startConsoleProcess(port: number, flags: readonly string[], grants: readonly string[] = GRANTS) {
  const place = ['--connect', cluster.connect, '--port', `${port}`, '--key-file', keyFile];
  const argv = reeve('console', ...place, ...flags, ...grants.flatMap((grant) => ['--grant', grant]), '--json');
  return startProcess(argv, { env: { REEVE_OIDC_SECRET: CLIENT.secret }, ready: /"port":/, readyDeadlineMs: 60_000 });
}

function toOidcFlags(origin: string, { issuer }: Provider): readonly string[] {
  return ['--public-url', origin, '--oidc-issuer', issuer, '--oidc-client', CLIENT.id, '--no-links'];
}

async function endSessions(user: string): Promise<void> {
  const command = await startProcess(reeve('console', 'sign-out', user, '--connect', cluster.connect));
  expect([await command.exited, command.stderr]).toEqual([{ code: 0, signal: null }, expect.any(String)]);
}

/** Returns the path of a failed task whose next attempt succeeds. */
async function createFailedTask(): Promise<string> {
  const task = await cluster.reeve.submit('flaky', {});
  await task.finished();
  return `/tasks/${task.taskId}`;
}

async function visit(url: string): Promise<Page> {
  const page = await browser.newPage();
  page.on('pageerror', (error) => scriptErrors.push(error.message));
  await page.goto(url);
  return page;
}

function findButton(page: Page, name: string) {
  return page.getByRole('button', { name, exact: true });
}

function clickSso(page: Page): Promise<void> {
  return page.getByRole('link', { name: 'Sign in with SSO' }).click();
}

async function waitUntilLive(page: Page, url: string): Promise<void> {
  await page.locator('.live-status.live').waitFor();
  expect(page.url()).toBe(url);
}

/** The console remembers the state of the provider for a second, and a test can change it sooner. */
async function waitUntilProviderSeems(state: 'up' | 'down', origin: string): Promise<void> {
  const matches = async () => {
    const response = await fetch(`${origin}/api/v1/oidc/start`, { redirect: 'manual' });
    await response.body?.cancel();
    return response.headers.has('location') === (state === 'up');
  };
  await eventually(matches, { what: `the console finds the provider ${state}` });
}

async function retryTask(page: Page): Promise<void> {
  await findButton(page, 'Retry').click();
  await page.locator('.page-header').getByText('Succeeded').waitFor();
}

/** What every way of signing in must do. */
function testGrants(signIn: (user: string, path: string) => Promise<Page>): void {
  test('a reader returns to the requested page, and sees no Retry', async () => {
    const path = `${await createFailedTask()}?from=a%20mail&b=%2F`;
    const page = await signIn('rita', path);
    await page.getByText('Hidden: requires the "payloads" right').waitFor();
    await expectValue(page, 'location.pathname + location.search', path);
    await page.getByRole('button', { name: /^Account: rita/ }).waitFor();
    await expectCount(page.locator('.page-header button'), 0);
  });

  test('an on-call user retries a task', async () => {
    const page = await signIn('omar', await createFailedTask());
    await retryTask(page);
    const { retried } = await cluster.reeve.task(page.url().slice(-36)).describe();
    expect(retried).toMatchObject({ by: 'omar@example.com' });
  });

  test('a user without a grant has no access', async () => {
    const page = await signIn('nora', '/tasks');
    await page.getByRole('heading', { name: 'No access' }).waitFor();
    await page.getByText('sales').waitFor();
    expect(await page.evaluate("fetch('/api/v1/tasks').then(({ status }) => status)")).toBe(403);
    await expectFlawlessInAllViews(page);
  });
}

(browserPath === undefined ? describe.skip : describe)('single sign-on in a browser', () => {
  beforeAll(async () => {
    const failed = new Set<string>();
    const flaky = (_: unknown, { taskId }: { readonly taskId: string }) => {
      if (failed.has(taskId)) return;
      failed.add(taskId);
      throw new TypeError('first attempt');
    };
    cluster = await startReeve({ handlers: { flaky }, onError: () => {} });
    atTestEnd(cluster.stop);
    browser = await startBrowser();
  });

  afterEach(async () => {
    await Promise.all(browser.contexts().map((context) => context.close()));
    const errors = scriptErrors;
    scriptErrors = [];
    expect(errors).toEqual([]);
  });

  for (const name of ['oidc-provider', 'glewlwyd'] as const) {
    describeWith(name, INSTALLED[name])(`with ${name}`, () => {
      let origin = '';
      let provider: Provider;
      let served: TestProcess;
      let serve: (grants?: readonly string[]) => Promise<TestProcess>;

      beforeAll(async () => {
        const port = await freePort();
        origin = `http://127.0.0.1:${port}`;
        provider = await startProvider(name, [origin + CALLBACK]);
        serve = (grants) => startConsoleProcess(port, toOidcFlags(origin, provider), grants);
        served = await serve();
      });

      async function signIn(user: string, path: string): Promise<Page> {
        const page = await visit(origin + path);
        await clickSso(page);
        await provider.logIn(page, user);
        return page;
      }

      testGrants(signIn);

      test('the sign-in page does not mention links that are switched off', async () => {
        const page = await visit(origin);
        await page.getByText('Use an API key').click();
        expect(await page.textContent('main')).not.toContain('link');
        await expectFlawlessInAllViews(page);
      });

      test('only a verified address matches a grant', async () => {
        await (await signIn('ada', '/access')).getByRole('heading', { name: 'API keys' }).waitFor();
        await (await signIn('eve', '/access')).getByRole('heading', { name: 'No access' }).waitFor();
      });

      test('a wrong state and a foreign return address are refused', async () => {
        const page = await visit(origin);
        const [callback] = await Promise.all([
          page.waitForRequest((request) => request.url().startsWith(origin + CALLBACK)),
          clickSso(page).then(() => provider.logIn(page, 'omar')),
        ]);
        // This browser has started a sign-in of its own, with another state.
        const other = await visit(`${origin}/api/v1/oidc/start`);
        await other.locator('#username').waitFor();
        expect((await other.goto(callback.url()))?.status()).toBe(400);
        expect((await other.request.get(`${origin}/api/v1/session`)).status()).toBe(401);

        const foreign = `//${new URL(provider.issuer).host}/`;
        const refusal = await other.goto(`${origin}/api/v1/oidc/start?${new URLSearchParams({ return: foreign })}`);
        expect(refusal?.status()).toBe(400);
      });

      test('"reeve console sign-out" ends an open page, which keeps its address', async () => {
        const path = '/tasks?state=failed';
        const [page, other] = [await signIn('omar', path), await signIn('rita', path)];
        await Promise.all([page, other].map((one) => waitUntilLive(one, origin + path)));
        await endSessions('omar@example.com');
        await page.getByText('Your session has ended.').waitFor();
        expect(page.url()).toBe(origin + path);
        await other.reload();
        await waitUntilLive(other, origin + path);
        await clickSso(page);
        // The provider may still have a session of its own.
        const consent = page.getByRole('button', { name: 'Continue' });
        await page.locator('#password, .live-status').or(consent).filter({ visible: true }).first().waitFor();
        if (await page.isVisible('#password')) await provider.logIn(page, 'omar');
        else if (name === 'glewlwyd') await consent.click();
        await waitUntilLive(page, origin + path);
      });

      test('a user signs out, and stays signed out after a reload', async () => {
        const page = await signIn('rita', '/queues');
        await page.getByRole('button', { name: /^Account/ }).click();
        await page.getByRole('dialog').getByText('read in all queues').waitFor();
        await expectFlawlessInAllViews(page);
        await findButton(page, 'Sign out').click();
        await page.getByText('You have signed out.').waitFor();
        await page.reload();
        await clickSso(page);
        // The provider's own session must not sign the user in again unasked.
        await provider.logIn(page, 'rita');
        await waitUntilLive(page, `${origin}/queues`);
      });

      test('sessions outlast an outage of the provider, and its new signing key is accepted', async () => {
        const path = await createFailedTask();
        const page = await signIn('omar', path);
        await waitUntilLive(page, origin + path);
        await provider.stop();
        await waitUntilProviderSeems('down', origin);
        await page.reload();
        await retryTask(page);
        const late = await visit(origin + path);
        await clickSso(late);
        await late
          .locator('main[data-reason]')
          .getByText(/provider/)
          .first()
          .waitFor();

        await provider.restart();
        await waitUntilProviderSeems('up', origin);
        await late.getByRole('link', { name: 'Try again' }).click();
        await provider.logIn(late, 'rita');
        await waitUntilLive(late, origin + path);
      });

      test('an open page follows a changed grant', async () => {
        const page = await signIn('omar', await createFailedTask());
        await findButton(page, 'Retry').waitFor();
        await served.stop();
        served = await serve(['group:on-call=read']);
        await page.getByText('Hidden: requires the "payloads" right').waitFor();
        await expectCount(page.locator('.page-header button'), 0);
        await served.stop();
      });
    });
  }

  describeWith(
    'oauth2-proxy',
    INSTALLED['oauth2-proxy'],
    INSTALLED['oidc-provider'],
  )('behind oauth2-proxy', () => {
    let origin = '';
    let provider: Provider;

    beforeAll(async () => {
      const [front, back] = [await freePort(), await freePort()];
      origin = `http://127.0.0.1:${front}`;
      provider = await startProvider('oidc-provider', [`${origin}/oauth2/callback`]);
      const headers = ['--user-header', 'X-Forwarded-Email', '--groups-header', 'X-Forwarded-Groups'];
      await startConsoleProcess(back, ['--public-url', origin, '--behind-proxy', '127.0.0.1', ...headers]);
      await startOauth2Proxy(front, provider, `http://127.0.0.1:${back}/`);
    });

    async function signIn(user: string, path: string): Promise<Page> {
      const page = await visit(origin + path);
      await provider.logIn(page, user);
      // Another test may have signed this user out of the cluster.
      const again = page.getByRole('button', { name: /^Sign in as/ });
      await again
        .or(page.getByRole('navigation', { name: 'Main' }))
        .or(page.getByText('No access'))
        .first()
        .waitFor();
      if (await again.isVisible()) await again.click();
      return page;
    }

    testGrants(signIn);

    test("the end of the proxy's session leads to its login, and back to the page", async () => {
      const page = await signIn('rita', '/queues');
      await waitUntilLive(page, `${origin}/queues`);
      await page.context().clearCookies();
      // The open stream reports this task, and the page's next request fails.
      await createFailedTask();
      await provider.logIn(page, 'rita');
      await waitUntilLive(page, `${origin}/queues`);
    });
  });

  describeWith(
    'nginx',
    NGINX,
    INSTALLED.glewlwyd,
  )('with two consoles behind nginx', () => {
    test('one console starts a sign-in, the other completes it, and either serves the session', async () => {
      const [front, first, second] = [await freePort(), await freePort(), await freePort()];
      const origin = `http://127.0.0.1:${front}`;
      const provider = await startProvider('glewlwyd', [origin + CALLBACK]);
      const flags = toOidcFlags(origin, provider);
      const leaving = await startConsoleProcess(first, flags);
      await startConsoleProcess(second, flags);
      await startNginx(front, [first, second]);

      const path = await createFailedTask();
      const page = await visit(origin + path);
      await clickSso(page);
      await provider.logIn(page, 'omar');
      await waitUntilLive(page, origin + path);
      leaving.kill('SIGKILL');
      await page.locator('.live-status.away').waitFor();
      await waitUntilLive(page, origin + path);
      await retryTask(page);
      await endSessions('omar@example.com');
      await page.getByText('Your session has ended.').waitFor();
    });
  });
});

/** Sends the callback to the second console, and everything else to the first while it is up. */
async function startNginx(port: number, [first, second]: readonly [number, number]): Promise<void> {
  const directory = temporaryDirectory();
  const paths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path ${name};`);
  const settings = `daemon off; master_process off; pid pid; events {}
    http {
      access_log off; ${paths.join(' ')}
      upstream reeve { server 127.0.0.1:${first}; server 127.0.0.1:${second} backup; }
      server {
        listen 127.0.0.1:${port}; proxy_http_version 1.1; proxy_set_header Host $http_host;
        location / { proxy_pass http://reeve; }
        location ${CALLBACK} { proxy_pass http://127.0.0.1:${second}; }
      }
    }`;
  writeFileSync(join(directory, 'nginx.conf'), settings);
  await startProcess([NGINX, '-p', directory, '-c', 'nginx.conf', '-e', 'stderr'], { ready: () => accepts(port) });
}
