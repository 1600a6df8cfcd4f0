import { X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import { readClusterDirectory, writeClusterDirectory } from '@reeve/hosts/cluster-directory';
import { type ClusterFiles, clusterFiles, editFiles } from '@reeve/hosts/cluster-files';
import { Deployment } from '@reeve/hosts/deploy/deployment';
import { finishRotation, rotateAuthority, rotatePasswords } from '@reeve/hosts/rotate-secrets';
import { translateUnits } from '@reeve/hosts/separate-units';
import { addServeFiles, findHistoryKind, placeHistory, type ServeChoices } from '@reeve/hosts/serve-files';
import { updateCluster, writeUpdate } from '@reeve/hosts/update-cluster';
import { readServeConfig } from '@reeve/serve/config/read-config';
import { temporaryDirectory } from '@reeve/testkit';
import { findPlaces } from '../src/commands/backup/restore-places.ts';

jest.setTimeout(60_000);

const HOSTS = ['a', 'b', 'c'];
const DATABASE = 'postgres://reeve:p%40ss@db/reeve?sslmode=require&x=1';
const REFUSED = expect.objectContaining({ code: 'refused' });
let separate: ClusterFiles;

const generate = (settingsOf: ServeChoices['settingsOf'], files = separate) =>
  addServeFiles(files, { shipped: { unit: 'unit', rules: 'rules' }, backups: 's3://b/p', secrets: {}, settingsOf });
const listKinds = (files: ClusterFiles, hosts: readonly string[]) => hosts.map((host) => findHistoryKind(files, host));

/** Reads a host's configuration as `reeve serve` does. */
async function readConfig(files: ClusterFiles, host: string) {
  const directory = temporaryDirectory();
  await writeClusterDirectory(directory, files);
  expect(await readClusterDirectory(directory)).toEqual(files);
  return readServeConfig(join(directory, host, 'reeve.yaml'));
}

beforeAll(async () => {
  separate = await clusterFiles(HOSTS, '/cluster');
});

describe('addServeFiles()', () => {
  test('gives each component its own role, and the agent its own user', async () => {
    const files = generate(placeHistory(HOSTS, {}));
    const login = (user: string) => ({ auth: expect.stringMatching(`^sasl:${user}:[0-9a-f]{32}$`) });
    expect(await readConfig(files, 'a')).toMatchObject({
      id: 1,
      host: 'a',
      connect: 'a:2281,b:2281,c:2281',
      user: 'reeve',
      roles: { submitter: ['sasl:submitter', 'sasl:worker'] },
      metrics: { token: files.get('prometheus_config/metrics.token')?.trim() },
      master: login('master'),
      history: login('master'),
      console: login('operator'),
      backup: { ...login('operator'), to: 's3://b/p' },
      agent: { ...login('worker'), user: 'reeve-agent', listenCert: expect.stringMatching(/\/a\/agent\.pem$/) },
    });
    expect(listKinds(files, HOSTS)).toEqual(['sqlite', undefined, undefined]);
    expect([...separate].filter(([path, text]) => files.get(path) !== text)).toEqual([]);
  });

  test('gives a host its id, so that a restore does not ask for a myid file', async () => {
    const directory = temporaryDirectory();
    await writeClusterDirectory(directory, generate(placeHistory(HOSTS, {})));
    expect(await findPlaces({ from: 'backups', config: join(directory, 'a/reeve.yaml') })).toMatchObject({
      needsId: false,
    });
    expect(await findPlaces({ from: 'backups', config: join(directory, 'a/zoo.cfg') })).toMatchObject({
      needsId: true,
    });
  });

  test('runs two history processes with PostgreSQL', async () => {
    const files = generate(placeHistory(HOSTS, { database: DATABASE, blobs: 's3://blobs' }));
    expect(listKinds(files, HOSTS)).toEqual(['postgres', 'postgres', undefined]);
    expect((await readConfig(files, 'b')).history).toMatchObject({ database: DATABASE, blobs: 's3://blobs' });
  });

  test('writes a metrics token that rotates with the passwords', () => {
    const path = 'prometheus_config/metrics.token';
    const before = editFiles(generate(placeHistory(HOSTS, {})), /^a\/metrics/, (text) => `${text}mine\n`);
    const rotating = rotatePasswords(before);
    const [old, next] = [before.get(path), rotating.get(path)];
    expect(next).not.toBe(old);
    expect(rotating.get('b/metrics.token')).toBe(`${next}${old}`);
    const finished = finishRotation(finishRotation(rotating));
    expect([path, 'a/metrics.token', 'b/metrics.token'].map((one) => finished.get(one))).toEqual([
      next,
      `${next}mine\n`,
      next,
    ]);
  });

  test('keeps the secrets of a host named "prometheus" apart from the files for Prometheus', async () => {
    const files = generate(placeHistory(['prometheus'], {}), await clusterFiles(['prometheus'], '/cluster'));
    const [directory] = [...files.keys()].find((path) => path.endsWith('/prometheus.yml'))?.split('/') ?? [];
    expect([...files.keys()].filter((path) => path.startsWith(`${directory}/`))).toHaveLength(5);
  });

  test('writes files that rotations cover', async () => {
    const files = await rotateAuthority(rotatePasswords(generate(placeHistory(HOSTS, {}))));
    expect(files.get('a/worker.auth')).toBe(/^REEVE_AUTH=(.*\n)/m.exec(files.get('a/agent.env') ?? '')?.[1]);
    expect(files.get('a/agent.env')).not.toBe(separate.get('a/agent.env'));
    expect(files.get('prometheus_config/ca.pem')).toBe(files.get('ca.pem'));
  });
});

describe('updateCluster() with reeve serve', () => {
  test('gives a successor the history, edits and added files of the host that it replaces', async () => {
    const before = editFiles(generate(placeHistory(HOSTS, {})), /^a\/reeve\.yaml/, (text) =>
      text.replace('keep: 48', 'keep: 7 # a week'),
    );
    const directory = temporaryDirectory();
    await writeClusterDirectory(directory, before);
    writeFileSync(join(directory, 'a/db-ca.pem'), 'mine');
    const after = await updateCluster(before, ['b', 'c', 'd']);
    await writeUpdate(directory, { before, after });
    expect(listKinds(after, ['b', 'c', 'd'])).toEqual([undefined, undefined, 'sqlite']);
    expect(await readConfig(after, 'd')).toMatchObject({ id: 4, host: 'd', connect: 'b:2281,c:2281,d:2281' });
    expect(after.get('d/reeve.yaml')).toContain('keep: 7 # a week');
    expect(readFileSync(join(directory, 'd/db-ca.pem'), 'utf8')).toBe('mine');
    expect(JSON.parse(after.get('prometheus_config/reeve.targets.json') ?? '')).toEqual([
      { targets: ['b:7338', 'c:7338', 'd:7338'] },
    ]);
  });

  test('adds a host without history, and refuses to remove the one with SQLite', async () => {
    const files = generate(placeHistory(HOSTS, {}));
    expect(listKinds(await updateCluster(files, [...HOSTS, 'd']), ['a', 'd'])).toEqual(['sqlite', undefined]);
    await expect(updateCluster(files, ['b', 'c'])).rejects.toEqual(REFUSED);
    expect(await updateCluster(files, HOSTS)).toEqual(files);
  });

  test('moves the PostgreSQL history of a removed host to another', async () => {
    const after = await updateCluster(generate(placeHistory(HOSTS, { database: DATABASE })), ['b', 'c']);
    expect((await readConfig(after, 'c')).history).toMatchObject({ database: DATABASE });
  });

  test('allows all-new hosts only for a restore, and keeps one history', async () => {
    const files = generate(placeHistory(['b'], {}));
    await expect(updateCluster(files, ['x'])).rejects.toEqual(REFUSED);
    const after = await updateCluster(files, ['x'], { restore: true });
    expect(listKinds(after, ['x'])).toEqual(['sqlite']);
    expect(after.get('x/zoo.cfg')).toMatch(/^dataDir=.*\nserver\.4=x:2888:3888\nssl.*Address=x\n/s);
  });
});

test('updateCluster() gives the agents of an earlier directory a certificate that no server or client can use', async () => {
  const current = generate(placeHistory(HOSTS, {}));
  const stripped = editFiles(current, /reeve\.yaml$|agent\.env$/, (text) => text.replace(/^.*agent\.pem\n/m, ''));
  const after = await updateCluster(new Map([...stripped].filter(([path]) => !path.endsWith('/agent.pem'))), HOSTS);
  expect((await readConfig(after, 'b')).agent).toMatchObject({ listenCert: expect.stringMatching(/agent\.pem$/) });
  expect(after.get('b/agent.env')).toBe(current.get('b/agent.env'));
  const certificate = new X509Certificate(after.get('b/agent.pem') ?? '');
  expect(certificate.verify(new X509Certificate(after.get('ca.pem') ?? '').publicKey)).toBe(true);
  expect([certificate.subjectAltName, certificate.keyUsage]).toEqual([
    'DNS:agent.reeve.invalid',
    ['1.3.6.1.5.5.7.3.1'],
  ]);
  expect(await updateCluster(after, HOSTS)).toEqual(after);
});

describe('translateUnits()', () => {
  const translate = (lines: Readonly<Record<string, string>>) => {
    const files = new Map([...separate].map(([path, text]) => [path, text + (lines[path] ?? '')]));
    const separateUnits = (host: string) => (host === 'b' ? ['reeve-history', 'reeve-agent'] : []);
    return generate(
      (address) => translateUnits(files, { address, name: 'box', separateUnits: separateUnits(address) }),
      files,
    );
  };

  test('carries over options and variables, and runs only what ran before', async () => {
    const files = translate({
      'b/reeve.env': 'REEVE_AGENT_OPTIONS="--label zone=a=1 --memory 8G"\nREEVE_LOG_LEVEL=warn\n',
      'b/agent.env': 'API_URL=https://api\n',
      'b/history.env': `REEVE_HISTORY_DATABASE='${DATABASE}'\nAWS_REGION=eu-west-1\nREEVE_HISTORY_OPTIONS=--retain-size=20G\n`,
    });
    expect(await readConfig(files, 'b')).toMatchObject({
      logLevel: 'warn',
      agent: { labels: { host: 'box', zone: 'a=1' }, memory: '8G', env: { API_URL: 'https://api' } },
      history: { database: DATABASE, retainSize: '20G', env: { AWS_REGION: 'eu-west-1' } },
    });
    const { history, agent, roles } = await readConfig(files, 'a');
    expect({ history, agent, roles }).toEqual({ history: false });
  });

  test('refuses an option that it would lose', () => {
    expect(() => translate({ 'b/agent.env': 'REEVE_AGENT_OPTIONS=--tls-servername=x\n' })).toThrow(/--tls-servername/);
  });
});

test("Deployment describes a new host with its predecessor's added files, before its directory is written", async () => {
  const [directory, files] = [temporaryDirectory(), generate(placeHistory(HOSTS, {}))];
  await writeClusterDirectory(directory, files);
  writeFileSync(join(directory, 'b', 'database-ca.crt'), 'authority');
  const context = { stop: new AbortController().signal, output: { format: 'json' } };
  const before = new Deployment(context as never, { directory } as never, files);
  const successor = await before.withFiles(await updateCluster(files, ['a', 'c', 'd'])).describe('d');
  expect(String(successor.files.get('database-ca.crt'))).toBe('authority');
});
