import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { type Client, connect } from '@reeve/client';
import { atTestEnd, eventually, startFaultProxy, startProcess, TestProcess, temporaryDirectory } from '@reeve/testkit';
import { reeve } from '../fleet.ts';
import { parseFailure, parseLines } from '../json-output.ts';

/** The exit code and output of a command. */
interface CommandResult {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

async function coordinator(...words: readonly string[]): Promise<CommandResult> {
  const child = new TestProcess(reeve('coordinator', ...words), { env: { NO_COLOR: '1' } });
  const { code } = await child.exited;
  return { code, stdout: child.stdout, stderr: child.stderr };
}

interface Serving {
  readonly process: TestProcess;
  readonly servers: string;
}

async function serve(...words: readonly string[]): Promise<Serving> {
  const child = await startProcess(reeve('coordinator', ...words, '--port', '0'), { ready: /listening on/ });
  return { process: child, servers: /listening on (\S+),/.exec(child.stdout)?.[1] ?? '' };
}

async function client(servers: string): Promise<Client> {
  const opened = await connect({ servers });
  atTestEnd(() => opened.close());
  return opened;
}

/** A write that was acknowledged. */
interface Acknowledged {
  readonly path: string;
  readonly version: number;
  readonly zxid: number;
}

const KEYS = 64;

/** Writes concurrently until the server is gone, and returns the acknowledged writes. */
async function writeUntilDisconnected(writer: Client): Promise<readonly Acknowledged[]> {
  const acknowledged: Acknowledged[] = [];
  const lane = async (_: unknown, key: number) => {
    const path = `/k${key}`;
    await writer.create(path, null);
    for (;;) {
      const { version, mzxid: zxid } = await writer.setData(path, Buffer.alloc(200, key));
      acknowledged.push({ path, version, zxid });
      await writer.create('/log-', null, { mode: 'persistent_sequential' });
    }
  };
  await Promise.allSettled(Array.from({ length: KEYS }, lane));
  return acknowledged;
}

describe('a backup of a coordinator under load', () => {
  test('contains every write acknowledged up to its zxid, and can be restored after a kill', async () => {
    const directory = temporaryDirectory();
    const data = join(directory, 'data');
    const config = join(directory, 'zoo.cfg');
    // Small log files and frequent snapshots make files appear and disappear during the backup.
    const lines = ['tickTime=500', 'clientPort=0', `dataDir=${data}`, 'snapCount=2000', 'preAllocSize=64'];
    writeFileSync(config, [...lines, 'autopurge.snapRetainCount=3', 'clientPortAddress=127.0.0.1', ''].join('\n'));
    const served = await startProcess(reeve('coordinator', '--config', config), { ready: /listening on/ });
    const servers = /listening on (\S+),/.exec(served.stdout)?.[1] ?? '';
    const writer = await client(servers);
    const hammering = writeUntilDisconnected(writer);
    await eventually(() => readdirSync(data).some((name) => /^snapshot\.[0-9a-f]+$/.test(name)), {
      what: 'a snapshot is written',
      deadlineMs: 30_000,
    });
    const files = [join(directory, 'a.backup'), join(directory, 'b.backup')];
    const sources = [
      ['--config', config],
      ['--connect', servers],
    ];
    for (const [i, file] of files.entries()) {
      expect(await coordinator('backup', ...(sources[i] ?? []), '--out', file)).toMatchObject({ code: 0, stderr: '' });
    }
    served.kill('SIGKILL');
    await served.exited;
    // The server is gone, so closing fails the pending requests.
    await writer.close();
    const acknowledged = await hammering;
    for (const [i, file] of files.entries()) await expectRestored(file, join(directory, `restored-${i}`), acknowledged);
  }, 90_000);
});

async function expectRestored(file: string, directory: string, acknowledged: readonly Acknowledged[]): Promise<void> {
  const restored = await coordinator('restore', '--from', file, '--data-dir', directory, '--json');
  const { zxid, sessions } = JSON.parse(restored.stdout);
  expect(sessions).toBeGreaterThanOrEqual(1);
  const due = acknowledged.filter((write) => write.zxid <= zxid);
  expect(due.length).toBeGreaterThan(KEYS);
  const { process, servers } = await serve('--data-dir', directory);
  const reader = await client(servers);
  const versions = new Map<string, number>();
  for (const { path, version } of due) versions.set(path, Math.max(version, versions.get(path) ?? 0));
  for (const [path, version] of versions) {
    const stat = await reader.exists(path);
    expect(stat?.version).toBeGreaterThanOrEqual(version);
    expect(stat?.mzxid).toBeLessThanOrEqual(zxid);
  }
  await expectSequenceGoesOn(reader);
  await reader.close();
  await process.stop();
}

async function expectSequenceGoesOn(reader: Client): Promise<void> {
  const last = (await reader.getChildren('/')).filter((name) => name.startsWith('log-')).length - 1;
  const next = await reader.create('/log-', null, { mode: 'persistent_sequential' });
  // Other creates also advance the counter. No sequence number may repeat.
  expect(Number(next.slice('/log-'.length))).toBeGreaterThan(last);
}

describe('a restored coordinator', () => {
  let directory: string;
  let file: string;
  let owner: Client;

  beforeAll(async () => {
    directory = temporaryDirectory();
    file = join(directory, 'x.backup');
    const { process, servers } = await serve('--data-dir', join(directory, 'data'), '--tick', '250ms');
    owner = await client(servers);
    const acl = [{ perms: 31, id: { scheme: 'digest', id: 'bob:ikIaKsbtGweaHnb/jKn7OHqbunM=' } }];
    await owner.create('/guarded', Buffer.from('g'), { acl });
    await owner.create('/container', null, { mode: 'container' });
    await owner.create('/e', Buffer.from('mine'), { mode: 'ephemeral' });
    expect(await coordinator('backup', '--data-dir', join(directory, 'data'), '--out', file)).toMatchObject({
      code: 0,
    });
    process.kill('SIGKILL');
    await process.exited;
  });

  test('keeps ACLs and znode types, and ephemeral znodes until their sessions time out', async () => {
    const data = join(directory, 'again');
    expect(await coordinator('restore', '--from', file, '--data-dir', data)).toMatchObject({ code: 0 });
    const tree = await coordinator('inspect', '--data-dir', data, '--tree', '--path', '/container', '--json');
    expect(JSON.parse(tree.stdout.trim().split('\n').at(-1) ?? '')).toMatchObject({ znode: { lifetime: 'container' } });
    const { process, servers } = await serve('--data-dir', data, '--tick', '250ms');
    const reader = await client(servers);
    expect((await reader.exists('/e'))?.ephemeralOwner).toBe(owner.sessionId);
    await expect(reader.getData('/guarded')).rejects.toMatchObject({ code: 'no_auth' });
    await eventually(async () => (await reader.exists('/e')) === undefined, {
      what: 'the dead client session expires',
      deadlineMs: 20_000,
    });
    await reader.close();
    await process.stop();
  });

  test('is not restored over existing data', async () => {
    const refused = await coordinator('restore', '--from', file, '--data-dir', directory, '--json');
    expect(refused.stdout).toBe('');
    expect(parseFailure(refused)).toMatchObject({ exitCode: 5, code: 'target_not_empty' });
  });

  test('is not restored from a file with one changed byte', async () => {
    const bytes = readFileSync(file);
    bytes[bytes.length - 100] = (bytes[bytes.length - 100] as number) ^ 1;
    const damaged = join(directory, 'damaged.backup');
    writeFileSync(damaged, bytes);
    const refused = await coordinator('restore', '--from', damaged, '--data-dir', join(directory, 'never'), '--json');
    expect(parseFailure(refused)).toMatchObject({
      exitCode: 5,
      code: 'backup_damaged',
      message: expect.stringContaining(damaged),
    });
    expect(readdirSync(directory)).not.toContain('never');
    const shown = await coordinator('inspect', '--file', damaged);
    expect(shown).toMatchObject({ code: 1, stdout: expect.stringMatching(/^damaged: /) });
  });
});

describe('reeve coordinator inspect', () => {
  test('locates damage in a log, and reports that start-up would fail', async () => {
    const data = join(temporaryDirectory(), 'data');
    const { process, servers } = await serve('--data-dir', data);
    const writer = await client(servers);
    for (let i = 0; i < 20; i += 1) await writer.create(`/n${i}`, Buffer.from('some data'));
    await writer.close();
    await process.stop();
    expect(await coordinator('inspect', '--data-dir', data)).toMatchObject({ code: 0 });
    const log = join(data, readdirSync(data).find((name) => /^log\.[0-9a-f]+$/.test(name)) ?? '');
    const bytes = readFileSync(log);
    bytes[1_000] = (bytes[1_000] as number) ^ 1;
    writeFileSync(log, bytes);
    const { code, stdout } = await coordinator('inspect', '--data-dir', data);
    expect(code).toBe(1);
    expect(stdout).toMatch(/create {2}\/n1 {2}persistent/);
    expect(stdout).not.toMatch(/\/n19/);
    const items = parseLines((await coordinator('inspect', '--data-dir', data, '--json')).stdout);
    expect(items).toContainEqual(expect.objectContaining({ kind: 'damage', offset: expect.any(Number) }));
    expect(items.at(-1)).toMatchObject({ kind: 'start', verdict: 'refuses' });
  });
});

describe('reeve migrate between two coordinators', () => {
  test('makes the target equal to the source, and verifies it', async () => {
    const directory = temporaryDirectory();
    const source = await serve('--data-dir', join(directory, 'a'));
    const target = await serve('--data-dir', join(directory, 'b'));
    const writer = await client(source.servers);
    await writer.create('/a', Buffer.from('1'));
    await writer.create('/a/b', null);
    await writer.create('/a/not', null);
    await writer.create('/c', null, { mode: 'container' });
    const sides = ['--from', source.servers, '--to', target.servers, '--exclude', '/a/not'];
    const words = ['migrate', ...sides, '--from-data-dir', join(directory, 'a'), '--verify', '--json'];
    const child = new TestProcess(reeve(...words), { env: { NO_COLOR: '1' } });
    expect(await child.exited).toEqual({ code: 0, signal: null });
    expect(parseLines(child.stdout)).toMatchObject([
      { kind: 'report', znodes: 4, created: 3, containers: 1, ttls: 0 },
      { kind: 'comparison', znodes: 4, differences: [] },
    ]);
    const reader = await client(target.servers);
    expect(await reader.getChildren('/a')).toEqual(['b']);
  });

  test('reports an interrupted copy, and resumes when repeated', async () => {
    const directory = temporaryDirectory();
    const source = await serve('--data-dir', join(directory, 'a'));
    const target = await serve('--data-dir', join(directory, 'b'));
    const writer = await client(source.servers);
    await writer.create('/many', null);
    await Promise.all(Array.from({ length: 20_000 }, (_, i) => writer.create(`/many/${i}`, Buffer.from(`of ${i}`))));
    const words = ['migrate', '--from', source.servers, '--all-persistent'];
    // The delay makes the copy slow enough to interrupt.
    const slow = await startFaultProxy(Number(target.servers.split(':')[1]));
    slow.delay(300);
    const copying = new TestProcess(reeve(...words, '--to', slow.address), { env: { NO_COLOR: '1' } });
    const reader = await client(target.servers);
    const begun = async () => ((await reader.exists('/many'))?.numChildren ?? 0) > 500;
    await eventually(begun, { what: 'the copy has started' });
    target.process.kill('SIGKILL');
    expect(await copying.exited).toEqual({ code: 5, signal: null });
    expect(copying.stderr).toMatch(/^reeve: .*[Tt]he target.*--continue/m);
    await reader.close();
    const again = await serve('--data-dir', join(directory, 'b'));
    const going = new TestProcess(reeve(...words, '--to', again.servers, '--continue', '--verify', '--json'), {});
    expect(await going.exited).toEqual({ code: 0, signal: null });
    expect(parseLines(going.stdout).at(-1)).toMatchObject({ kind: 'comparison', znodes: 20_002, differences: [] });
  }, 300_000);
});
