import { expect, test } from '@jest/globals';
import { applyCorrection } from '../src/changed-steps.ts';
import { checkRun, checkWorkflow } from '../src/checks/check.ts';
import { inheritVersions, withVersions } from '../src/version.ts';

const task = { handler: 'h' };
const when = { value: { $from: 'input.yes' }, equals: true };
const reading = (payload: unknown) => ({ task: { ...task, payload } });
const nest = (workflow: object) => ({ steps: { inner: { task: { handler: 'workflow:w', payload: { workflow } } } } });
const SKIPPING = { steps: { a: { task, when }, b: { task, after: 'a' } } };

test.each<[string, object]>([
  ['no condition', { a: { task }, b: { task, after: 'a' } }],
  ['a condition on a last step', { a: { task }, b: { task, after: 'a', when } }],
  ['the same condition twice', { a: { task, when }, b: { task, after: 'a', when } }],
  [
    'a test for the result',
    { a: { task, when }, b: { ...reading({ $from: 'a' }), when: { value: { $from: 'a' }, exists: true } } },
  ],
  ['a reference with a default', { a: { task, when }, b: reading({ $from: 'a', default: 0 }) }],
  [
    'a condition on items',
    { a: { task, each: [1], when: { value: { $from: 'item' }, equals: 1 } }, b: { task, after: 'a' } },
  ],
  ['a clean-up step', { a: { task, when }, b: { task, after: 'a', run: 'finished' } }],
  ['a key of version 3', { a: { task, when }, b: { task, after: 'a' }, c: { task, afterAny: ['b'] } }],
])('checkWorkflow() gives version 3 to a definition with %s', (_, steps) => {
  expect(checkWorkflow({ steps }).version).toBe(3);
});

test.each<[string, object]>([
  ['a step after a conditional one', SKIPPING.steps],
  ['a reference to a conditional step', { a: { task, when }, b: reading({ $from: 'a' }) }],
  [
    'a test for a missing result',
    { a: { task, when }, b: { task, after: 'a', when: { value: { $from: 'a' }, exists: false } } },
  ],
  [
    'a default for a clean-up step',
    { a: { task }, b: { task, after: 'a', run: 'failed' }, c: reading({ $from: 'b', default: 0 }) },
  ],
  ['a $concat in a payload', { a: reading({ $concat: [{ $from: 'input' }] }) }],
])('a new definition with %s requires a version, and a stored one does not', (_, steps) => {
  for (const check of [checkWorkflow, withVersions]) {
    for (const workflow of [{ steps }, nest({ steps })]) expect(() => check(workflow)).toThrow('requires "version"');
    expect(check({ version: 1, steps })).toMatchObject({ version: 1 });
  }
  expect(checkRun({ workflow: { steps } }).workflow.version).toBeUndefined();
});

test('withVersions() sets the versions of nested workflows', () => {
  const steps = { a: { task } };
  expect(withVersions(nest({ steps }))).toEqual({ version: 3, ...nest({ version: 3, steps }) });
});

test.each([SKIPPING, nest(SKIPPING), { version: 3, ...SKIPPING }])(
  'a correction without a version changes no step of the stored run %#',
  (stored) => {
    const corrected = checkWorkflow(inheritVersions({ steps: stored.steps }, stored));
    expect(applyCorrection(stored, corrected).changed).toEqual([]);
  },
);
