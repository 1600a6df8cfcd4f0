import { describe, expect, test } from '@jest/globals';
import type { Decision } from '@reeve/scheduler';
import { type BatchPolicy, NO_RATE_LIMITS, parseRate, type Rate, type TaskSpec, type WorkerRecord } from '@reeve/tasks';
import { idOf } from '../../tasks/test/fixtures.ts';
import { FakeTree, limits } from './fake-tree.ts';

const START = 100_000;
const POLICY: BatchPolicy = { size: 3, waitMs: 1_000 };

/** A primary whose assignments are written at once. Tasks are named by their numbers. */
class Stage extends FakeTree {
  readonly decisions: Decision[] = [];

  join(workerId: string, record: Partial<WorkerRecord> = {}, batch = POLICY): this {
    this.worker(workerId, { declared: { echo: { batch } }, ...record });
    return this;
  }

  add(count: number, spec: Partial<TaskSpec> = {}): this {
    for (let i = 0; i < count; i += 1) this.submit(idOf(START + this.specs.size), { submittedAt: START, ...spec });
    this.read();
    return this;
  }

  /** Returns the calls that start. */
  start(afterMs = 0): readonly (readonly number[])[] {
    // The first plan may have tasks read again.
    const decisions = [0, 1].flatMap(() => {
      this.read();
      return this.state.plan(limits, START + afterMs).decisions;
    });
    for (const { taskId, workerId, charges = [] } of decisions) {
      this.assign(taskId, workerId);
      for (const charge of charges) this.state.rates.settle(charge, START + afterMs);
    }
    this.decisions.push(...decisions);
    const calls = Map.groupBy(decisions, ({ taskId, assignment }) => assignment.bundle?.id ?? taskId);
    return [...calls.values()].map((call) => call.map(({ taskId }) => [...this.specs.keys()].indexOf(taskId)));
  }

  end(...numbers: readonly number[]): this {
    for (const taskId of numbers.map((n) => idOf(START + n)))
      this.finish(taskId, this.cluster.task(taskId)?.workerId ?? '');
    return this;
  }
}

describe('the tasks of a batch handler', () => {
  test('start in full bundles, each on one worker, and the rest after the wait, also in a new term', () => {
    const stage = new Stage().join('a').join('b').add(8);
    expect(stage.start()).toEqual([
      [0, 1, 2],
      [3, 4, 5],
    ]);
    expect(stage.decisions.map(({ workerId }) => workerId).join('')).toBe('aaabbb');
    expect(stage.state.dueAt).toBe(START + 1_000);
    stage.end(0, 1, 2).takeOver(START + 500);
    expect(stage.join('a').start(500)).toEqual([]);
    expect(stage.start(1_006)).toEqual([[6, 7]]);
  });

  test.each<Partial<TaskSpec>>([
    { tags: { tenant: 'b' } },
    { keys: ['api:b'] },
    { fairnessKey: 'b' },
    { encryptionKeyId: 'b' },
    { sensitive: ['card'] },
    { timeoutMs: 5 },
  ])('share no bundle with tasks that have %j, even if they were read before the worker joined', (other) => {
    const own = { tags: { tenant: 'a' } };
    const stage = new Stage()
      .add(2, own)
      .add(3, { ...own, ...other })
      .add(1, own);
    expect(stage.join('a', {}, { ...POLICY, by: 'tenant' }).start()).toEqual([
      [0, 1, 5],
      [2, 3, 4],
    ]);
  });

  test('share a bundle only with the same sensitive paths, in any order', () => {
    const stage = new Stage()
      .add(1, { sensitive: ['card', 'name'] })
      .add(1)
      .add(1, { sensitive: ['name'] })
      .add(2, { sensitive: ['name', 'card'] });
    expect(stage.join('a').start()).toEqual([[0, 3, 4]]);
  });

  test.each(['startWithinMs', 'deadlineMs'])('wait for at most half of the shortest %s', (name) => {
    const stage = new Stage().join('a').add(1, { [name]: 60_000 });
    expect(stage.start()).toEqual([]);
    expect(stage.add(1, { [name]: 600 }).start(10)).toEqual([]);
    expect(stage.state.dueAt).toBe(START + 300);
    expect(stage.start(300)).toEqual([[0, 1]]);
  });

  test.each<Partial<TaskSpec>>([{ repeat: 'once' }, { keys: ['api:a'], cost: { api: 2 } }])(
    'start alone and at once with %j',
    (spec) => expect(new Stage().join('a').add(2, spec).start()).toEqual([[0], [1]]),
  );

  test('are grouped by their keys and tenants without another read, if they have nothing else that matters', () => {
    const stage = new Stage()
      .add(2)
      .add(3, { keys: ['api:a'] })
      .add(3, { fairnessKey: 'b' })
      .add(1)
      .join('a', { slots: 3 });
    stage.state.plan(limits, START);
    expect(stage.state.statistics.counts.unread).toBe(0);
    expect(stage.start().toSorted()).toEqual([
      [0, 1, 8],
      [2, 3, 4],
      [5, 6, 7],
    ]);
  });

  test('start alone and in order with a serial key', () => {
    const stage = new Stage().add(3, { keys: ['serial:a'] }).join('a');
    expect([stage.start(), stage.end(0).start()]).toEqual([[[0]], [[1]]]);
  });

  test('start alone on a worker whose version of the handler is a plain one', () => {
    const stage = new Stage().join('new', { phase: 'draining' });
    stage.worker('old', { slots: 1 });
    expect(stage.add(3).start()).toEqual([[0]]);
  });

  test('run again as the halves of a split bundle, without other tasks', () => {
    const stage = new Stage().join('a', { slots: 5 }).add(3);
    stage.start();
    for (const [n, id, size] of [
      [0, 'x', 2],
      [1, 'x', 2],
      [2, 'y', 1],
    ] as const)
      stage.retry(idOf(START + n), 'a', { attempts: 1, workersLost: 1, notBefore: START, half: { id, size } });
    expect(stage.add(2).start()).toEqual([[0, 1], [2]]);
  });

  test.each([
    ['together after one lost worker', 1, 'worker_lost', [[0, 1, 2]]],
    ['alone after two lost workers', 2, 'worker_lost', [[0], [1], [2]]],
    ['alone after a crash of their process', 1, 'handler_exited', [[0], [1], [2]]],
    ['alone after a timeout', 1, 'timed_out', [[0], [1], [2]]],
  ])('run again %s', (_, attempts, code, calls) => {
    const stage = new Stage().join('a', { slots: 5 }).add(3);
    stage.start();
    const record = { attempts, workersLost: attempts, notBefore: START, lastError: { code, message: '' } };
    for (const n of [0, 1, 2]) stage.retry(idOf(START + n), 'a', record);
    expect(stage.start()).toEqual(calls);
  });
});

describe('a bundle', () => {
  const cases: Record<string, (stage: Stage) => Stage> = {
    slot: (stage) => stage.join('a', { slots: 2 }).add(9),
    resource: (stage) => stage.join('a', { slots: 9, resources: { seat: 2 } }).add(9, { needs: { seat: 1 } }),
    "place in its queue's limit": (stage) => {
      stage.state.limitQueues(new Map([['default', 2]]));
      return stage.join('a', { slots: 9 }).add(9);
    },
    "place in its key's limit": (stage) => {
      stage.state.limitKeys(new Map([['api', { atOnce: 2 }]]));
      return stage.join('a', { slots: 9 }).add(9, { keys: ['api:a'] });
    },
  };

  test.each(Object.keys(cases))('takes one %s until its last task has ended', (name) => {
    const stage = cases[name]?.(new Stage()) as Stage;
    expect(stage.start()).toEqual([
      [0, 1, 2],
      [3, 4, 5],
    ]);
    expect(stage.end(0, 2, 3).start()).toEqual([]);
    expect(stage.end(1).start()).toEqual([[6, 7, 8]]);
  });

  test.each(['slot', "place in its queue's limit"])('takes one %s of a new primary too', (name) => {
    const stage = cases[name]?.(new Stage()) as Stage;
    stage.start();
    stage.takeOver(START);
    const { reads } = cases[name]?.(stage).state ?? stage.state;
    const inherited = reads.takeUncounted(100);
    for (const task of inherited) reads.learnQueue(task, stage.recordsOf(task));
    for (const key of reads.listMaybeBundled(inherited))
      reads.learnBundle(key, stage.decisions.find(({ taskId }) => taskId === key.taskId)?.assignment);
    expect(stage.end(0, 2, 3).start()).toEqual([]);
    expect(stage.end(1).start()).toEqual([[6, 7, 8]]);
  });

  test('counts as one ended attempt, whether its tasks finish or are retried', () => {
    const stage = new Stage().join('a').add(6);
    stage.start();
    const [load] = stage.state.workerLoads;
    expect([stage.end(0, 1) && load?.ended, stage.end(2) && load?.ended]).toEqual([0, 1]);
    const history = [{ attempt: 1, workerId: 'a' }] as never;
    for (const n of [3, 4, 5])
      stage.retry(idOf(START + n), 'a', { attempts: 1, workersLost: 0, notBefore: START, history });
    stage.read();
    expect(load?.ended).toBe(2);
  });

  test('needs one slot of its queue, whether it runs or waits for a worker', () => {
    const stage = new Stage().join('a', { slots: 1 }).add(9);
    stage.start();
    expect(stage.state.statistics.survey()).toMatchObject([{ running: 3, ready: 6, slotsNeeded: 3 }]);
  });

  test('takes one token, and all its tasks must start in time', () => {
    const stage = new Stage().join('a', { slots: 9 }).add(6, { keys: ['api:a'] });
    stage.state.rates.setLimits({ ...NO_RATE_LIMITS, key: new Map([['api', parseRate('1/s') as Rate]]) });
    expect([stage.start(), stage.start(999), stage.start(1_000)]).toEqual([[[0, 1, 2]], [], [[3, 4, 5]]]);
    expect(stage.decisions.every(({ assignment }) => assignment.startWithinMs !== undefined)).toBe(true);
  });
});
