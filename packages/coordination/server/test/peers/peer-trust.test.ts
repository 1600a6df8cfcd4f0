import { chmodSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import { CertificateAuthority, eventually, temporaryDirectory } from '@reeve/testkit';
import type { MemberId, Membership } from '@reeve/zab';
import type { EnsembleConfig, PeerTlsConfig } from '../../src/peers/ensemble-config.ts';
import { HANDSHAKE_DEFAULTS } from '../../src/security/security-config.ts';
import { membershipOf, TestPeer } from './test-peer.ts';

let authority: CertificateAuthority;

beforeAll(() => {
  authority = new CertificateAuthority();
});

function secretFile(secret: string, mode = 0o600): string {
  const file = join(temporaryDirectory(), 'secret');
  writeFileSync(file, secret);
  chmodSync(file, mode);
  return file;
}

interface TlsChanges extends Partial<PeerTlsConfig> {
  readonly issuer?: CertificateAuthority;
  /** The hosts in the certificate. Default: this machine. */
  readonly hosts?: string;
}

function tls({ issuer = authority, hosts, ...changes }: TlsChanges = {}): PeerTlsConfig {
  const store = { type: undefined, password: '', passwordPath: undefined };
  const location = issuer.issue({ subject: '/CN=member', ...(hosts === undefined ? {} : { hosts }) }).both;
  return {
    keyStore: { ...store, setting: 'ssl.quorum.keyStore.location', location },
    trustStore: { ...store, setting: 'ssl.quorum.trustStore.location', location: authority.cert },
    clientAuth: 'need',
    versionMin: 'TLSv1.2',
    versionMax: 'TLSv1.3',
    ciphers: undefined,
    ...HANDSHAKE_DEFAULTS,
    reload: 'never',
    hostNames: 'checked',
    ...changes,
  };
}

interface Means {
  readonly secret?: string;
  readonly tls?: PeerTlsConfig;
}

async function pair(first: Means, second: Means): Promise<[TestPeer, TestPeer]> {
  const membership = await membershipOf([1, 2]);
  const start = (id: MemberId, { secret, tls: own }: Means) => {
    const file = secret === undefined ? undefined : secretFile(secret);
    return TestPeer.start(id, membership, { config: { security: { secretFile: file, tls: own } } });
  };
  return [await start(1, first), await start(2, second)];
}

/** Asserts that both members reject each other on both ports, and that the first logs `reason`. */
async function apart([first, second]: [TestPeer, TestPeer], reason: string): Promise<void> {
  second.notify(1, 1);
  second.dial(1);
  await eventually(() => first.warnings.join('\n').includes(reason), { what: `the first says: ${reason}` });
  await eventually(() => second.warnings.length > 0, { what: 'the second member logs a warning' });
  expect([first.links, first.notifications, second.links]).toEqual([[], [], []]);
}

async function together([first, second]: [TestPeer, TestPeer]): Promise<void> {
  second.notify(1, 1);
  await second.follow(first);
  second.say('hello');
  await first.hasHeard('hello');
  await eventually(() => first.notifications.length > 0, { what: 'the vote arrives' });
  expect([first.warnings, second.warnings]).toEqual([[], []]);
}

// A rejected member redials twenty times a second, and its handshakes would starve the later tests.
afterEach(() => TestPeer.stopAll());

const SECRET = 'a secret of enough bytes';

describe('a shared secret', () => {
  test('admits members that have it, ignoring trailing line breaks', async () => {
    await together(await pair({ secret: SECRET }, { secret: `${SECRET}\n` }));
  });

  test.each([
    ['another', `${SECRET}!`, 'the ensemble secrets differ'],
    ['none', undefined, 'the peer has no ensemble secret, but one is required'],
  ])('rejects members that have %s', async (_, other, reason) => {
    await apart(await pair({ secret: SECRET }, other === undefined ? {} : { secret: other }), reason);
  });

  test('on only one member prevents the connection', async () => {
    await apart(await pair({}, { secret: SECRET }), 'the peer has an ensemble secret, but none is expected');
  });

  test('is rejected if it is too short or missing', async () => {
    const membership = await membershipOf([1, 2]);
    const start = (file: string) =>
      TestPeer.start(1, membership, { config: { security: { secretFile: file, tls: undefined } } });
    await expect(start(secretFile('too short\n'))).rejects.toMatchObject({
      message: expect.stringMatching(/^reeve.ensembleSecretFile=.*at least 16 random bytes.* "openssl rand -hex 32"/),
    });
    await expect(start('/no/secret')).rejects.toMatchObject({ code: 'security_file_unreadable' });
  });

  test('logs a warning if other users can read it', async () => {
    const config = { security: { secretFile: secretFile(SECRET, 0o644), tls: undefined } };
    const { warnings } = await TestPeer.start(1, await membershipOf([1, 2]), { config });
    expect(warnings.join()).toMatch(/ensemble_secret_exposed.*chmod 600/);
  });
});

describe('TLS between members', () => {
  test('admits members with trusted certificates', async () => {
    await together(await pair({ tls: tls() }, { tls: tls() }));
  });

  test('can be combined with a secret', async () => {
    await together(await pair({ secret: SECRET, tls: tls() }, { secret: SECRET, tls: tls() }));
  });

  test('does not replace a required secret', async () => {
    await apart(await pair({ secret: SECRET, tls: tls() }, { tls: tls() }), 'the peer has no ensemble secret');
  });

  test('rejects an untrusted certificate', async () => {
    const stranger = tls({ issuer: new CertificateAuthority('Stranger') });
    const [first, second] = await pair({ tls: tls() }, { tls: stranger });
    second.dial(1);
    second.notify(1, 1);
    await eventually(() => first.warnings.join().includes('invalid certificate'), {
      what: 'the first member logs a warning',
    });
    expect([first.links, first.notifications]).toEqual([[], []]);
  });

  test('rejects a certificate for another host', async () => {
    const elsewhere = tls({ hosts: 'DNS:elsewhere.test' });
    await apart(await pair({ tls: tls() }, { tls: elsewhere }), 'certificate does not match the host');
  });

  test('admits that certificate without host name verification', async () => {
    const anywhere = () => tls({ hosts: 'DNS:elsewhere.test', hostNames: 'ignored' });
    await together(await pair({ tls: anywhere() }, { tls: anywhere() }));
  });

  test('verifies an unlisted member against its source address', async () => {
    const { members } = await membershipOf([1, 2]);
    const [first, second] = [members.slice(0, 1), members].map((known) => ({ version: 0, members: known }));
    const start = (id: MemberId, known = first, hosts?: string) => {
      const own = tls(hosts === undefined ? {} : { hosts });
      return TestPeer.start(id, known as Membership, { config: { security: { secretFile: undefined, tls: own } } });
    };
    const host = await start(1);
    const named = await start(2, second, 'DNS:localhost');
    named.dial(1);
    await eventually(() => named.warnings.join().includes('reconfig'), {
      what: 'the warning about the missing server line',
    });
    expect(host.links).toEqual([]);
    named.peers.stop();
    await (await start(2, second)).follow(host);
  });

  test('on only one member prevents the connection', async () => {
    const [first, second] = await pair({ tls: tls() }, {});
    second.dial(1);
    await eventually(() => first.warnings.join().includes('member_tls_failed'), {
      what: 'the first member logs a warning',
    });
    expect([first.links, second.links]).toEqual([[], []]);
  });
});

/** Starts two members. The first lists an address for the second that is local but is not its source address. */
async function strangers(config: Partial<EnsembleConfig> = {}): Promise<[TestPeer, TestPeer]> {
  const membership = await membershipOf([1, 2]);
  const members = membership.members.map(({ place, ...member }) => ({
    ...member,
    place: place.replace('127.0.0.1', '0.0.0.0'),
  }));
  const away = { version: 0, members };
  const first = await TestPeer.start(1, away, { config: { listenOn: 'every_address', ...config } });
  first.warnings.length = 0;
  return [first, await TestPeer.start(2, membership)];
}

describe('an ensemble without authentication', () => {
  test('rejects unknown source addresses on both ports', async () => {
    await apart(
      await strangers(),
      'connects from an address that is in no server.N line; set reeve.ensembleSecretFile',
    );
  });

  test('tells an unlisted member to use reconfig', async () => {
    const [first, second] = await strangers();
    first.peers.reconfigured({ version: 1, members: [{ id: 1, role: 'participant', place: first.place }] });
    await apart([first, second], 'has no server.N line yet; add it with reconfig');
  });

  test.each([['127.0.0.0/8'], ['localhost'], ['*']])('admits them with reeve.peerAddresses=%s', async (address) => {
    await together(await strangers({ peerAddresses: [address] }));
  });

  test('admits a member as soon as it is added', async () => {
    const [first, second] = await strangers();
    second.dial(1);
    await eventually(() => second.warnings.length > 0, { what: 'the second member is rejected' });
    first.peers.reconfigured({ version: 1, members: [{ id: 2, role: 'participant', place: second.place }] });
    await eventually(() => first.links.length > 0, { what: 'the link opens' });
  });
});

describe('member ids', () => {
  test('a duplicate myid is rejected', async () => {
    const membership = await membershipOf([1, 2]);
    const first = await TestPeer.start(1, membership);
    const twin = await TestPeer.start(1, { version: 0, members: (await membershipOf([1, 2])).members });
    const leader = { id: 2, role: 'participant', place: first.place } as const;
    twin.peers.reconfigured({ version: 1, members: [leader] });
    twin.dial(2);
    await eventually(() => /member_connection_refused.*\bmyid\b/.test(first.warnings.join()), {
      what: 'the first member logs a warning',
    });
    await eventually(() => /\bmyid\b.*server\.N/.test(twin.warnings.join()), {
      what: 'a warning on the other server',
    });
  });

  test('a connection meant for another member is rejected', async () => {
    const membership = await membershipOf([1, 2, 3]);
    const first = await TestPeer.start(1, membership);
    const third = await TestPeer.start(3, membership);
    third.peers.reconfigured({ version: 1, members: [{ id: 2, role: 'participant', place: first.place }] });
    third.notify(2, 1);
    await eventually(() => first.warnings.length > 0, { what: 'the first member logs a warning' });
    expect(first.notifications).toEqual([]);
  });
});
