import { readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, jest, test } from '@jest/globals';
import { eventually, eventuallyPasses, TestProcess, temporaryDirectory } from '@reeve/testkit';
import { reeve } from '../fleet.ts';
import { startLoad, verifyRestoredBlobs } from './load.ts';
import { largePayload, run, Site, succeed } from './site.ts';

jest.setTimeout(300_000);

const listFiles = (directory: string) =>
  readdirSync(directory, { recursive: true, encoding: 'utf8' }).map((name) => join(directory, name));
const newDestination = () => join(temporaryDirectory(), 'backups');

test('a cluster with roles is backed up under load, lost, and restored on a new machine', async () => {
  const backups = newDestination();
  const env = { REEVE_AUTH: 'digest:root:secret-of-twenty-characters' };
  const old = await new Site(env).start('history', 'agent');
  await old.succeed('access', 'grant', 'operator', env.REEVE_AUTH);
  await old.succeed('access', 'apply');
  await old.succeed('namespaces', 'create', 'shop');
  await old.succeed('token', 'create', 'ci', '--may', 'read');
  await old.deploy(1);
  const [app, shop] = [await old.connect(), await old.connect('shop')];
  const [payload, result] = [largePayload(), largePayload()];
  const finished = await app.submit('echo', result);
  const talker = await app.submit('say', null);
  await Promise.all([finished.result(), talker.result()]);
  await old.archived(2);
  const waiting = await app.submit('measure', payload, { delay: '1h' });
  const once = await app.submit('measure', largePayload(), { delay: '1h', once: true });
  const elsewhere = await eventually(() => shop.submit('measure', payload), { what: 'history serves the namespace' });
  await old.succeed('schedules', 'put', 'tick', '--every', '2s', 'echo');

  const load = startLoad(app);
  await load.advance(20);
  const first = await old.succeed('backup', '--to', backups);
  await load.advance(20);
  const second = await old.succeed('backup', '--to', backups, '--keep', '1');
  expect([first, second]).toMatchObject([{ state: 'complete' }, { state: 'complete', releases: 1 }]);
  expect((await run(['backup', 'list', '--from', backups])).json).toMatchObject([{ id: second.id }]);
  expect(await succeed(['backup', 'verify', '--from', backups])).toMatchObject({ damaged: 0 });
  for (const file of [backups, ...listFiles(backups)]) expect(statSync(file).mode & 0o077).toBe(0);
  await Promise.all([old.lose(), load.stop()]);

  const fresh = new Site(env);
  expect(await fresh.restore(backups)).toMatchObject({ code: 0, json: [{ releases: 1, skipped: [] }] });
  await fresh.start('history', 'agent');
  const restored = await fresh.connect();
  await restored.task(waiting.taskId).start();
  expect(await restored.task(waiting.taskId).result()).toBe(payload.text.length);
  expect(await restored.task(finished.taskId).result()).toEqual(result);
  expect(await fresh.succeed('tasks', 'get', once.taskId)).toMatchObject({ status: { error: { code: 'restored' } } });
  expect(await fresh.succeed('tasks', 'get', elsewhere.taskId, '--payload', '--namespace', 'shop')).toEqual(payload);
  expect(JSON.stringify((await fresh.run('tasks', 'logs', talker.taskId)).json)).toContain('x'.repeat(20_000));
  expect((await fresh.run('token', 'list')).json).toMatchObject([{ name: 'ci' }]);
  await eventuallyPasses(async () =>
    expect((await fresh.run('audit', '--action', 'key')).json).toMatchObject([
      { action: 'key.create', object: 'key:ci' },
      { action: 'audit.gap', reason: 'coordinators_restored' },
    ]),
  );
  expect(await run(['status'], { ...fresh.env, REEVE_AUTH: '' })).toMatchObject({ code: 5 });
  const restoredAt = Date.now();
  await eventually(
    async () =>
      (await fresh.run('tasks', 'list', '--schedule', 'tick', '--state', 'succeeded')).json[0]?.spec.submittedAt >
      restoredAt,
    { what: 'the schedule runs', intervalMs: 500 },
  );
  const history = await fresh.archived(second.runs + 1);
  expect(history.gaps.map(({ cause }: { cause: string }) => cause)).toEqual(['coordinators_restored']);
  await verifyRestoredBlobs(fresh, second);
  expect(await fresh.succeed('backup', '--to', backups)).toMatchObject({ state: 'complete' });

  // The old machine returns.
  await old.start();
  expect(await old.run('backup', '--to', backups)).toMatchObject({
    code: 5,
    stderr: expect.stringMatching(/later state/),
  });
});

test('an agent gets the releases of its own namespace, and of no other', async () => {
  const backups = newDestination();
  const old = await new Site().start();
  await old.succeed('namespaces', 'create', 'shop');
  old.env.REEVE_NAMESPACE = 'shop';
  await old.startAgent(undefined, 'shop-agent');
  await old.deploy(1);
  old.env.REEVE_NAMESPACE = 'default';
  expect(await old.succeed('backup', '--to', backups)).toMatchObject({ state: 'complete', fleetNamespaces: ['shop'] });
  await old.lose();

  const fresh = new Site();
  expect((await fresh.restore(backups)).stderr).toMatch(/fleets of namespace shop cannot start.*--agent-dir/);
  expect(await fresh.restore(backups, '-n', 'shop')).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('requires --agent-dir'),
  });
  const listReleases = (agent: string) =>
    readdirSync(join(fresh.directory, agent), { recursive: true, encoding: 'utf8' }).filter((name) =>
      name.endsWith('.tar.gz'),
    );
  expect(listReleases('agent')).toEqual([]);
  const forShop = ['restore', '--from', backups, '--agent-dir', join(fresh.directory, 'shop-agent')];
  for (const wrong of [[], ['-n', 'shpo']])
    expect(await run([...forShop, ...wrong])).toMatchObject({
      code: 2,
      stderr: expect.stringMatching(/releases of: shop/),
    });
  expect(await run(['-n', 'shop', ...forShop])).toMatchObject({
    code: 0,
    stderr: expect.not.stringContaining('cannot start'),
  });
  expect(listReleases('shop-agent')).toHaveLength(1);
  await fresh.start();
  fresh.env.REEVE_NAMESPACE = 'shop';
  await fresh.startAgent(undefined, 'shop-agent');
  expect(await (await (await fresh.connect('shop')).submit('echo', 'back')).result()).toBe('back');
});

test('a backup copies only what is new, and says what it lacks', async () => {
  const backups = newDestination();
  const site = await new Site().start('history', 'agent');
  await site.deploy(1);
  const app = await site.connect();
  await app.submit('measure', largePayload(), { delay: '1h' });
  const complete = await site.succeed('backup', '--to', backups);
  await Promise.all([site.stop('agent'), site.stop('history')]);
  const again = await site.succeed('backup', '--to', backups, '--no-history');
  expect(again).toMatchObject({ blobs: 1, releases: 1 });
  expect(again.copiedBytes).toBeLessThan(complete.copiedBytes - 140_000);

  // Only an agent that runs no worker has the release, and the store has lost the blob.
  const other = newDestination();
  rmSync(join(site.directory, 'history/blobs/default'), { recursive: true });
  await site.startHistory();
  const lacking = await site.run('backup', '--to', other);
  expect(lacking).toMatchObject({ code: 1, json: [{ state: 'incomplete' }] });
  expect(lacking.json[0].problems).toEqual([
    expect.stringMatching(/1 large value/),
    expect.stringMatching(/fleet work/),
  ]);
  expect(await run(['backup', 'verify', '--from', other])).toMatchObject({ code: 1 });
  const fresh = new Site();
  expect(await fresh.restore(other)).toMatchObject({ code: 1, stderr: expect.stringContaining('--allow-incomplete') });
  expect(await fresh.restore(other, '--allow-incomplete')).toMatchObject({ code: 0 });
  await site.startAgent('a-empty', 'empty');
  await site.startAgent('b-full');
  expect((await site.run('backup', '--to', other)).json).toMatchObject([{ releases: 1 }]);

  // The running cluster gets its blob back.
  await site.stop('history');
  const repaired = await site.restore(backups, '--only', 'history');
  expect(repaired).toMatchObject({ code: 0, json: [{ history: { database: 'kept', blobs: 1 } }] });
  await site.startHistory();
  expect(await site.succeed('history', 'verify')).toMatchObject({ blobs: 1, failed: 0 });
});

test('a restore refuses existing data, survives an interruption, and takes the files of earlier releases', async () => {
  const [backups, file] = [newDestination(), join(temporaryDirectory(), 'monday.backup')];
  const old = await new Site().start('history');
  const payload = largePayload();
  const { taskId } = await (await old.connect()).submit('measure', payload);
  await old.succeed('backup', '--to', backups);
  await old.succeed('coordinator', 'backup', '--out', file);
  expect(await old.restore(backups, '--force')).toMatchObject({
    code: 5,
    stderr: expect.stringContaining('directory_locked'),
  });
  await old.lose();

  // The new machine was started by mistake.
  const site = await new Site().start('history');
  await (await site.connect()).submit('measure', largePayload());
  expect(await site.run('backup', '--to', backups)).toMatchObject({
    code: 5,
    stderr: expect.stringMatching(/another cluster/),
  });
  await site.lose();
  expect(await site.restore(backups)).toMatchObject({ code: 5, stderr: expect.stringContaining('--force') });

  const objects = listFiles(join(backups, 'objects')).sort((a, b) => statSync(b).size - statSync(a).size);
  const [blob = '', intact] = [objects[0], readFileSync(objects[0] as string)];
  writeFileSync(blob, intact.subarray(0, 1_000));
  expect(await run(['backup', 'verify', '--from', backups])).toMatchObject({ code: 1, json: [{ damaged: 1 }] });
  expect(await site.restore(backups, '--force')).toMatchObject({
    code: 5,
    stderr: expect.stringContaining('Nothing was changed'),
  });
  const halfway = new Site();
  expect(await halfway.restore(backups)).toMatchObject({ code: 5, stderr: expect.stringContaining('corrupt') });
  await expect(halfway.start()).rejects.toThrow(/interrupted/);
  await expect(halfway.startHistory()).rejects.toThrow(/unfinished/);
  renameSync(blob, `${blob}.away`);
  expect(await halfway.restore(backups)).toMatchObject({ code: 5, stderr: expect.stringContaining('missing') });
  writeFileSync(blob, intact);
  for (const _ of ['repeated', 'not started yet']) expect(await halfway.restore(backups)).toMatchObject({ code: 0 });

  const forced = await site.restore(backups, '--force');
  expect(forced.json[0].replaced.map((directory: string) => readdirSync(directory))).toEqual([
    expect.arrayContaining(['session.secret']),
    ['blobs', 'history.db'],
  ]);
  expect(await old.restore(file, '--force')).toMatchObject({
    code: 0,
    stderr: expect.stringContaining('no large values'),
  });
  for (const one of [halfway, site, old]) {
    await one.start('history');
    expect(await one.succeed('tasks', 'get', taskId, '--payload')).toEqual(payload);
    await one.lose();
  }
});

test('a killed backup is not listed, and the next one finishes its work', async () => {
  const backups = newDestination();
  const site = await new Site().start('history');
  const app = await site.connect();
  await Promise.all(Array.from({ length: 100 }, () => app.submit('measure', largePayload())));
  const killed = new TestProcess(reeve('backup', '--to', backups), { env: site.env });
  await eventually(() => readdirSync(join(backups, 'objects')).length > 5, { what: 'it copies blobs', intervalMs: 2 });
  killed.kill('SIGKILL');
  expect(await killed.exited).toMatchObject({ signal: 'SIGKILL' });
  expect((await run(['backup', 'list', '--from', backups])).json).toEqual([]);
  expect(await new Site().restore(backups)).toMatchObject({ code: 3 });
  expect(await site.succeed('backup', '--to', backups, '--keep', '1')).toMatchObject({ blobs: 100 });
  await eventuallyPasses(async () => void (await succeed(['backup', 'verify', '--from', backups])));
});
