import { copyFileSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import { connect, type FollowedEvent, openTask } from '@reeve/sdk-core/http';
import { accepts, freePort, startProcess, temporaryDirectory } from '@reeve/testkit';
import { browserPath, startBrowser } from '../../e2e/browser.ts';
import { startConsole } from '../../e2e/console-stage.ts';
import {
  CHAT_TEXT,
  chat,
  type HttpStage,
  hasWait,
  readUntil,
  startHttpStage,
  toText,
} from '../../e2e/http/http-stage.ts';
import { INSTALL_MS_MAX, Installation, pack } from '../../package/installation.ts';
import { describeWith } from '../foreign-cases.ts';

jest.setTimeout(120_000);

/** The location that `.ci/install-peers` installs to. */
const DENO = join(homedir(), '.cache/reeve-deno/bin/deno');
const NGINX = '/usr/sbin/nginx';

/** What each runtime runs: a server's calls, a relayed stream, and a browser's calls with a token. */
const SCENARIO = `import { connect, openTask, ReeveError } from 'reeve/http';
export async function run({ url, apiKey, dead }) {
  const reeve = connect({ console: [dead, url], apiKey });
  const task = await reeve.submit('chat', 'q', { unique: crypto.randomUUID(), timeout: '1m' });
  const token = await task.createToken({ streams: ['answer'], signals: ['approve'] });
  const browser = openTask({ console: url, token });
  let text = '';
  for await (const events of browser.follow()) {
    for (const event of events) {
      if (event.type === 'chunk') text += event.value;
      if (event.waits?.length > 0) await browser.sendSignal('approve', 'yes', { wait: event.waits[0].name });
    }
  }
  const relayed = await task.streamResponse(new Request('http://app/'), { streams: [] }).text();
  const [many] = await reeve.submitAll([{ handler: 'echo', payload: 1 }]);
  const error = await task.cancel().catch((caught) => caught);
  const failure = [error instanceof ReeveError, error.name, error.code];
  return { text, result: await task.result(), isRelayed: relayed.includes('"finished"'), many: await many.result(), failure };
}
`;

const EXPECTED = {
  text: CHAT_TEXT,
  result: { approved: 'yes' },
  isRelayed: true,
  many: 1,
  failure: [true, 'ReeveError', 'task_finished'],
};

let stage: HttpStage;

beforeAll(async () => {
  stage = await startHttpStage();
});

describe('the packed reeve/http', () => {
  const user = new Installation();
  const installed = (path: string) => join(user.directory, 'node_modules', path);
  /** The program in the package for this platform. */
  const findProgram = (scope: string, name: string) =>
    installed(`${scope}/${readdirSync(installed(scope)).toSorted()[0]}/bin/${name}`);
  let settings: { readonly url: string; readonly apiKey: string; readonly dead: string };

  beforeAll(async () => {
    const flags = ['--prefer-offline', '--no-audit', '--no-fund', '--ignore-scripts'];
    await user.succeed('npm', 'install', ...flags, await pack(), 'workerd@1.20261217.1', 'bun@1.5.0');
    settings = { url: stage.url, apiKey: stage.console.key, dead: `http://127.0.0.1:${await freePort()}` };
    user.write('scenario.mjs', SCENARIO);
    const call = `await run(${JSON.stringify(settings)})`;
    user.write('main.mjs', `import { run } from './scenario.mjs';\nconsole.log(JSON.stringify(${call}));\n`);
    user.write(
      'worker.mjs',
      `import { run } from './scenario.mjs';\nexport default { fetch: async () => Response.json({ ...${call}, process: typeof process }) };\n`,
    );
  }, INSTALL_MS_MAX);

  test('runs in Node.js, with import and require, and lets it exit', async () => {
    expect(JSON.parse(await user.succeed('node', 'main.mjs'))).toEqual(EXPECTED);
    const required = "console.log(typeof require('reeve/http').connect)";
    expect(await user.succeed('node', '--no-experimental-require-module', '-e', required)).toBe('function\n');
  });

  test('runs in Bun', async () => {
    const printed = await user.succeed(
      'env',
      'DO_NOT_TRACK=1',
      findProgram('@oven', 'bun'),
      '--no-install',
      'main.mjs',
    );
    expect(JSON.parse(printed)).toEqual(EXPECTED);
  });

  test('runs in workerd without Node compatibility', async () => {
    const port = await freePort();
    copyFileSync(installed('reeve/dist/http.js'), join(user.directory, 'http.js'));
    user.write(
      'config.capnp',
      `using Workerd = import "/workerd/workerd.capnp";
const config :Workerd.Config = (
  services = [
    (name = "main", worker = (
      modules = [
        (name = "worker.mjs", esModule = embed "worker.mjs"),
        (name = "scenario.mjs", esModule = embed "scenario.mjs"),
        (name = "reeve/http", esModule = embed "http.js"),
      ],
      compatibilityDate = "2024-09-01",
      globalOutbound = "loopback",
    )),
    (name = "loopback", network = (allow = ["local"])),
  ],
  sockets = [(name = "http", address = "127.0.0.1:${port}", http = (), service = "main")],
);`,
    );
    const argv = [findProgram('@cloudflare', 'workerd'), 'serve', 'config.capnp'];
    await startProcess(argv, { cwd: user.directory, ready: () => accepts(port) });
    expect(await (await fetch(`http://127.0.0.1:${port}`)).json()).toEqual({ ...EXPECTED, process: 'undefined' });
  });

  describeWith('Deno', DENO)('in Deno', () => {
    test('runs with no permission but the network', async () => {
      const argv = ['env', 'DENO_NO_UPDATE_CHECK=1', DENO, 'run', '--allow-net=127.0.0.1', '--no-prompt', 'main.mjs'];
      expect(JSON.parse(await user.succeed(...argv))).toEqual(EXPECTED);
    });
  });

  describeWith('Chromium', browserPath ?? 'chromium')('in Chromium', () => {
    test('runs in a page of another origin, where a token needs no allowed origin', async () => {
      const port = await freePort();
      const origin = `http://127.0.0.1:${port}`;
      const imports = '<script type="importmap">{ "imports": { "reeve/http": "/http.js" } }</script>';
      const files = {
        '/': imports,
        '/scenario.js': SCENARIO,
        '/http.js': readFileSync(installed('reeve/dist/http.js'), 'utf8'),
      };
      user.write(
        'pages.cjs',
        `const files = ${JSON.stringify(files)};
require('node:http').createServer(({ url }, response) => {
  response.writeHead(200, { 'content-type': url === '/' ? 'text/html' : 'text/javascript' }).end(files[url]);
}).listen(${port}, '127.0.0.1');`,
      );
      await startProcess(['node', 'pages.cjs'], { cwd: user.directory, ready: () => accepts(port) });
      const page = await (await startBrowser()).newPage();
      await page.goto(origin);
      const { apiPort } = await startConsole(stage.connect, { apiPort: 0, allowOrigins: [origin] });
      const allowed = JSON.stringify({ ...settings, url: `http://127.0.0.1:${apiPort}` });
      expect(await page.evaluate(`import('/scenario.js').then(({ run }) => run(${allowed}))`)).toEqual(EXPECTED);
      const task = await stage.reeve.submit('idle');
      const access = JSON.stringify({ console: stage.url, token: await task.createToken({ cancel: true }) });
      const outcome = await page.evaluate(`import('reeve/http').then(async ({ openTask }) => {
        const task = openTask(${access});
        await task.cancel();
        for await (const events of task.follow()) if (events.at(-1).outcome) return events.at(-1).outcome;
      })`);
      expect(outcome).toBe('cancelled');
    });
  });
});

describeWith('nginx', NGINX)('reeve/http behind nginx', () => {
  let origin: string;

  beforeAll(async () => {
    const [directory, port, dead] = [temporaryDirectory(), await freePort(), await freePort()];
    const paths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path ${name};`);
    const locations = `location /plain/ { proxy_pass ${stage.url}/; }
      location /down/ { proxy_pass http://127.0.0.1:${dead}/; }
      location /impatient/ { proxy_pass ${stage.url}/; proxy_read_timeout 300ms; }
      location /buffering/ { proxy_pass ${stage.url}/; proxy_ignore_headers X-Accel-Buffering; gzip on; gzip_types *; }`;
    const http = `access_log off; ${paths.join(' ')} server { listen 127.0.0.1:${port}; ${locations} }`;
    writeFileSync(join(directory, 'nginx.conf'), `daemon off; master_process off; pid pid; events {} http { ${http} }`);
    await startProcess([NGINX, '-p', directory, '-c', 'nginx.conf', '-e', 'stderr'], { ready: () => accepts(port) });
    origin = `http://127.0.0.1:${port}`;
  });

  const through = (...names: readonly string[]) =>
    connect({ console: names.map((name) => `${origin}/${name}/`), apiKey: stage.console.key });

  test('passes a 502, splits a large bulk submit, and names the cause of a 413', async () => {
    const reeve = through('down', 'plain');
    const requests = Array.from({ length: 40 }, () => ({ handler: 'idle', payload: '€'.repeat(15_000) }));
    expect(await reeve.submitAll(requests)).toHaveLength(40);
    const large = reeve.submit('echo', 'x'.repeat(1_500_000));
    await expect(large).rejects.toMatchObject({ code: 'invalid_task', facts: { reason: 'too_large' } });
  });

  test.each(['impatient', 'buffering'])('follows a task live through a proxy that is %s', async (name) => {
    const task = await through('plain').submit(chat, 'q', { delay: '2s' });
    const result = through(name).task(task.taskId).result();
    const token = await task.createToken({ streams: ['answer'], signals: ['approve'] });
    const browser = openTask({ console: `${origin}/${name}`, token });
    const before = await readUntil<FollowedEvent>(browser.follow(), hasWait);
    await task.sendSignal('approve', 1);
    expect([toText(before), await result]).toEqual([CHAT_TEXT, { approved: 1 }]);
  });
});
