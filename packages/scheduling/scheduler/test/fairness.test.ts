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

  failOver(): void {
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
  const oldest = urgent.filter((taskId) => urgent.find((other) => keyOf(other) === keyOf(taskId)) === taskId);
  return least(oldest, held);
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
