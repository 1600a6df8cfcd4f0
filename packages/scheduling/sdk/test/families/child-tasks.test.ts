import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import type { ChildPlacement } from '@reeve/sdk-core/children/child-request';
import { ChildTasks } from '@reeve/sdk-core/children/child-tasks';
import { BlobClient, toUnavailableError } from '@reeve/task-store';
import type { TaskId } from '@reeve/tasks';
import { atTestEnd } from '@reeve/testkit';
import { newTaskId, type Reeve } from '../../src/index.ts';
import { Stage } from '../stage.ts';

const { signal: neverAborted } = new AbortController();
let stage: Stage;
let reeve: Reeve;
let children: ChildTasks;

beforeAll(async () => {
  stage = await Stage.open();
  reeve = await stage.reeve();
  children = new ChildTasks({ client: stage.client, root: stage.layout.root, connect: 'the test server' });
  atTestEnd(() => children.close());
});

function createParent(inherited = {}) {
  const parent = { taskId: newTaskId(), run: 0, ...inherited };
  const ask = (nth: number, task = {}) =>
    children.answer(parent, { do: 'submit', task: { handler: 'resize', ...task }, mark: { nth } }, neverAborted);
  return {
    ask,
    submit: async (nth: number, task = {}) => ((await ask(nth, task)) as { value: ChildPlacement }).value.taskId,
    wait: (taskId: TaskId, signal = neverAborted) =>
      children.answer(parent, { do: 'finished', taskId, how: 'submitted' }, signal),
  };
}

describe('ChildTasks.answer() for a submit', () => {
  test('passes on the tags and the fairness key of the parent, unless the child has its own', async () => {
    const parent = createParent({ tags: { customer: '42', step: 'parent' }, fairnessKey: 'acme' });
    const describeSpec = async (taskId: TaskId) => (await reeve.task(taskId).describe()).spec;
    expect(await describeSpec(await parent.submit(1))).toMatchObject({
      tags: { customer: '42', step: 'parent' },
      fairnessKey: 'acme',
    });
    expect(await describeSpec(await parent.submit(2, { tags: { step: 'child' }, fairnessKey: 'own' }))).toMatchObject({
      tags: { customer: '42', step: 'child' },
      fairnessKey: 'own',
    });
  });

  test('stops retrying the upload of a payload once the parent is interrupted', async () => {
    const interruption = new AbortController();
    const store = jest.spyOn(BlobClient.prototype, 'store').mockImplementationOnce(async () => {
      interruption.abort();
      throw toUnavailableError('down');
    });
    const answer = await createParent({ interrupted: interruption.signal }).ask(1, { payload: 'x'.repeat(300_000) });
    const tries = store.mock.calls.length;
    store.mockRestore();
    expect([answer, tries]).toMatchObject([{ facts: { code: 'aborted' } }, 1]);
  });

  test('returns errors as answers', async () => {
    const parent = createParent();
    await parent.submit(1, { payload: 'first attempt' });
    expect(await parent.ask(1, { payload: 'second attempt' })).toMatchObject({ facts: { code: 'task_exists' } });
    expect(await parent.ask(2, { priority: 'high' })).toMatchObject({ facts: { code: 'invalid_task' } });
  });
});

describe.each([1, 30])('ChildTasks.answer() for waits on %i children', (count) => {
  test('ends the waits of an aborted attempt, and keeps other waits for the same children', async () => {
    const parent = createParent();
    const taskIds = await Promise.all(Array.from({ length: count }, (_, nth) => parent.submit(nth)));
    const attempt = new AbortController();
    const aborted = Promise.all(taskIds.map((taskId) => parent.wait(taskId, attempt.signal)));
    const kept = Promise.all(taskIds.map((taskId) => parent.wait(taskId)));
    attempt.abort();
    expect(await aborted).toMatchObject(taskIds.map(() => ({ facts: { code: 'aborted' } })));
    for (const taskId of taskIds) await stage.finish([taskId], { result: taskId });
    expect(await kept).toMatchObject(taskIds.map((result) => ({ kind: 'done', value: { result } })));
  });
});
