import { describe, expect, test } from '@jest/globals';
import { messageOf } from '@reeve/base';
import { coordinatorConfig } from '../../src/config/config.ts';
import { parseZooCfg } from '../../src/config/zoo-cfg.ts';

const LEAST = 'dataDir=/data\nclientPort=2181\n';

function refusal(text: string): string {
  try {
    parseZooCfg(text, 'zoo.cfg');
    return '';
  } catch (error) {
    return messageOf(error);
  }
}

describe('a zoo.cfg', () => {
  test('with only dataDir and clientPort gets the defaults and listens on all interfaces', () => {
    const { config, warnings } = parseZooCfg(LEAST, 'zoo.cfg');
    const { admin, initialConfiguration } = config;
    expect(config).toEqual(
      coordinatorConfig({ dataDirectory: '/data', host: '*', port: 2181, admin, initialConfiguration }),
    );
    expect(config).toMatchObject({ sessionTimeoutMsMin: 4000, sessionTimeoutMsMax: 40_000, logDirectory: '/data' });
    expect(warnings).toEqual([]);
  });

  test('is parsed as Java properties: continuation lines, comments, colons and escapes', () => {
    const text = '# where\n! it lies\ndataDir = /da\\\n   ta\n\nclientPort: 21\\u0038\\u0031\n';
    expect(parseZooCfg(text, 'zoo.cfg').config).toMatchObject({ dataDirectory: '/data', port: 2181 });
  });

  test('can set every configuration field', () => {
    const text = `dataDir=/data
dataLogDir=/log
clientPort=0
clientPortAddress=127.0.0.1
tickTime=500
minSessionTimeout=-1
maxSessionTimeout=60000
maxClientCnxns=0
maxCnxns=7
snapCount=1000
preAllocSize=1024
autopurge.snapRetainCount=5
4lw.commands.whitelist=ruok, mntr
extendedTypesEnabled=TRUE
forceSync=no
jute.maxbuffer=0x200000
DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU=
znode.container.checkIntervalMs=1000`;
    expect(parseZooCfg(text, 'zoo.cfg').config).toMatchObject({
      dataDirectory: '/data',
      logDirectory: '/log',
      host: '127.0.0.1',
      port: 0,
      tickMs: 500,
      sessionTimeoutMsMin: 1000,
      sessionTimeoutMsMax: 60_000,
      connectionsPerAddressMax: 0,
      connectionsMax: 7,
      frameBytesMax: 0x200000,
      snapshotEntries: 1000,
      snapshotsKept: 5,
      segmentBytesMax: 1024 * 1024,
      sync: 'never',
      fourLetterWords: new Set(['ruok', 'mntr']),
      extendedTypes: 'enabled',
      superDigest: 'super:D/InIHSb7yEEbrWz8b9l71RjZJU=',
      reapIntervalMs: 1000,
    });
  });

  test('accepts the zookeeper. prefix of Java system properties', () => {
    const { config } = parseZooCfg(`${LEAST}zookeeper.snapCount=500\nzookeeper.4lw.commands.whitelist=*`, 'zoo.cfg');
    expect(config).toMatchObject({ snapshotEntries: 500, fourLetterWords: 'all' });
  });

  test.each([
    ['dataDir=/data # where', { dataDirectory: '/data # where' }, 'the trailing comment is part of the value'],
    ['dataDir="/data"', { dataDirectory: '"/data"' }, 'the quotes are part of the value'],
    ['dataDir=/old\ndataDir=/new', { dataDirectory: '/new' }, 'dataDir is overridden by line 3'],
    ['dataDir=/data\ntickTime=soon\ntickTime=+500', { tickMs: 500 }, 'tickTime is overridden by line 4'],
  ])('with %j is parsed as in ZooKeeper, with a warning', (text, config, warning) => {
    const read = parseZooCfg(`clientPort=2181\n${text}`, 'zoo.cfg');
    expect(read.config).toMatchObject(config);
    expect(read.warnings).toEqual([expect.objectContaining({ message: expect.stringContaining(warning) })]);
  });

  test('uses the last of two superUser lines', () => {
    const { config } = parseZooCfg(`${LEAST}superUser=bob\nsuperUser=eve`, 'zoo.cfg');
    expect([...config.identity.saslSuperUsers]).toEqual(['eve']);
  });

  test.each([
    ['tickTime=500 # half a second', 'milliseconds, at least 1; the trailing comment is part of the value'],
    ['tickTime="500"', 'milliseconds, at least 1; the quotes are part of the value'],
    ['server.1=a:1:2 # this one', 'such as zk1:2888:3888:participant;2181; the trailing comment'],
  ])('with %j is rejected with an explanation', (line, message) => {
    expect(refusal(`${LEAST}${line}`)).toContain(message);
  });

  const stores = 'ssl.keyStore.location=k\nssl.trustStore.location=t\n';
  test.each([
    ['clientPort=0', { port: 0, securePort: undefined }],
    [`clientPort=0\n${stores}secureClientPort=2281`, { port: 'none', securePort: 2281 }],
    ['clientPort=2181\nsecureClientPort=0', { port: 2181, securePort: undefined, tls: undefined }],
    ['clientPort=0\nserver.1=a:1:2;2999', { port: 2999 }],
    ['clientPort=1\nclientPortAddress=[::1]', { host: '::1' }],
  ])('with %j has these ports', (text, ports) => {
    expect(parseZooCfg(`dataDir=/data\n${text}`, 'zoo.cfg').config).toMatchObject(ports);
  });

  test('with purging disabled keeps every snapshot', () => {
    expect(parseZooCfg(`${LEAST}autopurge.purgeInterval=0`, 'zoo.cfg').config.snapshotsKept).toBe('all');
    expect(parseZooCfg(`${LEAST}autopurge.purgeInterval=24`, 'zoo.cfg').config.snapshotsKept).toBe(3);
  });

  test("with one server.N line runs standalone at that line's client address", () => {
    const { config } = parseZooCfg('dataDir=/d\nserver.1=a:2888:3888:participant;127.0.0.1:2999', 'zoo.cfg');
    expect(config).toMatchObject({ host: '127.0.0.1', port: 2999 });
    expect(parseZooCfg('dataDir=/d\nserver.1=a:2888:3888;2999', 'zoo.cfg').config).toMatchObject({
      host: '*',
      port: 2999,
    });
  });

  test('treats the name of an inherited property as an unknown key', () => {
    const { warnings } = parseZooCfg(`${LEAST}constructor=1`, 'zoo.cfg');
    expect(warnings).toEqual([{ key: 'constructor', line: 3, message: 'unknown key constructor, ignored' }]);
  });

  test('warns about each unknown key, with its line and a suggestion', () => {
    const { warnings } = parseZooCfg(`${LEAST}ticktime=1\nfoo.bar.baz=2\nadmin.portUnification=true`, 'zoo.cfg');
    expect(warnings).toEqual([
      { key: 'ticktime', line: 3, message: 'unknown key ticktime, ignored; did you mean tickTime?' },
      { key: 'foo.bar.baz', line: 4, message: 'unknown key foo.bar.baz, ignored' },
      {
        key: 'admin.portUnification',
        line: 5,
        message: 'ignored: the admin server does not support HTTPS',
      },
    ]);
  });

  test('does not warn about ensemble keys on a standalone server', () => {
    expect(parseZooCfg(`${LEAST}initLimit=10\nsyncLimit=5\nreconfigEnabled=true`, 'zoo.cfg').warnings).toEqual([]);
  });

  test.each([
    ['tickTime=fast', 'tickTime=fast: must be an integer in milliseconds, at least 1'],
    ['clientPort=99999', 'clientPort=99999: must be an integer, from 0 to 65535'],
    ['forceSync=maybe', 'forceSync=maybe: must be yes or no'],
    ['reeve.requireAclAt=reeve', 'reeve.requireAclAt=reeve: must be the path of a znode, such as /reeve'],
    ['extendedTypesEnabled=1', 'extendedTypesEnabled=1: must be true or false'],
  ])('with %s is rejected with the valid values', (line, message) => {
    expect(refusal(`${LEAST}${line}`)).toContain('zoo.cfg, line 3: ');
    expect(refusal(`${LEAST}${line}`)).toContain(message);
  });

  test('with several errors reports them all', () => {
    expect(refusal('dataDir=/d\nclientPort=x\ntickTime=0').split('\n')).toHaveLength(2);
  });

  test('without dataDir or clientPort is rejected', () => {
    expect(refusal('clientPort=1')).toBe(
      'zoo.cfg: dataDir is missing: must be the directory for snapshots and the transaction log',
    );
    expect(refusal('dataDir=/d')).toBe('zoo.cfg: clientPort is missing: must be an integer, from 0 to 65535');
  });

  test('with minSessionTimeout above maxSessionTimeout is rejected', () => {
    expect(refusal(`${LEAST}minSessionTimeout=50000`)).toContain(
      'maxSessionTimeout=40000: must be at least minSessionTimeout',
    );
  });
});
