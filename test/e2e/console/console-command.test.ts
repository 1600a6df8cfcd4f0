import { statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import { connect as openSession } from '@reeve/client';
import { startReeve } from '@reeve/library/testing';
import { initialise } from '@reeve/task-store';
import { Layout } from '@reeve/tasks';
import {
  atTestEnd,
  freePort,
  startProcess,
  startReeveCoordinator,
  TestProcess,
  temporaryDirectory,
} from '@reeve/testkit';
import { reeve } from '../fleet.ts';

jest.setTimeout(60_000);

let connect = '';

beforeAll(async () => {
  const started = await startReeve();
  atTestEnd(started.stop);
  connect = started.connect;
}, 60_000);

/** Runs a callback while a console process is running. */
async function during<T>(words: readonly string[], work: (link: string) => Promise<T>): Promise<T> {
  const argv = reeve('console', '--connect', connect, '--port', '0', '--json', ...words);
  const running = await startProcess(argv, { ready: /"console":.*\n/, readyDeadlineMs: 60_000 });
  try {
    return await work((JSON.parse(running.stdout) as { readonly console: string }).console);
  } finally {
    await running.stop();
  }
}

async function refusal(...words: readonly string[]): Promise<string> {
  const child = new TestProcess(reeve('console', '--connect', connect, '--port', '0', ...words), {});
  expect((await child.exited).code).toBe(2);
  return child.stderr;
}

async function enter(link: string): Promise<string> {
  const [place = '', key] = link.split('/#key=');
  const headers = { 'content-type': 'application/json', 'sec-fetch-site': 'same-origin' };
  const answer = await fetch(`${place}/api/v1/session`, { method: 'POST', headers, body: JSON.stringify({ key }) });
  return answer.headers.get('set-cookie')?.split(';')[0] ?? '';
}

async function isLetIn(link: string, cookie: string): Promise<boolean> {
  return (await fetch(`${new URL(link).origin}/api/v1/session`, { headers: { cookie } })).ok;
}

describe('reeve console', () => {
  test('exits with 0 when it is stopped while no coordinator is reachable', async () => {
    const coordinator = await startReeveCoordinator();
    const argv = reeve('console', '--connect', coordinator.address, '--port', '0', '--json');
    const running = await startProcess(argv, { ready: /"console":.*\n/, readyDeadlineMs: 60_000 });
    await coordinator.kill();
    await running.line(/"event":"connection_lost"/);
    expect(await running.stop(30_000)).toEqual({ code: 0, signal: null });
  });

  test('keeps sessions across restarts only with a key file, which only its owner can read', async () => {
    const file = join(temporaryDirectory(), 'key');
    const cookie = await during(['--key-file', file], enter);
    expect(await during(['--key-file', file], (link) => isLetIn(link, cookie))).toBe(true);
    expect(statSync(file).mode & 0o777).toBe(0o600);
    expect(await during([], (link) => isLetIn(link, cookie))).toBe(false);
  });

  test('serves the API alone on --api-port, which also requires TLS for remote access', async () => {
    const api = `127.0.0.1:${await freePort()}`;
    const statusOf = async (path: string) => (await fetch(`http://${api}${path}`)).status;
    const paths = ['/', '/api/v1/browser/stream'];
    expect(await during(['--api-port', api.split(':')[1] ?? ''], () => Promise.all(paths.map(statusOf)))).toEqual([
      404, 401,
    ]);
    expect(await refusal('--api-host', '127.0.0.1')).toContain('requires --api-port');
    expect(await refusal('--api-port', '0', '--api-host', '0.0.0.0')).toContain('without TLS');
  });

  test('shares sessions through --shared-key only among consoles with the same credentials', async () => {
    const cookie = await during(['--shared-key'], enter);
    expect(await during(['--shared-key'], (link) => isLetIn(link, cookie))).toBe(true);
    expect(await during(['--shared-key', '--auth', 'digest:ada:two'], (link) => isLetIn(link, cookie))).toBe(false);
  });

  test('prints links with the public URL', async () => {
    expect(await during(['--public-url', 'https://reeve.example.com'], async (link) => link)).toMatch(
      /^https:\/\/reeve\.example\.com\/#key=/,
    );
  });

  test("allows signing in when the namespace's quota is exhausted", async () => {
    const { address } = await startReeveCoordinator({ config: ['enforceQuota=true'] });
    const client = await openSession({ servers: address });
    atTestEnd(() => client.close());
    await initialise(client, new Layout('/reeve'));
    await client.create('/zookeeper/quota/reeve', null);
    await client.create('/zookeeper/quota/reeve/zookeeper_limits', Buffer.from('byteHardLimit=1'));
    expect(await during(['--connect', address], enter)).toMatch(/^reeve-/);
  });

  test('rejects options that would send keys unencrypted, and invalid key files', async () => {
    expect(await refusal('--host', '*')).toMatch(/TLS.*--plain/s);
    const file = join(temporaryDirectory(), 'notes');
    writeFileSync(file, 'buy milk\n');
    expect(await refusal('--key-file', file)).toContain(file);
    expect(await refusal('--public-url', 'reeve.example.com')).toContain('reeve.example.com');
  });

  test('rejects invalid or spoofable origins, and a user header without a trusted proxy', async () => {
    for (const origin of ['*', 'http://app.example.com', 'https://app.example.com/page'])
      expect(await refusal('--allow-origin', origin)).toContain(`"${origin}"`);
    expect(await refusal('--behind-proxy', 'proxy.internal')).toMatch(/proxy\.internal.*10\.0\.0\.5/s);
    expect(await refusal('--user-header', 'Remote-User')).toContain('--behind-proxy');
  });
});
