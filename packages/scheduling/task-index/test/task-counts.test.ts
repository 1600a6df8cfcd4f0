import { describe, expect, test } from '@jest/globals';
import { newTaskId, type RetryRecord, SPEC_DEFAULTS, type TaskId, type TaskSpec } from '@reeve/tasks';
import * as fc from 'fast-check';
import { chosenBy, countTasks, PHASES, selectTimeline, TaskIndex } from '../src/index.ts';

const NOW = 1_766_000_000_000;
const LATER = NOW + 60_000;

function idOf(number: number): TaskId {
  const random = new Uint8Array(10);
  new DataView(random.buffer).setUint32(6, number);
  return newTaskId(NOW, random);
}

function addWaiting(index: TaskIndex, taskId: TaskId, spec: Partial<TaskSpec>, retry?: Partial<RetryRecord>): void {
  index.submitted(taskId);
  index.takeUnread(1);
  const work = { kind: 'handler', handler: 'mail', payload: null } as const;
  index.learnSpec(taskId, { ...SPEC_DEFAULTS, work, submittedAt: NOW, ...spec });
  if (retry !== undefined) release(index, taskId, retry);
}

function release(index: TaskIndex, taskId: TaskId, retry: Partial<RetryRecord>): void {
  index.released(taskId);
  index.takeUnread(1);
  index.learnRetry(taskId, { attempts: 1, workersLost: 0, notBefore: LATER, ...retry });
}

function phasesOf(index: TaskIndex, taskId: TaskId, at = NOW): readonly string[] {
  return PHASES.filter((phase) => index.ids({ phase: { among: [phase], at } }).includes(taskId));
}

describe('phases', () => {
  const suspended = { signals: ['approve'] };

  test.each([
    ['ready', {}, undefined],
    ['delayed', { notBefore: LATER }, undefined],
    ['retrying', {}, {}],
    ['retrying', {}, { notBefore: NOW }],
    ['sleeping', {}, { suspended }],
    ['ready', {}, { suspended, notBefore: NOW }],
  ])('a task is %s with spec %j and retry record %j', (phase, spec, retry) => {
    const index = new TaskIndex();
    addWaiting(index, idOf(1), spec, retry);
    expect(phasesOf(index, idOf(1))).toEqual([phase]);
    const phases = { ready: 0, delayed: 0, retrying: 0, sleeping: 0, [phase]: 1 };
    expect(countTasks(index.rows, {}, NOW)).toMatchObject({ tasks: 1, states: { waiting: 1 }, phases });
  });

  test('a task is sleeping only until it resumes, fails or is retried by hand', () => {
    const index = new TaskIndex();
    const taskId = idOf(1);
    addWaiting(index, taskId, {}, { suspended });
    expect(index.get(taskId)?.suspended).toBe(true);
    index.assigned(taskId, { workerId: 'w' }, NOW);
    expect([phasesOf(index, taskId), index.get(taskId)?.suspended]).toEqual([[], undefined]);
    release(index, taskId, {});
    expect(phasesOf(index, taskId)).toEqual(['retrying']);
    release(index, taskId, { suspended });
    index.ended(taskId, { outcome: 'cancelled', attempts: 1, finishedAt: NOW });
    index.reopened(taskId);
    expect(index.get(taskId)?.suspended).toBeUndefined();
  });

  test('a bulk change selects only the given phase', () => {
    const index = new TaskIndex();
    addWaiting(index, idOf(1), {});
    addWaiting(index, idOf(2), { notBefore: LATER });
    const filter = { phase: { among: ['delayed' as const], at: NOW } };
    expect(index.ids(chosenBy({ do: 'cancel', filter, upTo: NOW }))).toEqual([idOf(2)]);
  });
});

describe('selectTimeline()', () => {
  const RANKS = ['failed', 'running', 'succeeded'] as const;
  const sample = fc.record({ state: fc.constantFrom(...RANKS), dueAfterMs: fc.nat(100_000), tookMs: fc.nat(1_000) });

  test('agrees with sorting all tasks', async () => {
    const samples = fc.array(sample, { minLength: 90, maxLength: 100 });
    await fc.assert(
      fc.property(samples, fc.integer({ min: 1, max: 300 }), (some, limit) => {
        // 50 copies of each sample fill more than one block of the scan.
        const all = some
          .flatMap((one) => Array.from({ length: 50 }, (_, copy) => ({ ...one, dueAt: LATER + one.dueAfterMs - copy })))
          .map((one, number) => ({ ...one, taskId: idOf(number), finishedAt: one.dueAt + one.tookMs }));
        const index = new TaskIndex();
        for (const { taskId, state, dueAt, finishedAt } of all) {
          addWaiting(index, taskId, { submittedAt: dueAt });
          if (state === 'running') index.assigned(taskId, { workerId: 'w' }, dueAt);
          else index.ended(taskId, { outcome: state, attempts: 1, finishedAt });
        }
        const sorted = all.toSorted((a, b) => RANKS.indexOf(a.state) - RANKS.indexOf(b.state) || a.dueAt - b.dueAt);
        expect(selectTimeline(index.rows, {}, limit)).toMatchObject({
          tasks: sorted.slice(0, limit).map(({ taskId, dueAt }) => ({ taskId, dueAt })),
          dueAt: Math.min(...all.map(({ dueAt }) => dueAt)),
          finishedAt: Math.max(...all.map(({ state, finishedAt }) => (state === 'running' ? 0 : finishedAt))),
        });
      }),
      { numRuns: 4 },
    );
  });
});
