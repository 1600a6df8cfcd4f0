import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { parseGrant } from '@reeve/console/grants';
import { startReeve } from '@reeve/library/testing';
import { accepts, atTestEnd, freePort, startProcess, temporaryDirectory } from '@reeve/testkit';
import { startConsole, type TestConsole } from '../../e2e/console-stage.ts';
import { describeWith } from '../foreign-cases.ts';

/** The location that `.ci/install-peers` installs to. */
const PROGRAM = join(homedir(), '.cache/reeve-peers/bin/oauth2-proxy');
const PASSWORD = 'correct horse';

/** Starts a proxy in front of a console, logs in, and returns the browser's headers. */
async function logIn(): Promise<{
  readonly behind: TestConsole;
  readonly ask: (path: string, init?: object) => Promise<Response>;
}> {
  const started = await startReeve();
  atTestEnd(started.stop);
  const port = await freePort();
  const origin = `http://127.0.0.1:${port}`;
  const proxy = { addresses: ['127.0.0.1'], header: 'X-Forwarded-User' };
  const behind = await startConsole(started.connect, {
    proxy,
    grants: [parseGrant('user:ada=read,payloads')],
    publicUrl: new URL(origin),
  });
  const passwords = join(temporaryDirectory(), 'passwords');
  writeFileSync(passwords, `ada:{SHA}${createHash('sha1').update(PASSWORD).digest('base64')}\n`);
  const where = [`--http-address=127.0.0.1:${port}`, `--upstream=http://127.0.0.1:${behind.port}/`];
  const who = ['--email-domain=*', `--htpasswd-file=${passwords}`, '--client-id=none', '--client-secret=none'];
  const cookies = ['--cookie-secure=false', `--cookie-secret=${'0'.repeat(32)}`];
  await startProcess([PROGRAM, ...where, ...who, ...cookies], { ready: () => accepts(port) });
  const body = new URLSearchParams({ username: 'ada', password: PASSWORD, rd: '/' });
  const entered = await fetch(`${origin}/oauth2/sign_in`, { method: 'POST', body, redirect: 'manual' });
  const jar = entered.headers.getSetCookie().map((cookie) => cookie.split(';')[0]);
  const ask = async (path: string, init: { readonly headers?: object } = {}) => {
    const own = { cookie: jar.join('; '), 'content-type': 'application/json', 'sec-fetch-site': 'same-origin' };
    const answer = await fetch(`${origin}/api/v1${path}`, { ...init, headers: { ...own, ...init.headers } });
    jar.push(...answer.headers.getSetCookie().map((cookie) => cookie.split(';')[0]));
    return answer;
  };
  return { behind, ask };
}

describeWith('oauth2-proxy', PROGRAM)('behind oauth2-proxy', () => {
  test('a login with a grant gives read access, a link grants write access, and events stream through', async () => {
    const { behind, ask } = await logIn();
    const pretended = { headers: { 'x-forwarded-user': 'eve' } };
    expect(await (await ask('/session', pretended)).json()).toMatchObject({ name: 'ada', may: ['read', 'payloads'] });
    const task = { method: 'POST', body: JSON.stringify({ argv: ['true'] }) };
    expect((await ask('/tasks', task)).status).toBe(403);
    const key = behind.link.split('#key=')[1];
    expect((await ask('/session', { method: 'POST', body: JSON.stringify({ key }) })).status).toBe(200);
    expect((await ask('/tasks', task)).status).toBe(201);
    const { entries } = (await (await ask('/audit')).json()) as { readonly entries: readonly object[] };
    expect(entries[0]).toMatchObject({ by: 'ada', call: 'POST /tasks' });
    const events = (await ask('/events')).body?.getReader();
    expect(Buffer.from((await events?.read())?.value ?? []).toString()).toContain('event: armed');
    await events?.cancel();
  }, 90_000);
});
