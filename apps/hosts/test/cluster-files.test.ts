import { X509Certificate } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import { temporaryDirectory } from '@reeve/testkit';
import { readClusterDirectory, writeClusterDirectory } from '../src/cluster-directory.ts';
import { type ClusterFiles, clusterFiles, editFiles } from '../src/cluster-files.ts';
import {
  finishRotation,
  markApplied,
  rotateAuthority,
  rotateCertificates,
  rotatePasswords,
} from '../src/rotate-secrets.ts';
import { updateCluster } from '../src/update-cluster.ts';

jest.setTimeout(60_000);

const REFUSED = expect.objectContaining({ code: 'refused' });
let files: ClusterFiles;

beforeAll(async () => {
  files = await clusterFiles(['a', 'b', 'c'], '/cluster');
});

test('the generated roles let workers submit child tasks', () => {
  expect(JSON.parse(files.get('roles.json') ?? '').submitter).toContain('sasl:worker');
});

test('a generated coordinator refuses to create the cluster without its roles', () => {
  expect(files.get('a/zoo.cfg')).toContain('\nreeve.requireAclAt=/reeve\n');
});

test('a generated coordinator accepts a connection for each HTTP worker of a console', () => {
  expect(files.get('a/zoo.cfg')).toContain('\nmaxClientCnxns=0\n');
});

describe('updateCluster()', () => {
  test('replaces a host, and keeps the ids, secrets and edits of the others', async () => {
    const edited = editFiles(files, /zoo\.cfg$/, (text) => `${text}snapCount=5\n`);
    const directory = temporaryDirectory();
    await writeClusterDirectory(directory, edited);
    await writeClusterDirectory(directory, await updateCluster(edited, ['a', 'c', 'd']), edited);
    const after = await readClusterDirectory(directory);
    expect(readdirSync(directory)).not.toContain('b');
    expect(['a', 'c', 'd'].map((host) => after.get(`${host}/myid`))).toEqual(['1\n', '3\n', '4\n']);
    expect(after.get('d/zoo.cfg')).toMatch(
      /^dataDir=.*\nserver\.1=a:2888:3888\nserver\.3=c:2888:3888\nserver\.4=d:2888:3888\n.*Address=d\n.*snapCount=5\n$/s,
    );
    expect(after.get('operator.env')).toContain('REEVE_CONNECT=a:2281,c:2281,d:2281\n');
    expect(after.get('d/history.env')).toContain('--host d ');
    expect(new X509Certificate(after.get('d/tls.pem') ?? '').checkHost('d')).toBe('d');
    expect(['c/tls.pem', 'd/jaas.conf'].map((path) => after.get(path))).toEqual(
      ['c/tls.pem', 'a/jaas.conf'].map((path) => files.get(path)),
    );
  });

  test('changes nothing for the same hosts', async () => {
    expect(await updateCluster(files, ['a', 'b', 'c'])).toEqual(files);
  });

  test('refuses a majority of new hosts', async () => {
    await expect(updateCluster(files, ['a', 'd', 'e'])).rejects.toEqual(REFUSED);
  });

  test('adds the super user and the submitter role of workers to the files of version 1.1', async () => {
    const old = editFiles(files, /./, (text) =>
      text.replace(/ user_super="\w+"|reconfigEnabled=true\nsuperUser=super\n|,\s+"sasl:worker"/, ''),
    );
    old.delete('super.auth');
    const after = await updateCluster(old, ['a', 'b', 'c']);
    expect(after.get('b/jaas.conf')).toContain(`user_super="${after.get('super.auth')?.trim().split(':')[2]}"`);
    expect(after.get('b/zoo.cfg')).toContain('reconfigEnabled=true\nsuperUser=super\n');
    expect(after.get('roles.json')).toBe(files.get('roles.json'));
  });
});

describe('rotation', () => {
  test('accepts the old and the new passwords until it is finished', () => {
    const readPassword = (from: ClusterFiles) => /sasl:worker:(.*)/.exec(from.get('b/agent.env') ?? '')?.[1] ?? '';
    const rotating = rotatePasswords(files);
    const [old, next] = [readPassword(files), readPassword(rotating)];
    expect(rotating.get('c/jaas.conf')).toContain(`user_worker="${next}" previous_worker="${old}"`);
    expect(() => rotatePasswords(rotating)).toThrow(REFUSED);
    const finished = [...finishRotation(rotating).values()].join();
    const oldPasswords = files.get('a/jaas.conf')?.match(/[0-9a-f]{32}/g) ?? [];
    expect([oldPasswords.length, oldPasswords.filter((one) => finished.includes(one))]).toEqual([6, []]);
  });

  test('is not finished before reeve cluster has applied the new secrets', async () => {
    const applied = markApplied(files);
    const issued = await rotateCertificates(markApplied(await rotateAuthority(applied)));
    for (const rotating of [rotatePasswords(applied), issued]) {
      expect(() => finishRotation(rotating)).toThrow(/would be locked out/);
      const finished = finishRotation(markApplied(rotating));
      expect(finishRotation(finished)).toEqual(finished);
    }
  });

  test('trusts the old authority until every certificate is from the new one', async () => {
    const rotating = await rotateAuthority(files);
    expect(rotating.get('a/ca.pem')).toContain(files.get('ca.pem'));
    expect(() => finishRotation(rotating)).toThrow(REFUSED);
    await expect(rotateAuthority(rotating)).rejects.toEqual(REFUSED);
    const finished = finishRotation(await rotateCertificates(rotating));
    expect(finished.get('a/ca.pem')).not.toContain(files.get('ca.pem'));
    const { publicKey } = new X509Certificate(finished.get('a/ca.pem') ?? '');
    expect(new X509Certificate(finished.get('b/tls.pem') ?? '').verify(publicKey)).toBe(true);
  });
});

test('readClusterDirectory() rejects another directory', async () => {
  await expect(readClusterDirectory(temporaryDirectory())).rejects.toMatchObject({ code: 'usage' });
});
