import { describe, expect, test } from '@jest/globals';
import {
  bucketOf,
  newTaskId,
  type RetryRecord,
  SPEC_DEFAULTS,
  type TaskId,
  type TaskSpec,
  type TaskStatus,
} from '@reeve/tasks';
import * as fc from 'fast-check';
import { failuresSince, groupTasks, surveyRows, TaskIndex, toCause } from '../src/index.ts';

const NOW = 1_766_000_000_000;

/** Returns a distinct task id with the timestamp `at`. */
function idOf(number: number, at = NOW): TaskId {
  const random = new Uint8Array(10);
  new DataView(random.buffer).setUint32(6, number);
  return newTaskId(at, random);
}

function specOf(handler: string, more: Partial<TaskSpec> = {}): TaskSpec {
  return { ...SPEC_DEFAULTS, work: { kind: 'handler', handler, payload: null }, submittedAt: NOW, ...more };
}

function endOf(outcome: TaskStatus['outcome'], more: Partial<TaskStatus> = {}): TaskStatus {
  return { outcome, attempts: 1, finishedAt: NOW, ...more };
}

const failed = (message: string, more: Partial<TaskStatus> = {}) =>
  endOf('failed', { error: { code: 'handler_failed', message }, ...more });

describe('TaskIndex', () => {
  const deed = fc.record({
    task: fc.nat(40),
    what: fc.constantFrom('submitted', 'assigned', 'released', 'ended', 'reopened', 'forgotten', 'asked'),
  });

  test('matches a naive list under events in any order', async () => {
    await fc.assert(
      fc.property(fc.array(deed, { maxLength: 200 }), (deeds) => {
        const index = new TaskIndex();
        const states = new Map<TaskId, string>();
        for (const { task, what } of deeds) {
          // Ids with equal and different timestamps, unordered.
          const taskId = idOf(task, NOW + (task % 5));
          if (what === 'submitted') {
            index.submitted(taskId);
            if (!states.has(taskId)) states.set(taskId, 'waiting');
          } else if (what === 'assigned') {
            index.assigned(taskId, { workerId: 'w' }, NOW);
            states.set(taskId, 'running');
          } else if (what === 'released' || what === 'reopened') {
            index[what](taskId);
            states.set(taskId, 'waiting');
          } else if (what === 'ended') {
            index.ended(taskId, endOf('succeeded'));
            states.set(taskId, 'succeeded');
          } else if (what === 'forgotten') {
            index.learnSpec(taskId, undefined);
            states.delete(taskId);
          } else index.page({}, { limit: 1 });
        }
        const newestFirst = [...states].sort(([a], [b]) => (a < b ? 1 : -1));
        const { tasks } = index.page({}, { limit: 1_000 });
        expect(tasks.map(({ taskId, state }) => [taskId, state])).toEqual(newestFirst);
        expect(index.size).toBe(states.size);
      }),
    );
  });

  test('keeps pages stable when a task is added', () => {
    const index = new TaskIndex();
    for (let at = 0; at < 5; at += 1) index.submitted(idOf(at, NOW + at));
    const first = index.page({}, { limit: 2 });
    index.submitted(idOf(9, NOW + 9));
    const second = index.page({}, { limit: 2, before: first.next });
    const third = index.page({}, { limit: 2, before: second.next });
    expect([first, second, third].map(({ tasks }) => tasks.map(({ submittedAt }) => submittedAt - NOW))).toEqual([
      [4, 3],
      [2, 1],
      [0],
    ]);
    expect(third.next).toBeUndefined();
  });

  test('reports unread records, newest first, until they are read', () => {
    const index = new TaskIndex();
    const [old, recent] = [idOf(1, NOW), idOf(2, NOW + 1)];
    index.submitted(old);
    index.endedSomehow(recent);
    const taken = index.takeUnread(10);
    expect(taken).toEqual([
      { taskId: recent, parts: ['spec', 'status'] },
      { taskId: old, parts: ['spec'] },
    ]);
    expect(index.takeUnread(10)).toEqual([]);
    index.putBack(taken);
    expect(index.takeUnread(10)).toEqual(taken);
    expect(index.unreadTasks).toBe(0);
  });

  test('takes the newest unread tasks wherever the last scan stopped', async () => {
    const step = fc.oneof(
      fc.record({ changed: fc.nat(30) }),
      fc.record({ gone: fc.nat(30) }),
      fc.record({ take: fc.nat(6) }),
    );
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 200, size: 'max' }), (steps) => {
        const index = new TaskIndex();
        const unread = new Set<TaskId>();
        const taskOf = (number: number) => idOf(number, NOW + (number % 7));
        for (const one of steps) {
          if ('changed' in one) {
            index.reopened(taskOf(one.changed));
            unread.add(taskOf(one.changed));
          } else if ('gone' in one) {
            index.learnSpec(taskOf(one.gone), undefined);
            unread.delete(taskOf(one.gone));
          } else {
            const newest = [...unread].sort().reverse().slice(0, one.take);
            expect(index.takeUnread(one.take).map(({ taskId }) => taskId)).toEqual(newest);
            for (const taskId of newest) unread.delete(taskId);
          }
          expect(index.unreadTasks).toBe(unread.size);
        }
      }),
    );
  });

  test('prefers an event over a read that started before it', () => {
    const index = new TaskIndex();
    const [reopened, ended] = [idOf(1), idOf(2)];
    for (const taskId of [reopened, ended]) index.endedSomehow(taskId);
    index.takeUnread(10);
    index.reopened(reopened);
    for (const taskId of [reopened, ended]) index.learnStatus(taskId, endOf('failed'));
    expect([reopened, ended].map((taskId) => index.stateOf(taskId))).toEqual(['waiting', 'failed']);
  });

  const EVENTS = {
    submitted: (index) => index.submitted(idOf(1)),
    assigned: (index) => index.assigned(idOf(1), { workerId: 'worker-1' }, 0),
    released: (index) => index.released(idOf(1)),
    reopened: (index) => index.reopened(idOf(1)),
  } satisfies Record<string, (index: TaskIndex) => void>;
  const takeParts = (index: TaskIndex) => index.takeUnread(10).flatMap(({ parts }) => parts);

  test.each(Object.entries(EVENTS))('reads a status again if the task is %s during the read', (_, report) => {
    const index = new TaskIndex();
    index.endedSomehow(idOf(1));
    index.takeUnread(10);
    report(index);
    index.learnStatus(idOf(1), endOf('failed'));
    expect(takeParts(index)).toContain('status');
    index.learnStatus(idOf(1), endOf('succeeded'));
    expect([index.stateOf(idOf(1)), index.unreadTasks]).toEqual(['succeeded', 0]);
  });

  test('reads a retry record again if the task is assigned during the read', () => {
    const index = new TaskIndex();
    EVENTS.released(index);
    index.takeUnread(10);
    EVENTS.assigned(index);
    index.learnRetry(idOf(1), { attempts: 1, notBefore: 0 } as RetryRecord);
    expect(takeParts(index)).toEqual(['retry']);
  });

  test.each(['assigned', 'released'] as const)('checks the status of a finished task that is %s', (event) => {
    const index = new TaskIndex();
    index.ended(idOf(1), endOf('succeeded'));
    index.takeUnread(10);
    EVENTS[event](index);
    expect(takeParts(index)).toContain('status');
  });

  test.each(Object.entries(EVENTS))('reads no status for an open task that is %s', (_, report) => {
    const index = new TaskIndex();
    index.submitted(idOf(1));
    report(index);
    expect(takeParts(index)).not.toContain('status');
  });

  test('removes tasks that a comparison did not see', () => {
    const index = new TaskIndex();
    const [stays, goes, comes] = [idOf(1), idOf(2), idOf(3)];
    index.submitted(stays);
    index.submitted(goes);
    index.startComparison();
    index.submitted(stays);
    index.submitted(comes);
    index.endComparison();
    expect([stays, goes, comes].map((taskId) => index.has(taskId))).toEqual([true, false, true]);
  });

  test('keeps the tasks of an uncompared bucket through any number of comparisons', () => {
    const index = new TaskIndex();
    const [compared, other] = [idOf(1), idOf(2)];
    for (const taskId of [compared, other]) index.submitted(taskId);
    const compare = (taskId: TaskId) => {
      index.startComparison([bucketOf(taskId)]);
      index.endComparison();
      return [index.has(compared), index.has(other)];
    };
    // Enough rounds for the comparison counter to wrap around.
    for (let round = 0; round < 254; round += 1) expect(compare(compared)).toEqual([false, true]);
    expect(compare(other)).toEqual([false, false]);
  });

  test('rereads suspect tasks incrementally, and shows their old state meanwhile', () => {
    const index = new TaskIndex();
    const [waits, rerun, ended] = [idOf(1), idOf(2), idOf(3)];
    index.submitted(waits);
    for (const taskId of [rerun, ended]) index.ended(taskId, endOf('failed'));
    for (const { taskId } of index.takeUnread(10)) index.learnSpec(taskId, specOf('resize'));
    index.suspect([bucketOf(rerun)]);
    expect([index.unreadTasks, index.countSuspects(), index.stateOf(rerun)]).toEqual([0, 2, 'failed']);
    expect([1, 2, 3].map(() => [index.recheck(1), ...index.takeUnread(10)])).toEqual([
      [1, { taskId: rerun, parts: ['spec', 'status'] }],
      [1, { taskId: waits, parts: ['spec', 'retry'] }],
      [0],
    ]);
  });

  test('compacts deleted rows and still finds the others', () => {
    const index = new TaskIndex();
    const ids = Array.from({ length: 20_000 }, (_, at) => idOf(at, NOW + at));
    for (const taskId of ids) {
      index.ended(taskId, endOf('succeeded', { workerId: `w-${taskId}` }));
      index.learnSpec(taskId, specOf('resize'));
    }
    const kept = ids.filter((_, at) => at % 4 === 0);
    index.startComparison();
    for (const taskId of kept) index.submitted(taskId);
    index.endComparison();
    expect(index.rows.oldestFirst()).toHaveLength(kept.length);
    expect(index.get(kept[7] as TaskId)).toMatchObject({
      kind: { handler: 'resize' },
      worker: { workerId: `w-${kept[7]}` },
    });
    expect(index.has(ids[1] as TaskId)).toBe(false);
    const newcomer = idOf(0, NOW + ids.length);
    index.submitted(newcomer);
    expect(index.get(newcomer)).toEqual({
      taskId: newcomer,
      state: 'waiting',
      submittedAt: NOW + ids.length,
      attempts: 0,
    });
  });
});

describe('an index with capacity for 50 tasks', () => {
  const make = (count: number, endedBefore: number) => {
    const index = new TaskIndex({ tasksMax: 50 });
    for (let at = 0; at < count; at += 1) {
      const taskId = idOf(at, NOW + at);
      index.submitted(taskId);
      if (at < endedBefore) index.ended(taskId, endOf('failed', { finishedAt: NOW + at }));
    }
    return index;
  };
  const placesOf = (index: TaskIndex) =>
    index.page({}, { limit: 100 }).tasks.map(({ submittedAt }) => submittedAt - NOW);

  test('evicts the oldest finished tasks, and reports from when it is complete', () => {
    const index = make(60, 40);
    expect(placesOf(index)).toEqual(Array.from({ length: 50 }, (_, at) => 59 - at));
    expect(index.completeTo({})).toBe(NOW + 10);
    expect(index.completeTo({ state: ['failed'] })).toBe(NOW + 10);
    expect(index.completeTo({ state: ['waiting', 'running'] })).toBeUndefined();
    expect(index.completeTo({ since: NOW + 10 })).toBeUndefined();
  });

  test('keeps some finished tasks under any backlog', () => {
    const index = make(80, 20);
    expect(index.count({ state: ['failed'] })).toBe(5);
    expect(index.size).toBe(50);
    expect(index.completeTo({ state: ['waiting'] })).toBe(NOW + 35);
  });

  test('does not readmit evicted tasks in a comparison, unless they run again', () => {
    const index = make(60, 60);
    const [old, again] = [idOf(3, NOW + 3), idOf(4, NOW + 4)];
    index.startComparison();
    for (let at = 59; at >= 0; at -= 1) index.endedSomehow(idOf(at, NOW + at));
    index.endComparison();
    expect([index.has(old), index.size]).toEqual([false, 50]);
    index.reopened(again);
    expect(index.stateOf(again)).toBe('waiting');
    expect(index.completeTo({})).toBeGreaterThan(NOW + 4);
  });

  test('is complete again once a comparison finds few enough tasks', () => {
    const index = make(60, 60);
    index.startComparison();
    for (let at = 30; at < 60; at += 1) index.endedSomehow(idOf(at, NOW + at));
    index.endComparison();
    expect([index.size, index.completeTo({})]).toEqual([30, undefined]);
  });
});

test('memory stays bounded however many tasks exceed the capacity', () => {
  const index = new TaskIndex({ tasksMax: 20_000 });
  index.startComparison();
  for (let at = 0; at < 100_000; at += 1) index.endedSomehow(idOf(at, NOW + at));
  expect([index.size <= 20_000, index.rows.oldestFirst().length < 40_000]).toEqual([true, true]);
});

test('a long-running index reclaims the rows of deleted tasks', () => {
  const index = new TaskIndex();
  for (let at = 0; at < 30_000; at += 1) {
    const taskId = idOf(at, NOW + at);
    index.learnSpec(taskId, specOf('resize'));
    index.submitted(taskId);
    index.takeUnread(1);
    if (at >= 10) index.learnSpec(idOf(at - 10, NOW + at - 10), undefined);
  }
  expect(index.size).toBe(10);
  expect(index.rows.oldestFirst().length).toBeLessThan(20_000);
});

describe('a large index filled in random order', () => {
  const index = new TaskIndex();
  const numbers = Array.from({ length: 30_000 }, (_, at) => at);
  const taskOf = (number: number) => idOf(number, NOW + number);
  const hasFailed = (number: number) => number % 3 === 0;
  index.startComparison();
  for (const at of numbers) {
    const number = (at * 7_919) % numbers.length;
    index.submitted(taskOf(number));
    index.learnSpec(taskOf(number), specOf(`h${number % 700}`, { tags: { customer: `${number % 11}` } }));
    const place = { workerId: `w${number % 400}`, host: hasFailed(number) ? 'h7' : 'h8' };
    index.ended(taskOf(number), hasFailed(number) ? failed('no space', place) : endOf('succeeded', place));
  }
  index.endComparison();

  test('stores rows contiguously by age', () => {
    expect([...index.rows.oldestFirst()]).toEqual(numbers);
  });

  test('returns each match once across pages', () => {
    const filter = { state: ['failed'] as const, tag: { customer: ['4', '5'] } };
    const found: TaskId[] = [];
    for (
      let page = index.page(filter, { limit: 700 });
      ;
      page = index.page(filter, { limit: 700, before: page.next })
    ) {
      found.push(...page.tasks.map(({ taskId }) => taskId));
      if (page.next === undefined) break;
    }
    const fitting = numbers.filter((number) => hasFailed(number) && [4, 5].includes(number % 11));
    expect(found).toEqual(fitting.map(taskOf).reverse());
    expect(index.count(filter)).toBe(fitting.length);
  });

  test.each([
    [['handler'], 700],
    [['handler', 'worker'], 2_800],
  ] as const)('groups them by %j', (by, period) => {
    const { tasks, groups } = groupTasks(index.rows, {}, by);
    const first = numbers.filter((number) => number % period === 0);
    const expected = { handler: 'h0', tasks: first.length, firstAt: NOW, latest: taskOf(first.at(-1) as number) };
    expect([tasks, groups[0]]).toEqual([numbers.length, expect.objectContaining(expected)]);
  });

  test("reports what a handler's failures have in common", () => {
    const groups = failuresSince(index.rows, { since: NOW - 1, now: NOW + 1, filter: { handler: ['h5'] } });
    const tasks = numbers.filter((number) => hasFailed(number) && number % 700 === 5).length;
    expect(groups.map(({ tasks, common }) => ({ tasks, common }))).toEqual([{ tasks, common: { host: 'h7' } }]);
  });
});

describe('filters', () => {
  const index = new TaskIndex();
  const add = (number: number, spec: TaskSpec, status?: TaskStatus) => {
    const taskId = idOf(number, NOW + number);
    index.submitted(taskId);
    index.learnSpec(taskId, spec);
    if (status !== undefined) index.ended(taskId, status);
  };
  add(0, specOf('resize', { queue: 'images' }), failed('no space on /tmp/a.png', { workerId: 'w1', host: 'h7' }));
  add(1, specOf('resize', { queue: 'images' }), failed('no space on /tmp/b.png', { workerId: 'w2', host: 'h7' }));
  add(2, specOf('mail', { tags: { customer: '42' } }), endOf('succeeded', { workerId: 'w3', host: 'h8' }));
  const work = { kind: 'handler', handler: 'mail', payload: { to: 'Ada@example.com' } } as const;
  const links = { parent: idOf(2, NOW + 2), retryOf: idOf(0, NOW) };
  add(3, specOf('mail', { work, tags: { customer: '421', region: 'eu' }, ...links }));
  index.learnRelease('w2', '4f2a');
  const { id: noSpace } = toCause({ code: 'handler_failed', message: 'no space on /var/x.png' });

  test.each([
    [{}, [3, 2, 1, 0]],
    [{ state: ['failed'] as const }, [1, 0]],
    [{ state: ['failed', 'waiting'] as const }, [3, 1, 0]],
    [{ handler: ['mail'], state: ['waiting'] as const }, [3]],
    [{ queue: ['images', 'default'] }, [3, 2, 1, 0]],
    [{ queue: ['nowhere'] }, []],
    [{ cause: [noSpace] }, [1, 0]],
    [{ worker: ['w2'] }, [1]],
    [{ host: ['h8'] }, [2]],
    [{ release: ['4f2a'] }, [1]],
    [{ since: NOW + 1, until: NOW + 3 }, [2, 1]],
    [{ finishedSince: NOW + 1 }, []],
    [{ tag: { customer: ['42'] } }, [2]],
    [{ tag: { customer: ['42', '421'] } }, [3, 2]],
    [{ tag: { customer: ['42', '421'], region: ['eu'] } }, [3]],
    [{ tag: { customer: ['4'] } }, []],
    [{ tag: { region: ['eu'] }, state: ['failed'] as const }, []],
    [{ parent: [idOf(2, NOW + 2)] }, [3]],
    [{ parent: [idOf(1, NOW + 1)] }, []],
    [{ retryOf: [idOf(0, NOW), idOf(1, NOW + 1)] }, [3]],
    [{ retryOf: [idOf(2, NOW + 2)] }, []],
    [{ parent: [idOf(0, NOW)] }, []],
    [{ text: ['ada@'] }, [3]],
    [{ text: ['ADA@EXAMPLE', 'nobody'], tag: { customer: ['421'] } }, [3]],
    [{ text: ['resize'] }, []],
  ])('%j finds %j', (filter, expected) => {
    const { tasks } = index.page(filter, { limit: 10 });
    expect(tasks.map(({ submittedAt }) => submittedAt - NOW)).toEqual(expected);
    expect(index.count(filter)).toBe(expected.length);
  });

  test('do not report task links as tags', () => {
    index.learnSpec(idOf(0, NOW), specOf('resize', { queue: 'images', parent: idOf(9), retryOf: idOf(8) }));
    const tags = [3, 0].map((number) => index.get(idOf(number, NOW + number))?.tags);
    expect(tags).toEqual([{ customer: '421', region: 'eu' }, undefined]);
  });

  test('apply to groups', () => {
    const { groups, tasks } = groupTasks(index.rows, {}, ['handler', 'state']);
    expect(tasks).toBe(4);
    expect(groups.map(({ handler, state, tasks: count }) => [handler, state, count])).toEqual([
      ['resize', 'failed', 2],
      ['mail', 'succeeded', 1],
      ['mail', 'waiting', 1],
    ]);
  });
});

test('a cause keeps the exact message until two errors differ', () => {
  const index = new TaskIndex();
  const messageAfter = (number: number, message: string) => {
    index.ended(idOf(number), failed(message));
    const [group, ...others] = failuresSince(index.rows, { since: NOW - 3_600_000, now: NOW + 1 });
    expect(others).toEqual([]);
    return group?.cause.message;
  };
  expect(messageAfter(1, 'timed out after 30 s')).toBe('timed out after 30 s');
  expect(messageAfter(2, 'timed out after 30 s\nat x.js:1')).toBe('timed out after 30 s');
  expect(messageAfter(3, 'timed out after 60 s')).toBe('timed out after # s');
  expect(messageAfter(4, 'timed out after 30 s')).toBe('timed out after # s');
});

test.each(['from the result', 'from the worker'])(
  'failures are grouped by cause with their common attributes (release known %s)',
  (released) => {
    const index = new TaskIndex();
    const end = (number: number, status: TaskStatus) => {
      const taskId = idOf(number);
      const tags = { region: 'eu', format: status.outcome === 'failed' ? 'tiff' : 'png', customer: `${number}` };
      index.submitted(taskId);
      index.learnSpec(taskId, specOf('resize', { tags }));
      index.ended(taskId, status);
      index.learnSpec(taskId, specOf('resize'));
    };
    const place = { workerId: 'w7', host: 'h7' };
    // An older worker does not record its release in results.
    const told = released === 'from the result' ? { ...place, release: '4f2a' } : place;
    for (let at = 0; at < 40; at += 1) end(at, failed(`no space: ${at}`, told));
    for (let at = 40; at < 80; at += 1) end(at, endOf('succeeded', { workerId: 'w8', host: 'h8', release: '91bc' }));
    if (released === 'from the worker') index.learnRelease('w7', '4f2a');
    const again = idOf(99);
    index.submitted(again);
    const retry = { attemptsMax: 3, backoffMs: 1, backoffMaxMs: 1 };
    index.learnSpec(again, specOf('resize', { retry, tags: { format: 'tiff' } }));
    index.released(again);
    index.takeUnread(100);
    const lastError = { code: 'handler_failed', message: 'no space: 99' };
    const history = [{ ...told, attempt: 1, endedAt: NOW, code: 'handler_failed' }];
    index.learnRetry(again, { attempts: 1, workersLost: 0, notBefore: NOW + 5_000, lastError, history });
    expect(index.get(again)?.worker).toMatchObject(told);
    expect(index.count({ release: ['4f2a'] })).toBe(41);
    const [group, ...others] = failuresSince(index.rows, { since: NOW - 3_600_000, now: NOW + 1 });
    expect(others).toEqual([]);
    expect(group).toMatchObject({
      tasks: 40,
      again: 1,
      work: { handler: 'resize' },
      common: { host: 'h7', release: '4f2a', tag: 'format=tiff' },
    });
    expect(group?.timeline.at(-1)).toBe(40);
  },
);

describe('the common attributes of failures', () => {
  /** Tasks 0 to 399 fail, and tasks 400 to 799 succeed. */
  function findCommon(customerOf: (number: number) => string) {
    const index = new TaskIndex();
    for (let number = 0; number < 800; number += 1) {
      const [taskId, customer] = [idOf(number), customerOf(number)];
      const place = { workerId: customer, host: customer };
      index.submitted(taskId);
      index.learnSpec(taskId, specOf('bill', { tags: { customer } }));
      index.ended(taskId, number < 400 ? failed('declined', place) : endOf('succeeded', place));
    }
    return failuresSince(index.rows, { since: NOW - 1, now: NOW + 1 })[0]?.common;
  }

  test.each<[string, (number: number) => boolean, boolean]>([
    ['a quarter of the failures, in rotation', (number) => number < 400 && number % 4 === 0, false],
    ['all failures but one', (number) => number < 400 && number !== 201, false],
    ['all failures, and three quarters of the successes', (number) => number < 400 || number % 4 !== 0, false],
    ['all failures, and a quarter of the successes', (number) => number < 400 || number % 4 === 0, true],
  ])('count every task: %s', (_, isAcme, isCommon) => {
    const common = findCommon((number) => (isAcme(number) ? 'acme' : 'globex'));
    expect(common).toEqual(isCommon ? { host: 'acme', tag: 'customer=acme' } : {});
  });
});

test('a survey separates ready from delayed tasks', () => {
  const index = new TaskIndex();
  const [ready, delayed, running] = [idOf(1), idOf(2), idOf(3)];
  for (const taskId of [ready, delayed, running]) index.submitted(taskId);
  index.learnSpec(ready, specOf('a'));
  index.learnSpec(delayed, specOf('a', { notBefore: NOW + 1_000 }));
  index.learnSpec(running, specOf('a'));
  index.assigned(running, { workerId: 'w' }, NOW);
  const kind = { handler: 'a', queue: 'default', repeat: 'repeatable', attemptsMax: 1 };
  const open = { kind, ready: 1, delayed: 1, running: 1, readySince: NOW, oldest: ready };
  expect(surveyRows(index.rows, NOW + 1)).toMatchObject({ counts: { waiting: 2, running: 1 }, open: [open] });
});

test.each([
  ['its submit, however old its id is', NOW, undefined],
  ['a manual retry', NOW - 3_600_000, NOW],
])('a survey counts the wait of a task from %s', (_, submittedAt, retriedAt) => {
  const index = new TaskIndex();
  const taskId = idOf(1, NOW - 3_600_000);
  index.submitted(taskId);
  index.learnSpec(taskId, specOf('a', { submittedAt }), retriedAt);
  expect(surveyRows(index.rows, NOW + 1).open).toMatchObject([{ ready: 1, readySince: NOW }]);
});

test('rates count each task once, at the time of the event', () => {
  const index = new TaskIndex();
  const taskId = idOf(1, NOW - 60_000);
  index.ended(taskId, endOf('succeeded', { finishedAt: NOW - 20_000 }));
  index.learnSpec(taskId, specOf('a', { queue: 'images' }));
  index.learnSpec(taskId, specOf('a', { queue: 'images' }));
  index.ended(taskId, endOf('succeeded', { finishedAt: NOW - 20_000 }));
  const of = (what: 'submitted' | 'succeeded') => index.rates.perMinute(what, NOW).reduce((sum, count) => sum + count);
  expect([of('submitted'), of('succeeded')]).toEqual([1, 1]);
  expect(index.rates.perSecond('succeeded', NOW, 'images')).toBeCloseTo(1 / 60);
});

test('a task takes less than 100 bytes', () => {
  const index = new TaskIndex();
  const specs = Array.from({ length: 50 }, (_, at) => specOf(`handler-${at}`, { queue: `queue-${at % 7}` }));
  const tasks = 100_000;
  for (let at = 0; at < tasks; at += 1) {
    const taskId = idOf(at, NOW + Math.floor(at / 10));
    index.submitted(taskId);
    index.learnSpec(taskId, specs[at % 50] as TaskSpec);
  }
  const columns = Object.values(index.rows.columns);
  const bytes = columns.reduce((sum, column) => sum + (typeof column === 'number' ? 0 : column.byteLength), 0);
  // Besides the columns, the sort order takes 6 bytes and the hash table 12 to 24.
  expect(bytes / tasks + 30).toBeLessThan(100);
  expect(groupTasks(index.rows, {}, ['handler', 'cause'])).toMatchObject({ tasks, groups: { length: 50 } });
});

describe('children in a TaskIndex', () => {
  const [parent, child, other] = [idOf(1), idOf(2, NOW + 1), idOf(3, NOW + 5_000)];
  const index = new TaskIndex();
  for (const taskId of [parent, child, other, idOf(4)]) index.submitted(taskId);
  index.learnSpec(parent, specOf('parent'));
  index.learnSpec(child, specOf('child', { parent, childKey: 'a\n=b', submittedAt: NOW + 9_000, tags: { a: 'b' } }));
  // The columns grow.
  for (let number = 5; number < 2_000; number += 1) index.submitted(idOf(number));
  index.learnSpec(other, specOf('other', { submittedAt: NOW + 9_000 }));

  test.each([
    [{ since: NOW + 9_000 }, [child]],
    [{ since: NOW + 9_001 }, []],
    [{ since: NOW + 1, until: NOW + 9_000 }, [other]],
    [{ since: NOW + 1, until: NOW + 9_001 }, [other, child]],
    [{ rootsOnly: true as const }, [other, parent]],
    [{ rootsOnly: true as const, since: NOW + 1 }, [other]],
  ])('ids(%j) goes by the time and the parent in the spec of a child', (filter, taskIds) => {
    expect(index.ids(filter)).toEqual(taskIds);
  });

  test('groupTasks() goes by the submission time of a child', () => {
    const [all] = groupTasks(index.rows, { since: NOW + 1 }, []).groups;
    expect(all).toMatchObject({ tasks: 2, firstAt: NOW + 5_000, lastAt: NOW + 9_000, latest: child });
  });

  test('get() reports the key and the submission time of a child', () => {
    const { childKey, tags, submittedAt } = index.get(child) ?? {};
    expect([childKey, tags, submittedAt]).toEqual(['a\n=b', { a: 'b' }, NOW + 9_000]);
  });
});
