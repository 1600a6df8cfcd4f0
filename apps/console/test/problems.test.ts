import { expect, test } from '@jest/globals';
import { surveyRows, TaskIndex } from '@reeve/task-index';
import { newTaskId, SPEC_DEFAULTS } from '@reeve/tasks';
import { findProblems } from '../src/overview/problems.ts';

type Sources = Parameters<typeof findProblems>[0];

/** A cluster with a primary and no pauses. */
const QUIET = {
  primary: {},
  throttles: { listOpenBreakers: () => [] },
  pauses: new Map(),
  handlerPauses: new Map(),
  lateness: new Map(),
  workers: [],
};

/** Finds the problems when one task waits in each of `queues` queues with reason `code`. */
function problemsWith(queues: number, code: string, lateness: ReadonlyMap<string, number> = new Map()) {
  const now = 3_600_000;
  const waiting = Array.from({ length: queues }, (_, at) => ({
    kind: { queue: `q${at}`, handler: 'resize' },
    reason: { code, message: `no worker serves queue q${at}` },
    ready: 1,
    delayed: 0,
    running: 0,
    readySince: at,
  })) as unknown as Sources['waiting'];
  const cluster = { at: now, value: { ...QUIET, lateness } } as unknown as Sources['cluster'];
  return findProblems({ index: new TaskIndex(), cluster, schedules: [], waiting, now, coordinators: undefined });
}

test('findProblems() reports a parent and child that deadlock on a limit', () => {
  expect(problemsWith(1, 'limit_held_by_parents')).toMatchObject([{ code: 'cannot_start', severity: 'error' }]);
});

test('findProblems() reports sleeping tasks whose release has no worker', () => {
  const kind = { queue: 'default', handler: 'order', repeat: 'repeatable', attemptsMax: 1 } as const;
  const open = [kind, { ...kind, pinnedTo: 'v1' }].map((one) => ({ kind: one, ready: 0, delayed: 2, running: 0 }));
  const cluster = { at: 0, value: QUIET } as unknown as Sources['cluster'];
  const sources = { index: new TaskIndex(), cluster, schedules: [], waiting: [], now: 0, coordinators: undefined };
  expect(findProblems({ ...sources, open })).toMatchObject([
    { code: 'release_not_served', severity: 'error', tasks: 2, filter: { pinnedTo: 'v1' } },
  ]);
});

test('findProblems() reports a task that workers hand back, until one has kept it for ten seconds', () => {
  const [index, taskId] = [new TaskIndex(), newTaskId(0, new Uint8Array(10))];
  const cluster = { at: 0, value: QUIET } as unknown as Sources['cluster'];
  const findAt = (now: number) =>
    findProblems({
      index,
      cluster,
      schedules: [],
      waiting: [],
      open: surveyRows(index.rows, now).open,
      now,
      coordinators: undefined,
    });
  index.submitted(taskId);
  index.learnSpec(taskId, {
    ...SPEC_DEFAULTS,
    work: { kind: 'handler', handler: 'order', payload: null },
    submittedAt: 0,
  });
  index.released(taskId);
  index.takeUnread(1);
  index.learnRetry(taskId, { attempts: 1, workersLost: 0, notBefore: 500, suspended: { missingChange: 'tax' } });
  const problem = { code: 'change_not_deployed', severity: 'error', tasks: 1, filter: { handler: 'order' } };
  expect([findAt(0), index.get(taskId)]).toMatchObject([[problem], { suspended: true }]);
  index.assigned(taskId, { workerId: 'w' }, 500);
  expect([findAt(2_500), findAt(10_500)]).toMatchObject([[problem], []]);
});

test('findProblems() reports a primary whose terms keep failing', () => {
  const primary = { masterId: 'a', failing: { terms: 3, reason: 'quota exceeded' } };
  const cluster = { at: 0, value: { ...QUIET, primary } } as unknown as Sources['cluster'];
  const sources = { index: new TaskIndex(), cluster, schedules: [], waiting: [], now: 0, coordinators: undefined };
  expect(findProblems(sources)).toMatchObject([{ code: 'primary_failing', severity: 'error' }]);
});

test('findProblems() reports a missing coordinator only after a grace period', () => {
  const now = 60_000;
  const cluster = { at: now, value: QUIET } as unknown as Sources['cluster'];
  const member = { address: 'b:2181', problem: 'is unreachable' };
  const told = (status: string, since: number) => {
    const coordinators = { status, since, members: [{ address: 'a:2181', problem: '' }, member] };
    const view = coordinators as unknown as Sources['coordinators'];
    return findProblems({ index: new TaskIndex(), cluster, schedules: [], waiting: [], now, coordinators: view });
  };
  expect(told('degraded', 1_000)).toMatchObject([
    { code: 'coordinator_missing', message: 'Coordinator b:2181 is unreachable', since: 1_000 },
  ]);
  expect([...told('degraded', 59_000), ...told('no_quorum', 1_000)]).toEqual([]);
});

test('findProblems() names the unhealthy coordinators during an outage', () => {
  const told = (members: readonly object[]) => {
    const cluster = { at: 0, value: QUIET, away: { since: 0, reason: '' } } as unknown as Sources['cluster'];
    const coordinators = { status: 'no_quorum', members } as unknown as Sources['coordinators'];
    return findProblems({ index: new TaskIndex(), cluster, schedules: [], waiting: [], now: 1, coordinators })[0]
      ?.advice;
  };
  const silent = { address: 'b:2181', problem: 'is unreachable' };
  expect(told([{ address: 'a:2181', problem: 'has no leader' }, silent])).toBe(
    'a:2181 has no leader, b:2181 is unreachable.',
  );
  expect(told([{ address: 'a:2181', problem: '' }])).toBe('Run "reeve coordinator status" for details.');
});

test.each([
  ['queue_not_served', '996 more tasks cannot start, for 996 other reasons'],
  ['slots_busy', '996 other queues have high latency'],
])('findProblems() summarizes %s in a thousand queues in five lines', (code, last) => {
  expect(problemsWith(5, code)).toHaveLength(5);
  const problems = problemsWith(1_000, code);
  expect(problems).toHaveLength(5);
  expect(problems.at(-1)).toMatchObject({ message: last, since: 4 });
});

test.each([
  [5, expect.stringMatching(/^handler-\d failed: broken$/)],
  [6, '2 more tasks failed with 2 other causes'],
])('findProblems() reports %i causes of failure in five lines', (causes, last) => {
  const [index, now] = [new TaskIndex(), 1_766_000_000_000];
  for (let at = 0; at < causes; at += 1) {
    const taskId = newTaskId(now, new Uint8Array(10).fill(at));
    const work = { kind: 'handler', handler: `handler-${at}`, payload: null } as const;
    index.submitted(taskId);
    index.takeUnread(1);
    index.learnSpec(taskId, { ...SPEC_DEFAULTS, work, submittedAt: now });
    const error = { code: 'handler_failed', message: 'broken' } as const;
    index.ended(taskId, { outcome: 'failed', attempts: 1, finishedAt: now, error });
  }
  const cluster = { at: now, value: QUIET } as unknown as Sources['cluster'];
  const problems = findProblems({ index, cluster, schedules: [], waiting: [], now, coordinators: undefined });
  expect(problems).toHaveLength(5);
  expect(problems.at(-1)?.message).toEqual(last);
});

test('findProblems() ignores a concurrency limit, but reports slots held by parents', () => {
  expect(problemsWith(1, 'key_limited')).toEqual([]);
  expect(problemsWith(1, 'slots_held_by_parents')).toMatchObject([{ code: 'cannot_start' }]);
});

test('findProblems() reports pauses and drains older than an hour', () => {
  const now = 2 * 3_600_000;
  const [old, fresh] = [{ since: 1_000, by: 'ada', reason: 'new disk' }, { since: now - 1_000 }];
  const value = {
    ...QUIET,
    pauses: new Map(Object.entries({ images: old, mail: fresh })),
    handlerPauses: new Map(Object.entries({ resize: old, fetch: fresh })),
    workers: [
      { record: { host: 'h7' }, drain: old },
      { record: { host: 'h7' }, drain: old },
      { record: { host: 'h8' }, drain: fresh },
      { record: { host: 'h9' } },
    ],
  };
  const cluster = { at: now, value } as unknown as Sources['cluster'];
  const told = findProblems({
    index: new TaskIndex(),
    cluster,
    schedules: [],
    waiting: [],
    now,
    coordinators: undefined,
  });
  expect(told.map(({ message }) => message)).toEqual([
    'Queue images is paused by ada: new disk',
    'Handler resize is paused by ada: new disk',
    'Host h7 is drained by ada: new disk',
  ]);
  expect(told.map(({ page }) => page)).toEqual(['/queues/images', '/handlers/resize', '/machines']);
});

test('findProblems() reports a queue that exceeds its latency threshold', () => {
  const wishes = [3_600_000, 30_000, 600_000].map((lateMs, at) => [`q${at}`, lateMs] as const);
  const problems = problemsWith(4, 'slots_busy', new Map(wishes));
  expect(problems[0]?.advice).toBe('Reason: no worker serves queue q1.');
  expect(problems[0]?.page).toBe('/queues/q1');
  expect(problems.map(({ code, message }) => `${code}: ${message}`)).toEqual([
    'late: Queue q1 has high latency: its oldest task has waited more than 30s, its configured threshold',
    'late: Queue q2 has high latency: its oldest task has waited more than 10m, its configured threshold',
    'late: Queue q3 has high latency: its oldest task has waited 60 minutes',
  ]);
});
