import { describe, expect, test } from '@jest/globals';
import { newTaskId, type TaskId, type TaskSpec, type WorkerRecord } from '@reeve/tasks';
import * as fc from 'fast-check';
import { idOf, specOf } from '../../tasks/test/fixtures.ts';
import { FakeTree, limits } from './fake-tree.ts';

describe('plan()', () => {
  test('assigns tasks only to workers with their queue and handler', () => {
    const tree = new FakeTree();
    tree.worker('other-queue', { queues: ['mail'] });
    tree.worker('other-handler', { handlers: ['resize'] });
    tree.worker('no-handlers', { runs: ['commands'] });
    tree.worker('draining', { phase: 'draining' });
    tree.worker('fits');
    tree.submit(idOf(1));
    expect(tree.plan(10)).toEqual({ fits: [idOf(1)] });
  });

  test('assigns commands only to workers that run commands', () => {
    const tree = new FakeTree();
    tree.worker('handlers-only');
    tree.worker('both', { runs: ['handlers', 'commands'] });
    tree.submit(idOf(1), { work: { kind: 'command', argv: ['ls'] } });
    expect(tree.plan(10)).toEqual({ both: [idOf(1)] });
  });

  test('honours label and memory requirements, and lets other tasks pass', () => {
    const tree = new FakeTree();
    tree.worker('plain', { slots: 9 });
    tree.worker('a', { labels: { zone: 'a', disk: 'ssd' }, memoryMb: 1_024 });
    tree.worker('b', { labels: { zone: 'b' }, memoryMb: 4_096 });
    tree.submit(idOf(1), { on: { zone: 'a' } });
    tree.submit(idOf(2), { memoryMb: 2_048 });
    tree.submit(idOf(3), { on: { zone: 'a' }, memoryMb: 2_048 });
    tree.submit(idOf(4), { on: { disk: 'ssd', zone: 'a' }, memoryMb: 1_024 });
    tree.submit(idOf(5), { on: { toString: 'x' } });
    tree.submit(idOf(6));
    expect(tree.plan(10)).toEqual({ a: [idOf(1), idOf(4)], b: [idOf(2)], plain: [idOf(6)] });
    tree.worker('late', { labels: { zone: 'a' }, memoryMb: 2_048 });
    expect(tree.plan(11)).toEqual({ late: [idOf(3)] });
  });

  test("follows a worker's record, and drops a lost worker", () => {
    const tree = new FakeTree();
    tree.worker('w');
    tree.submit(idOf(1), { on: { zone: 'a' } });
    tree.submit(idOf(2), { on: { zone: 'a' } });
    expect(tree.plan(10)).toEqual({});
    tree.worker('w', { labels: { zone: 'a' }, slots: 1 });
    expect(tree.plan(11)).toEqual({ w: [idOf(1)] });
    tree.deleted(tree.layout.worker('w'));
    tree.worker('other');
    expect(tree.plan(12)).toEqual({});
  });

  test.each([
    ['fills one worker after another if the backlog fills all', 20, undefined, [4, 2]],
    ['spreads a backlog that leaves slots free', 11, undefined, [2, 2, 2]],
    ['spreads a backlog of which a limit starts only a part', 20, 6, [2, 2, 2]],
  ])('%s', (_, tasks, limit, counts) => {
    const tree = new FakeTree();
    for (const workerId of 'abc') tree.worker(workerId, { slots: 4 });
    if (limit !== undefined) tree.state.limitQueues(new Map([['default', limit]]));
    for (let n = 1; n <= tasks; n += 1) tree.submit(idOf(n));
    expect(Object.values(tree.plan(10, { decisionsMax: 6 })).map(({ length }) => length)).toEqual(counts);
  });

  test('orders by priority, then age', () => {
    const tree = new FakeTree();
    tree.worker('w', { slots: 3 });
    tree.submit(idOf(3));
    tree.submit(idOf(1));
    tree.submit(idOf(2), { priority: -1 });
    tree.submit(idOf(9), { priority: 5 });
    expect(tree.plan(10)).toEqual({ w: [idOf(9), idOf(1), idOf(3)] });
  });

  test('puts a task from a lost worker before the rest of its batch', () => {
    const tree = new FakeTree();
    tree.worker('lost', { slots: 1 });
    const ids = Array.from({ length: 5 }, (_, i) => newTaskId(7, new Uint8Array(10).fill(i)));
    for (const id of ids) tree.submit(id);
    const [first] = tree.plan(10).lost as [TaskId];
    tree.assign(first, 'lost');
    tree.retry(first, 'lost', { attempts: 1, workersLost: 1, notBefore: 0 });
    tree.deleted(tree.layout.worker('lost'));
    tree.worker('next', { slots: 1 });
    expect(tree.plan(20)).toEqual({ next: [first] });
  });

  test('balances by tasks per slot', () => {
    const tree = new FakeTree();
    tree.worker('small', { slots: 1 });
    tree.worker('large', { slots: 3 });
    for (let n = 1; n <= 4; n += 1) tree.submit(idOf(n));
    const given = tree.plan(10);
    expect(given.small).toHaveLength(1);
    expect(given.large).toHaveLength(3);
  });

  test('rotates single tasks among equal workers', () => {
    const tree = new FakeTree();
    tree.worker('a');
    tree.worker('b');
    const seen: string[] = [];
    for (let n = 1; n <= 4; n += 1) {
      tree.submit(idOf(n));
      const [workerId] = Object.keys(tree.plan(n)) as [string];
      seen.push(workerId);
      tree.assign(idOf(n), workerId);
      tree.finish(idOf(n), workerId);
    }
    expect(seen).toEqual(['a', 'b', 'a', 'b']);
  });

  test('holds a delayed task until it is due', () => {
    const tree = new FakeTree();
    tree.worker('w');
    tree.submit(idOf(1), { notBefore: 500 });
    expect(tree.plan(499)).toEqual({});
    expect(tree.state.dueAt).toBe(500);
    expect(tree.plan(500)).toEqual({ w: [idOf(1)] });
  });

  test('counts reserved and assigned tasks, and continues when a slot is free', () => {
    const tree = new FakeTree();
    tree.worker('w', { slots: 1 });
    tree.submit(idOf(1));
    tree.submit(idOf(2));
    expect(tree.plan(10)).toEqual({ w: [idOf(1)] });
    expect(tree.plan(11)).toEqual({});
    tree.assign(idOf(1), 'w');
    expect(tree.plan(12)).toEqual({});
    tree.finish(idOf(1), 'w');
    expect(tree.plan(13)).toEqual({ w: [idOf(2)] });
  });

  test('replans a rejected assignment after a pause', () => {
    const tree = new FakeTree();
    tree.worker('w');
    tree.submit(idOf(1));
    expect(tree.plan(10)).toEqual({ w: [idOf(1)] });
    tree.state.release(idOf(1), { code: 'no_node', part: 0 }, 110);
    expect(tree.plan(109)).toEqual({});
    expect(tree.plan(110)).toEqual({ w: [idOf(1)] });
  });
});

describe('a task that is moved to another queue', () => {
  const moved = (tree: FakeTree, queue: string) => {
    tree.specs.set(idOf(1), specOf({ queue }));
    tree.cluster.apply({ type: 'data_changed', path: tree.layout.task(idOf(1)) });
  };

  test('waits in the new queue, whether or not it was read before', () => {
    const tree = new FakeTree();
    tree.worker('w', { queues: ['images'] });
    tree.submit(idOf(1));
    expect(tree.plan(10)).toEqual({});
    moved(tree, 'images');
    expect(tree.plan(11)).toEqual({ w: [idOf(1)] });
  });

  test('is not assigned twice, and waits in the new queue if the first assignment is rejected', () => {
    const tree = new FakeTree();
    tree.worker('w');
    tree.worker('v', { queues: ['images'] });
    tree.submit(idOf(1));
    expect(tree.plan(10)).toEqual({ w: [idOf(1)] });
    moved(tree, 'images');
    expect(tree.plan(11)).toEqual({});
    tree.state.release(idOf(1), { code: 'no_node', part: 0 }, 12);
    expect(tree.plan(12)).toEqual({ v: [idOf(1)] });
  });

  test.each(['before', 'after'])('retries in the new queue when moved %s the assignment event', (when) => {
    const tree = new FakeTree();
    tree.worker('w');
    tree.worker('v', { queues: ['images'] });
    tree.submit(idOf(1));
    expect(tree.plan(10)).toEqual({ w: [idOf(1)] });
    if (when === 'before') moved(tree, 'images');
    tree.assign(idOf(1), 'w');
    if (when === 'after') moved(tree, 'images');
    tree.retry(idOf(1), 'w', { attempts: 1, workersLost: 0, notBefore: 0 });
    expect(tree.plan(11)).toEqual({ v: [idOf(1)] });
  });
});

describe('prefetch', () => {
  /** Sets up a single-slot worker that has just finished `count` tasks. */
  function busyTable(count: number): FakeTree {
    const tree = new FakeTree();
    tree.worker('w', { slots: 1 });
    for (let n = 1; n <= count; n += 1) {
      tree.submit(idOf(n));
      tree.assign(idOf(n), 'w');
      tree.finish(idOf(n), 'w');
    }
    return tree;
  }

  test('queues one horizon of work at a worker with short tasks', () => {
    const tree = busyTable(200);
    for (let n = 1_001; n <= 1_100; n += 1) tree.submit(idOf(n));
    // At 200 per second, 100 ms is 20 tasks, plus the one slot.
    expect(tree.plan(1_000).w).toHaveLength(21);
  });

  test.each([
    [200, 1_150, 100],
    [200, 1_450, 40],
    [200, 1_950, 20],
    [50, 1_150, 5],
  ])('after %i tasks finished since 1000 ms, queues at %i ms %i more', (count, now, ahead) => {
    const tree = busyTable(count);
    tree.plan(1_000);
    for (let n = 1_001; n <= 1_200; n += 1) tree.submit(idOf(n));
    expect(tree.plan(now).w).toHaveLength(ahead + 1);
  });

  test.each([
    [10, 200],
    [50, 100],
    [250, 0],
  ])('after a first round of %i ms on 50 slots, queues %i tasks', (ms, ahead) => {
    const tree = new FakeTree();
    tree.worker('w', { slots: 50 });
    for (let n = 1; n <= 400; n += 1) tree.submit(idOf(n));
    for (const taskId of tree.plan(1_000).w ?? []) {
      tree.assign(taskId, 'w');
      tree.finish(taskId, 'w');
    }
    expect(tree.plan(1_000 + ms).w).toHaveLength(50 + ahead);
  });

  test.each([
    [16_000, 501],
    [128 * 1024, 129],
    [256 * 1024, 65],
  ])('queues at most 16 MiB of tasks of %i bytes', (bytes, assigned) => {
    const tree = busyTable(5_000);
    for (let n = 10_001; n <= 10_600; n += 1) tree.submit(idOf(n));
    for (const task of tree.state.reads.takeUnread(600, Number.POSITIVE_INFINITY)) {
      const { spec } = tree.recordsOf(task);
      tree.state.reads.learnTask(task, spec === undefined ? {} : { spec: { ...spec, bytes } });
    }
    expect(tree.plan(1_000).w).toHaveLength(assigned);
  });

  test('is off for long tasks', () => {
    const tree = busyTable(4);
    for (let n = 1_001; n <= 1_100; n += 1) tree.submit(idOf(n));
    expect(tree.plan(1_000).w).toHaveLength(1);
  });

  test.each([
    ['counts attempts that ended in a retry', 1, 21],
    ['does not count tasks that were handed back', 0, 1],
  ])('%s', (_, attempts, assigned) => {
    const tree = busyTable(0);
    const history = [{ attempt: 1, workerId: 'w', endedAt: 0, code: 'handler_failed' }].slice(0, attempts);
    for (let n = 1; n <= 200; n += 1) {
      tree.submit(idOf(n));
      tree.read();
      tree.assign(idOf(n), 'w');
      tree.retry(idOf(n), 'w', { attempts, workersLost: 0, notBefore: 0, history });
    }
    expect(tree.plan(1_000).w).toHaveLength(assigned);
  });

  test('is off for at-most-once tasks', () => {
    const tree = busyTable(200);
    for (let n = 1_001; n <= 1_100; n += 1) tree.submit(idOf(n), { repeat: 'once' });
    expect(tree.plan(1_000).w).toHaveLength(1);
  });

  test('never exceeds its limit', () => {
    const tree = busyTable(5_000);
    for (let n = 10_001; n <= 10_100; n += 1) tree.submit(idOf(n));
    expect(tree.plan(1_000, { prefetch: { horizonMs: 1_000, tasksMax: 7 } }).w).toHaveLength(8);
  });

  test.each([[{ repeat: 'once' as const }], [{ keys: ['customer:42'] }]])(
    'stops until an urgent task with %j has a slot',
    (spec) => {
      const tree = busyTable(200);
      tree.submit(idOf(1_000));
      tree.assign(idOf(1_000), 'w');
      for (let n = 1_001; n <= 1_100; n += 1) tree.submit(idOf(n));
      tree.submit(idOf(1_200), { ...spec, priority: 100 });
      expect(tree.plan(1_000)).toEqual({});
      tree.finish(idOf(1_000), 'w');
      expect(tree.plan(1_000).w?.slice(0, 2)).toEqual([idOf(1_200), idOf(1_001)]);
    },
  );

  test('decays when no tasks finish', () => {
    const tree = busyTable(200);
    expect(tree.plan(1_000)).toEqual({});
    for (let n = 1_001; n <= 1_100; n += 1) tree.submit(idOf(n));
    expect(tree.plan(2_100).w).toHaveLength(1);
  });
});

const QUEUES = ['default', 'mail'] as const;
const HANDLERS = ['echo', 'resize'] as const;

const arbitraryWorker: fc.Arbitrary<Partial<WorkerRecord>> = fc.record({
  slots: fc.integer({ min: 1, max: 4 }),
  queues: fc.subarray([...QUEUES], { minLength: 1 }),
  handlers: fc.subarray([...HANDLERS]),
  phase: fc.constantFrom('accepting', 'accepting', 'draining'),
  labels: fc.constantFrom({}, { zone: 'a' }, { zone: 'b' }),
});

const arbitraryTask: fc.Arbitrary<Partial<TaskSpec>> = fc.record({
  queue: fc.constantFrom(...QUEUES),
  work: fc.constantFrom(...HANDLERS).map((handler) => ({ kind: 'handler' as const, handler, payload: 0 })),
  priority: fc.integer({ min: -2, max: 2 }),
  notBefore: fc.constantFrom(0, 50, 5_000),
  repeat: fc.constantFrom('repeatable', 'once'),
  on: fc.constantFrom({}, {}, { zone: 'a' }),
});

type Scene = {
  readonly workers: Partial<WorkerRecord>[];
  readonly tasks: Partial<TaskSpec>[];
  readonly finished: number;
};

const scenes: fc.Arbitrary<Scene> = fc.record({
  workers: fc.array(arbitraryWorker, { maxLength: 5 }),
  tasks: fc.array(arbitraryTask, { maxLength: 40 }),
  finished: fc.integer({ min: 0, max: 100 }),
});

const NOW = 1_000;

function laid({ workers, tasks, finished }: Scene): FakeTree {
  const tree = new FakeTree();
  for (const [i, worker] of workers.entries()) tree.worker(`w${i}`, worker);
  for (const [i, task] of tasks.entries()) tree.submit(idOf(i + 1), task);
  for (let n = 0; n < finished && workers.length > 0; n += 1) {
    tree.submit(idOf(10_000 + n));
    tree.assign(idOf(10_000 + n), 'w0');
    tree.finish(idOf(10_000 + n), 'w0');
  }
  return tree;
}

function seatOf(tree: FakeTree, workerId: string) {
  const load = [...tree.state.workerLoads].find(({ worker }) => worker.workerId === workerId);
  if (load === undefined) throw new TypeError(`no worker ${workerId}`);
  return load;
}

const offersTo = (record: WorkerRecord, task: TaskSpec) =>
  record.phase === 'accepting' &&
  record.queues.includes(task.queue) &&
  task.work.kind === 'handler' &&
  record.handlers.includes(task.work.handler) &&
  (task.on?.zone ?? record.labels.zone) === record.labels.zone;

describe('plan() with random tasks and workers', () => {
  test('never exceeds slots plus prefetch, or slots for an at-most-once task', async () => {
    await fc.assert(
      fc.property(scenes, (scene) => {
        const tree = laid(scene);
        // Read first, because a full worker's prefetch drops to 0 until it needs a refill.
        const prefetches = new Map<string, number>();
        for (const load of tree.state.workerLoads) {
          load.updatePrefetch(NOW, limits.prefetch);
          prefetches.set(load.worker.workerId, load.prefetch);
        }
        for (const [workerId, ids] of Object.entries(tree.plan(NOW))) {
          const { record } = seatOf(tree, workerId);
          expect(ids.length).toBeLessThanOrEqual(record.slots + (prefetches.get(workerId) ?? 0));
          const last = ids.findLastIndex((id) => tree.specs.get(id)?.repeat === 'once');
          expect(last).toBeLessThan(record.slots);
        }
      }),
    );
  });

  test('assigns each task at most once, when due, to an eligible worker', async () => {
    await fc.assert(
      fc.property(scenes, (scene) => {
        const tree = laid(scene);
        const given = Object.entries(tree.plan(NOW)).flatMap(([workerId, ids]) => ids.map((id) => ({ workerId, id })));
        expect(new Set(given.map(({ id }) => id)).size).toBe(given.length);
        for (const { workerId, id } of given) {
          const spec = tree.specs.get(id) as TaskSpec;
          expect(spec.notBefore).toBeLessThanOrEqual(NOW);
          expect(offersTo(seatOf(tree, workerId).record, spec)).toBe(true);
        }
      }),
    );
  });

  test('leaves no assignable task waiting, and respects priorities', async () => {
    await fc.assert(
      fc.property(scenes, (scene) => {
        const tree = laid(scene);
        const given = new Set(Object.values(tree.plan(NOW)).flat());
        for (const [id, spec] of tree.specs) {
          if (given.has(id) || spec.notBefore > NOW || tree.cluster.task(id)?.phase !== 'waiting') continue;
          const loads = [...tree.state.workerLoads].filter(({ record }) => offersTo(record, spec));
          // A queue that shares its workers with another prefetches only up to its share.
          const shared = scene.workers.flatMap(({ queues = [] }) => (queues.includes(spec.queue) ? queues : []));
          const hasRival = [...tree.specs.values()].some(({ queue }) => queue !== spec.queue && shared.includes(queue));
          for (const load of loads) expect(load.room(spec.repeat === 'once' || hasRival ? 'never' : 'allowed')).toBe(0);
          const worse = [...given].filter((other) => sameNeed(spec, tree.specs.get(other) as TaskSpec));
          for (const other of worse)
            expect((tree.specs.get(other) as TaskSpec).priority).toBeGreaterThanOrEqual(spec.priority);
        }
      }),
    );
  });

  test('is deterministic', async () => {
    await fc.assert(fc.property(scenes, (scene) => expect(laid(scene).plan(NOW)).toEqual(laid(scene).plan(NOW))));
  });

  test('respects decisionsMax', () => {
    const tree = laid({ workers: [{ slots: 50 }], tasks: new Array(40).fill({}), finished: 0 });
    tree.read();
    const { decisions, room } = tree.state.plan({ ...limits, decisionsMax: 7 }, NOW);
    expect(decisions).toHaveLength(7);
    expect(room).toBe('none');
  });
});

function sameNeed(a: TaskSpec, b: TaskSpec): boolean {
  const needOf = ({ queue, repeat, work, on }: TaskSpec) => JSON.stringify([queue, repeat, work, on]);
  return needOf(a) === needOf(b);
}

test('workflows need no slot, even scheduled ones that have a key', () => {
  const tree = new FakeTree();
  tree.worker('w', { slots: 1, workflows: 'run' });
  tree.submit(idOf(1));
  expect(tree.plan(1)).toEqual({ w: [idOf(1)] });
  tree.assign(idOf(1), 'w');
  const work = { kind: 'handler', handler: 'workflow:flow', payload: { workflow: {} } } as const;
  tree.submit(idOf(2));
  tree.submit(idOf(3), { work });
  tree.submit(idOf(4), { work, keys: ['serial:schedule/flow'] });
  expect(tree.plan(2)).toEqual({ w: [idOf(3), idOf(4)] });
});
