import { describe, expect, test } from '@jest/globals';
import { colorsFor } from '@reeve/command/output/colors';
import { ensembleView, type MemberView, memberView, parseAddresses } from '@reeve/console/ensemble';
import { formatEnsemble } from '../src/commands/coordinator/status-command.ts';

const output = { colors: colorsFor({ isTTY: false, env: {} }), width: undefined };
const NOT_SERVING = 'This ZooKeeper instance is not currently serving requests\n';
const srvr = (mode: string, zxid: string) => `Outstanding: 0\nZxid: ${zxid}\nMode: ${mode}\n`;

function mntr(figures: Record<string, string | number>): string {
  return Object.entries(figures)
    .map(([name, value]) => `${name}\t${value}\n`)
    .join('');
}

const learner = (words = 'caught_up acked=0x300000010 behind=0 silent=5ms') => `participant ${words}`;

function leader(learners: Record<string, string> = { 2: learner(), 3: learner() }): MemberView {
  const told = Object.entries(learners).map(([id, words]) => [`reeve_coordinator_learner_${id}`, words]);
  const synced = Object.values(learners).filter((words) => words.includes('caught_up')).length;
  const figures = { zk_quorum_size: 3, zk_synced_followers: synced, reeve_coordinator_member_id: 1 };
  return memberView('a:1', srvr('leader', '0x300000010'), mntr({ ...figures, ...Object.fromEntries(told) }));
}

const follower = (id: number, zxid = '0x300000010') =>
  memberView(`m${id}:1`, srvr('follower', zxid), mntr({ reeve_coordinator_member_id: id }));
const looking = (id: number) => memberView(`m${id}:1`, NOT_SERVING, NOT_SERVING);
const gone = (id: number) => memberView(`m${id}:1`, undefined, undefined);

test('ensembleView() tells a member that catches up from one without a leader, and reports a mismatch', () => {
  const down = 'This ZooKeeper instance is not currently serving requests\n';
  const answers = [
    'Mode: leader\nMismatch: members 1, 2 do not all have the same data at zxid 0x5\n',
    `${down}Synchronizing: with member 1\n`,
    down,
  ];
  const { members } = ensembleView(answers.map((srvr, id) => memberView(`host${id}:2181`, srvr, undefined)));
  expect(members.map(({ problem }) => problem)).toEqual([
    'reports that members 1, 2 do not all have the same data at zxid 0x5',
    'is catching up',
    'has no leader',
  ]);
});

describe('ensembleView()', () => {
  test('is healthy when all voting members have caught up', () => {
    const view = ensembleView([leader(), follower(2), follower(3)]);
    expect(view).toMatchObject({ status: 'whole', leader: 'a:1', epoch: 3, participants: { all: 3, working: 3 } });
    expect(formatEnsemble(view, output).split('\n')).toEqual([
      'healthy: leader a:1, epoch 3, 3 of 3 voting members active',
      '',
      'COORDINATOR  ID  ROLE      EPOCH  ZXID         LAG  PROBLEM',
      'a:1           1  leader        3  0x300000010    0',
      'm2:1          2  follower      3  0x300000010    0',
      'm3:1          3  follower      3  0x300000010    0',
    ]);
  });

  const late = learner('caught_up acked=0x300000001 behind=5000 silent=5ms');
  const silent = learner('caught_up acked=0x300000010 behind=0 silent=4100ms');
  const joining = learner('catching_up acked=0x0 behind=16 silent=5ms');

  test.each<[string, MemberView[], string, string]>([
    ['a member is unreachable', [leader({ 2: learner() }), follower(2), gone(3)], 'degraded', 'is unreachable'],
    ['a member has no leader', [leader({ 2: learner() }), follower(2), looking(3)], 'degraded', 'has no leader'],
    ['a member lags', [leader({ 2: learner(), 3: late }), follower(2), follower(3)], 'degraded', 'is lagging'],
    [
      'a member misses heartbeats',
      [leader({ 2: learner(), 3: silent }), follower(3)],
      'degraded',
      'has been silent for 4s',
    ],
    ['a member is catching up', [leader({ 2: learner(), 3: joining }), follower(3)], 'degraded', 'is catching up'],
    ['an unlisted member is missing', [leader({ 2: learner() })], 'degraded', ''],
    ['the leader is unreachable', [gone(1), follower(2)], 'degraded', 'is unreachable'],
    ['all are looking', [looking(1), looking(2), gone(3)], 'no_quorum', 'has no leader'],
    ['no member is reachable', [gone(1)], 'no_quorum', 'is unreachable'],
  ])('reports the problem when %s', (_, members, status, problem) => {
    const view = ensembleView(members);
    expect(view.status).toBe(status);
    expect(view.members.map((member) => member.problem)).toContain(problem);
  });

  test('infers a quorum from followers whose leader is not listed', () => {
    const view = ensembleView([follower(2), follower(3)]);
    expect(view).toMatchObject({ status: 'whole', leader: undefined, epoch: 3 });
    expect(formatEnsemble(view, output)).toMatch(/^healthy: there is a quorum in epoch 3, but its leader is not among/);
  });

  test('picks the leader with the later epoch', () => {
    const old = memberView('b:1', srvr('leader', '0x200000001'), mntr({}));
    const view = ensembleView([old, leader()]);
    expect([view.leader, view.members[0]?.problem]).toEqual(['a:1', 'is a stale leader']);
  });

  test('works with srvr alone', () => {
    const no = 'mntr is not executed because it is not in the whitelist.\n';
    const members = [
      memberView('a:1', srvr('leader', '0x300000010'), no),
      memberView('b:1', srvr('follower', '0x30000000c'), no),
    ];
    const view = ensembleView(members);
    expect(view).toMatchObject({ status: 'whole', epoch: 3, participants: undefined });
    expect(view.members[1]).toMatchObject({ behind: 4, id: undefined });
  });

  test('accepts a standalone server', () => {
    expect(ensembleView([memberView('a:1', srvr('standalone', '0x5'), mntr({}))]).status).toBe('whole');
  });
});

describe('connect strings', () => {
  test('default to port 2181', () => {
    expect(parseAddresses('a:1,b , [::1]:3/reeve')).toEqual([
      { host: 'a', port: 1 },
      { host: 'b', port: 2181 },
      { host: '::1', port: 3 },
    ]);
  });
});

describe('a member that cannot join', () => {
  const leader = memberView('a:1', srvr('leader', '0x100000002'), mntr({ reeve_coordinator_cluster_id: 'aa' }));

  test('makes the ensemble degraded, and its advice is printed', () => {
    const blocked = memberView('b:1', `${NOT_SERVING}Blocked: leader_lacks_writes: do this: now\n`, NOT_SERVING);
    const view = ensembleView([leader, blocked]);
    expect(view).toMatchObject({ status: 'degraded', members: [{}, { obstacle: { code: 'leader_lacks_writes' } }] });
    expect(formatEnsemble(view, output)).toContain('b:1: do this: now.');
  });

  test('is also found if it serves another cluster', () => {
    const stranger = memberView('b:1', srvr('follower', '0x100000002'), mntr({ reeve_coordinator_cluster_id: 'bb' }));
    expect(ensembleView([leader, stranger]).status).toBe('degraded');
  });
});

describe('ensembleView() with an address that does not answer', () => {
  const hosts = ['1=a:2888:3888:participant', '3=c:2888:3888:participant', '4=d:2888:3888:participant'];
  const ports = ['1=h:1:2:participant;2181', '3=h:3:4:participant;2183', '4=h:5:6:participant;0.0.0.0:2184'];
  const ipv6 = ['1=[::1]:1:2:participant', '3=[::3]:1:2:participant', '4=[::4]:1:2:participant'];

  test.each([
    ['a replaced member', hosts, ['a:2181', 'c:2181'], 'b:2181', 'whole'],
    ['a member', hosts, ['a:2181', 'c:2181'], 'D:2181', 'degraded'],
    ['a replaced member on the same host', ports, ['h:2181', 'h:2183'], 'h:2182', 'whole'],
    ['a member on the same host', ports, ['h:2181', 'h:2183'], 'h:2184', 'degraded'],
    ['a replaced member with IPv6', ipv6, ['[::1]:2181', '[::3]:2181'], '[::2]:2181', 'whole'],
    ['a member with IPv6', ipv6, ['[::1]:2181', '[::3]:2181'], '[::4]:2181', 'degraded'],
    ['what may be another name of a member', hosts, ['x:2181', 'y:2181'], 'z:2181', 'degraded'],
    ['another name, when all members answer', hosts, ['x:2181', 'y:2181', 'w:2181'], 'z:2181', 'whole'],
  ])('%s', (_, lines, serving, silent, status) => {
    const views = serving.map((address, own) => {
      const members = lines.map((line, at) => (at === own ? `*${line}` : line)).join(' ');
      return memberView(address, `${srvr('follower', '0x1')}Members: ${members}\n`, undefined);
    });
    const view = ensembleView([...views, memberView(silent, undefined, undefined)]);
    expect([view.status, view.nonMembers]).toEqual([status, status === 'whole' ? [silent] : undefined]);
  });
});
