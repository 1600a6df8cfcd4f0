import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import { deferred, silent } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import {
  type AttemptPool,
  type AttemptResult,
  type AttemptSpec,
  abortError,
  createInProcessPool,
  monotonicMs,
  type PoolEvents,
  type StartAnswer,
} from '@reeve/execution';
import { handlersOf } from '@reeve/sdk-core/handlers';
import type { ChildAnswer, ChildRequest } from '@reeve/sdk-core/in-handler';
import { FamilyRecord, type TaskId, type Work } from '@reeve/tasks';
import { atTestEnd, eventually } from '@reeve/testkit';
import { createProcessPool } from '../src/executors/process-pool.ts';
import { AMPLE_GRACE_MS, build, fixture } from './pool/pool-harness.ts';

/** `hold` runs until it is aborted. It reports progress or prints a line when it has started. */
type Behaviour = 'succeed' | 'fail' | 'hold';

const LIMITS = { graceMs: AMPLE_GRACE_MS, resultBytesMax: 1_000 };
const SHELL = { succeed: 'echo', fail: 'echo; exit 1', hold: 'echo; exec sleep 1000' };

const processPool = (processes: 'own' | 'shared', modules: readonly string[]) => async (events: PoolEvents) =>
  createProcessPool(
    {
      slots: 1,
      processes,
      devices: { gpu: ['0', '1'] },
      logger: silent,
      runners: build,
      settings: { ...LIMITS, modules },
    },
    events,
  );

async function inProcessPool(events: PoolEvents): Promise<AttemptPool> {
  const handlers = handlersOf(await import(fixture('contract.mjs')));
  return createInProcessPool({ ...LIMITS, handlers, slots: 1, logger: silent }, events);
}

const handler = (name: Behaviour): Work => ({ kind: 'handler', handler: name, payload: null });
const command = (name: Behaviour): Work => ({ kind: 'command', argv: ['/bin/sh', '-c', SHELL[name]] });
const workflow = (name: Behaviour): Work => ({
  kind: 'handler',
  handler: 'workflow:contract',
  payload: { workflow: { steps: { only: { task: { handler: name } } } } },
});

const EXECUTORS = [
  { name: 'isolated process', createPool: processPool('own', [fixture('contract.mjs')]), work: handler },
  { name: 'shared process', createPool: processPool('shared', [fixture('contract.mjs')]), work: handler },
  { name: 'dedicated process', createPool: processPool('shared', [fixture('contract.mjs')]), work: handler },
  { name: 'command', createPool: processPool('own', []), work: command },
  { name: 'in-process', createPool: inProcessPool, work: handler },
  { name: 'workflow', createPool: inProcessPool, work: workflow },
];

/** An attempt, and everything that the pool reported about it. */
class Probe {
  readonly started = deferred();
  readonly announced = deferred();
  readonly answer = deferred<StartAnswer>();
  readonly finished = deferred<AttemptResult>();
  readonly stepCancelled = deferred();
  readonly results: AttemptResult[] = [];

  readonly spec: AttemptSpec;

  constructor(spec: AttemptSpec) {
    this.spec = spec;
  }

  /** Plays the single step of a workflow. Its task id is its behaviour. */
  async child(request: ChildRequest): Promise<ChildAnswer> {
    if (request.do === 'open_record') return { kind: 'done', value: new FamilyRecord({ run: 0 }, []) };
    if (request.do === 'list_stopping') return { kind: 'done', value: [] };
    if (request.do === 'submit_step' && 'handler' in request.task) {
      const taskId = request.task.handler;
      const link = { kind: 'child', key: request.mark.key, taskId, run: 0 };
      return { kind: 'done', value: { taskId, how: 'submitted', link } };
    }
    if (request.do === 'submit') return { kind: 'done', value: { taskId: 'hold', how: 'submitted' } };
    if (request.do === 'cancel') this.stepCancelled.resolve();
    if (request.do !== 'finished') return { kind: 'done' };
    this.started.resolve();
    const outcome = { succeed: 'succeeded', fail: 'failed', hold: 'cancelled' }[request.taskId as Behaviour];
    if (outcome === 'cancelled') await this.stepCancelled.promise;
    return { kind: 'done', value: { outcome, attempts: 1, finishedAt: 0 } };
  }
}

describe.each(EXECUTORS)('AttemptPool with the $name executor', ({ name, createPool, work }) => {
  const probes = new Map<AttemptSpec, Probe>();
  const probe = (spec: AttemptSpec) => probes.get(spec) as Probe;
  let pool: AttemptPool;

  function add(behaviour: Behaviour, overrides: Partial<AttemptSpec> = {}): Probe {
    const taskId = `01900000-0000-7000-8000-${String(probes.size).padStart(12, '0')}` as TaskId;
    const defaults = { workerId: 'w', queue: 'default', attempt: 1, fence: 1, timeoutMs: 0, run: 0, queuedMs: 0 };
    const needs = name === 'dedicated process' ? { gpu: 1 } : undefined;
    const added = new Probe({ ...defaults, needs, taskId, work: work(behaviour), repeat: 'repeatable', ...overrides });
    probes.set(added.spec, added);
    pool.add(added.spec);
    return added;
  }

  async function hold(): Promise<Probe> {
    const held = add('hold');
    await held.started.promise;
    return held;
  }

  beforeAll(async () => {
    pool = await createPool({
      onEnd: (spec, result) => {
        probe(spec).results.push(result);
        probe(spec).finished.resolve(result);
      },
      onHandlers: () => {},
      onSlots: () => {},
      announceStart: (spec) => {
        probe(spec).announced.resolve();
        return probe(spec).answer.promise;
      },
      requests: {
        journal: async (_, request) => {
          if (request.do === 'wait') await sleep((request.conditions.until ?? Infinity) - Date.now(), { ref: false });
          return { kind: 'done', value: Date.now() };
        },
        save: async () => 'saved',
        stream: () => {},
        flush: async () => undefined,
        child: (spec, request) => probe(spec).child(request),
        output: (spec) => name !== 'workflow' && probe(spec).started.resolve(),
        progress: (spec) => name !== 'workflow' && probe(spec).started.resolve(),
      },
    });
    atTestEnd(() => pool.stop());
    await pool.start();
  });

  afterEach(async () => {
    await pool.abortAll('draining');
    pool.resize(1);
    expect([pool.busy, pool.running, pool.extraSlots, pool.queueLength]).toEqual([0, 0, 0, 0]);
    expect([...probes.values()].filter(({ results }) => results.length > 1)).toEqual([]);
  });

  test('reports a success with its start time', async () => {
    expect(await add('succeed').finished.promise).toMatchObject({ kind: 'succeeded', startedAt: expect.any(Number) });
  });

  test('reports a failure with its start time', async () => {
    expect(await add('fail').finished.promise).toMatchObject({ kind: 'failed', startedAt: expect.any(Number) });
  });

  test('fails an attempt that exceeds its timeout', async () => {
    expect(await add('hold', { timeoutMs: 1 }).finished.promise).toMatchObject({ error: { code: 'timed_out' } });
  });

  test.each([
    ['cancelled', 'cancelled'],
    ['draining', 'worker_stopped'],
    ['session_lost', 'worker_lost'],
  ] as const)('abort(%s) fails a running attempt with %s', async (reason, code) => {
    const held = await hold();
    pool.abort(held.spec, reason);
    expect(await held.finished.promise).toMatchObject({ kind: 'failed', error: { code } });
  });

  test('abort() ignores a finished attempt', async () => {
    const done = add('succeed');
    await done.finished.promise;
    pool.abort(done.spec, 'cancelled');
    expect(done.results).toMatchObject([{ kind: 'succeeded' }]);
  });

  test('idle() resolves only after the last result', async () => {
    const held = await hold();
    const resultsWhenIdle = pool.idle().then(() => held.results.length);
    await nextTurn();
    pool.abort(held.spec, 'cancelled');
    expect(await resultsWhenIdle).toBe(1);
  });

  if (name === 'workflow') {
    test('runs workflows beyond the slots, and advertises a slot for each', async () => {
      await Promise.all([hold(), hold()]);
      expect([pool.running, pool.extraSlots]).toEqual([2, 2]);
    });

    test('takeUnstarted() ends a running workflow as an attempt that another worker continues', async () => {
      const held = await hold();
      expect(pool.takeUnstarted()).toEqual([]);
      await pool.idle();
      expect(held.results).toMatchObject([{ kind: 'failed', retry: 'reassign' }]);
    });
    return;
  }

  if (name !== 'command') {
    test('keeps the code and the cause of a thrown error', async () => {
      const error = { code: 'handler_failed', errorCode: 'E_TEST', cause: { message: 'root cause' } };
      expect(await add('fail').finished.promise).toMatchObject({ error });
    });

    test('resumes a parent only in a free slot, ahead of queued attempts', async () => {
      const parent = add('succeed', { work: { kind: 'handler', handler: 'parent', payload: null } });
      await eventually(() => pool.extraSlots === 1, { what: 'the parent lends its slot' });
      const held = await hold();
      const queued = add('hold');
      parent.stepCancelled.resolve();
      await eventually(() => pool.extraSlots === 0, { what: 'the wait of the parent is over' });
      await nextTurn();
      expect([pool.slotsMax, parent.results]).toEqual([2, []]);
      pool.abort(held.spec, 'cancelled');
      await queued.started.promise;
      expect(parent.results).toMatchObject([{ kind: 'succeeded' }]);
    });
  }

  test('queues attempts beyond the slots, and starts them in order', async () => {
    const held = await hold();
    const order: number[] = [];
    const queued = [0, 1, 2].map((at) => add('succeed').finished.promise.then(() => order.push(at)));
    await nextTurn();
    expect([pool.running, pool.queueLength]).toEqual([1, 3]);
    pool.abort(held.spec, 'cancelled');
    await Promise.all(queued);
    expect(order).toEqual([0, 1, 2]);
  });

  test('abort() fails a queued attempt at once, without a start time', async () => {
    await hold();
    const queued = add('succeed');
    pool.abort(queued.spec, 'cancelled');
    expect(queued.results).toEqual([{ kind: 'failed', error: abortError('cancelled'), retry: 'policy' }]);
  });

  test('takeWaiting() and takeUnstarted() remove queued attempts without a result', async () => {
    await hold();
    const [early, late] = [add('succeed', { queuedMs: 1 }), add('succeed', { queuedMs: 2 })];
    expect(pool.takeWaiting(1)).toEqual([early.spec]);
    expect(pool.takeUnstarted()).toEqual([late.spec]);
    await pool.abortAll('draining');
    expect([...early.results, ...late.results]).toEqual([]);
  });

  test('starts an at-most-once attempt only after its announcement, which reserves a slot', async () => {
    const [once, next] = [add('succeed', { repeat: 'once', start: 'announced' }), add('succeed')];
    await once.announced.promise;
    await nextTurn();
    expect([pool.busy, pool.running, pool.queueLength]).toEqual([0, 1, 2]);
    once.answer.resolve('announced');
    await next.finished.promise;
    expect(once.results).toMatchObject([{ kind: 'succeeded' }]);
  });

  test('never starts a withheld attempt, and lets later ones pass it', async () => {
    const once = add('succeed', { repeat: 'once', start: 'announced' });
    once.answer.resolve('withheld');
    await add('succeed').finished.promise;
    expect([once.results, pool.takeUnstarted()]).toEqual([[], [once.spec]]);
  });

  test('fails an attempt of an unknown handler', async () => {
    const unknown = add('succeed', { work: { kind: 'handler', handler: 'constructor', payload: null } });
    expect(await unknown.finished.promise).toMatchObject({ error: { code: 'handler_unknown' }, retry: 'policy' });
  });

  test('resize() starts queued attempts', async () => {
    await hold();
    const queued = add('succeed');
    pool.resize(2);
    expect(await queued.finished.promise).toMatchObject({ kind: 'succeeded' });
  });

  test('starts nothing after the lease has expired, until it is renewed', async () => {
    pool.renewLease(monotonicMs());
    const late = add('succeed');
    await nextTurn();
    expect([pool.busy, pool.queueLength]).toEqual([0, 1]);
    pool.renewLease(monotonicMs() + 600_000);
    await late.finished.promise;
  });
});
