import { execFileSync, spawnSync } from 'node:child_process';
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, jest, test } from '@jest/globals';
import { freePort, startProcess, TestProcess, temporaryDirectory } from '@reeve/testkit';
import { reeve } from '../fleet.ts';

jest.setTimeout(180_000);

const AS_OTHER_USER = ['setpriv', '--reuid=65534', '--regid=65534', '--clear-groups'];
const PROBE = fileURLToPath(new URL('../fixtures/other-user.mjs', import.meta.url));
const READY = { ready: /^\{"(connect|port)".*"pid":\d+\}$/m, readyDeadlineMs: 120_000 };
const FORWARDER = `const net = require('node:net');
net.createServer((client) => {
  const server = net.connect(process.argv[1], '127.0.0.1');
  for (const socket of [client, server]) socket.on('error', () => {});
  client.pipe(server).pipe(client);
}).listen(process.argv[2], '127.0.0.1', () => console.log('ready'));`;

const hasOtherUser = spawnSync('env', [...AS_OTHER_USER, ...reeve('--version')], { cwd: '/' }).status === 0;
if (!hasOtherUser) process.stderr.write('SKIPPED: a second user needs root, setpriv and a readable checkout\n');

async function run(argv: readonly string[], env: Readonly<Record<string, string>> = {}) {
  const process = new TestProcess(argv, { cwd: '/', env: { HOME: '/nonexistent', ...env } });
  const { code } = await process.exited;
  return { code, stdout: process.stdout.trim(), stderr: process.stderr };
}

/** Like most project directories, every user can enter it. */
function createPublicDirectory(): string {
  const directory = temporaryDirectory();
  chmodSync(directory, 0o755);
  return directory;
}

/** Lists the TCP ports of the processes and their descendants. */
function listPorts(processes: readonly TestProcess[]): readonly number[] {
  const listFamily = (pid: string): readonly string[] => {
    const { stdout } = spawnSync('pgrep', ['-P', pid], { encoding: 'utf8' });
    return [pid, ...(stdout.match(/\d+/g) ?? []).flatMap(listFamily)];
  };
  const pids = processes.flatMap(({ pid }) => listFamily(String(pid)));
  const listeners = execFileSync('ss', ['-Hltnp'], { encoding: 'utf8' }).matchAll(/(\S+):(\d+) .*pid=(\d+)/g);
  const own = [...listeners].filter(([, , , pid = '']) => pids.includes(pid));
  expect(own.map(([, host]) => host).filter((host) => host !== '127.0.0.1')).toEqual([]);
  return own.map(([, , port]) => Number(port));
}

async function startEnsemble(data: string, port: number): Promise<readonly TestProcess[]> {
  const servers: string[] = [];
  for (const id of [1, 2, 3]) servers.push(`server.${id}=127.0.0.1:${await freePort()}:${await freePort()}`);
  const starting = [1, 2, 3].map(async (id) => {
    const [config, dataDir] = [join(temporaryDirectory(), 'zoo.cfg'), join(data, String(id))];
    mkdirSync(dataDir, { recursive: true });
    writeFileSync(join(dataDir, 'myid'), String(id));
    const listener = [`clientPort=${id === 1 ? port : 0}`, 'clientPortAddress=127.0.0.1', 'admin.serverPort=0'];
    writeFileSync(config, [`dataDir=${dataDir}`, ...listener, '4lw.commands.whitelist=*', ...servers].join('\n'));
    const env = { XDG_STATE_HOME: join(data, 'state') };
    return startProcess(reeve('coordinator', '--json', '--config', config), { ...READY, env });
  });
  const members = await Promise.all(starting);
  await run(reeve('coordinator', 'status', '--wait', '60s', '--connect', `127.0.0.1:${port}`));
  return members;
}

const startCommand = (line: string) => async (data: string, port: number) => [
  await startProcess(reeve(...line.split(' '), '--json', '--data-dir', data, '--port', String(port)), READY),
];

(hasOtherUser ? describe : describe.skip)('another local user', () => {
  test.each([
    ['reeve up', startCommand('up --masters 1 --workers 1'), 'submit --wait -- echo hello'],
    ['reeve serve', startCommand('serve --http-port 0 --commands --agent'), 'submit --wait -- echo hello'],
    ['reeve coordinator', startCommand('coordinator --admin-port 0'), 'znode create /hello'],
    ['an ensemble from zoo.cfg', startEnsemble, 'znode create /hello'],
  ])('gets nothing from %s, until the owner hands over the credential', async (_setup, start, line) => {
    const [directory, port] = [join(createPublicDirectory(), 'data'), await freePort()];
    const processes = await start(directory, port);
    const env = { REEVE_CONNECT: `127.0.0.1:${port}` };
    expect(await run(reeve(...line.split(' ')), env)).toMatchObject({
      code: 0,
      stdout: expect.stringMatching('hello'),
    });

    const refused = await run([...AS_OTHER_USER, ...reeve(...line.split(' '))], env);
    expect(refused).toMatchObject({ code: 5, stdout: '', stderr: expect.stringMatching(/owner\.auth.*REEVE_AUTH/) });
    const guessed = await run([...AS_OTHER_USER, ...reeve('worker', '--commands', '--auth', 'digest:a:b')], env);
    expect(guessed).toMatchObject({ code: 5, stderr: expect.stringMatching(/^reeve: .*owner\.auth.*REEVE_AUTH/m) });
    const ports = listPorts(processes);
    expect(ports).toContain(port);
    const probed = await run([...AS_OTHER_USER, process.execPath, PROBE, JSON.stringify({ ports, directory })]);
    expect((JSON.parse(probed.stdout) as string[]).filter((one) => !one.endsWith('/myid'))).toEqual([]);

    const REEVE_AUTH = readFileSync(/"(\S+owner\.auth)"/.exec(refused.stderr)?.[1] ?? '', 'utf8');
    const admitted = await run([...AS_OTHER_USER, ...reeve('znode', 'ls', '/')], { ...env, REEVE_AUTH });
    expect(admitted).toMatchObject({ code: 0 });
    await Promise.all(processes.map((one) => one.stop(30_000)));
  });

  test("gets no login from the owner's client through a proxy, while the owner's own proxy does", async () => {
    const port = await freePort();
    await startCommand('coordinator')(temporaryDirectory(), port);
    const listThrough = async (prefix: readonly string[]) => {
      const proxy = String(await freePort());
      await startProcess([...prefix, process.execPath, '-e', FORWARDER, String(port), proxy], { ready: /ready/ });
      return run(reeve('znode', 'ls', '/', '--connect', `127.0.0.1:${proxy}`));
    };
    expect(await listThrough([])).toMatchObject({ code: 0 });
    expect(await listThrough(AS_OTHER_USER)).toMatchObject({ code: 5, stderr: expect.stringContaining('proxy') });
  });

  test('is admitted with --allow-anonymous', async () => {
    const port = await freePort();
    await startCommand('serve --http-port 0 --allow-anonymous')(temporaryDirectory(), port);
    const argv = [...AS_OTHER_USER, ...reeve('znode', 'ls', '/', '--connect', `127.0.0.1:${port}`)];
    expect(await run(argv)).toMatchObject({ code: 0 });
  });

  test('runs the handlers of "reeve serve" if the configuration names that user', async () => {
    const [directory, port] = [createPublicDirectory(), await freePort()];
    const config = join(directory, 'reeve.json');
    writeFileSync(
      config,
      JSON.stringify({ history: false, console: false, handlers: { commands: true, user: 'nobody' } }),
    );
    await startCommand(`serve --http-port 0 --config ${config}`)(join(directory, 'data'), port);
    const argv = reeve('submit', '--connect', `127.0.0.1:${port}`, '--wait', '--', 'id', '-u');
    expect(await run(argv)).toMatchObject({ code: 0, stdout: '65534' });
  });
});

test.each(['up', 'serve --plain', 'coordinator'])('reeve %s refuses --host * without authentication', async (line) => {
  const argv = reeve(...line.split(' '), '--host', '*', '--port', '0', '--data-dir', temporaryDirectory());
  expect(await run(argv)).toMatchObject({ code: 2, stderr: expect.stringContaining('--allow-anonymous') });
});

test('a data directory of an open cluster opens for its owner, and roles close its namespaces', async () => {
  const [directory, port] = [temporaryDirectory(), await freePort()];
  const [config, auth] = [join(directory, 'reeve.json'), `digest:root:${'p'.repeat(32)}`];
  const serve = async (settings: object, ...lines: readonly (readonly [string, number, string?])[]) => {
    writeFileSync(config, JSON.stringify({ history: false, console: false, ...settings }));
    const [server] = await startCommand(`serve --http-port 0 --config ${config}`)(join(directory, 'data'), port);
    for (const [line, code, REEVE_AUTH = ''] of lines) {
      const result = await run(reeve(...line.split(' ')), { REEVE_CONNECT: `127.0.0.1:${port}`, REEVE_AUTH });
      expect({ line, ...result }).toMatchObject({ line, code });
    }
    await server?.stop(30_000);
  };
  await serve({ allowAnonymous: true }, ['namespaces create shop', 0]);
  await serve({}, ['-n shop submit greet', 0]);
  const roles = { operator: [auth], master: [auth] };
  await serve({ auth, roles }, ['-n shop submit greet', 5], ['-n shop submit greet', 0, auth]);
});
