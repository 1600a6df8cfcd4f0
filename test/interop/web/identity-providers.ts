import { homedir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { accepts, freePort, startProcess } from '@reeve/testkit';
import type { Page } from 'playwright-core';

export const CLIENT = { id: 'reeve', secret: 'reeve-client-secret' };

/** The files that `.ci/install-peers` installs. */
export const INSTALLED = {
  'oidc-provider': join(homedir(), '.cache/reeve-oidc/node_modules/oidc-provider'),
  glewlwyd: '/usr/bin/glewlwyd',
  'oauth2-proxy': join(homedir(), '.cache/reeve-peers/bin/oauth2-proxy'),
};

export type ProviderName = 'oidc-provider' | 'glewlwyd';

export interface Provider {
  readonly issuer: string;
  /** Fills in the provider's login page. `providers/setup.mjs` lists the users. */
  logIn(page: Page, user: string): Promise<void>;
  stop(): Promise<unknown>;
  /** Starts the provider again, with a new signing key and no sessions. */
  restart(): Promise<void>;
}

function findProgram(file: string): string {
  return fileURLToPath(new URL(`providers/${file}`, import.meta.url));
}

/** Fills in and submits the form in one script, because Glewlwyd clears it whenever a background request returns. */
async function submitLoginForm(page: Page, user: string): Promise<void> {
  await page.locator('#loginbut').waitFor();
  await page.evaluate(`
    for (const [id, text] of Object.entries(${JSON.stringify({ username: user, password: 'correct horse' })})) {
      // Glewlwyd asks a user whom it knows only for the password.
      const input = document.querySelector('input#' + id + ':read-write');
      if (input === null) continue;
      input.focus();
      input.select();
      document.execCommand('insertText', false, text);
    }
    document.querySelector('#loginbut').click();
  `);
}

export async function startProvider(name: ProviderName, redirects: readonly string[]): Promise<Provider> {
  const flags = ['--port', `${await freePort()}`, ...redirects.flatMap((url) => ['--redirect', url])];
  const argv = [process.execPath, findProgram(`${name}.mjs`), ...flags];
  const start = () => startProcess(argv, { ready: /^issuer /, readyDeadlineMs: 60_000 });
  let running = await start();
  return {
    issuer: /^issuer (.*)$/m.exec(running.stdout)?.[1] ?? '',
    logIn: async (page, user) => {
      await submitLoginForm(page, user);
      if (name === 'glewlwyd') await page.getByRole('button', { name: 'Continue' }).click();
    },
    stop: () => running.stop(),
    restart: async () => {
      await running.stop();
      running = await start();
    },
  };
}

export async function startOauth2Proxy(port: number, { issuer }: Provider, upstream: string): Promise<void> {
  await startProcess([findProgram('oauth2-proxy.sh'), `${port}`, issuer, upstream], { ready: () => accepts(port) });
}
