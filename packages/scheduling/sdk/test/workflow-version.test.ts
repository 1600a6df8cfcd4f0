import { beforeAll, describe, expect, test } from '@jest/globals';
import { buildSchedule } from '@reeve/operations/schedules/schedule-request';
import { ChildTasks } from '@reeve/sdk-core/children/child-tasks';
import { buildSpec } from '@reeve/sdk-core/submit/task-request';
import { withStoredVersions } from '@reeve/sdk-core/workflows/workflow-version';
import { encodeSpec } from '@reeve/tasks';
import { atTestEnd } from '@reeve/testkit';
import { buildTask, type Step } from '@reeve/workflows';
import { newTaskId, type Reeve, type TaskHandle, type Workflow } from '../src/index.ts';
import { Stage } from './stage.ts';

let stage: Stage;
let reeve: Reeve;
let children: ChildTasks;
beforeAll(async () => {
  stage = await Stage.open();
  reeve = await stage.reeve();
  children = new ChildTasks({ client: stage.client, root: stage.layout.root, connect: 'test' });
  atTestEnd(() => children.close());
});

const task = { handler: 'h' };
const toTask = (workflow: Workflow) => ({ handler: 'workflow:w', payload: { workflow } });
const readWork = async (handle: TaskHandle | undefined) => (await handle?.describe())?.spec.work;

test.each<[string, (workflow: Workflow) => Promise<unknown>]>([
  ['workflows.submit()', (workflow) => reeve.workflows.submit('w', workflow).then(readWork)],
  ['submit()', (workflow) => reeve.submit('workflow:w', { workflow }).then(readWork)],
  ['submitAll()', async (workflow) => readWork((await reeve.submitAll([toTask(workflow), task]))[0])],
  ['a schedule', async (workflow) => (await buildSchedule('s', { every: '1h', task: toTask(workflow) })).task.work],
])('%s stores a workflow without a version as version 3, unless that changes its meaning', async (_, submit) => {
  expect(await submit({ steps: { a: { task } } })).toMatchObject({ payload: { workflow: { version: 3 } } });
  const steps = { a: { task, when: { value: { $from: 'input' }, equals: 1 } }, b: { task, after: 'a' } };
  await expect(submit({ steps })).rejects.toMatchObject({ code: 'invalid_task' });
});

const PLAIN = { steps: { a: { task } } };
const AMBIGUOUS = { steps: { a: { task, when: { value: { $from: 'input' }, equals: 1 } }, b: { task, after: 'a' } } };

test.each<[Workflow, Workflow, Workflow]>([
  [PLAIN, PLAIN, { steps: { b: { task } } }],
  [{ ...PLAIN, version: 2 }, PLAIN, { steps: { b: { task } } }],
  [AMBIGUOUS, { ...AMBIGUOUS, version: 1 }, { ...AMBIGUOUS, version: 3 }],
])('submit() finds the stored workflow %j under its id', async (stored, same, other) => {
  const id = newTaskId();
  const data = encodeSpec(buildSpec(toTask(stored), Date.now()));
  await reeve.submit('h', null, { id });
  await stage.client.setData(stage.layout.task(id), data);
  expect((await reeve.submit('workflow:w', { workflow: same }, { id })).taskId).toBe(id);
  await expect(reeve.submit('workflow:w', { workflow: other }, { id })).rejects.toMatchObject({ code: 'task_exists' });
});

describe.each([true, undefined])('ChildTasks.answer() with attached: %s', (attached) => {
  test.each([toTask(PLAIN), toTask(AMBIGUOUS), { handler: 'mail ' }])('replays the stored child %j', async (child) => {
    const parent = { taskId: (await reeve.submit('parent')).taskId, run: 0 };
    const request = { task: child, mark: { nth: 0 }, attached } as const;
    // A step is stored as it is.
    await children.answer(parent, { ...request, do: 'submit_step' } as never, new AbortController().signal);
    const answer = await children.answer(parent, { ...request, do: 'submit' } as never, new AbortController().signal);
    expect(answer).toMatchObject({ kind: 'done', value: { how: 'found' } });
  });

  test('refuses a new child that needs a version', async () => {
    const parent = { taskId: (await reeve.submit('parent')).taskId, run: 0 };
    const request = { do: 'submit', task: toTask(AMBIGUOUS), mark: { key: 'a' }, attached } as const;
    const answer = await children.answer(parent, request as never, new AbortController().signal);
    expect(answer).toMatchObject({ kind: 'failed', facts: { code: 'invalid_task' } });
  });
});

test('buildTask() gives a computed definition a version, which a resumed step keeps', () => {
  const step: Step = { task: { handler: 'workflow:w', payload: { workflow: { $from: 'input' } } } };
  const build = (input: unknown, use: { setsVersion?: true }) =>
    buildTask(step, {
      name: 'a',
      scope: { input, steps: new Map() } as never,
      tagNames: { step: 'step', item: 'item' },
      ...use,
    }).payload;
  const payload = build(PLAIN, { setsVersion: true });
  expect(payload).toEqual({ workflow: { ...PLAIN, version: 3 } });
  expect(withStoredVersions(build(PLAIN, {}), { kind: 'handler', handler: 'workflow:w', payload })).toEqual(payload);
  expect(() => build(AMBIGUOUS, { setsVersion: true })).toThrow('requires "version"');
  expect(build(AMBIGUOUS, {})).toEqual({ workflow: AMBIGUOUS });
});
