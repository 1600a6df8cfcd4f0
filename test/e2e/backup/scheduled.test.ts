import { mkdirSync, readdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, jest, test } from '@jest/globals';
import {
  atTestEnd,
  CertificateAuthority,
  eventually,
  eventuallyPasses,
  freePort,
  TestProcess,
  temporaryDirectory,
} from '@reeve/testkit';
import { reeve } from '../fleet.ts';
import { largePayload, run, succeed } from './site.ts';

jest.setTimeout(300_000);

const WAIT = { deadlineMs: 90_000, intervalMs: 500 };

function writeConfig(config: object): string {
  const file = join(temporaryDirectory(), 'reeve.yaml');
  writeFileSync(file, JSON.stringify({ dataDir: 'data', http: { port: 0 }, ...config }));
  return file;
}

function serve(file: string): TestProcess {
  const server = new TestProcess(reeve('serve', '--config', file, '--json'), {});
  // Its components have their own process groups.
  atTestEnd(async () => void (await server.stop(30_000)));
  return server;
}

const readFacts = async (server: TestProcess) =>
  JSON.parse((await server.line(/^\{"connect".*\n/m, WAIT.deadlineMs))[0]);
const listIds = async (from: string): Promise<string[]> =>
  (await run(['backup', 'list', '--from', from])).json.filter(({ state }) => state === 'complete').map(({ id }) => id);

test('serve takes and prunes backups, and reports them when they fail or are stale', async () => {
  const to = join(temporaryDirectory(), 'backups');
  const backup = { to, every: '3s', keep: 2 };
  const file = writeConfig({ coordinator: { port: await freePort() }, backup, metrics: { public: true } });
  const server = serve(file);
  const { connect, httpPort } = await readFacts(server);
  const env = { REEVE_CONNECT: connect };
  const [first] = await eventually(async () => ((await listIds(to)).length > 0 ? listIds(to) : undefined), {
    what: 'a backup',
    ...WAIT,
  });
  await eventually(async () => !(await listIds(to)).includes(first as string), { what: 'it is pruned', ...WAIT });
  expect((await succeed(['status'], env)).backups.lastSuccess).toMatchObject({ destination: to });

  const expectProblems = (...codes: string[]) =>
    eventuallyPasses(async () => {
      const { backups } = await succeed(['status'], env);
      expect(backups.problems.map(({ code }: { code: string }) => code)).toEqual(codes);
      const metrics = await (await fetch(`http://127.0.0.1:${httpPort}/metrics`)).text();
      for (const code of ['backup_failing', 'backup_stale'])
        expect(metrics).toMatch(new RegExp(`^reeve_${code}\\{.*\\} ${Number(codes.includes(code))}$`, 'm'));
    }, WAIT.deadlineMs);
  await eventuallyPasses(() => {
    rmSync(`${to}.away`, { recursive: true, force: true });
    renameSync(to, `${to}.away`);
    writeFileSync(to, 'not a directory');
  });
  await expectProblems('backup_failing', 'backup_stale');
  expect((await run(['status', '--check'], env)).json[0].problems).toContainEqual(
    expect.stringMatching(/backup on .* has failed/),
  );
  const { key } = await succeed(['token', 'create', 'probe', '--may', 'read'], env);
  await eventuallyPasses(async () => {
    const overview = await fetch(`http://127.0.0.1:${httpPort}/api/v1/overview`, {
      headers: { authorization: `Bearer ${key}` },
    });
    expect(await overview.text()).toContain('"backup_stale"');
  });
  rmSync(to);
  mkdirSync(to);
  await expectProblems();

  await server.stop(30_000);
  const dataDir = join(file, '../data');
  await readFacts(serve(writeConfig({ dataDir, coordinator: { port: Number(connect.split(':')[1]) } })));
  const readCodes = async () =>
    (await succeed(['status'], env)).backups.problems.map(({ code }: { code: string }) => code);
  await eventuallyPasses(async () => expect(await readCodes()).toEqual(['backup_stale']), WAIT.deadlineMs);
  await succeed(['backup', 'disable'], env);
  expect(await readCodes()).toEqual([]);
});

/** Writes the files of three servers with their own ports, authority and passwords. The first one runs history. */
async function planCluster(password: string, toBackup: (id: number) => object | false) {
  const authority = new CertificateAuthority();
  const { cert, key } = authority.issue({ subject: '/CN=localhost' });
  const jaas = join(temporaryDirectory(), 'jaas.conf');
  const users = `user_operator="${password}" user_master="${password}"`;
  writeFileSync(jaas, `Server { org.apache.zookeeper.server.auth.DigestLoginModule required ${users}; };`);
  const members = [];
  for (const id of [1, 2, 3])
    members.push({
      id,
      host: '127.0.0.1',
      port: await freePort(),
      peerPort: await freePort(),
      electionPort: await freePort(),
    });
  const common = {
    ...{
      members,
      tls: { cert, key, ca: authority.cert },
      coordinator: { jaas },
      console: { auth: `sasl:operator:${password}` },
    },
    ...{ auth: `sasl:master:${password}`, roles: { operator: ['sasl:operator'], master: ['sasl:master'] } },
  };
  const files = members.map(({ id }) =>
    writeConfig({
      ...common,
      id,
      history: id === 1 && { dataDir: 'history', minFree: 0, blobs: 'disk' },
      backup: toBackup(id),
    }),
  );
  const connect = members.map(({ port }) => `127.0.0.1:${port}`).join();
  return {
    files,
    env: { REEVE_CONNECT: connect, REEVE_TLS_CA: authority.cert, REEVE_AUTH: `sasl:operator:${password}` },
  };
}

test('three servers each keep a full set, which restores to three others, and a member with another backup stays out', async () => {
  const disks = temporaryDirectory();
  const old = await planCluster('one', (id) => ({ to: join(disks, `${id}`), every: '20s' }));
  const servers = old.files.map(serve);
  await Promise.all(servers.map(readFacts));
  const [payload, payloadFile] = [largePayload(), join(disks, 'payload.json')];
  writeFileSync(payloadFile, JSON.stringify(payload));
  const { taskId } = await succeed(['submit', 'measure', '--payload', `@${payloadFile}`], old.env);
  for (const id of ['1', '2', '3']) {
    const hasBlob = async () => (await run(['backup', 'list', '--from', join(disks, id)])).json[0]?.blobs === 1;
    await eventually(hasBlob, { what: `server ${id} has backed the payload up`, ...WAIT });
  }
  await Promise.all(servers.map((server) => server.stop(30_000)));

  const { files, env } = await planCluster('two', () => false);
  const restore = (at: number, disk: string, ...words: string[]) =>
    succeed(['restore', '--from', join(disks, disk), '--config', files[at] as string, ...words]);
  expect([await restore(0, '2'), await restore(1, '2'), await restore(2, '3')]).toMatchObject([
    { skipped: [] },
    { skipped: ['history'] },
    { skipped: ['history'] },
  ]);
  const [first, , third] = files.map(serve) as [TestProcess, TestProcess, TestProcess];
  await readFacts(first);
  await eventuallyPasses(async () => {
    const [{ members }] = (await run(['coordinator', 'status'], env)).json;
    expect(members[2].obstacle).toMatchObject({ code: 'other_cluster' });
  }, WAIT.deadlineMs);
  await third.stop(30_000);
  await restore(2, '2', '--force');
  await readFacts(serve(files[2] as string));
  await succeed(['coordinator', 'status', '--wait', '1m'], env);
  expect(await succeed(['tasks', 'get', taskId, '--payload'], env)).toEqual(payload);
});

(process.getuid?.() === 0 ? test : test.skip)(
  'a restore by root gives the files to the user of the service',
  async () => {
    const to = join(temporaryDirectory(), 'backups');
    const { connect } = await readFacts(serve(writeConfig({ coordinator: { port: 0 } })));
    await succeed(['backup', '--to', to, '--connect', connect]);
    const file = writeConfig({ user: 'nobody', agent: {} });
    await succeed(['restore', '--from', to, '--config', file]);
    const data = join(file, '../data');
    const paths = ['', ...readdirSync(data, { recursive: true, encoding: 'utf8' })];
    expect(paths).toEqual(expect.arrayContaining(['session.secret', 'history/history.db', 'agent/releases']));
    expect(paths.filter((path) => statSync(join(data, path)).uid === 0)).toEqual([]);
  },
);
