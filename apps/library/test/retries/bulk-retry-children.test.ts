import { randomUUID } from 'node:crypto';
import { beforeAll, expect, test } from '@jest/globals';
import { durableHandler, handler, type Reeve, type TaskHandle, type WorkflowDefinition } from '@reeve/sdk';
import { atTestEnd } from '@reeve/testkit';
import { startReeve } from '../../src/testing.ts';

type Steps = WorkflowDefinition['steps'];

const pass = { handler: 'pass' };
const fail = { handler: 'fail' };
const nest = (steps: Steps) => ({ handler: 'workflow:inner', payload: { workflow: { steps } } });
const NONE = { once: 0, children: 0, rerun: 0, refused: 0, orphaned: 0, superseded: 0 };

const undone = {
  charge: { task: { ...pass, repeat: 'once' } },
  ship: { after: 'charge', task: fail },
  refund: { undoes: 'charge', task: pass },
} as const;
const cleanedUp = { ...undone, refund: { after: 'ship', run: 'failed', task: { ...pass, repeat: 'once' } } } as const;
const items = { each: [1, 2], failuresMax: 2, task: fail };

let reeve: Reeve;

beforeAll(async () => {
  const saga = durableHandler({
    run: async (plan: string, { step, submit }) => {
      if (plan === 'undo') await step('charge', () => 1, { undo: () => {} });
      const child = await submit('fail', null, { childKey: 'card', ...(plan === 'detached' && { detach: true }) });
      try {
        await child.result();
      } catch (error) {
        if (plan === 'child') await (await submit('pass', null, { childKey: 'wallet' })).result();
        if (['step', 'detached'].includes(plan)) await step('other', () => 1);
        if (['undo', 'throw'].includes(plan)) throw error;
      }
    },
  });
  const plain = handler({ run: async (_, { submit }) => void (await (await submit('fail')).finished()) });
  const handlers = { saga, plain, pass: () => {}, fail: () => Promise.reject(new TypeError('broken')) };
  const started = await startReeve({ handlers, onError: () => {} });
  atTestEnd(started.stop);
  reeve = started.reeve;
});

/** Runs a family to its end, and returns a preview of a bulk retry within it. */
async function run(submit: (options: { tags: Record<string, string> }) => Promise<TaskHandle>) {
  const tags = { test: randomUUID() };
  await (await submit({ tags })).finished();
  return async (filter = {}, options = {}) => {
    const { tasks, leftOut } = await reeve.tasks.retry({ tags, ...filter }, { ...options, dryRun: true });
    return { tasks, ...leftOut };
  };
}

const runSteps = (steps: Steps) =>
  run((options) => reeve.workflows.submit('order', { version: 3, steps }, undefined, options));

test.each<[string, Steps, object]>([
  [
    'a step that its fallback replaced',
    { card: { task: fail }, wallet: { fallbackFor: 'card', task: pass } },
    { refused: 1 },
  ],
  [
    'a replaced nested workflow',
    { card: { task: nest({ pay: { task: fail } }) }, wallet: { fallbackFor: 'card', task: pass } },
    { refused: 1, children: 1 },
  ],
  ['a step after an undo', undone, { once: 1, refused: 1 }],
  [
    'a nested step after an undo',
    { ...undone, ship: { after: 'charge', task: nest({ pack: { task: fail } }) } },
    { once: 1, refused: 1, children: 1 },
  ],
  ['a step after a clean-up', cleanedUp, { refused: 1, children: 1 }],
  [
    'an allowed failure that a clean-up answered',
    { card: { allowFailure: true, task: fail }, wallet: { after: 'card', run: 'failed', task: pass } },
    { refused: 1 },
  ],
])('a bulk retry leaves out %s', async (_, steps, leftOut) => {
  const preview = await runSteps(steps);
  expect(await preview()).toEqual({ ...NONE, tasks: 0, ...leftOut });
  expect(await preview({ handler: 'fail' }, { fresh: true, includeOnce: true })).toMatchObject({ tasks: 0 });
});

test.each<[string, Steps, number]>([
  ['no item within failuresMax', { items }, 0],
  ['no step without its workflow', { ship: { task: fail } }, 0],
  ['a failed undo, but not the step', { ...undone, refund: { undoes: 'charge', task: fail } }, 1],
])('a bulk retry selects %s', async (_, steps, tasks) => {
  expect(await (await runSteps(steps))({ handler: 'fail' })).toMatchObject({ tasks });
});

test('a bulk retry counts an undone nested workflow and its step as children of the root that it retries', async () => {
  const preview = await runSteps({
    pack: { task: nest({ box: { task: fail } }) },
    unpack: { undoes: 'pack', task: pass },
  });
  expect(await preview()).toEqual({ ...NONE, tasks: 1, children: 2 });
});

test.each(['step', 'child', 'undo', 'ignore', 'throw', 'detached'])(
  'a bulk retry refuses a failed child that its durable parent has received, with the plan %s',
  async (plan) => {
    const preview = await run((options) => reeve.submit('saga', plan, options));
    expect(await preview({ handler: 'fail' })).toEqual({ ...NONE, tasks: 0, refused: 1 });
  },
);

test.each<[string, (options: object) => Promise<TaskHandle>, object]>([
  [
    'a workflow',
    (options) => {
      const steps = { card: { task: nest({ pay: { task: fail } }) }, wallet: { fallbackFor: 'card', task: pass } };
      return reeve.workflows.submit('order', { version: 3, steps }, undefined, options);
    },
    { orphaned: 2 },
  ],
  ['a durable parent', (options) => reeve.submit('saga', 'child', options), { orphaned: 1 }],
  ['the parent of a detached child', (options) => reeve.submit('saga', 'detached', options), { tasks: 1 }],
  ['a plain parent', (options) => reeve.submit('plain', null, options), { tasks: 1 }],
])('a bulk retry after the deletion of %s', async (_, submit, counts) => {
  const tags = { test: randomUUID() };
  await (await submit({ tags })).finished();
  expect(await reeve.tasks.delete({ tags, rootsOnly: true })).toMatchObject({ done: 1 });
  const { tasks, leftOut } = await reeve.tasks.retry({ tags }, { dryRun: true });
  expect({ tasks, ...leftOut }).toEqual({ ...NONE, tasks: 0, ...counts });
});

test('a bulk retry selects the failed child of a plain parent that succeeded', async () => {
  expect(await (await run((options) => reeve.submit('plain', null, options)))()).toEqual({ ...NONE, tasks: 1 });
});
