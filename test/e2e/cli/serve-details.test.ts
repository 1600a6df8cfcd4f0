import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, jest, test } from '@jest/globals';
import { connect as openClient } from '@reeve/client';
import { atTestEnd, eventually, freePort, startProcess, TestProcess, temporaryDirectory } from '@reeve/testkit';
import { reeve } from '../fleet.ts';
import { run, startServer, WAIT_MS } from './server.ts';

jest.setTimeout(3 * WAIT_MS);

const LARGE = 'x'.repeat(2_000_000);

function write(directory: string, name: string, text: string): string {
  writeFileSync(join(directory, name), text);
  return join(directory, name);
}

function start(words: readonly string[], cwd?: string): Promise<TestProcess> {
  return startProcess(reeve(...words, '--json'), {
    ready: /"pid":\d+}$/m,
    readyDeadlineMs: WAIT_MS,
    ...(cwd && { cwd }),
  });
}

/** Deploys a fleet, creates an API key, and archives a task with a blob. Returns a check that all are still there. */
async function fillCluster(connect: string): Promise<() => Promise<void>> {
  const directory = temporaryDirectory();
  const cli = (command: string) => run(command, { connect });
  mkdirSync(join(directory, 'app'));
  write(directory, 'app/handlers.mjs', 'export const size = (text) => text.length;');
  await cli(
    `fleet apply ${write(directory, 'fleet.yaml', 'fleet: app\nrelease: ./app\nhandlers: [handlers.mjs]\nperHost: 1\nroll: { healthyMs: 500 }')}`,
  );
  await cli('token create kept --may read');
  const submit = () => cli(`submit size --payload @${write(directory, 'payload.json', `"${LARGE}"`)} --wait`);
  const countRuns = async () => JSON.parse(await cli('history status --json')).runs as number;
  await submit();
  await eventually(async () => (await countRuns()) === 1, { what: 'the task is archived', deadlineMs: WAIT_MS });
  return async () => {
    expect(await countRuns()).toBeGreaterThan(0);
    await cli('history verify');
    expect(await cli('token list')).toContain('kept');
    expect(await submit()).toBe(String(LARGE.length));
  };
}

test('reeve serve opens the directory of reeve up, and reeve up opens it again', async () => {
  const [directory, port] = [temporaryDirectory(), await freePort()];
  const words = ['--data-dir', directory, '--port', `${port}`];
  const startUp = () => start(['up', ...words, '--workers', '0', '--masters', '1', '--no-console']);
  const up = await startUp();
  const check = await fillCluster(`127.0.0.1:${port}`);
  await up.stop(WAIT_MS);
  expect(existsSync(join(directory, '.gitignore'))).toBe(true);
  const server = await startServer([...words, '--agent']);
  await check();
  await server.process.stop(WAIT_MS);
  const again = await startUp();
  await check();
  await again.stop(WAIT_MS);
});

test('reeve serve opens the directories of the separate units, and they open them again', async () => {
  const [root, port] = [temporaryDirectory(), await freePort()];
  const connect = `127.0.0.1:${port}`;
  mkdirSync(join(root, 'reeve-history'));
  const zooCfg = write(
    root,
    'zoo.cfg',
    `dataDir=${root}/reeve\nclientPort=${port}\nclientPortAddress=127.0.0.1\nadmin.enableServer=false`,
  );
  const startUnits = async () => {
    const coordinator = await start(['coordinator', '--config', zooCfg]);
    const units = [
      ['master'],
      ['history', '--port', '0'],
      ['agent', '--data-dir', `${root}/reeve-agent`, '--stop-workers', '5s'],
    ];
    const others = await Promise.all(
      units.map((words) => start([...words, '-c', connect], join(root, 'reeve-history'))),
    );
    return () => Promise.all(others.map((one) => one.stop(WAIT_MS))).then(() => coordinator.stop(WAIT_MS));
  };
  const stopUnits = await startUnits();
  const check = await fillCluster(connect);
  await stopUnits();
  const config =
    'dataDir: reeve\ncoordinator: { config: zoo.cfg }\nhistory: { dataDir: reeve-history/.reeve/history }\nagent: { dataDir: reeve-agent }';
  const server = await startServer(['--config', write(root, 'reeve.yaml', config)]);
  await check();
  await server.process.stop(WAIT_MS);
  const stopAgain = await startUnits();
  await check();
  await stopAgain();
});

test('reeve serve outlives a frozen history and a crash loop, and restarts after kill -9', async () => {
  const directory = temporaryDirectory();
  const words = ['--data-dir', directory, '--port', `${await freePort()}`];
  // The console fills its heap as soon as the file exists.
  const leak = `if (process.argv.includes('console')) setInterval(() => {
    if (require('node:fs').existsSync(${JSON.stringify(join(directory, 'leak'))})) for (const all = []; ; ) all.push(new Array(1e6).fill(1));
  }, 50).unref();`;
  const env = { NODE_OPTIONS: `--max-old-space-size=100 --require ${write(directory, 'leak.cjs', leak)}` };
  const server = await startServer([...words, '--commands'], { env });
  const getStatus = async (query: string) => (await fetch(`${server.url}/healthz${query}`)).status;
  process.kill(server.findPid('history'), 'SIGSTOP');
  await server.waitFor('history', 'unresponsive');
  expect(await Promise.all(['', '?check=ready'].map(getStatus))).toEqual([503, 200]);
  write(directory, 'leak', '');
  await server.waitFor('console', 'crash_loop');
  expect(await Promise.all(['?check=ready', '?check=live'].map(getStatus))).toEqual([503, 200]);
  expect(await server.run('submit --wait -- echo alive')).toBe('alive');
  expect((await server.readHealth()).components.coordinator).toEqual({ status: 'ok', restarts: 0 });
  expect(server.process.stderr).toMatch(/"component":"console","event":"component_output".*heap/);

  server.process.kill('SIGKILL');
  await server.process.exited;
  const next = await startServer(words);
  expect(next.process.stderr).toContain('orphan_killed');
  await next.waitFor('history', 'ok');
  await next.process.stop(WAIT_MS);
  expect(readdirSync(directory).filter((name) => name.endsWith('.sock'))).toEqual([]);
});

test('reeve serve creates a new cluster with its roles in effect, and later needs no operator to start a master', async () => {
  const directory = temporaryDirectory();
  const [operator, master, worker] = ['operator', 'master', 'worker'].map(
    (role) => `digest:${role}:secret-of-twenty-characters`,
  );
  const roles = { operator: [operator], master: [master], worker: [worker] };
  const config = { roles, dataDir: 'data', coordinator: { port: 0 }, auth: master, agent: { auth: worker } };
  const toFile = (auth?: string) => write(directory, 'reeve.json', JSON.stringify({ ...config, console: { auth } }));
  const server = await startServer(['--config', toFile(operator)]);
  const auth = [{ scheme: 'digest', auth: Buffer.from('operator:secret-of-twenty-characters') }];
  const client = await openClient({ servers: server.connect, auth });
  atTestEnd(() => client.close());
  for (const path of ['/reeve', ...(await client.getChildren('/reeve')).map((name) => `/reeve/${name}`)]) {
    const { acl, stat } = await client.getAcl(path);
    expect([path, acl[0]?.id.scheme, stat.aversion]).toEqual([path, 'digest', 0]);
  }
  await client.close();
  await server.waitFor('agent', 'ok');
  expect(server.process.stderr).not.toMatch(/no_auth|component_exited/);
  await server.process.stop(WAIT_MS);

  for (const wrong of ['digest:operator:wrong', 'sasl:operator:wrong']) {
    const restarted = new TestProcess(reeve('serve', '--http-port', '0', '--config', toFile(wrong)), {});
    await restarted.line(/"role":"primary"/, WAIT_MS);
    await restarted.stop(WAIT_MS);
  }
});

test('three members apply their roles, and one without a quorum is alive but not ready', async () => {
  const directory = temporaryDirectory();
  const members = [];
  for (const id of [1, 2, 3]) {
    members.push({
      id,
      host: '127.0.0.1',
      port: await freePort(),
      peerPort: await freePort(),
      electionPort: await freePort(),
    });
  }
  const auth = 'digest:root:secret-of-twenty-characters';
  const shared = {
    members,
    auth,
    roles: { operator: [auth] },
    namespaces: { images: { tasks: 5 } },
    history: false,
    console: false,
  };
  const toFile = (id: number) =>
    write(directory, `${id}.json`, JSON.stringify({ ...shared, id, dataDir: `data-${id}` }));
  const [first, ...others] = await Promise.all([1, 2, 3].map((id) => startServer(['--config', toFile(id)])));
  expect(await first?.run(`namespaces list --auth ${auth}`)).toContain('images');
  await expect(first?.run('namespaces create other')).rejects.toThrow(': 5 ');
  for (const server of [first, ...others]) expect(server?.process.stderr).not.toContain('no_auth');
  await others.pop()?.process.stop(WAIT_MS);
  const problem = `Coordinator 127.0.0.1:${members[2]?.port} is unreachable`;
  const isNamed = async () => (await first?.run(`status --auth ${auth}`).catch(() => ''))?.includes(problem);
  // The stopped member may have been the leader.
  await eventually(isNamed, { what: 'status names the stopped member', deadlineMs: WAIT_MS });
  await expect(first?.run(`status --check --auth ${auth}`)).rejects.toThrow(problem);
  await Promise.all(others.map(({ process }) => process.stop(WAIT_MS)));
  await first?.waitFor('coordinator', 'unavailable');
  expect((await fetch(`${first?.url}/healthz?check=live`)).status).toBe(200);
  await first?.process.stop(WAIT_MS);
});

test("reeve serve leaves a new cluster uncreated while the coordinator rejects the operator's login", async () => {
  const [operator, master] = ['operator', 'master'].map((role) => `digest:${role}:secret-of-twenty-characters`);
  const config = { roles: { operator: [operator], master: [master] }, dataDir: 'data', coordinator: { port: 0 } };
  const text = JSON.stringify({ ...config, auth: master, console: { auth: 'sasl:operator:wrong' } });
  const file = write(temporaryDirectory(), 'reeve.json', text);
  const server = new TestProcess(reeve('serve', '--http-port', '0', '--config', file), {});
  const [first] = await server.line(/"role":"primary"|its roles have not been applied/, WAIT_MS);
  expect(first).toBe('its roles have not been applied');
  await server.stop(WAIT_MS);
});
