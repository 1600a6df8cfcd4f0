import { describe, expect, test } from '@jest/globals';
import type { TaskId } from '@reeve/tasks';
import { type Call, type Family, planRetry, planUndo, type RetryRequest } from '../src/index.ts';

type Given = Partial<Call> & Pick<Call, 'name'>;

function toFamily(calls: readonly Given[], kind: Family['kind'], taskId = 'root'): Family {
  const defaults = { kind: kind === 'durable' ? 'step' : 'child', state: 'succeeded', began: true } as const;
  return { taskId: taskId as TaskId, kind, calls: calls.map((call) => ({ ...defaults, ...call })) };
}

/** A durable function that makes its calls in turn. */
function inTurn(calls: readonly Given[], taskId?: string): Family {
  return toFamily(
    calls.map((call, at) => ({ after: at, order: at + 1, ...call })),
    'durable',
    taskId,
  );
}

function plan(family: Family, request?: RetryRequest) {
  const planned = planRetry(family, request);
  const toNames = (calls: readonly { name: string; renewed?: true }[]) =>
    calls.map(({ name, renewed }) => (renewed ? `${name}*` : name)).join();
  return planned.refused === undefined
    ? `reopen ${toNames(planned.reopen)}; discard ${toNames(planned.discard)}`
    : `${planned.refused}: ${toNames(planned.inPlace)}`;
}

const ship = { name: 'ship', state: 'failed', thrown: true } as const;
const card = { name: 'card', state: 'failed' } as const;

describe('planRetry()', () => {
  test('marks a call as undone only once its undo has completed', () => {
    const family = inTurn([{ name: 'log' }, { name: 'reserve', undo: 'begun' }, { name: 'charge', undo: 'done' }]);
    const planned = planRetry(family, { fresh: true, force: true });
    const calls = planned.refused === undefined ? planned.discard : [];
    expect(calls.map(({ undone }) => undone)).toEqual([undefined, undefined, true]);
  });

  test.each<[string, readonly Given[], RetryRequest, string]>([
    ['renews an undone charge', [{ name: 'charge', undo: 'done' }, ship], {}, 'reopen charge*; discard ship'],
    ['counts an undo that has begun', [{ name: 'charge', undo: 'begun' }, ship], {}, 'reopen charge*; discard ship'],
    ['refuses after a clean-up', [{ name: 'charge' }, ship, { name: 'refund' }], {}, 'work_in_place: refund'],
    ['refuses after a clean-up that threw', [ship, { name: 'refund', state: 'failed' }], {}, 'work_in_place: refund'],
    ['keeps a clean-up on request', [ship, { name: 'refund' }], { keep: true }, 'reopen ship; discard '],
    ['discards a repeatable alert', [ship, { name: 'alert', repeatable: true }], {}, 'reopen ship; discard alert*'],
    ['leaves a replaced failure', [card, { name: 'invoice' }, ship], {}, 'reopen ship; discard '],
    ['leaves an undone failure', [{ ...card, undo: 'done' }, { name: 'invoice' }, ship], {}, 'reopen ship; discard '],
    ['reopens an unnamed last failure', [{ name: 'quote' }, card], {}, 'reopen card; discard '],
    ['lists a step that was left running', [{ name: 'a', state: 'open', order: undefined }], {}, 'reopen a; discard '],
    ['repeats caught failures', [card, { name: 'report' }], { repeatCaught: true }, 'reopen card; discard '],
    [
      'refuses to drop a signal',
      [
        { name: 'a', undo: 'done' },
        { name: 'paid', kind: 'signal' },
      ],
      {},
      'work_in_place: paid',
    ],
    ['repeats from a step', [{ name: 'a' }, { name: 'b' }, { name: 'c' }], { from: ['b'] }, 'reopen b*; discard c*'],
    ['needs force for a due undo', [{ name: 'a', undo: 'due' }], { fresh: true }, 'undo_not_run: a'],
    ['accepts force', [{ name: 'a', undo: 'due' }], { fresh: true, force: true }, 'reopen ; discard a*'],
    ['refuses an unknown start', [{ name: 'a' }], { from: ['b'] }, 'unknown_call: '],
  ])('%s', (_, calls, request, expected) => {
    expect(plan(inTurn(calls), request)).toBe(expected);
  });

  test('reopens a parallel failure, and leaves a parallel success', () => {
    const calls = [ship, { ...card, after: 0 }, { name: 'mail', after: 0 }];
    expect(plan(inTurn(calls))).toBe('reopen ship,card; discard ');
  });

  test('passes on the refusal of a child', () => {
    const task = inTurn([ship, { name: 'refund' }], 'order');
    expect(planRetry(toFamily([{ name: 'order', state: 'failed', task }], 'plain'))).toMatchObject({
      refused: 'work_in_place',
      inPlace: [{ taskId: 'order', name: 'refund' }],
    });
  });

  test('keeps the succeeded children of a plain parent', () => {
    expect(plan(toFamily([{ name: 'ada' }, { name: 'cy', state: 'failed' }], 'plain'))).toBe('reopen cy; discard ');
  });

  test('follows the dependencies of a workflow', () => {
    const calls: Given[] = [
      { name: 'quote', undo: 'done' },
      { name: 'skipped', kind: 'gate', dependsOn: ['quote'] },
      { name: 'mail', dependsOn: ['skipped'] },
      { name: 'other' },
    ];
    expect(plan(toFamily(calls, 'workflow'))).toBe('work_in_place: mail');
  });
});

test('planUndo() lists unfinished calls, then the newest, and stops at a commit', () => {
  const { calls } = inTurn([
    { name: 'january', undo: 'committed' },
    { name: 'running', undo: 'due', state: 'interrupted', order: undefined },
    { name: 'seat', undo: 'due' },
    { name: 'card', undo: 'done' },
    { name: 'charge', undo: 'begun' },
  ]);
  expect(planUndo(calls).map(({ name }) => name)).toEqual(['running', 'charge', 'seat']);
});
