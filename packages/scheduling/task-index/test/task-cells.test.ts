import { describe, expect, test } from '@jest/globals';
import { newTaskId, SPEC_DEFAULTS, type TaskId } from '@reeve/tasks';
import * as fc from 'fast-check';
import { DenseNumbers } from '../src/columns/dense-numbers.ts';
import { NO_CELL, TaskCells } from '../src/columns/task-cells.ts';
import { failuresSince, GROUP_KEYS, type GroupKey, groupTasks, surveyRows, TaskIndex } from '../src/index.ts';
import { STATE_NUMBERS } from '../src/task-row.ts';

const NOW = 1_766_000_000_000;

const idOf = (number: number): TaskId => newTaskId(NOW + number, new Uint8Array(10));

describe('TaskCells', () => {
  test('does not grow while tasks move between workers', () => {
    const cells = new TaskCells();
    const { size } = cells;
    const stays = cells.move(NO_CELL, { state: STATE_NUMBERS.failed, kind: 3, cause: 2 });
    let moves = cells.move(NO_CELL, { state: STATE_NUMBERS.running, kind: 3 });
    for (let worker = 1; worker <= 10_000; worker += 1) moves = cells.move(moves, { worker });
    expect(cells.size).toBe(size);
    expect([stays, moves].map((cell) => ({ ...cells.at(cell), tasks: cells.tasks[cell] }))).toEqual([
      { state: STATE_NUMBERS.failed, kind: 3, worker: 0, cause: 2, tasks: 1 },
      { state: STATE_NUMBERS.running, kind: 3, worker: 10_000, cause: 0, tasks: 1 },
    ]);
  });

  test('distinguishes the largest values', () => {
    const cells = new TaskCells();
    const greatest = { state: STATE_NUMBERS.expired, kind: 65_535, worker: 65_535, cause: 65_535 };
    const all = [greatest, { ...greatest, cause: 65_534 }, greatest].map((cell) => cells.move(NO_CELL, cell));
    expect(all.map((cell) => cells.tasks[cell])).toEqual([2, 1, 2]);
  });
});

test.each([100, 2 ** 32])('DenseNumbers numbers keys below %d in order of appearance', (keys) => {
  const numbers = new DenseNumbers(keys);
  expect([keys - 1, 0, keys - 1, 7, 0].map((key) => numbers.numberOf(key))).toEqual([0, 1, 0, 2, 1]);
  expect(numbers.size).toBe(3);
});

describe('index counts', () => {
  type ModelTask = Partial<Record<GroupKey, string | undefined>>;
  const deed = fc.record({
    task: fc.nat(599),
    what: fc.constantFrom('learnt', 'assigned', 'released', 'succeeded', 'failed', 'reopened', 'forgotten'),
    value: fc.nat(300),
  });
  type Action = typeof deed extends fc.Arbitrary<infer T> ? T : never;

  /** Applies an action to the index, and returns the task's state in the naive model. */
  function perform(
    index: TaskIndex,
    before: ModelTask | undefined,
    { task, what, value }: Action,
  ): ModelTask | undefined {
    const taskId = idOf(task);
    const place = { workerId: `w${value}`, host: `h${value % 3}` };
    const there = { worker: place.workerId, host: place.host };
    if (what === 'forgotten') return void index.learnSpec(taskId, undefined);
    if (what === 'learnt') {
      const kind = { handler: `handler-${value % 7}`, queue: `queue-${value % 2}` };
      const work = { kind: 'handler', handler: kind.handler, payload: null } as const;
      index.submitted(taskId);
      index.learnSpec(taskId, { ...SPEC_DEFAULTS, work, queue: kind.queue, submittedAt: NOW });
      return { state: 'waiting', ...before, ...kind };
    }
    if (what === 'assigned') {
      index.assigned(taskId, place, NOW);
      return { ...before, ...there, state: 'running' };
    }
    if (what === 'released' || what === 'reopened') {
      index[what](taskId);
      return { ...before, state: 'waiting', ...(what === 'reopened' && { cause: undefined }) };
    }
    const error = what === 'failed' ? { code: 'handler_failed', message: 'abc'.charAt(value % 3) } : undefined;
    index.ended(taskId, { outcome: what, attempts: 1, finishedAt: NOW, ...place, ...(error && { error }) });
    return { ...before, ...there, state: what, cause: error && index.get(taskId)?.cause?.id };
  }

  /** Adds and removes enough tasks to trigger compaction, which renumbers every interned value. */
  function churn(index: TaskIndex): void {
    for (let task = 1_000; task < 11_000; task += 1) index.submitted(idOf(task));
    for (let task = 1_000; task < 11_000; task += 1) index.learnSpec(idOf(task), undefined);
    index.takeUnread(0);
    expect(index.rows.length).toBe(index.size);
  }

  function groupsOf(list: ReadonlyMap<number, ModelTask>, by: readonly GroupKey[]) {
    const groups = new Map<string, { tasks: number; firstAt: number; latest: TaskId }>();
    for (const [task, plain] of [...list].sort(([a], [b]) => a - b)) {
      const values = Object.fromEntries(by.flatMap((key) => (plain[key] === undefined ? [] : [[key, plain[key]]])));
      const { tasks = 0, firstAt = NOW + task } = groups.get(JSON.stringify(values)) ?? {};
      groups.set(JSON.stringify(values), { ...values, tasks: tasks + 1, firstAt, latest: idOf(task) });
    }
    return [...groups.values()].sort((a, b) => b.tasks - a.tasks);
  }

  test('match a naive list under random events', async () => {
    const deeds = fc.array(deed, { minLength: 1_000, maxLength: 1_500 });
    const keys = fc.array(fc.shuffledSubarray([...GROUP_KEYS], { maxLength: 3 }), { minLength: 8, maxLength: 8 });
    const agrees = fc.property(deeds, deeds, keys, (earlier, later, groupings) => {
      const index = new TaskIndex();
      const list = new Map<number, ModelTask>();
      for (const [at, one] of [...earlier, ...later].entries()) {
        if (at === earlier.length) churn(index);
        const plain = perform(index, list.get(one.task), one);
        if (plain === undefined) list.delete(one.task);
        else list.set(one.task, plain);
      }
      const count = (fits: (plain: ModelTask) => boolean) => [...list.values()].filter(fits).length;
      const inState = (wanted: string) => count(({ state }) => state === wanted);
      for (const by of groupings)
        expect(groupTasks(index.rows, {}, by)).toMatchObject({ tasks: list.size, groups: groupsOf(list, by) });
      expect(index.count({ host: ['h1'], queue: ['queue-0'], state: ['failed'] })).toBe(
        count(({ host, queue, state }) => host === 'h1' && queue === 'queue-0' && state === 'failed'),
      );
      const { counts, open } = surveyRows(index.rows, NOW);
      expect(counts).toMatchObject({ waiting: inState('waiting'), running: inState('running'), lost: 0 });
      expect(open.reduce((sum, { ready }) => sum + ready, 0)).toBe(
        count(({ state, handler }) => state === 'waiting' && handler !== undefined),
      );
      const failures = failuresSince(index.rows, { since: NOW, now: NOW + 1 });
      expect(failures.reduce((sum, { tasks }) => sum + tasks, 0)).toBe(inState('failed'));
    });
    await fc.assert(agrees, { numRuns: 1, endOnFailure: true });
  });
});
