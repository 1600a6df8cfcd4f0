import { describe, expect, test } from '@jest/globals';
import type { WaitingGroup } from '@reeve/sdk/following';
import type { FailureGroup } from '@reeve/task-index';
import { ensembleView, type MemberView, memberView } from '../src/ensemble/index.ts';
import { findProblems, gradeProblem, summarizeProblems } from '../src/problems/find-problems.ts';
import type { ProblemSources } from '../src/problems/problem.ts';

const NOW = 2 * 3_600_000;
const worker = { record: { host: 'h1', queues: ['default'] } };
const QUIET = {
  primary: { masterId: 'm1' },
  workers: [worker],
  ...{ lostWorkers: [], namespaces: [], failingHandlers: [], openBreakers: [], subscriptions: [] },
  ...{ pauses: new Map(), handlerPauses: new Map(), lateness: new Map(), fleets: new Map() },
  ...{ backups: {}, outboxes: [], certificates: [], otherProcesses: [] },
};

/** Finds the problems of a healthy cluster with these changes. */
function find({ cluster, ...sources }: Partial<Omit<ProblemSources, 'cluster'>> & { readonly cluster?: object }) {
  const state = { ...QUIET, ...cluster } as unknown as ProblemSources['cluster'];
  return findProblems({ cluster: state, waiting: [], ensemble: undefined, zooKeeper: [], now: NOW, ...sources });
}

function group(code: string, more: Partial<WaitingGroup> = {}): WaitingGroup {
  return { code, message: code, tasks: 1, queue: 'q', handler: 'a', dueAt: NOW - 10_000, ...more };
}

const fleets = (state: object) => new Map([['images', state]]);
const failure = (message: string, more: object = {}) =>
  ({
    ...{ cause: { id: message, code: 'handler_failed', message }, work: { handler: 'mail' } },
    ...{ tasks: 0, latest: '1', common: {}, ...more },
  }) as FailureGroup;

test.each<[string, Parameters<typeof find>[0], string | undefined, string?]>([
  ['a healthy cluster', {}, undefined],
  ['no primary', { cluster: { primary: undefined } }, 'no_primary', 'critical'],
  ['a failing primary', { cluster: { primary: { failing: { terms: 3 } } } }, 'primary_failing', 'critical'],
  ['no worker', { cluster: { workers: [] } }, 'no_workers', 'critical'],
  ['a fleet that has scaled to zero', { cluster: { workers: [], fleets: fleets({ count: 0 }) } }, undefined],
  ['a failed fleet', { cluster: { fleets: fleets({ problem: 'x' }) } }, 'fleet_failing', 'warning'],
  ['a lost worker', { cluster: { lostWorkers: [{ workerId: 'w', tasks: 1 }] } }, 'worker_lost', 'warning'],
  ['an old process', { cluster: { otherProcesses: [{ description: 'x' }] } }, 'other_version', 'warning'],
  ['an open breaker', { cluster: { openBreakers: [{ kind: 'key', name: 'a' }] } }, 'breaker_open', 'warning'],
  ['no history process', { cluster: { history: { servers: [], gaps: [] } } }, 'history_unavailable', 'warning'],
  ['full ZooKeeper', { zooKeeper: [{ severity: 'critical', subject: '', message: '' }] }, 'zookeeper_full', 'critical'],
  ['busy slots', { waiting: [group('slots_busy')] }, undefined],
  ['a concurrency limit', { waiting: [group('key_limited', { dueAt: 0 })] }, undefined],
  ['a deadlock on a limit', { waiting: [group('limit_held_by_parents')] }, 'cannot_start', 'warning'],
  ['drained workers', { waiting: [group('workers_draining')] }, 'cannot_start', 'warning'],
  ['a task that was just submitted', { waiting: [group('queue_not_served', { dueAt: NOW - 1 })] }, undefined],
  ['a stranded task', { waiting: [group('release_not_served', { release: 'v1' })] }, 'release_not_served', 'warning'],
  ['a handed-back task', { waiting: [group('change_not_deployed')] }, 'change_not_deployed', 'warning'],
  ['a late queue', { waiting: [group('slots_busy', { dueAt: 0 })] }, 'late', 'ok'],
  [
    'a queue within its threshold',
    { waiting: [group('slots_busy', { dueAt: 1 })], cluster: { lateness: new Map([['q', NOW]]) } },
    undefined,
  ],
  ['a recent pause', { cluster: { pauses: new Map([['q', { since: NOW - 1 }]]) } }, undefined],
  ['an old pause', { cluster: { handlerPauses: new Map([['a', { since: 0 }]]) } }, 'paused', 'ok'],
  ['an old drain', { cluster: { workers: Array(2).fill({ ...worker, drain: { since: 0 } }) } }, 'paused', 'ok'],
  ['an outage', { away: { since: 0 }, cluster: { primary: undefined } }, 'no_coordinator', 'critical'],
])('findProblems() for %s', (_, sources, ...[code, grade]) => {
  expect(find(sources).map((problem) => [problem.code, gradeProblem(problem)])).toEqual(code ? [[code, grade]] : []);
});

test("findProblems() names a fleet's failure without the worker's log", () => {
  const problem = 'revision 1 failed: exited with exit code 1\npassword=hunter2';
  expect(find({ cluster: { fleets: fleets({ problem }) } })).toMatchObject([
    { message: 'Fleet images: revision 1 failed: exited with exit code 1', page: '/fleets/images' },
  ]);
});

test("findProblems() gives a failing handler's newest error message, if it is known", () => {
  const cluster = { failingHandlers: [{ handler: 'mail', error: 'handler_failed', message: 'by its code' }] };
  const failures = [failure('old'), failure('Mailbox full', { latest: '2' }), failure('x', { work: {}, latest: '3' })];
  const [known, unknown] = [...find({ cluster, failures }), ...find({ cluster })];
  expect([known?.message, unknown?.message]).toEqual(['Handler mail is failing: Mailbox full', 'by its code']);
  expect(known?.key).toBe(unknown?.key);
});

describe('findProblems() for tasks that cannot start', () => {
  const stuck = (more: Partial<WaitingGroup>) => group('queue_not_served', more);
  const due = { state: 'waiting', phase: ['ready', 'retrying'], queue: ['q'] };
  const command = { handler: undefined, command: 'ls' };

  test.each<[string, readonly WaitingGroup[], object | undefined]>([
    [
      'two handlers',
      [stuck({ tasks: 30 }), stuck({ tasks: 10, handler: 'b', dueAt: NOW })],
      { ...due, handler: ['a', 'b'] },
    ],
    ['a handler and a command', [stuck({ tasks: 30 }), stuck({ tasks: 10, ...command })], due],
    ['tasks that no filter tells from others', [stuck({ tasks: 40 }), group('slots_busy')], undefined],
  ])('selects exactly the counted tasks of %s', (_, waiting, filter) => {
    expect(find({ waiting }).map(({ tasks, filter }) => ({ tasks, filter }))).toEqual([{ tasks: 40, filter }]);
  });

  test('keeps the key while the tasks change, and gives the command for a worker', () => {
    const [first, later] = [[stuck({})], [stuck({}), stuck({ handler: 'b' })]].flatMap((waiting) => find({ waiting }));
    expect([later?.key, later?.advice]).toEqual([first?.key, expect.stringContaining('reeve worker --queues q')]);
  });
});

describe('findProblems() for coordinators', () => {
  const srvr = (mode: string) => `Zxid: 0x100000001\nMode: ${mode}\n`;
  const leader = (followers: number) =>
    memberView('a:1', srvr('leader'), `zk_quorum_size\t3\nzk_synced_followers\t${followers}\n`);
  const [follower, silent] = [memberView('b:1', srvr('follower'), undefined), memberView('c:1', undefined, undefined)];

  test.each<[string, readonly MemberView[], number | undefined, readonly string[]]>([
    ['a whole ensemble', [leader(2), follower], undefined, []],
    ['only followers', [follower], undefined, []],
    ['servers that ignore four-letter words', [memberView('a:1', '', '')], undefined, []],
    ['a missing one', [leader(1), follower, silent], undefined, ['Coordinator c:1 is unreachable']],
    ['one that may be restarting', [leader(1), follower, silent], NOW - 1_000, []],
    ['a missing one that is not listed', [leader(1)], 0, ['Only 2 of 3 coordinators are online']],
  ])('with %s', (_, members, since, messages) => {
    const ensemble = { ...ensembleView(members), ...(since !== undefined && { since }) };
    expect(find({ ensemble }).map(({ message }) => message)).toEqual(messages);
  });

  test('is critical at once for different data', () => {
    const ensemble = { ...ensembleView([{ ...leader(2), mismatch: 'b differs' }]), since: NOW };
    expect(find({ ensemble }).map(gradeProblem)).toEqual(['critical']);
  });

  test('names the unhealthy ones during an outage', () => {
    expect(find({ away: { since: 0 }, ensemble: ensembleView([silent]) })[0]?.advice).toBe('c:1 is unreachable.');
  });
});

test('summarizeProblems() keeps five lines of each code', () => {
  const summarize = (length: number) => {
    const failures = Array.from({ length }, (_, at) => failure(`cause ${at}`, { tasks: 2 }));
    return summarizeProblems(find({ failures, cluster: { pauses: new Map([['q', { since: 0 }]]) } }));
  };
  expect(summarize(5).map(({ tasks }) => tasks)).toEqual([2, 2, 2, 2, 2, undefined]);
  expect(summarize(1_000).slice(4)).toMatchObject([{ tasks: 1_992, page: '/failures' }, { code: 'paused' }]);
  expect(new Set(summarize(1_000).map(({ key }) => key)).size).toBe(6);
});

test('findProblems() and summarizeProblems() mark each figure from a sample', () => {
  const stuck = Array.from({ length: 6 }, (_, at) => group('queue_not_served', { message: `q${at}`, tasks: 10 }));
  const waiting = [group('change_not_deployed', { tasks: 10 }), ...stuck, group('slots_busy', { dueAt: 0 })];
  const list = (sampling: { isSampled: boolean }) =>
    summarizeProblems(find({ waiting, ...sampling }), sampling).map(({ message }) => /~\d|sampled/.test(message));
  expect(list({ isSampled: true })).toEqual(Array(7).fill(true));
  expect(list({ isSampled: false })).toEqual(Array(7).fill(false));
});
