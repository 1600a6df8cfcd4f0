import { describe, expect, test } from '@jest/globals';
import { messageOf } from '@reeve/base';
import { parseZooCfg, type ZooCfg } from '../../src/config/zoo-cfg.ts';
import type { EnsembleConfig } from '../../src/peers/ensemble-config.ts';
import { formatMemberAddress, parseMemberAddress } from '../../src/peers/member-address.ts';

const THREE = 'server.1=a:2888:3888\nserver.2=b:2888:3888\nserver.3=c:2888:3888:observer';
const voters = THREE.replace(':observer', '');
const LEAST = 'dataDir=/data\nclientPort=2181\n';

function parse(text: string, files: Record<string, string> = { '/data/myid': '2\n' }): ZooCfg {
  const read = (file: string) => {
    const content = files[file];
    if (content === undefined) throw new Error(`there is no ${file}`);
    return content;
  };
  return parseZooCfg(text, 'zoo.cfg', { read });
}

function ensembleOf(text: string, files?: Record<string, string>): EnsembleConfig {
  return parse(text, files).config.ensemble as EnsembleConfig;
}

function refusal(text: string, files?: Record<string, string>): string {
  try {
    parse(text, files);
    return '';
  } catch (error) {
    return messageOf(error);
  }
}

const messages = (text: string) => parse(text).warnings.map(({ message }) => message);

describe('server.N lines', () => {
  test('define an ensemble, in which myid identifies this member', () => {
    expect(ensembleOf(`${LEAST}tickTime=1000\n${THREE}`)).toEqual({
      id: 2,
      membership: {
        version: 0,
        members: [
          { id: 1, role: 'participant', place: 'a:2888:3888:participant' },
          { id: 2, role: 'participant', place: 'b:2888:3888:participant' },
          { id: 3, role: 'observer', place: 'c:2888:3888:observer' },
        ],
      },
      listenOn: 'own_address',
      initTimeoutMs: 10_000,
      syncTimeoutMs: 5_000,
      leaderTimeoutMs: 2_000,
      connectTimeoutMs: 5_000,
      security: { secretFile: undefined, tls: undefined },
      peerAddresses: [],
      readOnlyMode: 'disabled',
      leaderServes: 'clients',
      dynamicConfigFile: undefined,
    });
  });

  test("set this member's client address", () => {
    const lines = 'server.1=a:1:2;10.0.0.1:2001\nserver.2=b:1:2:participant;[::1]:2002\nserver.3=c:1:2;2003';
    expect(parse(`dataDir=/data\n${lines}`).config).toMatchObject({ host: '::1', port: 2002 });
    expect(parse(`dataDir=/data\n${lines}`, { '/data/myid': '3' }).config).toMatchObject({ host: '*', port: 2003 });
  });

  test('can be in a dynamic configuration file with a version', () => {
    const files = { '/data/myid': '1', '/etc/members': `${voters}\nversion=10000000a` };
    const { membership, dynamicConfigFile } = ensembleOf(`${LEAST}dynamicConfigFile=/etc/members`, files);
    expect([membership.members.length, membership.version]).toEqual([3, 0x10000000a]);
    expect(dynamicConfigFile).toBe('/etc/members');
  });

  test.each([
    ['a single line', 'server.1=a:2888:3888', {}],
    ['no line', '', {}],
  ])('%s means standalone, and needs no myid', (_, lines, files) => {
    expect(parse(`${LEAST}${lines}`, files).config.ensemble).toBeUndefined();
  });

  test('define an ensemble of one with standaloneEnabled=false', () => {
    const { membership } = ensembleOf(`${LEAST}standaloneEnabled=false\nserver.2=a:2888:3888`);
    expect(membership.members).toHaveLength(1);
  });
});

describe('an ensemble configuration is rejected', () => {
  const members = `${LEAST}${voters}`;

  test.each([
    ['without myid', members, {}, 'myid is missing: there is no /data/myid: write this'],
    ['with an unknown myid', members, { '/data/myid': '7' }, 'myid=7: no server.N line has this id; write this'],
    ['with no number in myid', members, { '/data/myid': 'b' }, "this server's id (one of 1, 2, 3) to /data/myid"],
    [
      'with an id above 255',
      `${members}\nserver.256=d:1:2`,
      undefined,
      'server.256=d:1:2: the server id must be from 1',
    ],
    ['with a duplicate id', `${members}\nserver.3=d:1:2`, undefined, 'line 6: server.3=d:1:2: duplicate server id'],
    ['with a port twice', `${members}\nserver.4=a:9:2888`, undefined, 'a:2888 is already used by server.1'],
    ['with one port for both', `${members}\nserver.4=d:9:9`, undefined, 'd:9 is already used by server.4'],
    ['without a voter', `${LEAST}server.1=a:1:2:observer\nserver.2=b:1:2:observer`, undefined, 'no voting member'],
    ['with one voter', `${LEAST}server.1=a:1:2:observer\nserver.2=b:1:2`, undefined, 'observers require more than one'],
    ['with weights', `${members}\nweight.1=2`, undefined, 'line 6: weight.1=2: weights and groups are not supported'],
    ['with groups', `${members}\ngroup.1=1:2:3`, undefined, 'group.1=1:2:3: weights and groups are not supported'],
    [
      'with another client port',
      `${LEAST}server.1=a:1:2\nserver.2=b:1:2;99`,
      undefined,
      'differs from clientPort=2181',
    ],
    ['with another election', `${members}\nelectionAlg=1`, undefined, 'electionAlg=1: must be 3'],
    [
      'with TLS and no key',
      `${members}\nsslQuorum=true`,
      undefined,
      'ssl.quorum.keyStore.location is missing: required by sslQuorum=true',
    ],
    ...['10.0.0.0/33', '10.0.0', 'a b', 'a,'].map((places): [string, string, undefined, string] => [
      `with members that come from "${places}"`,
      `${members}\nreeve.peerAddresses=${places}`,
      undefined,
      'list of addresses, host names and networks such as 10.0.0.0/8',
    ]),
    ['with SASL', `${members}\nquorum.auth.enableSasl=true`, undefined, 'with reeve.ensembleSecretFile or sslQuorum'],
    ['without its file', `${LEAST}dynamicConfigFile=/no`, undefined, 'dynamicConfigFile=/no: there is no /no'],
  ])('%s', (_, text, files, message) => {
    expect(refusal(text, files)).toContain(message);
  });

  test('with other keys in the dynamic file, naming the file and line', () => {
    const files = { '/data/myid': '1', '/etc/members': `${voters}\ntickTime=5` };
    expect(refusal(`${LEAST}dynamicConfigFile=/etc/members`, files)).toBe(
      '/etc/members, line 4: tickTime=5: not allowed in the dynamic configuration file; move it to zoo.cfg',
    );
  });
});

describe('an ensemble configuration warns', () => {
  test.each([
    ['about two participants', THREE, 'two participants tolerate no failure'],
    [
      'about an even number of participants',
      `${voters}\nserver.4=d:1:2`,
      '4 participants tolerate no more failures than 3',
    ],
    [
      'about a peerType that contradicts the server.N line',
      `${voters}\npeerType=observer`,
      'server.2 specifies participant',
    ],
    ['about several addresses', voters.replace('a:2888:3888', 'a:2888:3888|b:1:2'), 'server.1 has several addresses'],
  ])('%s', (_, lines, message) => {
    expect(messages(`${LEAST}${lines}`).join()).toContain(message);
  });

  test('about nothing when it is sound', () => {
    expect(messages(`${LEAST}${voters}\nweight.1=1`)).toEqual([]);
  });
});

describe('ensemble keys', () => {
  test.each([
    ['initLimit=5', { initTimeoutMs: 10_000 }],
    ['syncLimit=2', { syncTimeoutMs: 4_000, leaderTimeoutMs: 4_000 }],
    ['tickTime=100', { syncTimeoutMs: 500, leaderTimeoutMs: 500 }],
    ['tickTime=3000', { syncTimeoutMs: 15_000, leaderTimeoutMs: 3_000 }],
    ['cnxTimeout=700', { connectTimeoutMs: 700 }],
    ['cnxTimeout=-1', { connectTimeoutMs: 5_000 }],
    ['quorumListenOnAllIPs=true', { listenOn: 'every_address' }],
    ['readonlymode.enabled=true', { readOnlyMode: 'enabled' }],
    ['reeve.peerAddresses=10.0.0.0/8, fd00::1,db9', { peerAddresses: ['10.0.0.0/8', 'fd00::1', 'db9'] }],
    ['server.4=d:1:2|d2:1:2|[::1]:1:2;2181', { peerAddresses: ['d2', '::1'] }],
    ['reeve.ensembleSecretFile=/s', { security: { secretFile: '/s', tls: undefined } }],
  ])('%s', (line, config) => {
    expect(ensembleOf(`${LEAST}${voters}\n${line}`)).toMatchObject(config);
  });

  test('configure quorum TLS as in ZooKeeper', () => {
    const lines = [
      'sslQuorum=true',
      'ssl.quorum.keyStore.location=/k.pem',
      'ssl.quorum.keyStore.password=p',
      'ssl.quorum.trustStore.location=/t.p12',
      'ssl.quorum.trustStore.type=PKCS12',
      'ssl.quorum.enabledProtocols=TLSv1.3',
      'ssl.quorum.hostnameVerification=false',
      'sslQuorumReloadCertFiles=true',
    ];
    expect(ensembleOf(`${LEAST}${voters}\n${lines.join('\n')}`).security.tls).toMatchObject({
      keyStore: { setting: 'ssl.quorum.keyStore.location', location: '/k.pem', password: 'p' },
      trustStore: { location: '/t.p12', type: 'PKCS12' },
      clientAuth: 'need',
      versionMin: 'TLSv1.3',
      hostNames: 'ignored',
      reload: 'on_change',
    });
  });
});

describe('member addresses', () => {
  test.each([
    'a:2888:3888:participant',
    'host.example:1:2:observer;2181',
    '[::1]:1:2:participant;[fe80::1]:2181',
    '10.0.0.1:1:2:participant;0.0.0.0:2181',
  ])('%s survives a round trip', (text) => {
    expect(formatMemberAddress(parseMemberAddress(text) as NonNullable<ReturnType<typeof parseMemberAddress>>)).toBe(
      text,
    );
  });

  test.each(['a', 'a:1', 'a:1:99999', 'a:1:2:voter', 'a:1:2;b', 'a b c', '::1:1:2'])('"%s" is invalid', (text) => {
    expect(parseMemberAddress(text)).toBeUndefined();
  });
});
