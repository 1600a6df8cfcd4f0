import assert from 'node:assert/strict';
import { test } from '@jest/globals';
import type { Decision } from '@reeve/scheduler';
import { offers, type TaskSpec, toRequirements, type WorkerRecord } from '@reeve/tasks';
import * as fc from 'fast-check';
import { idOf, specOf, workerOf } from '../../../tasks/test/fixtures.ts';
import { FakeTree } from '../fake-tree.ts';
import { BURST, LimitsModel, type ModelTask, TOKEN_MS } from './limits-model.ts';

const QUEUES = ['a', 'b'];
const HANDLERS = ['x', 'y'];
const KEYS = ['api:1', 'api:2', 'db:1'];
const NAMES = ['queue:a', 'queue:b', 'handler:x', ...KEYS.map((key) => `key:${key}`)];
const RATE = { limit: 1, periodMs: TOKEN_MS, burst: BURST };
const UNIVERSAL = { slots: 4, queues: QUEUES, handlers: HANDLERS, labels: { zone: 'a' }, resources: { gpu: 2 } };
/** Several plans per pass, without prefetching. */
const PLAN_LIMITS = { decisionsMax: 3, prefetch: { horizonMs: 0, tasksMax: 0 } };

/** A scene has few kinds of tasks, so that they queue behind one another. */
const kinds = fc
  .tuple(
    fc.record({
      queue: fc.constantFrom(...QUEUES),
      work: fc.constantFrom(...HANDLERS).map((handler) => ({ kind: 'handler' as const, handler, payload: null })),
      priority: fc.constantFrom(0, 0, 1),
      cost: fc.record({ api: fc.constantFrom(1, 1, 1, 0, 2, 4) }),
    }),
    fc.subarray([...KEYS, 'serial:1', 'serial:2'], { maxLength: 3 }),
    fc.constantFrom({}, {}, { fairnessKey: 'p' }, { fairnessKey: 'q' }),
    fc.constantFrom({}, {}, {}, { on: { zone: 'a' } }, { needs: { gpu: 1 } }, { needs: { gpu: 2 } }),
  )
  .map(([base, keys, tenant, demands]) => specOf({ ...base, ...tenant, ...demands, ...(keys.length > 0 && { keys }) }));

const offersOfWorkers = fc.record({
  slots: fc.integer({ min: 1, max: 4 }),
  queues: fc.subarray(QUEUES, { minLength: 1 }),
  handlers: fc.constantFrom(HANDLERS, HANDLERS, ['x']),
  labels: fc.constantFrom({}, { zone: 'a' }),
  phase: fc.constantFrom('accepting', 'accepting', 'draining'),
});

const pick = fc.nat(20);
const delays = fc.constantFrom(0, 0, 0, 1_500);
const workerIds = fc.constantFrom('u', 'v', 'w');

/** Each step is the name of a method of `Stage` with its arguments. */
const step = (weight: number, name: Exclude<keyof Stage, 'kinds'>, ...args: fc.Arbitrary<unknown>[]) => ({
  weight,
  arbitrary: fc.record({
    name: fc.constant(name),
    args: fc.tuple(...args),
    isPlanned: fc.constantFrom(true, true, false),
  }),
});

const steps = fc.oneof(
  step(8, 'submitKind', pick, fc.integer({ min: 1, max: 3 }), delays),
  step(8, 'finish', pick),
  step(2, 'retry', pick, delays, fc.constantFrom([], ['serial:1'], ['serial:1', 'serial:2'])),
  step(2, 'cancel', pick),
  step(1, 'move', pick, fc.constantFrom(...QUEUES)),
  step(4, 'wait', fc.constantFrom(250, 1_000, 2_000)),
  step(2, 'limit', fc.constantFrom(...NAMES), fc.constantFrom(undefined, 0, 1, 2)),
  step(1, 'toggleRate', fc.constantFrom(...NAMES)),
  step(1, 'hold', fc.constantFrom(...KEYS), fc.constantFrom(undefined, 2_000)),
  step(2, 'join', workerIds, offersOfWorkers),
  step(1, 'leave', workerIds),
  step(1, 'refuseNext'),
  step(1, 'failOver'),
  step(1, 'sweep'),
);

/** Applies each step to a scheduler and to the model. It rarely sweeps, so a missed wake-up shows. */
class Stage {
  readonly #tree = new FakeTree();
  readonly #model = new LimitsModel();
  #refusals = 0;
  kinds: readonly TaskSpec[] = [];

  submitKind(at: number, count: number, delayMs: number): void {
    this.submit(choose(this.kinds, at) as TaskSpec, count, delayMs);
  }

  submit(template: TaskSpec, count: number, delayMs: number): void {
    for (let i = 0; i < count; i += 1) {
      const taskId = idOf(this.#tree.specs.size + 1);
      const spec = { ...template, notBefore: delayMs && this.#model.now + delayMs };
      this.#model.tasks.set(taskId, {
        taskId,
        spec,
        dueAt: spec.notBefore,
        attempts: 0,
        workerId: undefined,
        keptKeys: [],
      });
      this.#tree.submit(taskId, spec);
    }
  }

  finish(at: number): void {
    const task = choose(this.#model.running, at);
    if (task?.workerId === undefined) return;
    this.#tree.finish(task.taskId, task.workerId);
    this.#model.tasks.delete(task.taskId);
  }

  retry(at: number, delayMs: number, kept: readonly string[]): void {
    const task = choose(this.#model.running, at);
    if (task?.workerId === undefined) return;
    task.attempts += 1;
    task.dueAt = this.#model.now + delayMs;
    task.keptKeys = (task.spec.keys ?? []).filter((key) => kept.includes(key));
    const { attempts, dueAt: notBefore, keptKeys: keeps } = task;
    this.#tree.retry(task.taskId, task.workerId, { attempts, workersLost: 0, notBefore, keeps });
    task.workerId = undefined;
  }

  cancel(at: number): void {
    const task = choose(this.#model.waiting, at);
    if (task === undefined) return;
    this.#tree.created(this.#tree.layout.cancel(task.taskId));
    this.#tree.created(this.#tree.layout.status(task.taskId));
    this.#model.tasks.delete(task.taskId);
  }

  move(at: number, queue: string): void {
    const task = choose(this.#model.waiting, at);
    if (task === undefined) return;
    task.spec = { ...task.spec, queue };
    this.#tree.specs.set(task.taskId, task.spec);
    this.#tree.cluster.apply({ type: 'data_changed', path: this.#tree.layout.task(task.taskId) });
  }

  /** Plans only when the scheduler's timer fires. */
  wait(ms: number): void {
    const end = this.#model.now + ms;
    for (let dueAt = this.#model.now; dueAt <= end; dueAt = this.#tree.state.dueAt ?? Infinity) {
      this.#model.now = dueAt;
      this.plan();
      assert((this.#tree.state.dueAt ?? Infinity) > dueAt, 'the timer must advance');
    }
    this.#model.now = end;
    this.#checkNoneStartable();
  }

  limit(name: string, limit: number | undefined): void {
    if (limit === undefined || (name.startsWith('handler') && limit > 0)) this.#model.limits.delete(name);
    else this.#model.limits.set(name, limit);
    this.#applyLimits(name.slice(0, name.indexOf(':')));
  }

  toggleRate(name: string): void {
    if (!this.#model.rated.delete(name)) this.#model.rated.add(name);
    this.#applyRates();
  }

  hold(key: string, ms: number | undefined): void {
    this.#model.holds.set(`key:${key}`, this.#model.now + (ms ?? 0));
    this.#tree.state.rates.setHold(key, ms && this.#model.now + ms);
  }

  join(workerId: string, offer: Partial<WorkerRecord>): void {
    const record = workerOf({ ...UNIVERSAL, ...offer });
    this.#model.workers.set(workerId, record);
    this.#tree.worker(workerId, record);
  }

  leave(workerId: string): void {
    this.#model.workers.delete(workerId);
    this.#tree.deleted(this.#tree.layout.worker(workerId));
    for (const task of this.#model.running)
      if (task.workerId === workerId) this.retry(this.#model.running.indexOf(task), 0, []);
  }

  sweep(): void {
    this.#tree.state.sweep();
  }

  refuseNext(): void {
    this.#refusals += 1;
  }

  failOver(): void {
    const { now, workers, holds, fullAt } = this.#model;
    const { rates } = this.#tree.takeOver(now);
    rates.beginRestore();
    for (const [workerId, record] of workers) this.#tree.worker(workerId, record);
    for (const kind of ['queue', 'handler', 'key']) this.#applyLimits(kind);
    this.#applyRates();
    this.#tree.read();
    this.#assign();
    for (const [key, until] of ofKind(holds, 'key')) rates.setHold(key, until);
    for (const [name, at] of fullAt) rates.restore(name, { used: (at - now) / TOKEN_MS, at: now, rate: RATE }, now);
    // A new primary assumes a second of usage in every bucket.
    for (const name of NAMES) fullAt.set(name, Math.max(fullAt.get(name) ?? 0, now + 1_000));
    rates.endRestore();
  }

  /** Plans before and after each kind of read, as a primary does. */
  plan(): void {
    this.#assign();
    this.#tree.read();
    this.#assign();
    this.#tree.count();
    this.#assign();
    this.#checkNoneStartable();
    this.#checkCounts();
  }

  /** Ends the pauses, keeps the other limits, and expects every task to finish. */
  drain(): void {
    for (const [name, limit] of this.#model.limits) if (limit === 0) this.limit(name, 1);
    this.join('last', {});
    for (let idleSince = this.#model.now; this.#model.tasks.size > 0;) {
      this.wait(2_000);
      if (this.#model.running.length > 0) idleSince = this.#model.now;
      assert(this.#model.now - idleSince < 20_000, 'tasks wait although nothing runs');
      while (this.#model.running.length > 0) this.finish(0);
    }
    assert.equal(this.#tree.state.statistics.unfinished, 0);
  }

  /** Makes all decisions before it writes any, because several writes can be in flight. */
  #assign(): void {
    const plan = () => this.#tree.state.plan(PLAN_LIMITS, this.#model.now).decisions;
    const decisions: Decision[] = [];
    for (let next = plan(); next.length > 0; next = plan()) decisions.push(...next);
    for (const { taskId, workerId } of decisions) {
      const task = this.#model.tasks.get(taskId) as ModelTask;
      assert.equal(this.#model.findObstacle(task, workerId), undefined);
      task.workerId = workerId;
      this.#model.charge(task, 1);
    }
    for (const decision of decisions) this.#write(decision);
    if (decisions.length > 0) this.#assign();
  }

  #write({ taskId, workerId, charges = [] }: Decision): void {
    const { state } = this.#tree;
    if (this.#refusals === 0) {
      for (const charge of charges) state.rates.settle(charge, this.#model.now);
      return this.#tree.assign(taskId, workerId);
    }
    this.#refusals -= 1;
    const task = this.#model.tasks.get(taskId) as ModelTask;
    task.workerId = undefined;
    this.#model.charge(task, -1);
    for (const charge of charges) state.rates.refund(charge);
    state.release(taskId, { code: 'no_node', part: 0 }, this.#model.now);
  }

  /** A startable task may wait only for room that is kept for another task, which would starve otherwise. */
  #checkNoneStartable(): void {
    const model = this.#model;
    const { waiting } = model;
    const starving = waiting.filter(({ taskId }) => (this.#tree.cluster.task(taskId)?.pending?.setbacks ?? 0) >= 3);
    for (const task of waiting) {
      if ([...model.workers.keys()].every((workerId) => model.findObstacle(task, workerId) !== undefined)) continue;
      const isReserved = starving.some((other) => other !== task && model.shareLimit(task, other));
      const isBehindLarger =
        model.now >= 130_000 && task.spec.needs?.gpu === 1 && waiting.some(({ spec }) => spec.needs?.gpu === 2);
      assert(
        isReserved || isBehindLarger || model.isBehindHigherCost(task),
        `could start at ${model.now}: ${JSON.stringify(task)}`,
      );
    }
  }

  #checkCounts(): void {
    const { state, cluster } = this.#tree;
    const ready = this.#model.waiting.filter(({ taskId }) => cluster.task(taskId)?.pending?.stage === 'ready');
    const records = [...this.#model.workers.values()];
    const served = ready.filter(({ spec }) => records.some((record) => offers(record, toRequirements(spec))));
    assert.equal(state.statistics.unfinished, this.#model.tasks.size);
    assert.equal(state.statistics.counts.ready, ready.length);
    assert.equal(state.statistics.counts.served, served.length);
  }

  #applyLimits(kind: string): void {
    const { state } = this.#tree;
    const limits = ofKind(this.#model.limits, kind);
    const toFamily = (name: string) => ({
      of: { 1: { atOnce: limits.get(`${name}:1`) }, 2: { atOnce: limits.get(`${name}:2`) } },
    });
    if (kind === 'queue') state.limitQueues(limits);
    else if (kind === 'handler') state.pauseHandlers(new Set(limits.keys()));
    else state.limitKeys(new Map(['api', 'db'].map((name) => [name, toFamily(name)])));
  }

  #applyRates(): void {
    const all = new Map([...this.#model.rated].map((name) => [name, RATE]));
    this.#tree.state.rates.setLimits({
      queue: ofKind(all, 'queue'),
      handler: ofKind(all, 'handler'),
      key: ofKind(all, 'key'),
    });
  }
}

function choose<T>(items: readonly T[], at: number): T | undefined {
  return items[at % items.length];
}

function ofKind<T>(all: ReadonlyMap<string, T>, kind: string): ReadonlyMap<string, T> {
  return new Map(
    [...all].flatMap(([name, value]) => (name.startsWith(kind) ? [[name.slice(kind.length + 1), value]] : [])),
  );
}

test('with all limits together, none is exceeded, no startable task waits, and every task finishes', async () => {
  const scenes = fc.record({
    limited: fc.subarray(NAMES),
    rated: fc.subarray(NAMES, { maxLength: 3 }),
    specs: fc.array(kinds, { minLength: 2, maxLength: 6 }),
    slots: fc.constantFrom(2, 4, 20),
    script: fc.array(steps, { maxLength: 60, size: 'max' }),
  });
  await fc.assert(
    fc.property(scenes, ({ limited, rated, specs, slots, script }) => {
      const stage = new Stage();
      stage.kinds = specs;
      stage.join('w', { slots });
      for (const name of limited) stage.limit(name, name.startsWith('queue') ? 2 : 1);
      for (const name of rated) stage.toggleRate(name);
      for (const { name, args, isPlanned } of script) {
        Reflect.apply(stage[name], stage, args);
        if (isPlanned) stage.plan();
      }
      stage.drain();
    }),
    { numRuns: 200 },
  );
});

test('a task with a reservation does not deadlock with a costlier task whose tenant has the turn', () => {
  const stage = new Stage();
  const submit = (count: number, spec: Partial<TaskSpec>) => {
    const work = { kind: 'handler', handler: 'x', payload: null } as const;
    stage.submit(specOf({ work, queue: 'a', keys: ['api:1', 'api:2'], ...spec }), count, 0);
    stage.plan();
  };
  stage.join('w', {});
  for (const name of ['key:api:1', 'key:api:2']) stage.toggleRate(name);
  submit(2, { keys: KEYS });
  stage.join('w', { slots: 1 });
  submit(1, { keys: ['api:2'] });
  stage.retry(0, 0, []);
  submit(1, { cost: { api: 4 }, fairnessKey: 'p' });
  stage.hold('db:1', 2_000);
  submit(1, { priority: 1 });
  stage.drain();
});

test('a task whose reservation ends because its queue is paused starts after the pause', () => {
  const stage = new Stage();
  const spec = specOf({ work: { kind: 'handler', handler: 'x', payload: null }, queue: 'a' });
  stage.join('w', {});
  stage.toggleRate('queue:a');
  stage.submit(spec, 4, 0);
  stage.submit({ ...spec, keys: ['api:1'] }, 1, 0);
  stage.submit({ ...spec, queue: 'b' }, 1, 0);
  stage.wait(1_000);
  stage.finish(0);
  stage.plan();
  stage.limit('queue:a', 0);
  stage.plan();
  stage.drain();
});

test('a task with a reservation does not deadlock behind another tenant in its ready queue', () => {
  const stage = new Stage();
  const spec = specOf({ work: { kind: 'handler', handler: 'x', payload: null }, queue: 'a' });
  const large = { ...spec, needs: { gpu: 2 } };
  const script = [
    () => stage.join('w', {}),
    () => stage.toggleRate('queue:a'),
    ...[large, spec, spec].map((one) => () => stage.submit(one, 2, 0)),
    () => stage.submit({ ...spec, queue: 'b' }, 1, 1_500),
    () => stage.finish(1),
    () => stage.wait(2_000),
    () => stage.submit({ ...large, fairnessKey: 'p' }, 1, 0),
    () => stage.wait(1_000),
    () => stage.limit('queue:a', 1),
    () => stage.retry(0, 0, []),
  ];
  for (const run of script) {
    run();
    stage.plan();
  }
  stage.drain();
});

test('a parked task with a reservation does not block the task that was released before it', () => {
  const stage = new Stage();
  const spec = specOf({ work: { kind: 'handler', handler: 'x', payload: null }, queue: 'a' });
  const rated = { ...spec, keys: ['api:2'] };
  stage.join('w', {});
  stage.toggleRate('key:api:2');
  stage.limit('queue:a', 0);
  stage.submit({ ...spec, fairnessKey: 'q' }, 1, 0);
  stage.submit(rated, 1, 0);
  stage.submit({ ...rated, priority: 1, cost: { api: 4 }, on: { zone: 'a' } }, 2, 0);
  stage.submit({ ...rated, fairnessKey: 'q' }, 1, 0);
  stage.plan();
  stage.submit({ ...rated, queue: 'b' }, 1, 0);
  stage.drain();
});

test.each<[string, (stage: Stage) => void]>([
  ['cancelled', (stage) => stage.cancel(0)],
  ['blocked by another key', (stage) => stage.hold('api:1', 2_000)],
])('a key passes on when the task that was released for it is %s', (_, disturb) => {
  const stage = new Stage();
  const spec = specOf({ work: { kind: 'handler', handler: 'x', payload: null }, queue: 'a' });
  stage.join('w', {});
  stage.limit('key:db:1', 1);
  for (const keys of [['db:1'], ['db:1', 'api:1'], ['db:1']]) stage.submit({ ...spec, keys }, 1, 0);
  stage.plan();
  stage.join('w', { phase: 'draining' });
  stage.finish(0);
  stage.plan();
  disturb(stage);
  stage.join('w', {});
  stage.plan();
});
