import { beforeAll, expect, test } from '@jest/globals';
import { isTaskId } from '@reeve/tasks';
import { newTaskId, type Reeve, type TaskHandle } from '../src/index.ts';
import { SubmittedTask } from '../src/results/submitted-task.ts';
import { Stage } from './stage.ts';

let stage: Stage;
let reeve: Reeve;

beforeAll(async () => {
  stage = await Stage.open();
  reeve = await stage.reeve();
});

/** The transaction that created each task. */
function readZxids(tasks: readonly TaskHandle[]): Promise<readonly (number | undefined)[]> {
  return Promise.all(tasks.map(async ({ taskId }) => (await stage.client.exists(stage.layout.task(taskId)))?.czxid));
}

test('concurrent submit() calls share transactions of a bounded size', async () => {
  const small = await Promise.all(Array.from({ length: 300 }, (_, n) => reeve.submit('echo', n)));
  expect(new Set(await readZxids(small)).size).toBe(2);
  expect((await small[299]?.describe())?.spec.work).toMatchObject({ payload: 299 });
  const large = await Promise.all(Array.from({ length: 8 }, () => reeve.submit('echo', 'x'.repeat(200_000))));
  expect(new Set(await readZxids(large)).size).toBe(8);
});

test('a serial task commits between the submits before and after it', async () => {
  const options = [{}, { keys: ['serial:a'] }, { keys: ['serial:a'] }, {}];
  const zxids = await readZxids(await Promise.all(options.map((one) => reeve.submit('echo', null, one))));
  expect(zxids).toEqual([...new Set(zxids)].toSorted((a = 0, b = 0) => a - b));
});

test('each of several concurrent submit() calls gets its own outcome', async () => {
  const [taken, repeated] = [newTaskId(), newTaskId()];
  await reeve.submit('echo', 'first', { id: taken });
  const results = await Promise.allSettled([
    reeve.submit('echo', 'new'),
    reeve.submit('echo', 'first', { id: taken }),
    reeve.submit('echo', 'other', { id: taken }),
    reeve.submit('echo', 'x'.repeat(2_000_000)),
    reeve.submit('echo', 'twice', { id: repeated }),
    reeve.submit('echo', 'twice', { id: repeated }),
  ]);
  const outcomes = results.map((result) =>
    result.status === 'fulfilled' ? SubmittedTask.hasMade(result.value) : (result.reason as { code: string }).code,
  );
  expect(outcomes).toEqual([true, false, 'task_exists', 'invalid_task', true, false]);
});

test('concurrent submit() calls that time out each report their own task id', async () => {
  const halted = await Stage.open();
  const client = await halted.reeve({ timeoutMs: 50 });
  await halted.halt();
  const ids = [newTaskId(), newTaskId()];
  const errors = await Promise.all(ids.map((id) => client.submit('echo', null, { id }).catch((error) => error)));
  expect(errors).toMatchObject(ids.map((taskId) => ({ code: 'deadline_exceeded', facts: { taskId } })));
});

test('newTaskId() returns distinct, ascending ids across refills of its random bytes', () => {
  const ids = Array.from({ length: 2_000 }, () => newTaskId());
  expect(ids).toEqual([...new Set(ids)].filter(isTaskId).toSorted());
  expect(new Set(ids.map((id) => id.slice(-10))).size).toBeGreaterThan(1_990);
});
