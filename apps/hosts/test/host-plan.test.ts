import { describe, expect, test } from '@jest/globals';
import type { EnsembleView } from '@reeve/console/ensemble';
import {
  fingerprint,
  type Host,
  listUnrecorded,
  needsStart,
  orderRestarts,
  requireSafeInstall,
  requireSpareMember,
} from '../src/deploy/host-plan.ts';
import { checksum, type HostState } from '../src/deploy/host-state.ts';

const OPTIONS = { directory: 'cluster', version: '2.0.0' };
const INSTALLED = { 'zoo.cfg': 'one', 'tls.pem': 'one' };

const toSums = (files: Record<string, string>) =>
  new Map(Object.entries(files).map(([name, text]) => [name, checksum(text)]));
const toFiles = (files: Record<string, string>) =>
  new Map(Object.entries(files).map(([name, text]) => [name, Buffer.from(text)]));

/** A healthy host with `INSTALLED`, whose directory has `changes`. */
function createHost(address: string, changes: Record<string, string> = {}, state: Partial<HostState> = {}): Host {
  const paths = { dataDir: '/data', logDir: '/data', historyDir: '/history', healthUrl: '', user: 'reeve' };
  const wanted = { ...paths, address, id: 1, history: undefined, agent: undefined, backups: undefined };
  const started = fingerprint({ ...wanted, files: toFiles(INSTALLED) }, OPTIONS.version);
  const files = { files: toSums(INSTALLED), installed: toSums(INSTALLED), hasData: true, hasHistory: false };
  return {
    ...wanted,
    files: toFiles({ ...INSTALLED, ...changes }),
    state: {
      name: address,
      version: OPTIONS.version,
      major: 2,
      isActive: true,
      separateUnits: [],
      dropIns: [],
      started,
      ...files,
      ...state,
    },
  };
}

test.each<[string, Host, boolean]>([
  ['an unchanged host', createHost('a'), false],
  ['a new certificate', createHost('a', { 'tls.pem': 'two' }), false],
  ['a new setting', createHost('a', { 'zoo.cfg': 'two' }), true],
  ['another version', createHost('a', {}, { version: '1.0.0', major: 1 }), true],
  ['a stopped service', createHost('a', {}, { isActive: false }), true],
  ['a host that has the files, but was never healthy with them', createHost('a', {}, { started: undefined }), true],
])('needsStart() for %s', (_, host, expected) => {
  expect(needsStart(host, OPTIONS.version)).toBe(expected);
});

test('listUnrecorded() lists the files that match the directory without a record, and no edited one', () => {
  expect(listUnrecorded(createHost('a'))).toEqual([]);
  expect(listUnrecorded(createHost('a', { 'zoo.cfg': 'two' }, { installed: new Map() }))).toEqual(['tls.pem']);
});

describe('requireSafeInstall()', () => {
  const edited = createHost('a', {}, { files: toSums({ ...INSTALLED, 'zoo.cfg': 'edited' }) });
  const older = createHost('a', {}, { version: '1.0.0', major: 1 });
  const withSqlite = (host: Host): Host => ({ ...host, history: 'sqlite' });

  test.each<[readonly Host[], RegExp]>([
    [[edited], /zoo\.cfg was edited on a/],
    [[createHost('a', { 'zoo.cfg': 'two' }, { installed: new Map() })], /zoo\.cfg was edited on a/],
    [[older], /a has Reeve 1\.0\.0/],
    [[createHost('a', {}, { separateUnits: ['reeve-agent'], dropIns: ['x.conf'] })], /x\.conf on a would not apply/],
    [[createHost('a'), createHost('b', {}, { name: 'a' })], /same host name/],
    [[withSqlite(createHost('a')), withSqlite(createHost('b'))], /each run history/],
    [[withSqlite(createHost('a')), createHost('b', {}, { hasHistory: true })], /database is on b/],
  ])('refuses case %#', (hosts, message) => {
    expect(() => requireSafeInstall(hosts, OPTIONS)).toThrow(message);
  });

  test('accepts an edit that the directory has too, and what the operator has allowed', () => {
    const repeated = { ...edited, files: toFiles({ ...INSTALLED, 'zoo.cfg': 'edited' }) };
    expect(() => requireSafeInstall([repeated], OPTIONS)).not.toThrow();
    expect(() => requireSafeInstall([edited], { ...OPTIONS, overwrite: true })).not.toThrow();
  });

  test('upgrades a running host within its major version, and otherwise only a stopped one', () => {
    const upgrade = (host: Host, version: string) => () =>
      requireSafeInstall([host], { ...OPTIONS, version, upgrade: true });
    expect(upgrade(older, '1.3.0')).not.toThrow();
    expect(upgrade(older, '2.0.0')).toThrow('a runs Reeve 1.x, which cannot share a cluster with 2.0.0');
    expect(upgrade(createHost('a', {}, { version: '1.0.0', major: 1, isActive: false }), '2.0.0')).not.toThrow();
  });
});

test('orderRestarts() puts unhealthy hosts first and the leader last', () => {
  const [leader, follower, broken] = [
    { isHealthy: true, isLeader: true },
    { isHealthy: true, isLeader: false },
    { isHealthy: false, isLeader: true },
  ];
  expect(orderRestarts([leader, follower, broken])).toEqual([broken, follower, leader]);
});

test.each([
  { all: 3, working: 3, stopped: 0, isAllowed: true },
  { all: 3, working: 2, stopped: 0, isAllowed: false },
  { all: 3, working: 2, stopped: 2, isAllowed: true },
  { all: 5, working: 4, stopped: 0, isAllowed: true },
  { all: 4, working: 3, stopped: 0, isAllowed: false },
  { all: 1, working: 1, stopped: 0, isAllowed: true },
])(
  'requireSpareMember() with $working of $all members, for member $stopped',
  ({ all, working, stopped, isAllowed }) => {
    const members = Array.from({ length: all }, (_, at) => ({
      address: `${at}`,
      state: at < working ? 'serving' : 'unreachable',
    }));
    const view = { members, participants: { all, working } } as unknown as EnsembleView;
    const check = expect(() => requireSpareMember(view, `${stopped}`));
    (isAllowed ? check.not : check).toThrow(/would lose the quorum/);
  },
);
