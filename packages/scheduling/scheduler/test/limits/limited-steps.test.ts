import { describe, expect, test } from '@jest/globals';
import { NO_RATE_LIMITS, type PermitRecord, type StepWait, type TaskId, type TaskSpec } from '@reeve/tasks';
import { idOf } from '../../../tasks/test/fixtures.ts';
import { FakeTree, limits } from '../fake-tree.ts';

const [a, b, c] = [idOf(1), idOf(2), idOf(3)];
/** Long after the takeover, when no bucket has inherited usage. */
const START = 100_000;
const KEYS = ['api:acme'];

const waitOf = (step: string, since: number, cost = 1): StepWait => ({ step, keys: KEYS, cost: { api: cost }, since });

/** A primary whose writes succeed at once. `api` has a concurrency limit of 1. */
class Stage extends FakeTree {
  readonly permits = new Map<string, { taskId: TaskId; version: number; record: PermitRecord }>();

  constructor(slots = 9) {
    super();
    this.configure(slots);
  }

  configure(slots = 9): void {
    this.worker('w', { slots });
    this.state.limitKeys(new Map([['api', { atOnce: 1 }]]));
  }

  limitRate(): void {
    this.state.limitKeys(new Map());
    const key = new Map([['api', { limit: 10, periodMs: 1_000, burst: 10 }]]);
    this.state.rates.setLimits({ ...NO_RATE_LIMITS, key });
  }

  start(taskIds: readonly TaskId[], spec: Partial<TaskSpec> = {}): void {
    for (const taskId of taskIds) this.submit(taskId, spec);
    expect(this.run(0)).toEqual(taskIds);
  }

  ask(taskId: TaskId, wait: StepWait): void {
    const permit = { taskId, version: 0, record: { ...wait, workerId: 'w', state: 'waiting' as const } };
    this.permits.set(wait.step, permit);
    this.state.steps.learnPermit(taskId, { path: wait.step, ...permit });
  }

  release(step: string): void {
    this.permits.delete(step);
    this.state.steps.permitDeleted(step);
  }

  suspend(taskId: TaskId, steps: readonly StepWait[]): void {
    this.retry(taskId, 'w', { attempts: 1, workersLost: 1, notBefore: 1e12, suspended: { steps } });
    this.read();
  }

  /** Returns the tasks that are assigned and the steps that are granted, this long after `START`. */
  run(afterMs: number): readonly string[] {
    const { state } = this;
    const now = START + afterMs;
    const started: string[] = [];
    do {
      this.read();
      for (const { taskId, charges = [] } of state.plan(limits, now).decisions) {
        for (const charge of charges) state.rates.settle(charge, now);
        this.assign(taskId, 'w');
        started.push(taskId);
      }
      for (const grant of state.steps.takeGrants()) {
        for (const charge of grant.charges) state.rates.settle(charge, now);
        Object.assign(this.permits.get(grant.path) ?? {}, { version: grant.version + 1, record: grant.record });
        state.steps.written(grant, 'written');
        started.push(grant.path);
      }
    } while ((state.dueAt ?? Infinity) <= now);
    return started;
  }
}

describe('a concurrency limit', () => {
  test('serves tasks and steps in the order in which they began to wait', () => {
    const stage = new Stage();
    stage.start([a]);
    stage.ask(a, waitOf('first', 0));
    expect(stage.run(0)).toEqual(['first']);
    stage.submit(b, { keys: KEYS });
    stage.ask(a, waitOf('late', Number.MAX_SAFE_INTEGER));
    stage.ask(a, waitOf('early', -1));
    expect(stage.run(0)).toEqual([]);
    stage.release('first');
    expect(stage.run(0)).toEqual(['early']);
    stage.release('early');
    expect(stage.run(0)).toEqual([b]);
    stage.finish(b, 'w');
    expect(stage.run(0)).toEqual(['late']);
  });

  test("serves a tenant's step before its later task, when another tenant's step has to give way", () => {
    const [urgent, other] = [idOf(4), idOf(5)];
    const stage = new Stage();
    stage.start([a, b]);
    stage.start([urgent], { priority: 9 });
    stage.start([other], { fairnessKey: 'other' });
    stage.ask(urgent, waitOf('first', 0));
    expect(stage.run(0)).toEqual(['first']);
    stage.ask(a, waitOf('early', -1));
    stage.submit(c, { keys: KEYS });
    stage.ask(other, waitOf('late', Number.MAX_SAFE_INTEGER));
    expect(stage.run(0)).toEqual([]);
    // The hold sets all three back twice more, so that they reserve the key.
    stage.state.rates.setHold('api:acme', START + 10);
    stage.release('first');
    stage.ask(urgent, waitOf('second', 0));
    expect([stage.run(0), stage.run(10)]).toEqual([[], ['second']]);
    stage.release('second');
    expect(stage.run(10)).toEqual(['early']);
  });

  test('lets the steps of a task that holds the key use its slot, one at a time', () => {
    const stage = new Stage();
    stage.start([a], { keys: KEYS });
    stage.submit(b, { keys: KEYS });
    for (const step of ['one', 'two']) stage.ask(a, waitOf(step, Number.MAX_SAFE_INTEGER));
    expect(stage.run(0)).toEqual(['one']);
    stage.release('one');
    expect(stage.run(0)).toEqual(['two']);
    stage.release('two');
    expect(stage.run(0)).toEqual([]);
  });

  test('frees a permit with its assignment', () => {
    const stage = new Stage();
    stage.start([a, b]);
    stage.ask(a, waitOf('lost', 1));
    stage.ask(b, waitOf('next', 2));
    expect(stage.run(0)).toEqual(['lost']);
    stage.retry(a, 'w', { attempts: 1, workersLost: 1, notBefore: 1e12 });
    expect(stage.run(0)).toEqual(['next']);
    expect(stage.state.steps.takeOrphans()).toEqual(['lost']);
  });

  test('counts the grants of an earlier primary', () => {
    const stage = new Stage();
    stage.start([a, b]);
    stage.ask(a, waitOf('running', 2));
    stage.run(0);
    stage.ask(b, waitOf('waiting', 1));
    stage.takeOver();
    stage.configure();
    for (const [path, permit] of stage.permits) stage.state.steps.learnPermit(permit.taskId, { path, ...permit });
    stage.count();
    expect(stage.run(0)).toEqual([]);
    stage.release('running');
    expect(stage.run(0)).toEqual(['waiting']);
  });
});

describe('a suspended task', () => {
  test('keeps the place of its step, and resumes when that has room', () => {
    const stage = new Stage();
    stage.start([a, b]);
    stage.ask(b, waitOf('running', 1));
    stage.run(0);
    stage.suspend(a, [waitOf('suspended', 2)]);
    stage.ask(b, waitOf('later', 3));
    expect(stage.run(0)).toEqual([]);
    stage.release('running');
    expect(stage.run(0)).toEqual([a]);
    stage.ask(a, waitOf('suspended', 2));
    expect(stage.run(0)).toEqual(['suspended']);
  });

  test('keeps room for 5 s while it lacks a slot, and those behind it keep none', () => {
    const stage = new Stage(3);
    stage.start([a, b, c]);
    stage.worker('w', { slots: 1 });
    stage.suspend(a, [waitOf('first', 1)]);
    stage.suspend(b, [waitOf('second', 2)]);
    stage.ask(c, waitOf('awaited', 3));
    expect([stage.run(0), stage.run(4_999), stage.run(5_000)]).toEqual([[], [], ['awaited']]);
    stage.release('awaited');
    stage.finish(c, 'w');
    expect(stage.run(5_000)).toEqual([a]);
    stage.finish(a, 'w');
    expect(stage.run(5_000)).toEqual([b]);
  });

  test('keeps no room while its queue is paused', () => {
    const stage = new Stage();
    stage.start([a, b]);
    stage.state.limitQueues(new Map([['default', 0]]));
    stage.suspend(a, [waitOf('paused', 1)]);
    stage.ask(b, waitOf('awaited', 2));
    expect(stage.run(0)).toEqual(['awaited']);
  });

  test('pays for its step when that is granted, so that late resumptions do not bunch up', () => {
    const stage = new Stage();
    stage.limitRate();
    stage.start([a, b]);
    stage.suspend(a, [waitOf('slow', 1, 10)]);
    stage.ask(b, waitOf('next', 2, 10));
    expect([stage.run(0), stage.run(3_000)]).toEqual([[a], []]);
    stage.ask(a, waitOf('slow', 1, 10));
    expect([stage.run(3_000), stage.run(3_900), stage.run(4_000)]).toEqual([['slow'], [], ['next']]);
  });

  test.each([
    ['does not pay its cost again', {}, [a]],
    ['pays its cost again after a restart', { beginsRun: true }, []],
  ] as const)('%s', (_, fields, started) => {
    const stage = new Stage();
    stage.limitRate();
    stage.start([a], { keys: KEYS, cost: { api: 10 } });
    stage.retry(a, 'w', { attempts: 1, workersLost: 1, notBefore: 0, suspended: { until: 0 }, ...fields });
    expect(stage.run(1)).toEqual(started);
  });
});
