import { describe, expect, test } from '@jest/globals';
import { NO_RATE_LIMITS, parseRate, type Rate, type RateTarget, type TaskSpec } from '@reeve/tasks';
import { seededRandom, TEST_SEED } from '@reeve/testkit';
import { idOf, workerOf } from '../../../tasks/test/fixtures.ts';
import { FakeTree, limits } from '../fake-tree.ts';

/** Long after the takeover, when no bucket has inherited usage. */
const START = 100_000;

const rateOf = (text: string, burst?: number): Rate => ({ ...(parseRate(text) as Rate), ...(burst && { burst }) });

/** A primary with one worker, whose assignments are written at once. */
class Stage extends FakeTree {
  /** The start time of each task after `START`, by its number. */
  readonly starts = new Map<number, number>();
  #now = START;

  constructor(rates: readonly (readonly [RateTarget['kind'], string, Rate])[], slots = 100) {
    super();
    this.worker('w', { slots, queues: ['default', 'mail'], handlers: [...workerOf({}).handlers, 'resize'] });
    this.limit(rates);
  }

  limit(rates: readonly (readonly [RateTarget['kind'], string, Rate])[]): void {
    const of = (wanted: string) =>
      new Map(rates.flatMap(([kind, name, rate]) => (kind === wanted ? [[name, rate]] : [])));
    this.state.rates.setLimits({ queue: of('queue'), handler: of('handler'), key: of('key') });
  }

  add(count: number, spec: Partial<TaskSpec> = {}): this {
    for (let i = 0; i < count; i += 1) this.submit(idOf(this.specs.size), spec);
    this.read();
    return this;
  }

  /** Plans only when the state asks for it, as a master does, and returns the start times by task number. */
  run(untilMs: number): readonly (number | undefined)[] {
    for (;;) {
      const { decisions } = this.state.plan(limits, this.#now);
      for (const { taskId, charges = [] } of decisions) {
        this.assign(taskId, 'w');
        for (const charge of charges) this.state.rates.settle(charge, this.#now);
        this.finish(taskId, 'w');
        this.starts.set([...this.specs.keys()].indexOf(taskId), this.#now - START);
      }
      if (decisions.length > 0) continue;
      const dueAt = this.state.dueAt ?? Number.POSITIVE_INFINITY;
      this.#now = Math.min(dueAt, START + untilMs);
      if (dueAt > START + untilMs) return Array.from(this.specs, (_, at) => this.starts.get(at));
    }
  }
}

describe('the rate limit of a queue or handler', () => {
  test('starts the burst at once and the rest evenly, without delaying other queues', () => {
    const stage = new Stage([['queue', 'mail', rateOf('10/s', 2)]]).add(4, { queue: 'mail' }).add(1);
    expect(stage.run(1_000)).toEqual([0, 0, 100, 200, 0]);
    expect(stage.state.dueAt).toBeUndefined();
  });

  test('takes nothing from one bucket while another is empty', () => {
    const work = { kind: 'handler', handler: 'resize', payload: null } as const;
    const stage = new Stage([
      ['queue', 'mail', rateOf('1/h')],
      ['handler', 'resize', rateOf('2/m', 2)],
    ]);
    stage.add(3, { queue: 'mail', work }).add(2, { work });
    expect(stage.run(60_000)).toEqual([0, undefined, undefined, 0, 30_000]);
  });

  test('is refunded for a refused write, and does not refill while a write is stalled', () => {
    const { state } = new Stage([['queue', 'default', rateOf('10/s', 1)]]).add(2);
    const [refused] = state.plan(limits, START).decisions.flatMap(({ charges = [] }) => charges);
    if (refused !== undefined) state.rates.refund(refused);
    state.release(idOf(0), { code: 'no_node', part: 0 }, START);
    const [stalled] = state.plan(limits, START).decisions.flatMap(({ charges = [] }) => charges);
    expect(state.plan(limits, START + 5_000).decisions).toEqual([]);
    if (stalled !== undefined) state.rates.settle(stalled, START + 5_000);
    expect([5_049, 5_050].map((ms) => state.plan(limits, START + ms).decisions.length)).toEqual([0, 1]);
  });

  test('gets the next free slot of a worker that prefetches later tasks', () => {
    const stage = new Stage([['queue', 'mail', rateOf('10/s')]], 1).add(2_000);
    for (let ms = 0; ms < 1_000; ms += 1) {
      for (const { taskId } of stage.state.plan({ ...limits, decisionsMax: 1 }, START + ms).decisions) {
        stage.assign(taskId, 'w');
        if (ms < 999) stage.finish(taskId, 'w');
      }
    }
    expect(stage.state.plan({ ...limits, decisionsMax: 1 }, START + 999).decisions).toHaveLength(1);
    stage.add(1, { queue: 'mail', priority: 1 });
    expect(stage.state.plan(limits, START + 999).decisions).toEqual([]);
  });
});

describe('the rate limit of a key', () => {
  const api = ['key', 'api', rateOf('1/m')] as const;

  test('applies to each value separately, and an override replaces that of the family', () => {
    const stage = new Stage([api, ['key', 'api:vip', rateOf('1/s')]]);
    for (const value of ['a', 'b', 'vip']) stage.add(2, { keys: [`api:${value}`] });
    expect(stage.run(100_000)).toEqual([0, 60_000, 0, 60_000, 0, 1_000]);
  });

  test('starts a cost above the burst on a full bucket, ahead of cheaper later tasks, and leaves debt', () => {
    const keys = ['llm:a'];
    const stage = new Stage([['key', 'llm', rateOf('10/s', 10)]]);
    stage.add(1, { keys, cost: { 'llm:a': 4 } }).add(1, { keys, cost: { llm: 30 } });
    expect(
      stage
        .add(1, { keys })
        .add(1, { keys, cost: { llm: 0 } })
        .run(10_000),
    ).toEqual([0, 400, 2_500, 0]);
  });

  test('lets a cheap task start as soon as the expensive one before it is cancelled', () => {
    const keys = ['llm:a'];
    const stage = new Stage([['key', 'llm', rateOf('10/d', 10)]]).add(2, { keys, cost: { llm: 9 } }).add(1, { keys });
    stage.run(5);
    stage.created(stage.layout.cancel(idOf(1)));
    expect(stage.run(10)).toEqual([0, undefined, 5]);
  });

  test.each([
    ['paused', (stage: Stage) => stage.state.limitQueues(new Map([['mail', 0]]))],
    ['left without a worker', (stage: Stage) => stage.worker('w', { slots: 100, queues: ['default'] })],
  ])('lets cheap tasks pass an expensive one that is %s', (_, stop) => {
    const keys = ['llm:a'];
    const stage = new Stage([['key', 'llm', rateOf('10/d', 10)]]).add(2, { keys, cost: { llm: 8 }, queue: 'mail' });
    stage.run(0);
    expect(stage.add(1, { keys }).run(2_500)).toEqual([0, undefined, undefined]);
    stop(stage);
    stage.run(3_500);
    expect(stage.add(1, { keys }).run(9_000)).toEqual([0, undefined, 3_000, 3_500]);
  });

  test('is shared fairly between tenants, whatever their costs', () => {
    const keys = ['llm:shared'];
    const stage = new Stage([['key', 'llm', rateOf('10/s', 10)]]).add(5, { keys, cost: { llm: 10 }, fairnessKey: 'a' });
    stage.run(10);
    expect(stage.add(2, { keys, fairnessKey: 'b' }).run(1_500)).toEqual([
      0,
      1_100,
      undefined,
      undefined,
      undefined,
      100,
      1_200,
    ]);
  });

  test('keeps the order of a serial key, and works beside a concurrency limit', () => {
    const stage = new Stage([api]);
    stage.state.limitKeys(new Map([['api', { atOnce: 1 }]]));
    stage
      .add(2, { keys: ['api:a', 'serial:x'] })
      .add(1, { keys: ['serial:x'] })
      .add(3, { keys: ['api:b'] });
    expect(stage.run(200_000)).toEqual([0, 60_000, 60_000, 0, 60_000, 120_000]);
  });

  test('applies a raised or removed limit to waiting tasks', () => {
    const stage = new Stage([['key', 'api', rateOf('1/d')]]).add(4, { keys: ['api:a'] });
    stage.run(500);
    stage.limit([['key', 'api', rateOf('1/s')]]);
    stage.run(1_700);
    stage.state.rates.setLimits(NO_RATE_LIMITS);
    expect(stage.run(2_000)).toEqual([0, 1_500, 1_700, 1_700]);
  });

  test('forgets a bucket once it is full again', () => {
    const stage = new Stage([api]).add(1, { keys: ['api:a'] });
    stage.run(0);
    const { buckets } = stage.state.rates;
    expect([59_999, 60_000].map((ms) => buckets.forgetFull(START + ms))).toEqual([[], ['key:api:a']]);
  });
});

test('with random rates and costs, each task starts exactly when a reference token bucket allows it', () => {
  const random = seededRandom(TEST_SEED);
  const upTo = (max: number) => 1 + Math.floor(random() * max);
  for (let round = 0; round < 50; round += 1) {
    const [msPerToken, burst] = [upTo(500), upTo(10)];
    const stage = new Stage([['key', 'llm', { limit: 1, periodMs: msPerToken, burst }]]);
    const expected: number[] = [];
    let [arrival, fullAt] = [0, 0];
    for (let count = 0; count < 15; count += 1) {
      const cost = upTo(12);
      arrival += upTo(8 * msPerToken);
      stage.run(arrival);
      stage.add(1, { keys: ['llm:a'], cost: { llm: cost } });
      const start = Math.max(arrival, fullAt - Math.max(0, burst - cost) * msPerToken);
      fullAt = Math.max(fullAt, start) + cost * msPerToken;
      expected.push(start);
    }
    expect(stage.run(fullAt)).toEqual(expected);
  }
});

test('lowering a burst and raising it again adds no tokens', () => {
  const stage = new Stage([['queue', 'default', rateOf('1/h', 10)]]).add(50);
  for (const burst of [1, 10, 3, 10, 11]) {
    stage.run(100);
    stage.limit([['queue', 'default', rateOf('1/h', burst)]]);
  }
  stage.run(100);
  expect(stage.starts.size).toBe(11);
});

test('a lower rate keeps the debt of a large cost, also for a new primary', () => {
  const [before, after] = [rateOf('10/s'), rateOf('5/s')];
  const task = { keys: ['llm:a'], cost: { llm: 100 } };
  const stage = new Stage([['key', 'llm', before]]).add(2, task);
  stage.run(1_000);
  stage.limit([['key', 'llm', { ...after, burst: 10 }]]);
  expect(stage.run(60_000)).toEqual([0, 19_000]);
  const next = new Stage([['key', 'llm', after]]);
  next.state.rates.restore('key:llm:a', { used: 100, at: START, rate: before }, START);
  expect(next.add(1, task).run(60_000)).toEqual([19_000]);
});

test('under random changes of the rate, the tasks spend what the rates have earned', () => {
  const random = seededRandom(TEST_SEED);
  const upTo = (max: number) => 1 + Math.floor(random() * max);
  for (let round = 0; round < 50; round += 1) {
    const [burst, cost] = [upTo(10), upTo(30)];
    const stage = new Stage([]).add(400, { keys: ['llm:a'], cost: { llm: cost } });
    let [now, earned] = [0, 0];
    for (let change = 0; change < 15; change += 1) {
      const [periodMs, lastsMs] = [50 + upTo(1_000), upTo(1_000)];
      stage.limit([['key', 'llm', { limit: 1, periodMs, burst }]]);
      now += lastsMs;
      earned += lastsMs / periodMs;
      stage.run(now);
      const beyondEarned = stage.starts.size * cost - earned;
      expect(beyondEarned).toBeLessThanOrEqual(Math.max(burst, cost) + 0.001);
      expect(beyondEarned).toBeGreaterThan(-1);
    }
  }
});

test('a hold blocks only its key, until it ends or is removed', () => {
  const stage = new Stage([]);
  for (const value of ['a', 'b', 'c']) stage.add(1, { keys: [`api:${value}`] });
  stage.state.rates.setHold('api:a', START + 700);
  stage.state.rates.setHold('api:b', START + 9_000);
  stage.run(1_000);
  stage.state.rates.setHold('api:b', undefined);
  expect(stage.run(2_000)).toEqual([700, 1_000, 0]);
});

test('a new primary delays an unused bucket by one second, and a stored one by its usage', () => {
  const stage = new Stage([]);
  const rate = rateOf('1/h');
  stage.takeOver(START);
  stage.worker('w');
  stage.limit([['key', 'api', rate]]);
  stage.state.rates.restore('key:api:used', { used: 1, at: START - 600_000, rate }, START);
  stage.add(1, { keys: ['api:used'] }).add(1, { keys: ['api:unused'] });
  expect(stage.run(3_600_000)).toEqual([3_000_000, 1_000]);
});

test('blocked tasks are counted by gate, and are not demand for a fleet', () => {
  const stage = new Stage([
    ['queue', 'mail', rateOf('1/m')],
    ['key', 'api', rateOf('1/m')],
  ]);
  stage.state.rates.setHold('user:a', START + 9_000);
  stage
    .add(5, { queue: 'mail' })
    .add(4, { keys: ['api:a'] })
    .add(2, { keys: ['user:a'] });
  stage.state.rates.wake(START);
  expect(stage.state.statistics.readyWhere(() => true)).toBe(2);
  stage.run(10);
  expect(stage.state.statistics.readyWhere(() => true)).toBe(0);
  expect(Object.fromEntries(stage.state.statistics.survey().flatMap(({ blocked }) => [...blocked]))).toEqual({
    queue_rate_limited: 4,
    key_rate_limited: 3,
    key_held: 2,
  });
});
