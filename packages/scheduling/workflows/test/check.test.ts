import { expect, test } from '@jest/globals';
import { checkRun, checkWorkflow, listHints, parseRun } from '@reeve/workflows';
import { idOf } from '../../tasks/test/fixtures.ts';

const task = { handler: 'work' };
const item = { $from: 'item' };
const input = { $from: 'input.x' };

/** A workflow with the step `a`, which may reference the command `list`. */
const withStep = (a: object) => ({ steps: { list: { task: { argv: ['ls'] } }, a: { task, ...a } } });
const withPayload = (payload: unknown) => withStep({ task: { ...task, payload } });
const nested = (workflow: object) =>
  withStep({ task: { handler: 'workflow:inner', payload: { workflow, input: { $from: 'list' } } } });

test.each([
  withStep({ after: 'list' }),
  withStep({ each: 'one\ntwo' }),
  withStep({ task: { ...task, payload: item }, each: ['x'] }),
  withPayload({ $from: 'Paris', to: 'Rome', total: { $floor: 'list' } }),
  withPayload({ $ref: 'list', $filter: 'input.x', $fetch: 'list', from: 'list' }),
  { ...withStep({}), result: [{ $from: 'list.stdout' }, { $from: 'input' }] },
  { steps: { steps: { task }, schedule: { task } }, result: [{ $from: 'steps.x' }, { $from: 'schedule.y' }] },
  nested({ version: 1, steps: { x: { task }, y: { task: { ...task, payload: { $from: 'x' } } } } }),
])('checkWorkflow() adds only the version (%#)', (workflow) => {
  expect(checkWorkflow(workflow)).toEqual({ ...workflow, version: 3 });
});

test.each([
  withStep({ task: { argv: ['ls'] }, output: 'json' }),
  withStep({ after: 'list', run: 'unsuccessful' }),
  withStep({ each: [1], when: { value: item, above: 0 } }),
  withStep({ when: { value: 1, equals: input } }),
  withStep({ task: { argv: ['sh', '-c', 'echo "$1"', 'sh', input] } }),
  withStep({ task: { shell: 'echo "$0"', argv: [input] } }),
  withStep({ task: { ...task, keys: [{ $concat: ['a:', input] }] } }),
  withStep({ task: { argv: ['ls'] }, envFrom: { CODE: 'steps.list.exitCode' } }),
  withPayload({ $from: 'schedule.at' }),
  withPayload({ $from: 'input.y', default: input }),
  nested(withPayload({ $from: 'schedule.at' })),
])('checkWorkflow() accepts its own result (%#)', (workflow) => {
  const checked = checkWorkflow(workflow);
  expect(checkWorkflow(checked)).toEqual(checked);
});

test.each([
  ['at least one step', { steps: {} }],
  ['Unknown key "step" in the workflow. Did you mean "steps"?', { step: { a: { task } } }],
  ['Unknown key "handler" in steps.a', { steps: { a: { handler: 'work' } } }],
  ['steps.a.task: is required', { steps: { a: {} } }],
  ['upgrade Reeve', { ...withStep({}), version: 4 }],
  ['Did you mean "after"?', withStep({ afer: 'b' })],
  ['after the unknown step "lits". Did you mean "list"?', withStep({ after: 'lits' })],
  ['references the unknown step "lits"', withPayload({ x: [{ $from: 'lits.0' }] })],
  ['references the unknown step "lits"', { ...withStep({}), result: { $from: 'steps.lits.outcome' } }],
  ['a → b → c → a', { steps: { a: { task, after: 'c' }, b: { task, after: 'a' }, c: { task, after: ['b'] } } }],
  ['a → a', withStep({ after: 'a' })],
  ['"parallel", which requires "each"', withStep({ parallel: 3 })],
  ['"failuresMax", which requires "each"', withStep({ failuresMax: 0 })],
  ['percentage such as "5%"', withStep({ each: [1], failuresMax: '5 %' })],
  ['Add "after"', withStep({ run: 'failed' })],
  ['"item", which requires "each"', withPayload([item])],
  ['"item", which requires "each"', withStep({ task: { argv: ['ls'] }, envFrom: { FILE: 'item.name' } })],
  ['cannot reference "item" in "each"', withStep({ each: item })],
  ['Write { $from: list.stdout }', withStep({ each: 'list.stdout' })],
  ['Write { $from: input.mail }', withStep({ when: { value: 'input.mail', equals: true } })],
  ['"each" must be a list', withStep({ each: null })],
  ['requires "equals"', withStep({ when: { value: 1, equals: undefined } })],
  ['Invalid step name "a b"', { steps: { 'a b': { task } } }],
  ['"item" is reserved', { steps: { item: { task } } }],
  ['"envFrom", which is for commands', withStep({ envFrom: { X: 'input.x' } })],
  ['"output", which is for commands', withStep({ output: 'json' })],
  ['unknown key "defualt"', withPayload({ $from: 'list', defualt: 1 })],
  ['unknown key "$form"', withPayload({ id: { $form: 'input.id' } })],
  ['unknown key "$from:list"', withPayload({ '$from:list': null })],
  ['"$from" must be a string', withPayload({ $from: ['list'] })],
  ['"list.stdot", which cannot exist', withStep({ when: { value: { $from: 'list.stdot' }, exists: true } })],
  ['Add "output: json" to step list', withPayload({ $from: 'list.json.x' })],
  ['Available keys: outcome', withPayload({ $from: 'steps.list.status' })],
  ['run as code', withStep({ task: { shell: input } })],
  ['run as code', withStep({ task: { argv: ['sh', '-c', input] } })],
  [
    'run as code',
    withStep({ task: { argv: ['sudo', '/bin/bash', '-eo', 'pipefail', '-c', { $concat: ['ls ', input] }] } }),
  ],
  ['reference as its program', withStep({ task: { argv: [input] } })],
  ['reference in "queue"', withStep({ task: { ...task, queue: input } })],
  ['reference in "on"', { version: 1, ...withStep({ task: { ...task, on: { zone: input } } }) }],
  ['reference in "argv"', withStep({ task: { argv: input } })],
  ['Step a: Step a runs after the unknown step', nested(withStep({ after: 'x' }))],
])('checkWorkflow() reports: %s (%#)', (message, workflow) => {
  expect(() => checkWorkflow(workflow)).toThrow(message);
});

const concat = { $concat: ['id:', input] };

test.each([
  ['in its payload', withPayload({ ids: [concat] })],
  ['in "when"', withStep({ when: { value: input, equals: concat } })],
  ['in "each"', withStep({ each: [concat] })],
  ['in a default', withStep({ task: { argv: ['ls', { ...input, default: concat }] } })],
  ['The result has', { ...withStep({}), result: concat }],
])(
  'checkWorkflow() rejects a $concat that joins nothing in version 3, and keeps it in version 1: %s',
  (place, workflow) => {
    expect(() => checkWorkflow({ ...workflow, version: 3 })).toThrow(place);
    expect(checkWorkflow({ ...workflow, version: 1 })).toEqual({ ...workflow, version: 1 });
  },
);

test('checkWorkflow() accepts $concat in a string field, and as data without references', () => {
  const workflow = withStep({ task: { ...task, payload: { $concat: ['$first', '$last'] }, tags: { id: concat } } });
  expect(listHints(checkWorkflow({ ...workflow, version: 3 }))).toEqual([]);
});

test('checkWorkflow() accepts "shell" without "argv" in nested workflows', () => {
  const work = (own: object) => ({ version: 3, ...nested({ version: 3, steps: { work: { task: own } } }) });
  expect(checkWorkflow(work({ shell: 'true' }))).toEqual(work({ argv: [], shell: 'true' }));
});

test('checkWorkflow() accepts a chain of 1,000 steps, but no more', () => {
  const steps = Object.fromEntries(
    Array.from({ length: 1_000 }, (_, i) => [`s${i}`, { task, ...(i > 0 && { after: `s${i - 1}` }) }]),
  );
  expect(Object.keys(checkWorkflow({ steps }).steps)).toHaveLength(1_000);
  expect(() => checkWorkflow({ steps: { ...steps, more: { task } } })).toThrow('1001 steps');
});

test('checkRun() validates a payload; parseRun() opens any stored one', () => {
  expect(checkRun({ workflow: withStep({}), input: 3 }).input).toBe(3);
  expect(() => checkRun({ steps: {} })).toThrow('{ workflow, input }');
  const stored = { workflow: withPayload({ $from: 'list', defualt: 1 }) };
  expect(() => checkRun(stored)).toThrow('invalid reference');
  expect(parseRun(stored)).toEqual(stored);
});

test('parseRun() accepts only task ids as the runs to resume', () => {
  const resuming = (taskId: unknown) => ({ workflow: withStep({}), resumes: [{ taskId, redriven: 0 }] });
  expect(parseRun(resuming(idOf(1)))).toEqual(resuming(idOf(1)));
  for (const taskId of ['order-42', 42]) expect(() => parseRun(resuming(taskId))).toThrow('{ workflow, input }');
});
