import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { type IncomingMessage, request as requestHttp } from 'node:http';
import { type RequestOptions, request as requestHttps } from 'node:https';
import { join } from 'node:path';
import { json, text } from 'node:stream/consumers';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { startReeve } from '@reeve/library/testing';
import type { Reeve } from '@reeve/sdk';
import { accepts, atTestEnd, CertificateAuthority, freePort, startProcess, temporaryDirectory } from '@reeve/testkit';
import { startConsole, type TestConsole } from '../../e2e/console-stage.ts';
import { describeWith } from '../foreign-cases.ts';
import { type Language, languages } from '../languages/languages.ts';

const NGINX = '/usr/sbin/nginx';
const PUBLIC_URL = 'https://reeve.example.com';

/** Returns the first nginx example of a page. */
function readExample(page: string): string {
  const markdown = readFileSync(new URL(`../../../docs/operations/${page}.md`, import.meta.url), 'utf8');
  return /```nginx\n(.*?)```/s.exec(markdown)?.[1] ?? '';
}

/** Starts nginx with three servers: as documented, with its defaults, and with the documented login. */
async function startNginx(consolePort: number, authority: CertificateAuthority) {
  const directory = temporaryDirectory();
  const ports = { documented: await freePort(), defaults: await freePort(), login: await freePort() };
  const { cert, key } = authority.issue({ subject: '/CN=localhost' });
  const servers = `${readExample('console')}
    server { listen 127.0.0.1:${ports.defaults}; location / { proxy_pass http://10.0.0.4:7338; } }
    server { listen 127.0.0.1:${ports.login}; ${readExample('single-sign-on')} }`
    .replace('listen 443', `listen 127.0.0.1:${ports.documented}`)
    .replace('/etc/nginx/reeve.pem', cert)
    .replace('/etc/nginx/reeve.key', key)
    .replace('/etc/nginx/passwords', join(directory, 'passwords'))
    .replaceAll(/10\.0\.0\.\d:7338/g, `127.0.0.1:${consolePort}`);
  const paths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path ${name};`);
  const main = 'daemon off; master_process off; pid pid; events {}';
  writeFileSync(join(directory, 'nginx.conf'), `${main} http { access_log off; ${paths.join(' ')} ${servers} }`);
  writeFileSync(join(directory, 'passwords'), 'ada:{PLAIN}secret\n');
  await startProcess([NGINX, '-p', directory, '-c', 'nginx.conf', '-e', 'stderr'], {
    ready: () => accepts(ports.login),
  });
  return {
    documented: `https://127.0.0.1:${ports.documented}`,
    defaults: `http://127.0.0.1:${ports.defaults}`,
    login: `http://127.0.0.1:${ports.login}`,
  };
}

describeWith('nginx', NGINX)('the console behind nginx', () => {
  const authority = new CertificateAuthority();
  let reeve: Reeve;
  let behind: TestConsole;
  let origins: Awaited<ReturnType<typeof startNginx>>;

  beforeAll(async () => {
    const cluster = await startReeve({ history: true });
    atTestEnd(cluster.stop);
    ({ reeve } = cluster);
    const proxy = { addresses: ['127.0.0.1'], header: 'Remote-User' };
    behind = await startConsole(cluster.connect, { proxy, publicUrl: new URL(PUBLIC_URL) });
    origins = await startNginx(behind.port, authority);
  }, 90_000);

  async function send(url: string, options: RequestOptions = {}, body?: string): Promise<IncomingMessage> {
    const all = { ca: readFileSync(authority.cert), servername: 'localhost', agent: false, ...options };
    const sent = (url.startsWith('https') ? requestHttps : requestHttp)(url, { method: body ? 'POST' : 'GET', ...all });
    return (await once(sent.end(body), 'response'))[0];
  }

  describe.each(['documented', 'defaults'] as const)('with the %s settings', (name) => {
    const browser = { host: 'reeve.example.com', origin: PUBLIC_URL, 'content-type': 'application/json' };

    test('serves pages, sign-in, long polls, event streams and batches', async () => {
      const api = `${origins[name]}/api/v1`;
      expect(await text(await send(`${origins[name]}/tasks`, { headers: browser }))).toContain('<html');
      const entered = await send(`${api}/session`, { headers: browser }, JSON.stringify({ key: behind.key }));
      const [cookie = ''] = entered.resume().headers['set-cookie'] ?? [];
      expect(cookie).toMatch(/^__Host-.*; Secure/);
      const headers = { ...browser, cookie: cookie.split(';')[0] };
      const { taskId } = (await json(await send(`${api}/tasks`, { headers }, '{"handler":"none"}'))) as {
        taskId: string;
      };

      const waiting = send(`${api}/tasks/${taskId}?waitMs=30000`, { headers });
      // With buffering, neither stream would begin before its end.
      const [events, stream] = [
        await send(`${api}/events`, { headers }),
        await send(`${api}/tasks/${taskId}/stream`, { headers }),
      ];
      expect(`${await once(events, 'data')}`).toContain('event: armed');
      events.destroy();
      await reeve.task(taskId).cancel();
      expect(await text(stream)).toContain('"type":"finished"');
      expect(await json(await waiting)).toMatchObject({ status: { outcome: 'cancelled' } });

      // More than the sockets hold, if the limit allows it: nginx stops sending a request once its response begins.
      const count = name === 'documented' ? 200 : 5;
      const line = `${JSON.stringify({ handler: 'none', payload: 1 }).padEnd(100_000)}\n`;
      const batch = await send(
        `${api}/tasks`,
        { headers: { ...headers, 'content-type': 'application/x-ndjson' } },
        line.repeat(count),
      );
      expect((await text(batch)).match(/"taskId"/g)).toHaveLength(count);
    });

    test('carries large values of a worker, or fails only their tasks', async () => {
      const { argv, env } = await (languages[0] as Language).prepare();
      const link = { REEVE_CONSOLE: `${origins[name]}/#key=${behind.key}`, SSL_CERT_FILE: authority.cert };
      const worker = await startProcess(argv, { env: { ...env, ...link, NAME: name, QUEUE: name, LEASE_MS: '30000' } });
      const payloads = [{ result: 2e6 }, ...Array(3).fill({ result: 5e5 }), { result: 1, padding: 'x'.repeat(2e6) }];
      const tasks = await reeve.submitAll(payloads.map((payload) => ({ handler: 'sized', payload, queue: name })));
      const statuses = await Promise.all(tasks.map((task) => task.finished()));
      expect(statuses.map(({ result, error }) => error?.message ?? `${result}`.length)).toEqual([
        name === 'documented' ? 2e6 : expect.stringMatching(/result.*413.*client_max_body_size/),
        ...[5e5, 5e5, 5e5, 1],
      ]);
      worker.kill('SIGTERM');
      expect(await worker.exited).toEqual({ code: 0, signal: null });
    });
  });

  test("takes a user's name from the proxy's login, and the proxy's address from the connection", async () => {
    const headers = { 'remote-user': 'eve', 'x-forwarded-for': '127.0.0.1' };
    const session = await send(`${origins.login}/api/v1/session`, { headers, auth: 'ada:secret' });
    expect(await json(session)).toMatchObject({ name: 'ada' });
    const direct = await send(`http://127.0.0.1:${behind.port}/api/v1/session`, { headers, localAddress: '127.0.0.2' });
    expect(await json(direct)).toMatchObject({ code: 'no_key' });
  });
});
