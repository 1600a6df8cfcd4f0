import { describe, expect, test } from '@jest/globals';
import {
  BREAKER_DEFAULTS,
  decodeSlotGrant,
  encodeSlotGrant,
  findLane,
  NO_BREAKERS,
  NO_RATE_LIMITS,
  RELEASE_LABEL,
  type TaskId,
  type TaskSpec,
  type WorkerRecord,
} from '@reeve/tasks';
import { idOf, specOf } from '../../tasks/test/fixtures.ts';
import { FakeTree } from './fake-tree.ts';

const WORKER: Partial<WorkerRecord> = { slots: 10, handlers: ['echo'], workflows: 'run' };
const RATE = { limit: 100, periodMs: 1_000, burst: 100 };

class GrantTree extends FakeTree {
  now = 0;
  #tasks = 0;

  add(different: Partial<TaskSpec> = {}): TaskId {
    this.#tasks += 1;
    this.submit(idOf(this.#tasks), different);
    return idOf(this.#tasks);
  }

  /** Applies the events of a submit under a grant. */
  addGranted(workerId: string): TaskId {
    this.assign(idOf(this.#tasks + 1), workerId);
    return this.add();
  }

  readGranted(): void {
    for (const granted of this.state.granted.takeUnread(100)) {
      const value = this.specs.get(granted.view.taskId) as TaskSpec;
      this.state.granted.learn(granted, { kind: 'found', value, czxid: 1, ctime: 1, version: 0 });
    }
  }

  /** Runs a pass, and returns the granted workers. */
  pass(): readonly string[] {
    for (const [workerId, taskIds] of Object.entries(this.plan(this.now)))
      for (const taskId of taskIds) this.assign(taskId, workerId);
    return this.state.updateGrants(this.now).flatMap(({ workerIds }) => workerIds);
  }

  /** Runs tasks one after another for a second. */
  runSecond(count = 10, different: Partial<TaskSpec> = {}): readonly string[] {
    for (let n = 0; n < count; n += 1) {
      const taskId = this.add(different);
      this.pass();
      const workerId = this.cluster.task(taskId)?.workerId;
      if (workerId !== undefined) this.finish(taskId, workerId);
    }
    this.now += 1_000;
    return this.pass();
  }
}

function granting(): GrantTree {
  const tree = new GrantTree();
  tree.worker('w', WORKER);
  tree.pass();
  expect(tree.runSecond()).toEqual(['w']);
  return tree;
}

describe('a slot grant', () => {
  test('needs a steady demand, and ends some time after it', () => {
    const tree = new GrantTree();
    tree.worker('w', WORKER);
    tree.pass();
    expect([tree.runSecond(9), tree.runSecond(10), tree.runSecond(0)]).toEqual([[], ['w'], ['w']]);
    tree.now += 10_000;
    expect(tree.pass()).toEqual([]);
  });

  test('stays while only granted tasks arrive', () => {
    const tree = granting();
    for (let second = 0; second < 15; second += 1) {
      for (let n = 0; n < 10; n += 1) tree.finish(tree.addGranted('w'), 'w');
      tree.readGranted();
      expect(tree.runSecond(0)).toEqual(['w']);
    }
  });

  test.each<[string, (tree: GrantTree) => unknown]>([
    ['its queue is paused', ({ state }) => state.limitQueues(new Map([['default', 0]]))],
    ['its queue gets a limit', ({ state }) => state.limitQueues(new Map([['default', 1_000]]))],
    ['its handler is paused', ({ state }) => state.pauseHandlers(new Set(['echo']))],
    [
      'its queue gets a rate',
      ({ state }) => state.rates.setLimits({ ...NO_RATE_LIMITS, queue: new Map([['default', RATE]]) }),
    ],
    [
      'its handler gets a rate',
      ({ state }) => state.rates.setLimits({ ...NO_RATE_LIMITS, handler: new Map([['echo', RATE]]) }),
    ],
    [
      'its handler gets a circuit breaker',
      ({ state }) => state.breakers.setPolicies({ ...NO_BREAKERS, handler: new Map([['echo', BREAKER_DEFAULTS]]) }),
    ],
    ['its worker drains', (tree) => tree.worker('w', { ...WORKER, phase: 'draining' })],
    ['its worker leaves', (tree) => tree.deleted(tree.layout.worker('w'))],
    ['its worker drops the handler', (tree) => tree.worker('w', { ...WORKER, handlers: ['other'] })],
    ['its worker runs the handler at most once', (tree) => tree.worker('w', { ...WORKER, onceHandlers: ['echo'] })],
    [
      'its worker pins the handler',
      (tree) => tree.worker('w', { ...WORKER, pinnedHandlers: ['echo'], labels: { [RELEASE_LABEL]: 'v1' } }),
    ],
    ['any worker declares defaults', (tree) => tree.worker('x', { ...WORKER, declared: { echo: { priority: 5 } } })],
    ['other tasks take over half of the slots', (tree) => Array.from({ length: 6 }, () => tree.add())],
  ])('is revoked in the pass in which %s', (_, change) => {
    const tree = granting();
    change(tree);
    expect(tree.pass()).toEqual([]);
    expect(tree.runSecond()).toEqual([]);
  });

  test('is revoked while a ready task has not been planned', () => {
    const tree = granting();
    tree.add({ priority: 9 });
    tree.read();
    expect(tree.state.updateGrants(tree.now)).toEqual([]);
  });

  test('is not given while a waiting task is unread', () => {
    const tree = granting();
    tree.worker('x', WORKER);
    for (let n = 0; n < 10; n += 1) tree.finish(tree.addGranted('w'), 'w');
    tree.readGranted();
    tree.add();
    expect(tree.state.updateGrants(tree.now + 1_000)).toMatchObject([{ workerIds: ['w'] }]);
  });

  test('names no HTTP worker', () => {
    const tree = granting();
    tree.worker('http', { slots: 10, handlers: ['echo'] });
    tree.worker('x', WORKER);
    expect(tree.runSecond()).toEqual(['w', 'x']);
  });
});

describe('a granted task whose spec is unread', () => {
  test('holds back no task with a key or with resources', () => {
    const tree = granting();
    tree.worker('w', { ...WORKER, resources: { cpu: 1 } });
    tree.addGranted('w');
    const others = [tree.add({ keys: ['serial:a'] }), tree.add({ needs: { cpu: 1 } })];
    expect(tree.plan(tree.now)).toEqual({ w: others });
  });

  test('counts against a limit that is set later', () => {
    const tree = granting();
    const granted = tree.addGranted('w');
    tree.state.limitQueues(new Map([['default', 1]]));
    const next = tree.add();
    expect(tree.plan(tree.now)).toEqual({});
    tree.count();
    tree.readGranted();
    expect(tree.plan(tree.now)).toEqual({});
    tree.finish(granted, 'w');
    expect(tree.plan(tree.now)).toEqual({ w: [next] });
  });

  test('is counted as submitted once, and fails under the name of its handler', () => {
    const tree = granting();
    tree.state.specs.submitted.take();
    const [failed, returned] = [tree.addGranted('w'), tree.addGranted('w')];
    tree.finish(failed, 'w');
    tree.deleted(tree.layout.assignment('w', returned));
    expect(tree.plan(tree.now)).toEqual({ w: [returned] });
    tree.readGranted();
    expect([...tree.state.specs.submitted.take()]).toEqual([['default', 2]]);
    tree.state.outcomes.learnStatus(tree.cluster.task(failed) as never, { outcome: 'failed' }, tree.now);
    expect(tree.state.outcomes.list(tree.now)).toMatchObject([{ handler: 'echo', failed: 1 }]);
  });
});

describe('the record of a grant', () => {
  const grant = { epoch: 1, configVersion: 0, lanes: [{ queue: 'default', handler: 'echo', workerIds: ['w'] }] };

  test('covers a task with only neutral options', () => {
    expect(decodeSlotGrant(encodeSlotGrant(grant))).toEqual(grant);
    expect(findLane(grant, specOf({ priority: 3, timeoutMs: 5, tags: { a: 'b' } }))).toBe(grant.lanes[0]);
  });

  test.each<Partial<TaskSpec>>([
    { queue: 'other' },
    { work: { kind: 'handler', handler: 'other', payload: null } },
    { work: { kind: 'command', argv: ['echo'] } },
    { notBefore: 1 },
    { repeat: 'once' },
    { keys: ['a:b'] },
    { fairnessKey: 'a' },
    { pinnedTo: 'v1' },
    { needs: { cpu: 1 } },
    { on: { a: 'b' } },
    { deadlineMs: 1 },
    { notify: 'https://example.com' },
    { ancestors: [idOf(1)] },
    { futureOption: true } as Partial<TaskSpec>,
  ])('does not cover a task with %j', (different) => {
    expect(findLane(grant, specOf(different))).toBeUndefined();
  });

  test.each([{ epoch: -1 }, { configVersion: -1 }, { lanes: [{ queue: 'default', handler: 'echo', workerIds: [] }] }])(
    'grants nothing with %j',
    (different) => {
      expect(decodeSlotGrant(encodeSlotGrant({ ...grant, ...different }))).toBeUndefined();
    },
  );
});
