import { describe, expect, test } from '@jest/globals';
import type { Resources, TaskId, WorkerRecord } from '@reeve/tasks';
import * as fc from 'fast-check';
import { idOf } from '../../../tasks/test/fixtures.ts';
import { FakeTree } from '../fake-tree.ts';

/** A tree whose plans are carried out, with a reference model of what runs where. */
class Cluster {
  readonly tree = new FakeTree();
  readonly running = new Map<TaskId, string>();
  readonly waiting = new Set<TaskId>();
  readonly #workers: Readonly<Record<string, Partial<WorkerRecord>>>;
  #submitted = 0;

  constructor(workers: Readonly<Record<string, Partial<WorkerRecord>>>) {
    this.#workers = workers;
    this.failOver();
  }

  /** The new primary has not read the running tasks until `tree.count()`. */
  failOver(): void {
    this.tree.takeOver();
    for (const [workerId, record] of Object.entries(this.#workers))
      this.tree.worker(workerId, { slots: 99, ...record });
  }

  submit(needs?: Resources, keys?: readonly string[]): TaskId {
    this.#submitted += 1;
    const taskId = idOf(this.#submitted);
    this.tree.submit(taskId, { ...(needs && { needs }), ...(keys && { keys }) });
    this.waiting.add(taskId);
    return taskId;
  }

  /** Plans twice before any assignment is visible, as the primary does with several writes in flight. */
  plan(now = 0): void {
    const plans = [this.tree.plan(now, { decisionsMax: 1 }), this.tree.plan(now)];
    for (const [workerId, taskIds] of plans.flatMap((plan) => Object.entries(plan))) {
      for (const taskId of taskIds) {
        this.tree.assign(taskId, workerId);
        this.waiting.delete(taskId);
        this.running.set(taskId, workerId);
      }
    }
  }

  finish(taskId: TaskId | undefined): void {
    if (taskId === undefined) return;
    this.tree.finish(taskId, this.running.get(taskId) ?? '');
    this.running.delete(taskId);
  }

  free(workerId: string, name: string): number {
    const own = [...this.running].filter(([, on]) => on === workerId);
    const total = this.#workers[workerId]?.resources?.[name] ?? 0;
    return own.reduce((left, [taskId]) => left - (this.tree.specs.get(taskId)?.needs?.[name] ?? 0), total);
  }
}

test('no worker is oversubscribed and no task waits beside free resources, across failovers', async () => {
  const needs = fc.record(
    { cpu: fc.constantFrom(0.5, 1, 3, 8), gpu: fc.constantFrom(1, 2) },
    { requiredKeys: ['cpu'] },
  );
  const step = fc.oneof({ weight: 4, arbitrary: needs }, { weight: 3, arbitrary: fc.nat() }, fc.constant('fail over'));
  await fc.assert(
    fc.property(fc.array(step, { minLength: 30, maxLength: 60 }), (steps) => {
      const cluster = new Cluster({ a: { resources: { cpu: 8, gpu: 2 } }, b: { resources: { cpu: 4 } }, c: {} });
      const workerIds = ['a', 'b', 'c'];
      for (const one of steps) {
        if (typeof one === 'number') cluster.finish([...cluster.running.keys()][one % cluster.running.size]);
        else if (one === 'fail over') cluster.failOver();
        else cluster.submit(one);
        cluster.plan();
        cluster.tree.count();
        cluster.plan();
        const free = workerIds.flatMap((workerId) => ['cpu', 'gpu'].map((name) => cluster.free(workerId, name)));
        const fits = (taskId: TaskId, workerId: string) =>
          Object.entries(cluster.tree.specs.get(taskId)?.needs ?? {}).every(
            ([name, n]) => n <= cluster.free(workerId, name),
          );
        const startable = [...cluster.waiting].filter((taskId) => workerIds.some((workerId) => fits(taskId, workerId)));
        expect([Math.min(0, ...free), startable]).toEqual([0, []]);
      }
    }),
    { numRuns: 40 },
  );
});

test('a new primary gives out no resources of a worker before it has read the tasks that run there', () => {
  const cluster = new Cluster({ w: { resources: { cpu: 2 } } });
  cluster.submit({ cpu: 1 });
  cluster.plan();
  cluster.failOver();
  const next = cluster.submit({ cpu: 1 });
  cluster.plan();
  expect([...cluster.waiting]).toEqual([next]);
  cluster.tree.count();
  cluster.plan();
  expect([...cluster.waiting]).toEqual([]);
});

test('a task goes to the worker that it fits most tightly', () => {
  const cluster = new Cluster({ large: { resources: { cpu: 16 } }, small: { resources: { cpu: 4 } } });
  const tasks = [2, 2, 16].map((cpu) => cluster.submit({ cpu }));
  cluster.plan();
  expect(tasks.map((taskId) => cluster.running.get(taskId))).toEqual(['small', 'small', 'large']);
});

describe('a reservation', () => {
  /** Each second one 1-CPU task finishes and another arrives. Returns when the large task starts. */
  function starve(
    cluster: Cluster,
    submitLarge: () => TaskId,
    onSecond?: (second: number) => void,
  ): number | undefined {
    while (cluster.waiting.size === 0) {
      cluster.submit({ cpu: 1 });
      cluster.plan();
    }
    const large = submitLarge();
    for (let second = 0; second < 100; second += 1) {
      cluster.finish([...cluster.running.keys()][0]);
      cluster.submit({ cpu: 1 });
      cluster.plan(second * 1_000);
      if (cluster.running.has(large)) return second;
      onSecond?.(second);
    }
    return undefined;
  }

  test('lets a 16-CPU task start despite endless 1-CPU tasks, and idles only one worker', () => {
    const cluster = new Cluster({ a: { resources: { cpu: 16 } }, b: { resources: { cpu: 16 } } });
    const submitLarge = () => [16, 15].map((cpu) => cluster.submit({ cpu }))[0] as TaskId;
    const startedAt = starve(cluster, submitLarge, (second) => {
      const idle = ['a', 'b'].filter((workerId) => cluster.free(workerId, 'cpu') > 0);
      expect(idle.length).toBeLessThanOrEqual(second < 30 ? 0 : 1);
    });
    expect(startedAt).toBeLessThanOrEqual(30 + 32);
  });

  test('leaves the rest of the worker to later tasks, and shows as resources_busy', () => {
    const cluster = new Cluster({ a: { resources: { cpu: 16, gpu: 1 } } });
    for (let i = 0; i < 2; i += 1) cluster.submit({ cpu: 4, gpu: 1 });
    cluster.plan();
    const later = [cluster.submit({ cpu: 8 }), cluster.submit({ cpu: 1 }), cluster.submit()];
    cluster.plan(30_000);
    expect(later.map((taskId) => cluster.running.has(taskId))).toEqual([true, false, true]);
    expect(cluster.tree.state.statistics.survey()).toMatchObject([{ blocked: new Map([['resources_busy', 2]]) }]);
  });

  test('is not made for a task that its key blocks', () => {
    const cluster = new Cluster({ a: { resources: { cpu: 16 } } });
    cluster.tree.state.limitKeys(new Map([['closed', { atOnce: 0 }]]));
    const isFull = () => expect(cluster.free('a', 'cpu')).toBe(0);
    expect(starve(cluster, () => cluster.submit({ cpu: 16 }, ['closed:x']), isFull)).toBeUndefined();
  });

  test('is not made on a worker whose task holds resources while it waits for a child', () => {
    const cluster = new Cluster({ a: { resources: { cpu: 2 }, hasBlockedHolder: true } });
    for (const cpu of [1, 2]) cluster.submit({ cpu });
    cluster.plan();
    const child = cluster.submit({ cpu: 1 });
    cluster.plan(60_000);
    expect(cluster.running.has(child)).toBe(true);
  });
});

test.each([{ needs: { cpu: 1 } }, { startWithinMs: 9e6 }])(
  'prefetched tasks do not keep a task with %j from a slot',
  (spec) => {
    const tree = new FakeTree();
    tree.worker('w', { slots: 1, resources: { cpu: 1 } });
    const queued: TaskId[] = [];
    for (let n = 1; n < 2_000; n += 1) tree.submit(idOf(n));
    const runUntil = (from: number, to: number) => {
      for (let now = from; now < to && !queued.includes(idOf(5_000)); now += 5) {
        for (const taskId of tree.plan(now).w ?? []) {
          tree.assign(taskId, 'w');
          queued.push(taskId);
        }
        if (!queued.includes(idOf(5_000))) tree.finish(queued.shift() as TaskId, 'w');
      }
    };
    runUntil(0, 1_500);
    expect(queued.length).toBeGreaterThan(5);
    tree.submit(idOf(5_000), { ...spec, priority: 1 });
    runUntil(1_500, 2_000);
    expect(queued[0]).toBe(idOf(5_000));
  },
);
