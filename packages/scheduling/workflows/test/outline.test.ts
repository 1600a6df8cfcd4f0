import { describe, expect, test } from '@jest/globals';
import { FamilyRecord, type TaskId } from '@reeve/tasks';
import { type ChildTask, type OutlineOptions, type Step, summarizeSteps } from '../src/index.ts';

const task = { handler: 'do' };
const steps: Readonly<Record<string, Step>> = {
  list: { task },
  each: { task, each: { $from: 'list' } },
  last: { task, after: 'each' },
  undo: { task, after: 'each', run: 'failed' },
  tell: { task, after: 'list', when: { value: { $from: 'input' }, equals: true } },
};

function child(step: string, state: ChildTask['state'], item?: number, submittedAt = 0): ChildTask {
  const tags = { step, ...(item !== undefined && { item: `${item}` }) };
  return { taskId: `${step}-${item}` as TaskId, tags, state, submittedAt };
}

function states(options: Omit<OutlineOptions, 'workflow'>, own = steps): string {
  return summarizeSteps({ workflow: { steps: own }, ...options })
    .map(({ state, why }) => why ?? state)
    .join(' ');
}

const list = child('list', 'succeeded');
const failed = { outcome: 'failed' } as const;

// The order is list, each, last, undo, tell.
test.each<[string, OutlineOptions['status'], readonly ChildTask[], string]>([
  [
    'shows unreached steps as open',
    undefined,
    [list, child('each', 'succeeded', 0), child('each', 'running', 1)],
    'succeeded running open open open',
  ],
  [
    'skips a compensation that only an earlier run needed',
    { outcome: 'succeeded' },
    [list, child('each', 'succeeded', 0), child('last', 'succeeded'), child('undo', 'succeeded')],
    'succeeded succeeded succeeded not_needed condition',
  ],
  [
    'infers why steps were skipped',
    failed,
    [list, child('each', 'failed', 0), child('undo', 'succeeded')],
    'succeeded failed upstream_failed succeeded condition',
  ],
  [
    'shows an empty fan-out as succeeded',
    { outcome: 'succeeded' },
    [list, child('last', 'succeeded')],
    'succeeded succeeded succeeded not_needed condition',
  ],
  [
    'uses the latest task of a step',
    undefined,
    [child('list', 'failed', 0, 1), child('list', 'running', 0, 2)],
    'running open open open open',
  ],
  [
    'prefers the step records of a failed run',
    {
      ...failed,
      error: { code: 'step_failed', message: '', steps: { each: { state: 'failed' }, tell: { state: 'stopped' } } },
    },
    [list],
    'succeeded failed upstream_failed not_needed stopped',
  ],
  [
    'finds the failed step in the message of an older worker',
    { ...failed, error: { code: 'step_failed', message: 'step each[2]: too large' } },
    [list],
    'succeeded failed upstream_failed not_needed condition',
  ],
])('summarizeSteps() %s', (_, status, children, expected) => expect(states({ status, children })).toBe(expected));

test.each([undefined, failed, { outcome: 'succeeded' } as const])(
  'a step within failuresMax has succeeded: %j',
  (status) => {
    const own = { all: { task, each: [1, 2], failuresMax: 1 }, next: { task, after: 'all' } };
    const children = [child('all', 'succeeded', 0), child('all', 'failed', 1), child('next', 'succeeded')];
    expect(states({ status, children }, own)).toBe('succeeded succeeded');
  },
);

test('summarizeSteps() tells items apart when the step has its own "item" tag', () => {
  const workflow = { steps: { all: { task: { ...task, tags: { item: 'sku' } }, each: [1, 2] } } };
  const children = ['0', '1'].map((index) => ({
    ...list,
    taskId: index as TaskId,
    tags: { step: 'all', item: 'sku', 'reeve.item': index },
  }));
  expect(summarizeSteps({ workflow, status: undefined, children })[0]?.tasks).toEqual({ succeeded: 2 });
});

test.each([
  ['succeeded', { finishedAt: 9 }],
  ['failed', { finishedAt: 9, message: 'boom', taskId: 'all-1' }],
  ['running', {}],
] as const)('summarizeSteps() gives the times and the error of a step whose last item is %s', (state, expected) => {
  const children = [
    { ...child('all', 'succeeded', 0), startedAt: 3, finishedAt: 9 },
    { ...child('all', state, 1), startedAt: 2, ...(state !== 'running' && { finishedAt: 5 }), message: 'boom' },
  ];
  const [summary] = summarizeSteps({ workflow: { steps: { all: { task, each: [1, 2] } } }, status: failed, children });
  expect(summary).toEqual({ name: 'all', after: [], state, tasks: expect.anything(), startedAt: 2, ...expected });
});

test.each([
  ['a forced cancellation has stopped', 'cancelled', undefined, undefined],
  ['had failed before a forced cancellation', 'failed', undefined, true],
  ['the workflow has stopped', 'cancelled', {}, undefined],
  ['an operator had cancelled', 'cancelled', { isAllowed: true }, true],
] as const)('summarizeSteps() tells whether the failure is allowed of a step that %s', (_, state, end, mayFail) => {
  const lint = child('lint', state);
  const record = new FamilyRecord({ run: 0 }, [{ kind: 'child', key: 'lint', taskId: lint.taskId, run: 0 }]);
  if (end) record.add({ kind: 'end', step: 'lint', run: 0, state: 'failed', ...end });
  const workflow = { version: 3, steps: { lint: { task, allowFailure: true } } };
  const [summary] = summarizeSteps({ workflow, record, status: { outcome: 'cancelled' }, children: [lint] });
  expect([summary?.state, summary?.mayFail]).toEqual(['failed', mayFail]);
});

test.each([
  ['last', 'succeeded waiting'],
  ['tidy', 'running open'],
])('summarizeSteps() judges a fan-out without a recorded end once the step %s has started', (next, expected) => {
  const own = {
    all: { task, each: [1] },
    last: { task, after: 'all' },
    tidy: { task, after: 'all', run: 'finished' },
  } as const;
  const [item, later] = [child('all', 'succeeded', 0), child(next, 'waiting')];
  const record = new FamilyRecord({ run: 0 }, [
    { kind: 'child', key: 'all[0]', taskId: item.taskId, run: 0 },
    { kind: 'child', key: next, taskId: later.taskId, run: 0 },
  ]);
  expect(states({ record, status: undefined, children: [item, later] }, own)).toMatch(new RegExp(`^${expected}`));
});

describe('summarizeSteps() of a failed run with an undo step', () => {
  const own = { charge: { task }, refund: { task, undoes: 'charge' } };
  const charge = (submittedAt: number) => ({ ...child('charge', 'succeeded', undefined, submittedAt), startedAt: 4 });
  const refund = child('refund', 'succeeded', undefined, 2);

  test.each<[string, readonly ChildTask[], string]>([
    ['shows the undo of the current task', [charge(1), refund], 'succeeded succeeded'],
    ['ignores the undo of an earlier task', [charge(3), refund], 'succeeded stopped'],
    ['needs no undo for a task that never started', [child('charge', 'cancelled')], 'failed not_needed'],
  ])('%s', (_, children, expected) => expect(states({ status: failed, children }, own)).toBe(expected));
});

describe('summarizeSteps() of an archived run', () => {
  const succeeded = { outcome: 'succeeded' } as const;
  const timedOut = { outcome: 'failed', error: { code: 'step_failed', message: 'step approve: Timed out' } } as const;

  test.each([
    ['received a signal', succeeded, { signals: ['ok'], signal: { name: 'ok' } }, 'succeeded'],
    ['timed out', succeeded, { signals: ['ok'] }, 'failed'],
    ['received a signal, in the history of version 1.2', succeeded, {}, 'succeeded'],
    ['timed out, in the history of version 1.2', timedOut, {}, 'failed'],
  ])('shows a signal step that %s', (_, status, fields, state) => {
    const entries = [{ name: 'approve', kind: 'signal', state: 'succeeded', startedAt: 1, ...fields } as const];
    const workflow = { steps: { approve: { signal: 'ok' } } };
    expect(summarizeSteps({ workflow, status, children: [], entries })[0]?.state).toBe(state);
  });

  test('shows a step as skipped that an earlier run has undone, and the last one has not repeated', () => {
    const own = { charge: { task, when: { value: 1, equals: 2 } }, refund: { task, undoes: 'charge' } };
    const children = [child('charge', 'succeeded', undefined, 1), child('refund', 'succeeded', undefined, 2)];
    expect(states({ status: succeeded, children }, own)).toBe('condition succeeded');
  });
});

test.each([
  ['only its failed item was undone', [], 'failed'],
  ['its other item was undone too, which runs again', ['refund[0]'], 'open'],
])('summarizeSteps() shows a retried fan-out with an allowed failure if %s', (_, undoneLater, expected) => {
  const task = { handler: 'work' };
  const own = { card: { task, each: [0, 1], allowFailure: true }, refund: { task, undoes: 'card' } };
  const link = (key: string) => ({ kind: 'child', key, taskId: key as TaskId, run: 0 }) as const;
  const record = new FamilyRecord({ run: 1 }, [
    ...['card[0]', 'card[1]', 'refund[1]'].map(link),
    { kind: 'end', step: 'card', run: 0, state: 'failed', isAllowed: true },
    ...undoneLater.map(link),
    { kind: 'kept', step: 'card', run: 1 },
  ]);
  const [card] = summarizeSteps({ workflow: { steps: own }, record, status: undefined, children: [] });
  expect(card?.state).toBe(expected);
});
