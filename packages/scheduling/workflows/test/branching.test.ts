import { describe, expect, test } from '@jest/globals';
import {
  buildTask,
  type Condition,
  checkRun,
  checkWorkflow,
  isConditionMet,
  listHints,
  resolveParallel,
  resolveWaitMs,
  selectItems,
  type Workflow,
  WorkflowState,
} from '../src/index.ts';

type Steps = Workflow['steps'];

const task = { handler: 'work' };
const from = ($from: string, fallback?: unknown) => ({ $from, ...(fallback !== undefined && { default: fallback }) });
const reading = (payload: unknown) => ({ task: { ...task, payload } });
const is = (path: string, equals: unknown) => ({ value: from(path), equals });
const never = is('input', 'never');
const FAILS = Symbol('fails');

/** Runs a valid workflow whose steps have these results. Returns how each step ends. */
function play(given: Workflow, results: Readonly<Record<string, unknown>> = {}): Record<string, string> {
  const state = new WorkflowState(checkRun({ workflow: given }));
  for (let ready = state.takeReady(); ready.length > 0; ready = state.takeReady()) {
    for (const { name, skip, error } of ready) {
      if (skip === 'stopped') state.finish(name, { kind: 'skipped', why: skip });
      if (skip !== undefined) continue;
      const failure = { kind: 'failed', started: !error, isAllowed: state.rules.mayFail(name) } as const;
      state.finish(
        name,
        error || results[name] === FAILS ? failure : { kind: 'succeeded', result: results[name] ?? 1 },
      );
    }
  }
  return Object.fromEntries([...state.outcomes].map(([name, one]) => [name, 'why' in one ? one.why : one.kind]));
}

const listRun = (...args: Parameters<typeof play>) =>
  Object.entries(play(...args))
    .flatMap(([name, end]) => (end === 'succeeded' ? name : []))
    .join(' ');

describe('nested branches', () => {
  const branches: Steps = {
    branch_1: { task },
    true_1: { when: is('branch_1', true), task },
    false_1: { when: is('branch_1', false), task },
    branch_2: { after: 'false_1', task },
    true_2: { when: is('branch_2', true), task },
    false_2: { when: { not: is('branch_2', true) }, task },
    join_2: { afterAny: ['true_2', 'false_2'], task },
    false_3: { after: 'join_2', task },
    join_1: { afterAny: ['true_1', 'false_3'], task },
  };

  test.each([
    [true, true, 'branch_1 true_1 join_1'],
    [false, true, 'branch_1 false_1 branch_2 true_2 join_2 false_3 join_1'],
    [false, false, 'branch_1 false_1 branch_2 false_2 join_2 false_3 join_1'],
  ])('run only the branch that is taken (%s, %s)', (first, second, expected) => {
    expect(listRun({ version: 3, steps: branches }, { branch_1: first, branch_2: second })).toBe(expected);
  });

  test('are not joined after a failure in one of them', () => {
    const ends = play({ version: 3, steps: branches, onFailure: 'continue' }, { branch_1: true, true_1: FAILS });
    expect(ends).toMatchObject({ false_3: 'upstream_skipped', join_1: 'upstream_failed' });
  });
});

describe('a purge behind a skipped backup', () => {
  const steps = { backup: { when: never, task }, purge: { after: 'backup', task } };

  test.each([
    [{ version: 3 }, 'upstream_skipped'],
    // A stored run may have no version.
    [{}, 'succeeded'],
    [{ version: 1 }, 'succeeded'],
    // Release 1.2 stores definitions with this version.
    [{ version: 2 }, 'succeeded'],
  ])('with %j ends as %s', (version, purge) => {
    expect(play({ ...version, steps })).toEqual({ backup: 'condition', purge });
  });
});

test.each<[string, Steps[string], string, string]>([
  ['after', { after: 'a', task }, 'upstream_skipped', 'succeeded'],
  ['afterAny', { afterAny: ['a', 'ok'], task }, 'succeeded', 'succeeded'],
  ['afterAny without a success', { afterAny: ['a'], task }, 'upstream_skipped', 'upstream_skipped'],
  ['afterAny and a reference', { afterAny: ['a'], ...reading(from('ok')) }, 'upstream_skipped', 'upstream_skipped'],
  ['a reference', reading(from('a.x')), 'upstream_skipped', 'upstream_skipped'],
  ['a default', reading(from('a', 0)), 'succeeded', 'succeeded'],
  ['another step as the default', reading(from('a', from('ok'))), 'succeeded', 'succeeded'],
  ['defaults without a result', reading(from('a.x', from('a.y'))), 'upstream_skipped', 'upstream_skipped'],
  ['its status', reading(from('steps.a.outcome')), 'succeeded', 'succeeded'],
  ['each', { each: from('a'), task }, 'upstream_skipped', 'upstream_skipped'],
  ['sleep', { sleep: from('a') }, 'upstream_skipped', 'upstream_skipped'],
  ['envFrom', { task: { argv: ['rm'] }, envFrom: { A: 'a' } }, 'upstream_skipped', 'upstream_skipped'],
  ['a negated test', { when: { not: is('a', 1) }, task }, 'upstream_skipped', 'upstream_skipped'],
  ['a missing key', { when: { value: from('a.x'), exists: false }, task }, 'upstream_skipped', 'upstream_skipped'],
  ['a missing result', { when: { value: from('a'), exists: false }, task }, 'succeeded', 'succeeded'],
  ['a test in a join', { afterAny: ['a', 'ok'], when: { not: is('a', 1) }, task }, 'succeeded', 'succeeded'],
  ['run: finished', { after: 'a', run: 'finished', task }, 'succeeded', 'succeeded'],
  ['run: failed', { after: 'a', run: 'failed', task }, 'not_needed', 'succeeded'],
])('version 3 decides on a step with %s after a skip and an allowed failure', (_, b, afterSkip, afterFailure) => {
  const end = (a: Steps[string]) => play({ version: 3, steps: { a, ok: { task }, b } }, { a: FAILS }).b;
  expect([end({ when: never, task }), end({ allowFailure: true, task })]).toEqual([afterSkip, afterFailure]);
});

describe('fallbacks', () => {
  const steps: Steps = {
    primary: { task },
    store: { after: 'primary', task },
    cache: { fallbackFor: 'primary', task },
    stub: { fallbackFor: 'cache', task },
    publish: { afterAny: ['primary', 'cache', 'stub'], task },
  };

  test.each([
    [{}, 'primary store publish'],
    [{ primary: FAILS }, 'cache publish'],
    [{ primary: FAILS, cache: FAILS }, 'stub publish'],
    [{ primary: FAILS, cache: FAILS, stub: FAILS }, ''],
  ])('run in turn until one succeeds (%#)', (results, expected) => {
    expect(listRun({ version: 3, steps }, results)).toBe(expected);
    expect(listHints({ version: 3, steps })).toEqual([]);
  });

  test('fail if they are needed and their condition does not hold', () => {
    const workflow = { version: 3, steps: { primary: { task }, cache: { fallbackFor: 'primary', when: never, task } } };
    expect([play(workflow).cache, play(workflow, { primary: FAILS }).cache]).toEqual(['not_needed', 'failed']);
  });

  test.each<[Steps, string]>([
    [{ cache: { fallbackFor: 'primary', task }, publish: { after: 'primary', task } }, 'afterAny: [primary, cache]'],
    [
      { cache: { after: 'primary', run: 'failed', task }, publish: { afterAny: ['primary', 'cache'], task } },
      'give cache "fallbackFor"',
    ],
  ])('get a hint if no step can follow them (%#)', (more, text) => {
    const hints = listHints(checkWorkflow({ version: 3, steps: { primary: { task }, ...more } }));
    expect(hints.map(({ message }) => message)).toEqual([expect.stringContaining(text)]);
  });
});

describe('not, all and any', () => {
  const scope = { input: { n: 2 }, steps: new Map() };
  const [yes, no, broken] = [is('input.n', 2), is('input.n', 3), is('input.missing', 1)];

  test.each<[Condition, boolean]>([
    [{ not: no }, true],
    [{ all: [yes, { not: yes }] }, false],
    [{ all: [yes, { any: [no, yes] }] }, true],
    [{ any: [no, no] }, false],
    [{ any: [yes, broken] }, true],
    [{ all: [no, broken] }, false],
  ])('%j is %s', (condition, expected) => {
    expect(isConditionMet(condition, scope)).toBe(expected);
  });

  test('filter the items of a fan-out', () => {
    const when = { all: [yes, { not: is('item', 'b') }] };
    expect(selectItems({ task, each: ['a', 'b', 'c'], when }, scope).map(({ index }) => index)).toEqual([0, 2]);
  });
});

test('references supply "on", "sleep", "timeout" and "parallel"', () => {
  const scope = { input: { zone: 'b\n', wait: '2s\n', count: '3\n', zero: 0 }, steps: new Map() };
  const step = { task: { ...task, on: { zone: from('input.zone') } } };
  const tagNames = { step: 'step', item: 'item' };
  expect(buildTask(step, { name: 'a', scope, tagNames }).on).toEqual({ zone: 'b' });
  expect(resolveWaitMs({ sleep: from('input.wait') }, scope)).toBe(2_000);
  expect(resolveWaitMs({ signal: 'go', timeout: from('input.other', 5) }, scope)).toBe(5);
  expect(resolveParallel({ parallel: from('input.count') }, scope)).toBe(3);
  expect(() => resolveWaitMs({ sleep: from('input.count') }, scope)).toThrow('"sleep" must be a duration');
  expect(() => resolveParallel({ parallel: from('input.zero') }, scope)).toThrow('but input.zero is 0');
});

test.each<Steps[string]>([
  { afterAny: ['a'], task },
  { allowFailure: true, task },
  { fallbackFor: 'a', task },
  { when: { any: [never] }, task },
  { sleep: from('a') },
  { signal: 'go', timeout: from('a') },
  { each: [1], parallel: from('a'), task },
  { task: { ...task, on: { zone: from('a') } } },
])('%j requires version 3, on submit and on a worker', (b) => {
  const steps = { a: { task }, b };
  expect(() => checkWorkflow({ version: 1, steps })).toThrow('requires "version: 3"');
  expect(() => checkRun({ workflow: { version: 2, steps } })).toThrow('requires "version: 3"');
  expect(checkWorkflow({ version: 3, steps })).toEqual({ version: 3, steps });
});

test.each<[string, object]>([
  ['unknown step "aa"', { c: { afterAny: ['aa'], task } }],
  ['unknown step "aa"', { c: { fallbackFor: 'aa', task } }],
  ['must be a list of step names', { c: { afterAny: 'a', task } }],
  ['both "afterAny" and "run: finished"', { c: { afterAny: ['a'], run: 'finished', task } }],
  ['both "undoes" and "allowFailure"', { c: { undoes: 'a', allowFailure: true, task } }],
  ['both "allowFailure" and the fallback c', { a: { allowFailure: true, task }, c: { fallbackFor: 'a', task } }],
  ['give d "fallbackFor: c"', { c: { fallbackFor: 'a', task }, d: { fallbackFor: 'a', task } }],
  ['the clean-up step b', { b: { after: 'a', run: 'finished', task }, c: { fallbackFor: 'b', task } }],
  ['Use steps.a.error', { c: { fallbackFor: 'a', ...reading(from('a')) } }],
  ['{ $from: a, default: { $from: b } }', { c: { afterAny: ['a', 'b'], ...reading(from('a')) } }],
  ['cannot reference "item" in "parallel"', { c: { each: [1], parallel: from('item'), task } }],
  ['has both "not" and "value"', { c: { when: { ...never, not: never }, task } }],
  ['Did you mean "equals"', { c: { when: { all: [{ not: { value: 1, equal: 1 } }] }, task } }],
  ['requires a condition', { c: { when: { any: [] }, task } }],
  ['Write { $from: a.ok }', { c: { when: { not: { value: 'a.ok', equals: 1 } }, task } }],
  ['needs both a and c', { c: { fallbackFor: 'a', task }, d: { after: ['a', 'c'], task } }],
  ['needs both c and d', exclusive(is('a', 'air'), is('a', 'sea'))],
  ['needs both c and d', exclusive({ all: [never, is('a', 1)] }, { not: is('a', 1) })],
  ['needs both c and d', exclusive({ value: from('a'), above: 5 }, { value: from('a'), below: 5 })],
  ['contradicts that of step c', { c: { when: is('a', 1), task }, d: { after: 'c', when: is('a', 2), task } }],
  ['give c "fallbackFor"', { c: { after: 'a', run: 'failed', task }, d: { after: ['a', 'c'], task } }],
])('checkWorkflow() reports in version 3: %s (%#)', (message, more) => {
  expect(() => checkWorkflow({ version: 3, steps: { a: { task }, b: { task }, ...more } })).toThrow(message);
});

test.each<object>([
  exclusive(is('a', 12), is('a', '12.0')),
  exclusive(is('a', 1), is('input', 2)),
  exclusive({ value: from('a'), above: 4 }, { value: from('a'), below: 5 }),
  { a: { allowFailure: true, task }, c: { after: 'a', run: 'failed', task }, d: { after: ['a', 'c'], task } },
])('checkWorkflow() accepts a step of version 3 that some outcome starts (%#)', (more) => {
  expect(listHints(checkWorkflow({ version: 3, steps: { a: { task }, ...more } }))).toEqual([]);
});

function exclusive(left: Condition, right: Condition): Steps {
  const branches = { c: { when: left, task }, d: { when: right, task }, e: { after: 'c', task } };
  return { ...branches, join: { after: 'e', ...reading(from('d')) } };
}
