import { createHash } from 'node:crypto';
import { chmodSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { atTestEnd, fourLetterWord, RawClient, temporaryDirectory } from '@reeve/testkit';
import { SASL_REALM, SASL_URI, saslAnswer, saslDirectives } from '@reeve/wire';
import { coordinatorConfig, type GivenConfig } from '../src/config/config.ts';
import { parseZooCfg } from '../src/config/zoo-cfg.ts';
import { createServer } from '../src/coordinator.ts';
import { requireClosed } from '../src/security/access-policy.ts';
import { identityDefaults } from '../src/security/security-config.ts';

const REFUSED = 'session_closed_require_sasl_auth';
const LOCAL = 'clientPort=2181\nclientPortAddress=127.0.0.1';
const JAAS = 'clientPort=2181\njava.security.auth.login.config=/jaas.conf';
const TLS = 'secureClientPort=2281\nssl.keyStore.location=/key.pem\nssl.trustStore.location=/ca.pem';
const listMembers = (host: string) => [1, 2, 3].map((id) => `server.${id}=${host}:288${id}:388${id}`).join('\n');

describe('requireClosed()', () => {
  const check = (lines: string) => () =>
    requireClosed(parseZooCfg(`dataDir=/data\n${lines}`, 'zoo.cfg', { read: () => '1' }).config);

  test.each([
    ['clientPort=2181', /accept clients on \*/],
    ['clientPort=2181\nclientPortAddress=10.0.0.1', /accept clients on 10\.0\.0\.1/],
    [`${TLS}\nssl.clientAuth=none`, /accept clients/],
    [`${TLS}\nclientPort=2181`, /accept clients/],
    [`${LOCAL}\nenforce.auth.enabled=true\nenforce.auth.schemes=digest,ip`, /"ip"/],
    [`${LOCAL}\nadmin.serverAddress=0.0.0.0`, /admin\.serverAddress=127\.0\.0\.1/],
    [`${JAAS}\n${listMembers('db1')}`, /accept members on db1.*reeve\.ensembleSecretFile/],
    [`${LOCAL}\n${listMembers('127.0.0.1')}\nquorumListenOnAllIPs=true`, /accept members on \*/],
  ])('refuses %j, unless allowAnonymous is set', (lines, message) => {
    expect(check(lines)).toThrow(message);
    expect(check(lines)).toThrow('allowAnonymous=true');
    expect(check(`${lines}\nallowAnonymous=true`)).not.toThrow();
  });

  test.each([
    LOCAL,
    JAAS,
    TLS,
    'clientPort=2181\nreeve.requireAclAt=/reeve',
    `${LOCAL}\n${listMembers('127.0.0.1')}`,
    `${JAAS}\n${listMembers('db1')}\nreeve.ensembleSecretFile=/secret`,
  ])('accepts %j', (lines) => {
    expect(check(lines)).not.toThrow();
  });
});

async function start(given: Partial<GivenConfig> = {}) {
  const config = coordinatorConfig({ dataDirectory: temporaryDirectory(), port: 0, fourLetterWords: 'all', ...given });
  const coordinator = await createServer(config);
  const forget = atTestEnd(() => coordinator.stop());
  const { port, credentialFile: file = '' } = coordinator;
  const password = file && readFileSync(file, 'utf8').trim().replace('sasl:owner:', '');
  const stop = () => {
    forget();
    return coordinator.stop();
  };
  return { port, file, password, stop };
}

async function openWithDigest(port: number, login: string): Promise<RawClient> {
  const client = await RawClient.open(port);
  await client.request('auth', { type: 0, scheme: 'digest', auth: Buffer.from(login) });
  return client;
}

async function openWithSasl(port: number, login: { readonly user: string; readonly password: string }) {
  const client = await RawClient.open(port);
  const { body } = await client.ask('sasl', { token: Buffer.alloc(0) });
  const nonce = saslDirectives((body as { token: Buffer }).token)?.get('nonce') ?? '';
  const proof = { ...login, realm: SASL_REALM, nonce, cnonce: 'c', uri: SASL_URI, authzid: undefined };
  await client.ask('sasl', { token: saslAnswer(proof, (bytes) => createHash('md5').update(bytes).digest()) });
  return client;
}

const tryToRead = async (client: Promise<RawClient>) =>
  (await (await client).request('exists', { path: '/', watch: false })).error;

describe('a coordinator without allowAnonymous', () => {
  test("admits only its owner's credential, by digest or by SASL", async () => {
    const { port, password } = await start();
    expect(await tryToRead(RawClient.open(port))).toBe(REFUSED);
    expect(await tryToRead(openWithDigest(port, 'owner:guess'))).toBe(REFUSED);
    expect(await tryToRead(openWithSasl(port, { user: 'owner', password: 'guess' }))).toBe('lost');
    expect(await tryToRead(openWithDigest(port, `owner:${password}`))).toBe('ok');
    expect(await tryToRead(openWithSasl(port, { user: 'owner', password }))).toBe('ok');
  });

  test('rejects a login that was meant for another address', async () => {
    const { port, password } = await start();
    expect(await tryToRead(openWithSasl(port, { user: `owner@127.0.0.1:${port}`, password }))).toBe('ok');
    for (const address of [`127.0.0.1:${port + 1}`, `::1:${port}`])
      expect(await tryToRead(openWithSasl(port, { user: `owner@${address}`, password }))).toBe('lost');
  });

  test('keeps its credential across restarts, and keeps the file private', async () => {
    const dataDirectory = temporaryDirectory();
    const first = await start({ dataDirectory });
    expect(statSync(first.file).mode & 0o777).toBe(0o600);
    await first.stop();
    chmodSync(first.file, 0o644);
    expect((await start({ dataDirectory })).password).toBe(first.password);
    expect(statSync(first.file).mode & 0o777).toBe(0o600);
    expect((await start()).password).not.toBe(first.password);
  });

  test('admits a digest password while an ACL names it', async () => {
    const { port, password } = await start();
    const owner = await openWithDigest(port, `owner:${password}`);
    const id = { scheme: 'digest', id: `ada:${createHash('sha1').update('ada:secret').digest('base64')}` };
    await owner.request('create', { path: '/ada', data: Buffer.alloc(0), acl: [{ perms: 31, id }], flags: 0 });
    expect(await tryToRead(openWithDigest(port, 'ada:secret'))).toBe('ok');
    expect(await tryToRead(openWithDigest(port, 'ada:guess'))).toBe(REFUSED);
    await owner.request('delete', { path: '/ada', version: -1 });
    expect(await tryToRead(openWithDigest(port, 'ada:secret'))).toBe(REFUSED);
  });

  test('requires a login as soon as a JAAS file defines users', async () => {
    const file = join(temporaryDirectory(), 'jaas.conf');
    writeFileSync(file, 'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_bob="pw"; };');
    const jaas = { file, section: 'Server', superPassword: undefined };
    const { port, file: generated } = await start({ identity: { ...identityDefaults, jaas } });
    expect(generated).toBe('');
    expect(await tryToRead(RawClient.open(port))).toBe(REFUSED);
    expect(await tryToRead(openWithSasl(port, { user: 'bob', password: 'pw' }))).toBe('ok');
    expect(await tryToRead(openWithDigest(port, 'bob:pw'))).toBe('ok');
  });

  test('answers only the four-letter words with statistics', async () => {
    const { port } = await start();
    expect(await fourLetterWord(port, 'ruok')).toBe('imok');
    for (const word of ['cons', 'crst', 'dump', 'envi', 'srst', 'stat', 'wchc', 'wchp'])
      expect(await fourLetterWord(port, word)).toMatch(/^\w+ is not executed.*allowAnonymous=true/);
  });
});
