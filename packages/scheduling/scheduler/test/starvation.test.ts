import { describe, expect, test } from '@jest/globals';
import { parseRate, type Rate, type TaskId, type TaskSpec } from '@reeve/tasks';
import { seededRandom, TEST_SEED } from '@reeve/testkit';
import { idOf } from '../../tasks/test/fixtures.ts';
import { FakeTree } from './fake-tree.ts';

const START = 100_000;
const TICK_MS = 250;
const slow: Rate = { ...(parseRate('12/m') as Rate), burst: 1 };
const work = (handler: string) => ({ kind: 'handler', handler, payload: null }) as const;

/** For each kind of limit, a task that is under it. */
const LIMITS = {
  'a rate of a key': { keys: ['rate:a'] },
  'another rate of a key': { keys: ['rate:b'] },
  'a concurrency key': { keys: ['one:a'] },
  'another concurrency key': { keys: ['one:b'] },
  'the rate of a handler': { work: work('rated') },
  'the rate of a queue': { queue: 'rated' },
  'the limit of a queue': { queue: 'limited' },
  'a busy worker': { on: { size: 'small' } },
  resources: { needs: { gpu: 1 } },
} satisfies Record<string, Partial<TaskSpec>>;

type Limit = keyof typeof LIMITS;

class Stage extends FakeTree {
  readonly starts = new Map<TaskId, number>();
  now = START;
  runMs: (taskId: TaskId) => number = () => 5_000;
  readonly #running = new Map<TaskId, { readonly workerId: string; readonly endsAt: number }>();

  constructor() {
    super();
    const offers = { queues: ['default', 'rated', 'limited'], handlers: ['plain', 'rated'], resources: { gpu: 1 } };
    this.worker('small', { ...offers, slots: 1, labels: { size: 'small' } });
    this.worker('large', { ...offers, slots: 100 });
    const only = (name: string) => new Map([[name, slow]]);
    this.state.rates.setLimits({ queue: only('rated'), handler: only('rated'), key: only('rate') });
    this.state.limitKeys(new Map([['one', { atOnce: 1 }]]));
    this.state.limitQueues(new Map([['limited', 1]]));
  }

  add(...specs: readonly Partial<TaskSpec>[]): TaskId {
    const taskId = idOf(this.specs.size + 1);
    const keys = specs.flatMap((spec) => spec.keys ?? []);
    this.submit(taskId, Object.assign({ work: work('plain') }, ...specs, keys.length > 0 && { keys }));
    return taskId;
  }

  run(ms: number, isDone = () => false): void {
    for (const end = this.now + ms; this.now < end && !isDone(); this.now += TICK_MS) {
      for (const [taskId, { workerId, endsAt }] of this.#running)
        if (endsAt <= this.now && this.#running.delete(taskId)) this.finish(taskId, workerId);
      this.state.sweep();
      for (const [workerId, taskIds] of Object.entries(this.plan(this.now))) {
        for (const taskId of taskIds) this.#start(taskId, workerId);
      }
    }
  }

  override plan(now: number): Record<string, readonly TaskId[]> {
    this.read();
    const given: Record<string, TaskId[]> = {};
    const limits = { decisionsMax: 1_000, prefetch: { horizonMs: 0, tasksMax: 0 } };
    for (const { taskId, workerId, charges = [] } of this.state.plan(limits, now).decisions) {
      for (const charge of charges) this.state.rates.settle(charge, now);
      given[workerId] = [...(given[workerId] ?? []), taskId];
    }
    return given;
  }

  #start(taskId: TaskId, workerId: string): void {
    this.assign(taskId, workerId);
    this.starts.set(taskId, this.now);
    this.#running.set(taskId, { workerId, endsAt: this.now + this.runMs(taskId) });
  }
}

const names = Object.keys(LIMITS) as Limit[];
const pairs = names
  .flatMap((a, at) => names.slice(at + 1).map((b) => [a, b] as const))
  .filter(([a, b]) => !('queue' in LIMITS[a] && 'queue' in LIMITS[b]));

describe('a task with two limits', () => {
  test.each(pairs)('starts although backlogs of lower priority use up %s and %s in turn', (a, b) => {
    const stage = new Stage();
    for (const limit of [a, b]) {
      for (let i = 0; i < 30; i += 1) stage.add(LIMITS[limit]);
      stage.run(2_500);
    }
    const urgent = stage.add(LIMITS[a], LIMITS[b], { priority: 9 });
    stage.run(25_000, () => stage.starts.has(urgent));
    expect(stage.starts.has(urgent)).toBe(true);
  });

  /** Gives a task a reservation, while another task holds its first key for ever. Returns a later task with its second key. */
  function queueBehindReservation(stage: Stage): TaskId {
    const [a, b] = [LIMITS['a concurrency key'], LIMITS['another concurrency key']];
    const holders = [stage.add(a), stage.add(b)];
    stage.runMs = (taskId) => [1_000, 2_000][holders.indexOf(taskId)] ?? Infinity;
    stage.run(500);
    stage.add(a, b, LIMITS['the rate of a handler'], { priority: 1 });
    stage.add(a);
    stage.run(5_000);
    const later = stage.add(b);
    stage.run(5_000);
    expect(stage.starts.has(later)).toBe(false);
    return later;
  }

  test('gives up its reservation for a while if the other limit stays taken', () => {
    const stage = new Stage();
    const later = queueBehindReservation(stage);
    stage.run(60_000);
    expect(stage.starts.has(later)).toBe(true);
  });

  test('holds nothing back while its handler is paused', () => {
    const stage = new Stage();
    const later = queueBehindReservation(stage);
    stage.state.pauseHandlers(new Set(['rated']));
    stage.run(2_000);
    expect(stage.starts.has(later)).toBe(true);
  });

  test.each<Limit>(['a concurrency key', 'the limit of a queue'])(
    'keeps its reservation against all but the descendants of the task that holds %s',
    (limit) => {
      const stage = new Stage();
      const [a, b] = [LIMITS[limit], LIMITS['another concurrency key']];
      const holders = [stage.add(a), stage.add(b)];
      stage.runMs = (taskId) => [1_000, 2_000][holders.indexOf(taskId)] ?? (stage.specs.size < 6 ? Infinity : 500);
      stage.run(500);
      stage.add(a, b, { priority: 1 });
      const child = stage.add({ parent: stage.add(a) });
      stage.run(5_000);
      const later = [stage.add(b, { parent: child }), stage.add(b)];
      stage.run(5_000);
      expect(later.map((taskId) => stage.starts.has(taskId))).toEqual([true, false]);
    },
  );
});

describe('a task that waits behind a long task', () => {
  const shared: Limit[] = ['a rate of a key', 'the rate of a queue', 'the rate of a handler'];
  const taken: Limit[] = ['resources', 'a busy worker', 'a concurrency key'];

  test.each(shared.flatMap((a) => taken.map((b) => [a, b] as const)))(
    'leaves %s to others while it lacks %s',
    (a, b) => {
      const stage = new Stage();
      const long = [stage.add(LIMITS[b]), ...(b === 'resources' ? [stage.add(LIMITS[b])] : [])];
      stage.runMs = (taskId) => (long.includes(taskId) ? 200_000 : 100);
      stage.add(LIMITS[a]);
      stage.run(500);
      const waiting = [stage.add(LIMITS[a], LIMITS[b]), stage.add(LIMITS[a], LIMITS[b], { needs: { gpu: 0.5 } })];
      const others = Array.from({ length: 60 }, () => stage.add(LIMITS[a]));
      stage.run(152_000);
      expect(others.filter((taskId) => stage.starts.has(taskId))).toHaveLength(30);
      stage.run(70_000);
      expect(waiting.map((taskId) => stage.starts.has(taskId))).toEqual([true, true]);
    },
  );

  test('leaves the limit of a queue to others while it lacks resources', () => {
    const stage = new Stage();
    const [limit, needs] = [LIMITS['the limit of a queue'], LIMITS.resources];
    const long = [stage.add(needs), stage.add(needs)];
    stage.runMs = (taskId) => (long.includes(taskId) ? Infinity : 2_000);
    stage.add(limit);
    stage.run(500);
    stage.add(limit, needs);
    const others = Array.from({ length: 20 }, () => stage.add(limit));
    stage.run(45_000);
    expect(others.filter((taskId) => stage.starts.has(taskId))).toHaveLength(20);
  });

  test('leaves a rate to others while it has a reservation and lacks a concurrency key', () => {
    const stage = new Stage();
    const [rate, a, b] = [
      LIMITS['the rate of a queue'],
      LIMITS['a concurrency key'],
      LIMITS['another concurrency key'],
    ];
    const holders = [stage.add(a), stage.add(b)];
    stage.runMs = (taskId) => [6_000, Infinity][holders.indexOf(taskId)] ?? 100;
    stage.add(rate);
    stage.run(500);
    const waiting = stage.add(rate, a, b);
    const others = Array.from({ length: 60 }, () => stage.add(rate));
    stage.run(52_000);
    expect(stage.cluster.task(waiting)?.pending?.setbacks).toBeGreaterThanOrEqual(3);
    expect(others.filter((taskId) => stage.starts.has(taskId))).toHaveLength(10);
  });
});

test('with random combinations of limits, every task starts', () => {
  const random = seededRandom(TEST_SEED);
  for (let round = 0; round < 10; round += 1) {
    const stage = new Stage();
    stage.runMs = () => random() * 3_000;
    for (let i = 0; i < 40; i += 1) {
      const limits = names.filter(() => random() < 0.3).map((name) => LIMITS[name]);
      stage.add(...limits, { priority: Math.floor(random() * 3), fairnessKey: `tenant-${Math.floor(random() * 2)}` });
      stage.run(random() * 500);
    }
    stage.run(600_000, () => stage.starts.size === 40);
    expect(stage.starts.size).toBe(40);
  }
});

test('a replacing task has the place of the first task that it replaced', () => {
  const stage = new Stage();
  const limit = LIMITS['a busy worker'];
  stage.add(limit);
  stage.add(limit);
  const replacing = stage.add(limit, { submittedAt: 3, unique: { key: 'k', hash: '0'.repeat(40), since: 0 } });
  stage.run(1);
  expect([...stage.starts.keys()]).toEqual([replacing]);
});

test('a task that took its key from a cancelled task starts after that task has finished', () => {
  const stage = new Stage();
  const follows = stage.add();
  stage.run(1);
  const successor = stage.add({ unique: { key: 'k', hash: '0'.repeat(40), follows } });
  stage.run(10_000);
  expect(stage.starts.get(successor)).toBe(START + 5_000);
});
