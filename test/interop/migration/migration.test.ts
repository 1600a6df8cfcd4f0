import { beforeAll, describe, expect, test } from '@jest/globals';
import { type Acl, type Client, connect } from '@reeve/client';
import {
  atTestEnd,
  type EngineProcess,
  eventually,
  IS_THOROUGH,
  startApacheZooKeeper,
  startReeveCoordinator,
  TestProcess,
} from '@reeve/testkit';
import { reeve } from '../../e2e/fleet.ts';
import { parseLines } from '../../e2e/json-output.ts';

const DAY = 86_400_000;
const MANY_ZNODES = IS_THOROUGH ? 50_000 : 20_000;
const superUser = ['--auth', 'digest:super:test'];
const DIGEST_ACL: readonly Acl[] = [
  { perms: 31, id: { scheme: 'digest', id: 'bob:ikIaKsbtGweaHnb/jKn7OHqbunM=' } },
  { perms: 1, id: { scheme: 'ip', id: '10.0.0.0/8' } },
  { perms: 5, id: { scheme: 'world', id: 'anyone' } },
];

interface Ended {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

async function run(...words: readonly string[]): Promise<Ended> {
  const child = new TestProcess(reeve(...words), { env: { NO_COLOR: '1' } });
  const { code } = await child.exited;
  return { code, stdout: child.stdout, stderr: child.stderr };
}

function migrate(from: EngineProcess, to: EngineProcess, ...words: readonly string[]): Promise<Ended> {
  return run('migrate', '--from', from.address, '--to', to.address, ...words);
}

/** Connects as the superuser. */
async function client(engine: EngineProcess): Promise<Client> {
  const auth = [{ scheme: 'digest', auth: Buffer.from('super:test') }];
  const opened = await connect({ servers: engine.address, auth });
  atTestEnd(() => opened.close());
  return opened;
}

async function fill(at: Client): Promise<void> {
  await at.create('/app', Buffer.from('data'));
  await at.create('/app/null', null);
  await at.create('/app/empty', Buffer.alloc(0));
  await at.create('/app/large', Buffer.alloc(700_000, 7));
  await at.create('/app/guarded', Buffer.from('secret'), { acl: DIGEST_ACL });
  await at.create('/app/guarded/child', Buffer.from('of a guarded one'));
  await at.create('/app/ttl', Buffer.from('t'), { mode: 'persistent_with_ttl', ttlMs: 400 * DAY });
  await at.create('/app/container', Buffer.from('c'), { mode: 'container' });
  await at.create('/app/container/child', null);
  await at.create('/app/Zürich', Buffer.from('ü'));
  await at.create('/app/queue', null);
  for (let i = 0; i < 12; i += 1) await at.create('/app/queue/n-', null, { mode: 'persistent_sequential' });
  for (const i of [0, 3, 11]) await at.delete(`/app/queue/n-${String(i).padStart(10, '0')}`);
  await at.create('/app/mine', null, { mode: 'ephemeral' });
}

/** Lists the container and TTL znodes in a Reeve coordinator's files. */
async function lifetimes(target: EngineProcess): Promise<readonly string[]> {
  const { stdout } = await run('coordinator', 'inspect', '--data-dir', target.dataDirectory, '--tree', '--json');
  const items = stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  return items
    .filter(({ znode }) => znode?.lifetime === 'ttl' || znode?.lifetime === 'container')
    .map(({ znode }) => `${znode.path} ${znode.lifetime} ${znode.ttlMs ?? ''}`.trim())
    .sort();
}

describe.each([
  { from: 'Apache ZooKeeper', startFrom: startApacheZooKeeper, startTo: startReeveCoordinator },
  { from: 'Reeve', startFrom: startReeveCoordinator, startTo: startApacheZooKeeper },
])('reeve migrate from $from', ({ from, startFrom, startTo }) => {
  let source: EngineProcess;
  let target: EngineProcess;
  let atSource: Client;
  let atTarget: Client;

  beforeAll(async () => {
    [source, target] = await Promise.all([startFrom(), startTo()]);
    atSource = await client(source);
    atTarget = await client(target);
    await fill(atSource);
  }, 90_000);

  test('rejects ACLs whose digests it cannot read', async () => {
    const { code, stderr } = await migrate(source, target, '--dry-run', '--all-persistent');
    expect(code).toBe(5);
    expect(stderr).toMatch(/source.* \/app\/guarded.*--from-auth/);
  });

  test("reports metadata that needs the source's files, and changes nothing in a dry run", async () => {
    const { code, stdout } = await migrate(source, target, ...superUser, '--dry-run', '--json');
    expect(code).toBe(1);
    expect(parseLines(stdout)).toMatchObject([{ kind: 'report', unknownLifetimes: 20, ephemerals: 1 }]);
    expect(await atTarget.exists('/app')).toBeUndefined();
  });

  test('copies data, ACLs, znode types and sequence counters', async () => {
    const words = [...superUser, '--from-data-dir', source.dataDirectory, '--verify', '--json'];
    const { code, stdout, stderr } = await migrate(source, target, ...words);
    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
    const [report, comparison] = stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line));
    expect(report).toMatchObject({ created: 20, containers: 1, ttls: 1, ephemerals: 1, outcome: 'equal' });
    expect(comparison).toMatchObject({ kind: 'comparison', znodes: 21, differences: [] });
    expect((await atTarget.getData('/app/null')).data).toBeNull();
    // toEqual compares byte by byte, which would block pings for too long.
    expect((await atTarget.getData('/app/large')).data?.equals(Buffer.alloc(700_000, 7))).toBe(true);
    expect((await atTarget.getAcl('/app/guarded')).acl).toEqual(DIGEST_ACL);
    expect((await atTarget.getData('/app/Zürich')).data?.toString()).toBe('ü');
    expect(await atTarget.exists('/app/mine')).toBeUndefined();
    const next = { mode: 'persistent_sequential' } as const;
    expect(await atTarget.create('/app/queue/n-', null, next)).toBe('/app/queue/n-0000000012');
  });

  test('preserves containers and TTLs', async () => {
    if (from === 'Apache ZooKeeper') {
      expect(await lifetimes(target)).toEqual(['/app/container container', `/app/ttl ttl ${400 * DAY}`]);
      return;
    }
    await atTarget.delete('/app/container/child');
    const isReaped = async () => (await atTarget.exists('/app/container')) === undefined;
    await eventually(isReaped, { what: 'the container is deleted with its last child' });
  });

  test('rejects a non-empty target unless overwriting is requested', async () => {
    const words = [...superUser, '--from-data-dir', source.dataDirectory];
    const refused = await migrate(source, target, ...words);
    expect(refused.code).toBe(5);
    expect(refused.stderr).toMatch(/target.*--continue/);
    await atTarget.create('/extra', null);
    await atTarget.create('/extra/below', null);
    await atTarget.setData('/app', Buffer.from('other'));
    await atSource.setAcl('/app/empty', DIGEST_ACL);
    const { code, stdout } = await migrate(source, target, ...words, '--continue', '--verify');
    // Creates and deletes advanced the target's sequence counter, which cannot be set back.
    expect({ code, differences: stdout.match(/^(data|acl|missing|extra) .*$/gm) }).toEqual({
      code: 1,
      differences: null,
    });
    expect(stdout).toMatch(/^counter {3}\/app\/queue$/m);
    expect(await atTarget.exists('/extra')).toBeUndefined();
    expect((await atTarget.getData('/app')).data?.toString()).toBe('data');
    expect((await atTarget.getAcl('/app/empty')).acl).toEqual(DIGEST_ACL);
  });

  test('copies quotas on request, but no other system znodes', async () => {
    const quota = '/zookeeper/quota/app';
    await atSource.create(quota, null);
    await atSource.create(`${quota}/zookeeper_limits`, Buffer.from('count=900,bytes=-1'));
    await atSource.create(`${quota}/zookeeper_stats`, Buffer.from('count=0,bytes=0'));
    const words = [...superUser, '--from-data-dir', source.dataDirectory, '--continue', '--quotas'];
    expect((await migrate(source, target, ...words)).stdout).toMatch(/ 3 created /);
    expect((await atTarget.getData(`${quota}/zookeeper_limits`)).data?.toString()).toBe('count=900,bytes=-1');
    // The target computes its own usage.
    const used = (await atTarget.getData(`${quota}/zookeeper_stats`)).data?.toString();
    expect(used).toMatch(/^count=(?!0,)\d+,bytes=(?!0$)\d+$/);
    const [report] = parseLines((await migrate(source, target, ...words, '--json')).stdout);
    expect(report).toMatchObject({ created: 0, dataSet: 0, aclSet: 0, deleted: 0 });
  });

  test(`copies ${MANY_ZNODES} znodes while they are being modified`, async () => {
    await atSource.create('/many', null);
    const patient = { timeoutMs: 60_000 };
    await Promise.all(
      Array.from({ length: MANY_ZNODES }, (_, i) => atSource.create(`/many/${i}`, Buffer.from(`of ${i}`), patient)),
    );
    let writing = true;
    const changing = (async () => {
      for (let i = 0; writing && i < MANY_ZNODES / 2; i += 1) {
        await Promise.all([
          atSource.setData(`/many/${i * 2}`, Buffer.from(`changed ${i}`)),
          atSource.delete(`/many/${i * 2 + 1}`),
          atSource.create('/many/fresh-', Buffer.from(`fresh ${i}`), { mode: 'persistent_sequential' }),
        ]);
      }
    })();
    const words = [...superUser, '--path', '/many', '--from-data-dir', source.dataDirectory, '--json'];
    const copying = migrate(source, target, ...words);
    const begun = async () => ((await atTarget.exists('/many'))?.numChildren ?? 0) > 1_000;
    await eventually(begun, { what: 'the copy has started', deadlineMs: 60_000 });
    writing = false;
    await changing;
    const { code, stdout } = await copying;
    expect({ code, report: JSON.parse(stdout) }).toMatchObject({ code: 0, report: { outcome: 'equal' } });
    const compared = await migrate(source, target, ...superUser, '--path', '/many', '--dry-run', '--verify', '--json');
    expect(parseLines(compared.stdout)).toMatchObject([{ kind: 'comparison', differences: [] }]);
  }, 600_000);
});
