import { expect, test } from '@jest/globals';
import { checkRun, checkWorkflow, listHints, type Workflow } from '../src/index.ts';

const task = { handler: 'work' };
const fallback = { primary: { task }, cache: { after: 'primary', run: 'failed', task } } as const;
const withSteps = (steps: Workflow['steps']): Workflow => ({ onFailure: 'continue', steps: { ...fallback, ...steps } });

test.each<Workflow['steps']>([
  { publish: { task: { ...task, payload: { $from: 'primary', default: { $from: 'cache' } } } } },
  { a: { after: 'primary', task }, b: { after: 'cache', task }, publish: { after: ['a', 'b'], task } },
])('checkWorkflow() rejects a step that needs a success and its fallback, and a worker still runs it (%#)', (steps) => {
  expect(() => checkWorkflow({ version: 1, ...withSteps(steps) })).toThrow('Step publish can never run');
  expect(() => checkRun({ workflow: withSteps(steps) })).not.toThrow();
});

test.each<Workflow['steps']>([
  { publish: { after: ['primary', 'cache'], run: 'finished', task } },
  { publish: { after: 'cache', task } },
  { a: { after: 'primary', run: 'finished', task }, publish: { after: ['a', 'cache'], task } },
  { a: { task }, b: { after: ['a', 'primary'], run: 'failed', task }, publish: { after: ['a', 'b'], task } },
])('checkWorkflow() accepts a step that some outcome starts (%#)', (steps) => {
  expect(listHints(checkWorkflow(withSteps(steps)))).toEqual([]);
});

test('listHints() names an ordinary step that follows a failure which stops the workflow', () => {
  const workflow = { steps: { ...fallback, publish: { after: 'cache', task } } };
  const inner = { task: { handler: 'workflow:inner', payload: { workflow } } };
  expect(listHints({ steps: { inner } })).toEqual([
    { code: 'REEVE_STEP_NEVER_RUNS', message: expect.stringMatching(/^Step inner: Step publish can never run/) },
  ]);
});
