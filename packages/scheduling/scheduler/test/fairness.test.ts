import { describe, expect, test } from '@jest/globals';
import { type PendingTask, surveyTenants } from '@reeve/scheduler';
import type { TaskId, TaskSpec, Weights } from '@reeve/tasks';
import * as fc from 'fast-check';
import { idOf } from '../../tasks/test/fixtures.ts';
import { precedes } from '../src/fairness/start-order.ts';
import { FakeTree, limits } from './fake-tree.ts';

const HANDLERS = ['echo', 'resize', 'render'];
const call = (handler: string): Partial<TaskSpec> => ({ work: { kind: 'handler', handler, payload: null } });

/** A cluster whose assignments are written at once. */
class Cluster {
  readonly tree = new FakeTree();
  /** The worker of each assigned task, oldest assignment first. */
  readonly running = new Map<TaskId, string>();
  readonly started: TaskId[] = [];
  /** The fairness keys whose tasks the current primary has started. */
  readonly servedKeys = new Set<unknown>();
  now = 0;
  #submitted = 0;

  constructor(slots: number, weights: Record<string, number> = {}) {
    this.tree.worker('w', { slots, handlers: HANDLERS, queues: ['default', 'mail'] });
    this.tree.state.shares.setWeights(new Map(Object.entries(weights)) as Weights);
  }

  submit(fairnessKey: string | undefined, count: number, spec: Partial<TaskSpec> = {}): readonly TaskId[] {
    return Array.from({ length: count }, () => {
      this.#submitted += 1;
      this.tree.submit(idOf(this.#submitted), { ...spec, ...(fairnessKey !== undefined && { fairnessKey }) });
      return idOf(this.#submitted);
    });
  }

  /** Plans, and returns the assigned tasks. */
  assign(decisionsMax = 1_000): readonly TaskId[] {
    return Object.entries(this.tree.plan(this.now, { decisionsMax })).flatMap(([workerId, taskIds]) => {
      for (const taskId of taskIds) {
        this.tree.assign(taskId, workerId);
        this.running.set(taskId, workerId);
        this.started.push(taskId);
        const key = this.tree.specs.get(taskId)?.fairnessKey;
        if (key !== undefined) this.servedKeys.add(key);
      }
      return taskIds;
    });
  }

  finish(taskId: TaskId): void {
    this.tree.finish(taskId, this.running.get(taskId) as string);
    this.running.delete(taskId);
  }

  /** Finishes the oldest assignment, and returns the fairness keys of the tasks that start instead. */
  step(): string {
    this.now += 1_000;
    const [oldest] = this.running.keys();
    if (oldest !== undefined) this.finish(oldest);
    return this.keysOf(this.assign());
  }

  keysOf(taskIds: Iterable<TaskId>): string {
    return [...taskIds].map((taskId) => this.tree.specs.get(taskId)?.fairnessKey ?? '-').join('');
  }

  /** Returns the first letter of each task's queue. */
  queuesOf(taskIds: Iterable<TaskId>): string {
    return [...taskIds].map((taskId) => this.tree.specs.get(taskId)?.queue[0]).join('');
  }

  failOver(): void {
    this.servedKeys.clear();
    const loads = [...this.tree.state.workerLoads];
    const state = this.tree.takeOver(this.now);
    for (const { worker, record } of loads) state.workers.learn(worker, record);
    this.tree.count();
    this.tree.read();
  }
}

const shareOf = (key: string, starts: string) => [...starts].filter((one) => one === key).length / starts.length;
const steps = (cluster: Cluster, count: number) => Array.from({ length: count }, () => cluster.step()).join('');

describe('fair scheduling', () => {
  test('a tenant alone uses every slot, and a new tenant takes the next free one', () => {
    const cluster = new Cluster(4);
    cluster.submit('a', 100);
    expect(cluster.keysOf(cluster.assign())).toBe('aaaa');
    cluster.submit('b', 3);
    expect(steps(cluster, 6)).toBe('bbaaba');
  });

  test('tenants take turns on one slot, and tasks without a key form one group', () => {
    const cluster = new Cluster(1);
    for (const key of ['a', undefined, 'b']) cluster.submit(key, 10);
    expect(steps(cluster, 9)).toBe('a-ba-ba-b');
  });

  test('a higher priority goes first, whatever its tenant holds', () => {
    const cluster = new Cluster(3);
    cluster.submit('b', 3);
    cluster.submit('a', 2, { priority: 1 });
    expect(cluster.keysOf(cluster.assign())).toBe('aab');
  });

  test.each([1, 2, 3, 4, 6, 10])('weights of 3:1 give 75 percent of %i slots, across handlers and queues', (slots) => {
    const cluster = new Cluster(slots, { a: 3 });
    for (const handler of HANDLERS) cluster.submit('b', 30, call(handler));
    cluster.submit('b', 30, { queue: 'mail' });
    cluster.submit('a', 120);
    cluster.assign();
    expect(shareOf('a', steps(cluster, 120))).toBeCloseTo(0.75, 1);
  });

  test.each([1, 2, 3, 6].flatMap((slots) => ['a', 'b'].map((slow) => [slots, slow] as const)))(
    'weights of 3:1 give 75 percent of the time of %i slots if the tasks of %s take 20 times as long',
    (slots, slow) => {
      const cluster = new Cluster(slots, { a: 3 });
      const endsAt = new Map<TaskId, number>();
      let held = '';
      for (const key of 'ab') cluster.submit(key, slots + 1);
      for (cluster.now = 1_000; cluster.now <= 400_000; cluster.now += 1_000) {
        for (const taskId of cluster.running.keys()) if (endsAt.get(taskId) === cluster.now) cluster.finish(taskId);
        for (const taskId of cluster.assign()) {
          const key = cluster.keysOf([taskId]);
          endsAt.set(taskId, cluster.now + (key === slow ? 20_000 : 1_000));
          cluster.submit(key, 1);
        }
        held += cluster.keysOf(cluster.running.keys());
      }
      expect(shareOf('a', held)).toBeCloseTo(0.75, 1);
    },
  );

  test('weights hold with more tenants than slots', () => {
    const cluster = new Cluster(4, { a: 5 });
    for (const key of 'abcdefghijklmnop') cluster.submit(key, key === 'a' ? 60 : 12);
    cluster.assign();
    expect(shareOf('a', steps(cluster, 160))).toBeCloseTo(0.25, 1);
  });

  test('a changed weight applies to the waiting tasks', () => {
    const cluster = new Cluster(4, { a: 3 });
    for (const key of 'ab') cluster.submit(key, 50);
    cluster.assign();
    cluster.tree.state.shares.setWeights(new Map([['b', 3]]));
    steps(cluster, 4);
    expect(shareOf('b', cluster.keysOf(cluster.running.keys()))).toBe(0.75);
  });

  test('long tasks do not crowd out short ones, even on a worker that prefetches', () => {
    const cluster = new Cluster(4);
    cluster.submit('l', 50);
    cluster.submit('s', 400, call('resize'));
    for (let round = 0; round < 150; round += 1) {
      cluster.assign();
      expect([...cluster.keysOf(cluster.running.keys())].sort().join('')).toBe('llss');
      for (const taskId of cluster.running.keys()) if (cluster.keysOf([taskId]) === 's') cluster.finish(taskId);
    }
    const [load] = cluster.tree.state.workerLoads;
    load?.updatePrefetch(cluster.now, limits.prefetch);
    expect(load?.prefetch).toBeGreaterThan(0);
  });

  test('a tenant alone is prefetched', () => {
    const cluster = new Cluster(1);
    cluster.submit('a', 200);
    for (let round = 0; round < 50; round += 1)
      cluster.finish(cluster.assign()[0] ?? ([...cluster.running.keys()][0] as TaskId));
    expect(cluster.running.size).toBeGreaterThan(1);
  });

  test('tenants share a concurrency key fairly', () => {
    const cluster = new Cluster(10);
    cluster.tree.state.limitKeys(new Map([['api', { atOnce: 1 }]]));
    for (const key of 'ab') cluster.submit(key, 20, { keys: ['api:mail'] });
    expect(steps(cluster, 6)).toBe('ababab');
  });

  test('weights hold under a concurrency key whose tasks finish together', () => {
    const cluster = new Cluster(40, { a: 3 });
    cluster.tree.state.limitKeys(new Map([['db', { atOnce: 8 }]]));
    for (const key of 'ab') cluster.submit(key, 50, { keys: ['db:main'] });
    for (let round = 0; round < 6; round += 1) {
      expect([...cluster.keysOf(cluster.assign())].sort().join('')).toBe('aaaaaabb');
      cluster.now += 1_000;
      for (const taskId of cluster.running.keys()) cluster.finish(taskId);
    }
  });

  test('tasks on unrelated workers do not count against a tenant', () => {
    const cluster = new Cluster(2);
    cluster.tree.worker('video', { slots: 8, queues: ['video'] });
    cluster.submit('a', 8, { queue: 'video' });
    cluster.assign();
    for (const key of 'ba') cluster.submit(key, 5);
    expect(cluster.keysOf(cluster.assign())).toBe('ba');
  });

  test('waiting parents do not starve their children', () => {
    const cluster = new Cluster(6);
    const parents = cluster.submit('a', 4);
    cluster.assign();
    cluster.submit('b', 5);
    for (const parent of parents) cluster.submit('a', 1, { parent });
    expect(cluster.keysOf(cluster.assign())).toBe('ba');
  });

  test('a new primary counts the tasks that are already assigned', () => {
    const cluster = new Cluster(4);
    cluster.submit('a', 20);
    cluster.assign();
    cluster.submit('b', 20);
    cluster.failOver();
    expect(steps(cluster, 2)).toBe('bb');
  });
});

describe('the queues of a worker', () => {
  const MAIL = { queue: 'mail' };
  /** Returns the queues of the tasks that start in the next steps. */
  const queueSteps = (cluster: Cluster, count: number) => {
    const before = cluster.started.length;
    steps(cluster, count);
    return cluster.queuesOf(cluster.started.slice(before));
  };
  /** Runs a worker that starts its tasks in order, and finishes all but the long ones at once. */
  const runShort = (cluster: Cluster, slots: number, isLong: (taskId: TaskId) => boolean) => {
    for (let round = 0; round < 60; round += 1) {
      cluster.now += 5;
      for (const taskId of [...cluster.running.keys()].slice(0, slots)) if (!isLong(taskId)) cluster.finish(taskId);
      cluster.assign();
    }
  };

  test('give the next free slot to a new queue, and then share the slots evenly', () => {
    const cluster = new Cluster(4);
    cluster.submit(undefined, 100);
    expect(cluster.queuesOf(cluster.assign())).toBe('dddd');
    cluster.submit(undefined, 100, MAIL);
    expect(queueSteps(cluster, 8)).toBe('mmddmmdd');
  });

  test('take turns on one slot', () => {
    const cluster = new Cluster(1);
    cluster.submit(undefined, 10);
    cluster.submit(undefined, 10, MAIL);
    expect(queueSteps(cluster, 6)).toBe('dmdmdm');
  });

  test('get no more slots for more handlers, and keep their own tasks in order', () => {
    const cluster = new Cluster(6);
    const mixed = Array.from({ length: 30 }, (_, at) => cluster.submit(undefined, 1, call(HANDLERS[at % 3] as string)));
    cluster.submit(undefined, 30, MAIL);
    expect(shareOf('m', queueSteps(cluster, 25))).toBe(0.5);
    expect(cluster.started.filter((taskId) => cluster.queuesOf([taskId]) === 'd')).toEqual(mixed.flat().slice(0, 15));
  });

  test('yield to a higher priority', () => {
    const cluster = new Cluster(3);
    cluster.submit(undefined, 5, MAIL);
    cluster.submit(undefined, 5, { priority: 1 });
    expect(queueSteps(cluster, 4)).toBe('dddddm');
  });

  test('divide the share of a tenant, and do not enlarge it', () => {
    const cluster = new Cluster(8);
    cluster.submit('a', 20);
    cluster.submit('a', 20, MAIL);
    cluster.submit('b', 20);
    const started = cluster.assign().map((taskId) => cluster.keysOf([taskId]) + cluster.queuesOf([taskId]));
    expect(started.toSorted()).toEqual(['ad', 'ad', 'am', 'am', 'bd', 'bd', 'bd', 'bd']);
  });

  test('are counted again by a new primary', () => {
    const cluster = new Cluster(4);
    cluster.submit(undefined, 20);
    cluster.assign();
    cluster.submit(undefined, 20, MAIL);
    cluster.failOver();
    expect(queueSteps(cluster, 2)).toBe('mm');
  });

  test('do not starve a backlog with a series of new queues', () => {
    const cluster = new Cluster(1);
    const queues = Array.from({ length: 10 }, (_, at) => `q${at}`);
    cluster.tree.worker('w', { slots: 1, handlers: HANDLERS, queues: ['default', ...queues] });
    cluster.submit(undefined, 20);
    cluster.assign();
    for (const queue of queues) {
      cluster.submit(undefined, 1, { queue });
      cluster.step();
    }
    expect(shareOf('d', cluster.queuesOf(cluster.started.slice(1)))).toBeGreaterThanOrEqual(0.3);
  });

  test('start a task although later tasks of its queue fill other workers', () => {
    const cluster = new Cluster(1);
    cluster.tree.worker('other', { slots: 5, handlers: ['echo'] });
    cluster.submit(undefined, 50, MAIL);
    cluster.assign();
    const [resize] = cluster.submit(undefined, 1, call('resize'));
    cluster.submit(undefined, 50);
    cluster.assign();
    for (let turn = 0; turn < 2; turn += 1) {
      for (const [taskId, workerId] of cluster.running) if (workerId === 'w') cluster.finish(taskId);
      cluster.assign();
    }
    expect(cluster.started).toContain(resize);
  });

  test('get a concurrency key by age, whatever else they run', () => {
    const cluster = new Cluster(10);
    cluster.tree.state.limitKeys(new Map([['api', { atOnce: 1 }]]));
    cluster.submit(undefined, 2, { ...MAIL, keys: ['api:x'] });
    const [waiting] = cluster.submit(undefined, 1, { keys: ['api:x'] });
    cluster.submit(undefined, 20, { ...MAIL, keys: ['api:x'] });
    for (let at = 0; at < 5; at += 1) cluster.submit(undefined, 1, { keys: [`api:${at}`] });
    const finishMail = () => {
      cluster.finish([...cluster.running.keys()].find((taskId) => cluster.queuesOf([taskId]) === 'm') as TaskId);
      return cluster.assign();
    };
    cluster.assign();
    expect(cluster.queuesOf(finishMail())).toBe('m');
    expect(finishMail()).toEqual([waiting]);
  });

  test('both prefetch if their tasks are short', () => {
    const cluster = new Cluster(4);
    cluster.submit(undefined, 400);
    cluster.submit(undefined, 400, MAIL);
    runShort(cluster, 4, () => false);
    for (const queue of 'dm') expect(cluster.queuesOf(cluster.running.keys()).split(queue).length).toBeGreaterThan(8);
  });

  test('do not prefetch long tasks at the rate of short ones', () => {
    const cluster = new Cluster(8);
    const long = new Set(cluster.submit(undefined, 100));
    cluster.submit(undefined, 400, MAIL);
    runShort(cluster, 8, (taskId) => long.has(taskId));
    const held = [...cluster.running.keys()];
    expect(held.filter((taskId) => long.has(taskId))).toHaveLength(4);
    expect(held.length).toBeGreaterThan(16);
  });

  test('do not prefetch a lower priority while a queue is at its share', () => {
    const cluster = new Cluster(8);
    cluster.submit(undefined, 400, MAIL);
    runShort(cluster, 8, () => false);
    const urgent = new Set(cluster.submit(undefined, 100, { priority: 1 }));
    const before = cluster.started.length;
    runShort(cluster, 8, (taskId) => urgent.has(taskId));
    expect(cluster.queuesOf(cluster.started.slice(before))).toMatch(/^d{8,}$/);
  });
});

test('surveyTenants() counts the waiting and running tasks of each tenant, once a task has a key', () => {
  const cluster = new Cluster(2);
  cluster.submit(undefined, 1);
  cluster.assign();
  expect(surveyTenants(cluster.tree.state.shares)).toEqual([]);
  cluster.submit('a', 4);
  cluster.assign();
  expect(surveyTenants(cluster.tree.state.shares)).toEqual([
    { queue: 'default', fairnessKey: 'a', waiting: 3, running: 1 },
    { queue: 'default', fairnessKey: undefined, waiting: 0, running: 1 },
  ]);
});

const command = fc.oneof(
  fc.record({
    kind: fc.constant('submit' as const),
    key: fc.constantFrom('a', 'b', 'c', 'd', 'e', undefined),
    count: fc.integer({ min: 1, max: 5 }),
    handler: fc.constantFrom(...HANDLERS),
    queue: fc.constantFrom('default', 'mail'),
    priority: fc.constantFrom(0, 0, 0, 5),
    delayMs: fc.constantFrom(0, 0, 2_500),
  }),
  fc.record({ kind: fc.constantFrom('finish' as const, 'cancel' as const, 'requeue' as const), at: fc.nat() }),
  fc.record({ kind: fc.constantFrom('finish' as const, 'fail over' as const), at: fc.nat() }),
);

/** The reference model: scans all tasks for those that may start next when all weights are equal. */
function listAllowed(cluster: Cluster, waiting: ReadonlySet<TaskId>): readonly TaskId[] {
  const specOf = (taskId: TaskId) => cluster.tree.specs.get(taskId) as TaskSpec;
  const keyOf = (taskId: TaskId) => specOf(taskId).fairnessKey;
  const held = (taskId: TaskId) => [...cluster.running.keys()].filter((other) => keyOf(other) === keyOf(taskId)).length;
  const least = (taskIds: readonly TaskId[], rank: (taskId: TaskId) => number) =>
    taskIds.filter((taskId) => rank(taskId) === Math.min(...taskIds.map(rank)));
  const due = [...waiting].filter((taskId) => specOf(taskId).notBefore <= cluster.now);
  const urgent = least(due, (taskId) => -specOf(taskId).priority).toSorted();
  const isAlike = (a: TaskId, b: TaskId) => keyOf(a) === keyOf(b) && specOf(a).queue === specOf(b).queue;
  const heldInQueue = (taskId: TaskId) => [...cluster.running.keys()].filter((other) => isAlike(other, taskId)).length;
  const wasPassed = (taskId: TaskId) => (cluster.started.findLast((other) => isAlike(other, taskId)) ?? '') > taskId;
  const oldest = urgent.filter((taskId) => urgent.find((other) => isAlike(other, taskId)) === taskId);
  const tied = least(oldest, held);
  // Tenants that have had no turn under this primary go by age, so only the first of them competes for each queue.
  const isFirst = (taskId: TaskId) => tied.find((other) => specOf(other).queue === specOf(taskId).queue) === taskId;
  const competes = (taskId: TaskId) => isFirst(taskId) || cluster.servedKeys.has(keyOf(taskId));
  const holdsMore = (taskId: TaskId) =>
    tied.some((other) => keyOf(other) === keyOf(taskId) && competes(other) && heldInQueue(other) < heldInQueue(taskId));
  return tied.filter((taskId) => wasPassed(taskId) || !holdsMore(taskId));
}

test('each assignment agrees with a reference model, through cancellations and failovers', async () => {
  const scene = fc.record({ slots: fc.integer({ min: 1, max: 6 }), commands: fc.array(command, { size: 'medium' }) });
  await fc.assert(
    fc.property(scene, ({ slots, commands }) => {
      const cluster = new Cluster(slots);
      const waiting = new Set<TaskId>();
      for (const next of commands) {
        cluster.now += 1_000;
        if (next.kind === 'submit') {
          const { key, count, handler, queue, priority, delayMs } = next;
          const spec = { ...call(handler), queue, priority, notBefore: cluster.now + delayMs };
          for (const taskId of cluster.submit(key, count, spec)) waiting.add(taskId);
        } else disturb(cluster, waiting, next);
        while (cluster.running.size < slots) {
          const allowed = listAllowed(cluster, waiting);
          const [taskId] = cluster.assign(1);
          expect(allowed.length === 0 ? [undefined] : allowed).toContain(taskId);
          if (taskId === undefined) break;
          waiting.delete(taskId);
        }
      }
      cluster.tree.read();
      const tenants = [...cluster.tree.state.shares.tenants()];
      expect(tenants.reduce((sum, { assigned }) => sum + assigned, 0)).toBe(cluster.running.size);
      expect(tenants.reduce((sum, { members }) => sum + members, 0)).toBe(cluster.running.size + waiting.size);
    }),
    { numRuns: 60 },
  );
});

function disturb(cluster: Cluster, waiting: Set<TaskId>, { kind, at }: { kind: string; at: number }): void {
  if (kind === 'fail over') return cluster.failOver();
  const { tree, running } = cluster;
  const candidates = [...(kind === 'cancel' ? waiting : running.keys())];
  const taskId = candidates[at % candidates.length];
  if (taskId === undefined) return;
  if (kind === 'finish') return cluster.finish(taskId);
  if (kind === 'cancel') {
    tree.created(tree.layout.status(taskId));
    waiting.delete(taskId);
    return;
  }
  tree.deleted(tree.layout.assignment('w', taskId));
  running.delete(taskId);
  waiting.add(taskId);
}

test('tasks that take no time share one slot by weight', () => {
  const cluster = new Cluster(1, { a: 3 });
  for (const key of 'ab') cluster.submit(key, 40);
  const starts = Array.from({ length: 40 }, () => {
    for (const taskId of cluster.running.keys()) cluster.finish(taskId);
    return cluster.keysOf(cluster.assign());
  });
  expect(starts.filter((key) => key === 'a')).toHaveLength(30);
});

test.each([
  ['by fair share within a pool', 'mail', false],
  ['by age across pools', 'apart', true],
])('precedes() orders tasks %s', (_, queue, isOlderFirst) => {
  const cluster = new Cluster(1);
  const [, older] = cluster.submit('a', 2);
  cluster.assign();
  const [newer] = cluster.submit('b', 1, { queue });
  cluster.assign();
  const pendingOf = (taskId?: TaskId) => cluster.tree.cluster.task(taskId as TaskId)?.pending as PendingTask;
  expect(precedes(pendingOf(older), pendingOf(newer))).toBe(isOlderFirst);
});
