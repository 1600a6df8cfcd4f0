import assert from 'node:assert/strict';
import { expect, test } from '@jest/globals';
import { BUCKETS, bucketIndexOf, newTaskId, type TaskId, type TaskRequirements, toRequirements } from '@reeve/tasks';
import * as fc from 'fast-check';
import { idOf, specOf } from '../../tasks/test/fixtures.ts';
import type { PackedTask } from '../src/backlog/pending-task.ts';
import { hashIdWords, ID_WORDS, readIdWords, writeIdWords } from '../src/cluster/id-words.ts';
import { PackedTasks } from '../src/cluster/packed-tasks.ts';
import { Account, Pool, Tenant } from '../src/fairness/pool.ts';

const REQUIREMENTS = ['a', 'b', 'c'].map((queue) => toRequirements(specOf({ queue })));
const TENANTS = Array.from({ length: 701 }, (_, n) => new Tenant('a', `t${n}`, new Account(new Pool(), 1)));

function packedOf(n: number, taskId = idOf(n)): PackedTask {
  const times = { notBefore: 2 ** 41 + ((n * 7_919) % 1_000), submittedAfterS: n % 5 };
  const requirements = REQUIREMENTS[n % REQUIREMENTS.length] as TaskRequirements;
  const tenant = TENANTS[n % TENANTS.length] as Tenant;
  return { taskId, requirements, tenant, arrivedAs: 2 ** 33 + n, priority: (n % 2_001) - 1_000, ...times };
}

test('readIdWords() returns the id that writeIdWords() wrote', async () => {
  const ids = fc.tuple(fc.nat(2 ** 31 - 1), fc.uint8Array({ minLength: 10, maxLength: 10 }));
  const words = new Int32Array(1 + ID_WORDS);
  await fc.assert(
    fc.property(ids, ([time, random]) => {
      const taskId = newTaskId(time * 131_071, random);
      writeIdWords(taskId, words, 1);
      return readIdWords(words, 1) === taskId;
    }),
    { seed: 1 },
  );
});

test('PackedTasks returns each task once and unchanged: by id, by due time or by bucket', async () => {
  const step = fc.tuple(fc.constantFrom('add', 'add', 'take', 'due', 'bucket'), fc.nat(3_000), fc.nat(1_500));
  const check = (steps: readonly (readonly [string, number, number])[]) => {
    const table = new PackedTasks();
    const model = new Map<TaskId, PackedTask>();
    const remove = (task: PackedTask) => {
      assert.deepEqual(task, model.get(task.taskId));
      model.delete(task.taskId);
    };
    for (const [kind, first, count] of steps) {
      for (let n = first; n < first + count && (kind === 'add' || kind === 'take'); n += 1) {
        const taken = table.take(idOf(n));
        assert.equal(taken !== undefined, model.has(idOf(n)));
        if (taken !== undefined) remove(taken);
        if (kind === 'add' && table.add(packedOf(n))) model.set(idOf(n), packedOf(n));
        assert.equal(model.has(idOf(n)), kind === 'add');
      }
      const time = 2 ** 41 + count;
      while (kind === 'due' && table.dueAt <= time) {
        for (const task of table.takeEarliest(time)) {
          assert.ok(task.notBefore <= time);
          remove(task);
        }
      }
      if (kind === 'bucket') for (const task of table.takeBucket(first % BUCKETS)) remove(task);
      assert.ok([...model.values()].every(({ notBefore }) => notBefore >= table.dueAt));
      const listed = Array.from({ length: BUCKETS }, (_, bucket) => table.listIds(bucket)).flat();
      assert.deepEqual(listed.sort(), [...model.keys()].sort());
    }
  };
  await fc.assert(fc.property(fc.array(step, { minLength: 6 }), check), { seed: 1, numRuns: 6 });
});

test('PackedTasks neither stores nor finds a malformed id', () => {
  const table = new PackedTasks();
  const malformed = idOf(1).replace('-', '_') as TaskId;
  expect(table.add(packedOf(1, malformed))).toBe(false);
  table.add(packedOf(1));
  expect(table.take(malformed)).toBeUndefined();
  expect(table.take(idOf(1))).toEqual(packedOf(1));
  expect(table.dueAt).toBe(Number.POSITIVE_INFINITY);
});

test('PackedTasks refuses ids that would form a long hash chain', () => {
  const table = new PackedTasks();
  const words = new Int32Array(ID_WORDS);
  const colliding = Array.from({ length: 2_000 }, (_, n) => newTaskId(n, new Uint8Array(10))).filter((taskId) => {
    writeIdWords(taskId, words, 0);
    return hashIdWords(words, 0) % 32 === 0;
  });
  const added = colliding.filter((taskId) => table.add(packedOf(1, taskId)));
  expect(added).toEqual(colliding.slice(0, 16));
  expect(table.listIds(bucketIndexOf(added[0] as TaskId))).toHaveLength(16);
});
