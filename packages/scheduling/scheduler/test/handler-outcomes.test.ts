import { expect, test } from '@jest/globals';
import type { TaskView } from '@reeve/scheduler';
import {
  decodeCounts,
  encodeCounts,
  findFailingHandlers,
  type Outcome,
  type PastAttempt,
  type TaskId,
} from '@reeve/tasks';
import { idOf } from '../../tasks/test/fixtures.ts';
import { FakeTree } from './fake-tree.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;

/** Runs tasks through the scheduler state, and judges what a primary would publish. */
class Cluster {
  readonly tree = new FakeTree();
  now = 0;
  #tasks = 0;

  constructor() {
    this.tree.worker('w');
  }

  wait(ms: number): void {
    this.now += ms;
    this.tree.plan(this.now, { decisionsMax: 0 });
  }

  submit(handler: string): TaskId {
    this.#tasks += 1;
    const taskId = idOf(this.#tasks);
    this.tree.submit(taskId, { work: { kind: 'handler', handler, payload: null } });
    this.tree.read();
    return taskId;
  }

  finish(taskId: TaskId, outcome: Outcome): void {
    this.tree.assign(taskId, 'w');
    this.tree.finish(taskId, 'w');
    this.tree.state.outcomes.learnStatus(this.tree.cluster.task(taskId) as TaskView, { outcome }, this.now);
  }

  run(handler: string, outcome: Outcome, count = 1): void {
    for (let n = 0; n < count; n += 1) this.finish(this.submit(handler), outcome);
  }

  /** Ends an attempt with an error code, or suspends the task. */
  requeue(taskId: TaskId, code: string, backoffMs = 0): void {
    const { attempts = 0, history = [] } = this.tree.retries.get(taskId) ?? {};
    const attempt: PastAttempt = { attempt: attempts + 1, workerId: 'w', endedAt: this.now, code };
    const suspended = { suspended: { until: 0 }, step_failed: { until: 0, retriesStep: true as const } }[code];
    const end = suspended ? { history, suspended } : { history: [...history, attempt] };
    this.tree.assign(taskId, 'w');
    this.tree.retry(taskId, 'w', { attempts: attempts + 1, workersLost: 0, notBefore: this.now + backoffMs, ...end });
    if (attempts > 0) this.tree.cluster.apply({ type: 'data_changed', path: this.tree.layout.retry(taskId) });
    this.tree.read();
    this.wait(0);
    this.tree.read();
  }

  get published() {
    const failures = this.tree.state.outcomes.list(this.now);
    return decodeCounts(encodeCounts({ epoch: 1, zxid: 1, failures }))?.failures ?? [];
  }

  failOver(): void {
    const { published } = this;
    this.tree.takeOver(this.now).outcomes.restore(published);
    this.tree.read();
  }

  failing(rates: Record<string, number> = {}): readonly string[] {
    return findFailingHandlers(this.published, new Map(Object.entries(rates)), this.now).map(({ handler }) => handler);
  }
}

const submitMany = (cluster: Cluster, count: number) => Array.from({ length: count }, () => cluster.submit('mail'));

test('a bad release is reported beside a busy handler, across a failover, and until a minute after the fix', () => {
  const cluster = new Cluster();
  cluster.run('busy', 'succeeded', 500);
  cluster.run('mail', 'succeeded', 20);
  cluster.run('mail', 'failed', 5);
  expect(cluster.failing()).toEqual(['mail']);
  cluster.failOver();
  expect(cluster.failing()).toEqual(['mail']);
  cluster.run('mail', 'succeeded', 3);
  cluster.wait(MINUTE + 1);
  expect(cluster.published).toEqual([]);
  cluster.run('mail', 'failed');
  expect(cluster.failing()).toEqual([]);
});

test('a few failures, a low rate of them, cancellations and expiries are not reported', () => {
  const cluster = new Cluster();
  cluster.run('few', 'failed', 4);
  cluster.run('cancelled', 'cancelled', 50);
  cluster.run('expired', 'expired', 50);
  for (let round = 0; round < 30; round += 1) {
    cluster.run('flaky', 'failed', 2);
    cluster.run('flaky', 'succeeded', 30);
    cluster.wait(5_000);
    expect(cluster.failing()).toEqual([]);
  }
});

test.each([
  ['handler_failed', ['mail']],
  ['timed_out', ['mail']],
  ['step_failed', ['mail']],
  ['worker_lost', ['mail']],
  ['worker_stopped', []],
  ['deferred', []],
  ['suspended', []],
])('tasks whose attempts keep ending as %s report %j, but not at once', (code, expected) => {
  const cluster = new Cluster();
  const taskIds = submitMany(cluster, 5);
  for (const taskId of [...taskIds, ...taskIds]) cluster.requeue(taskId, code);
  expect(cluster.failing()).toEqual([]);
  cluster.wait(30_000);
  expect(cluster.failing()).toEqual(expected);
});

test('one crash of a worker with many tasks is not reported', () => {
  const cluster = new Cluster();
  for (const taskId of submitMany(cluster, 50)) cluster.requeue(taskId, 'worker_lost');
  cluster.wait(5 * MINUTE);
  expect(cluster.failing()).toEqual([]);
});

test('failed resumptions are reported although first runs suspend, and for as long as their retries are pending', () => {
  const cluster = new Cluster();
  for (const [at, taskId] of submitMany(cluster, 30).entries()) {
    cluster.requeue(taskId, 'suspended');
    if (at < 5) cluster.requeue(taskId, 'handler_failed', HOUR);
  }
  cluster.wait(HOUR);
  expect(cluster.failing()).toEqual(['mail']);
  cluster.wait(16 * MINUTE);
  expect(cluster.failing()).toEqual([]);
});

test('a new primary does not count the retries of the previous term again', () => {
  const cluster = new Cluster();
  for (const taskId of submitMany(cluster, 3)) cluster.requeue(taskId, 'handler_failed', HOUR);
  cluster.wait(MINUTE);
  cluster.failOver();
  expect(cluster.published).toMatchObject([{ retried: 3, tasks: 3 }]);
});

test('an hourly task is reported from its third failure in a row to its next success', () => {
  const cluster = new Cluster();
  const seen = (['succeeded', 'failed', 'failed', 'failed', 'succeeded'] as const).map((outcome) => {
    cluster.run('hourly', outcome);
    cluster.failOver();
    cluster.wait(HOUR);
    return cluster.failing().length;
  });
  expect(seen).toEqual([0, 0, 0, 1, 0]);
});

test('a single task is reported once it has only retried for ten minutes', () => {
  const cluster = new Cluster();
  const taskId = cluster.submit('mail');
  const seen = [0, 1, 2, 4, 8].map((minutes) => {
    cluster.wait(minutes * MINUTE);
    cluster.requeue(taskId, 'handler_failed');
    return cluster.failing().length;
  });
  expect(seen).toEqual([0, 0, 0, 0, 1]);
});

test('a maximum failure rate raises the threshold, and 100% silences the handler', () => {
  const cluster = new Cluster();
  cluster.run('probe', 'failed', 30);
  cluster.run('probe', 'succeeded', 20);
  expect([50, 70, 100].map((probe) => cluster.failing({ probe }).length)).toEqual([1, 0, 0]);
});

test('the list is bounded, and keeps a failing handler among thousands of others', () => {
  const cluster = new Cluster();
  for (let n = 0; n < 1_200; n += 1) cluster.run(`handler-${n}`, n % 2 === 0 ? 'succeeded' : 'failed');
  cluster.run('mail', 'failed', 5);
  expect([cluster.published.length, cluster.failing()]).toEqual([100, ['mail']]);
});

test('finishing or suspending a task is progress, and a failed attempt is not', () => {
  const cluster = new Cluster();
  const taskId = cluster.submit('mail');
  const steps = [
    () => cluster.requeue(taskId, 'handler_failed'),
    () => cluster.requeue(taskId, 'suspended'),
    () => cluster.finish(taskId, 'succeeded'),
  ];
  const times = steps.map((step) => {
    cluster.wait(1_000);
    step();
    return cluster.tree.state.outcomes.progressAt;
  });
  expect(times).toEqual([0, 2_000, 3_000]);
});
