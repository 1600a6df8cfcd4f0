import { describe, expect, test } from '@jest/globals';
import {
  type Assignment,
  type AttemptEnd,
  applyHandlerDefaults,
  buildCancellation,
  type Canceller,
  classifyWork,
  decodeCanceller,
  decodeRecord,
  encodeEnd,
  encodeRecord,
  FIRST_ATTEMPT,
  findCanceller,
  hasSensitiveSteps,
  hasYielded,
  Layout,
  NOT_STARTED,
  replacedStatus,
  type TaskSpec,
  toNextAssignment,
  toRequirements,
  toTaskProgress,
} from '../src/index.ts';
import { describeCauses } from '../src/records/task-error.ts';
import { idOf, specOf } from './fixtures.ts';

describe('decodeCanceller()', () => {
  const requestsOfVersion11 = [
    [{}, 'operator'],
    [{ by: 'ada', reason: `duplicate of ${idOf(1)}` }, 'operator'],
    [{ by: 'ada', reason: 'deadline_exceeded' }, 'operator'],
    [{ reason: 'deadline_exceeded' }, 'deadline'],
    [{ by: 'ada', reason: `parent task ${idOf(1)} was cancelled` }, 'parent'],
    [{ reason: `workflow ${idOf(1)} is stopping` }, 'parent'],
  ] as const;

  test.each(requestsOfVersion11)('decodes %j of version 1.1 as %s', (request, canceller) => {
    expect(decodeCanceller(request)).toBe(canceller);
  });

  test.each<Canceller>(['operator', 'handler', 'parent', 'deadline', 'replacement'])(
    'returns the stored canceller %s, whatever the reason says',
    (canceller) => {
      for (const [details] of requestsOfVersion11) {
        const stored = encodeRecord('cancellation', buildCancellation(canceller, details));
        expect(decodeCanceller(decodeRecord('cancellation', stored))).toBe(canceller);
      }
    },
  );

  test('recognizes a replacement in a request and in a status', () => {
    expect(decodeCanceller({ replacedBy: idOf(1) })).toBe('replacement');
    expect(findCanceller(replacedStatus(idOf(1), 0))).toBe('replacement');
    expect(findCanceller({ outcome: 'failed', attempts: 1, finishedAt: 0 })).toBeUndefined();
  });
});

describe('toTaskProgress()', () => {
  const CODES = { failure: 'handler_failed', deferral: 'deferred' };

  function progressAfter(ends: readonly AttemptEnd[]) {
    let record = NOT_STARTED;
    let assignment: Assignment = FIRST_ATTEMPT;
    for (const [at, end] of ends.entries()) {
      const lastError = { code: end === 'failure' || end === 'deferral' ? CODES[end] : end, message: '' };
      const deferrals = ends.slice(0, at + 1).filter((one) => one === 'deferral').length;
      const details = end === 'suspension' ? { suspended: {} } : { lastError };
      record = { ...encodeEnd(assignment, end), notBefore: 0, deferrals, ...details };
      assignment = toNextAssignment(record, 'repeatable');
    }
    return toTaskProgress(record);
  }

  test.each<[AttemptEnd[], number, number, boolean]>([
    [[], 0, 0, false],
    [['failure'], 1, 0, true],
    [['deferral'], 0, 0, true],
    [['suspension'], 0, 0, false],
    [['worker_stopped', 'worker_lost'], 0, 1, false],
    [['deferral', 'worker_lost', 'failure', 'worker_stopped'], 1, 1, true],
    [['worker_lost', 'worker_lost', 'suspension', 'worker_lost'], 0, 1, false],
  ])('after %j counts %d failures and %d crashes', (ends, failures, crashes, isYielding) => {
    const progress = progressAfter(ends);
    expect(progress).toMatchObject({ lastEnd: ends.at(-1), failures, crashes });
    expect(hasYielded(progress)).toBe(isYielding);
  });
});

describe('classifyWork()', () => {
  test.each([
    [{ kind: 'command' } as const, { kind: 'command' }],
    [{ handler: 'resize', payload: { workflow: {} } }, { kind: 'handler' }],
    [{ handler: 'workflow:run', payload: { id: 7 } }, { kind: 'handler' }],
    [
      { handler: 'workflow:run', payload: { workflow: {} } },
      { kind: 'workflow', name: 'run' },
    ],
    [
      { handler: 'workflow:shards:resize', payload: { workflow: {} } },
      { kind: 'workflow', name: 'shards:resize', fanOut: 'shards' },
    ],
  ])('classifies %j', (work, expected) => {
    expect(classifyWork(work)).toEqual(expected);
  });

  test('gives a plain handler with the name of a workflow the requirements of a handler', () => {
    const spec = specOf({ work: { kind: 'handler', handler: 'workflow:run', payload: null } });
    expect(toRequirements(spec)).toEqual({
      queue: 'default',
      handler: 'workflow:run',
      repeat: 'repeatable',
      prefetch: 'allowed',
    });
  });
});

test('toNextAssignment() omits a count of zero, which would keep the assignment from the fast decoder', () => {
  expect(toNextAssignment(NOT_STARTED, 'repeatable')).toEqual(FIRST_ATTEMPT);
});

test('hasSensitiveSteps() finds a step at any depth of a workflow', () => {
  const step = { task: { handler: 'echo', sensitive: ['pin'] } };
  const plain = { task: { handler: 'echo' } };
  const workflowOf = (steps: unknown) => ({ handler: 'workflow:run', payload: { workflow: { steps } } });
  const found = workflowOf({ plain, step });
  expect([found, workflowOf({ plain, nested: { task: found } })].map(hasSensitiveSteps)).toEqual([true, true]);
  const others = [workflowOf({ plain }), workflowOf(null), workflowOf('text'), { ...found, handler: 'echo' }];
  expect(others.filter(hasSensitiveSteps)).toEqual([]);
});

test.each<[string, Partial<TaskSpec>, boolean]>([
  ['a serial key', { keys: ['serial:a'] }, true],
  ['no serial key', { keys: ['customer:a'] }, false],
  ['keepOrder turned off', { keys: ['serial:a'], explicit: ['keepOrder'] }, false],
])("applyHandlerDefaults() with a handler's keepOrder, for a task with %s", (_, spec, keepOrder) => {
  expect(applyHandlerDefaults(specOf(spec), { keepOrder: true }).keepOrder === true).toBe(keepOrder);
});

test('Layout.locate() ignores the paths of another root', () => {
  const path = new Layout().task(idOf(1));
  expect(new Layout().locate(path)).toEqual({ kind: 'task', taskId: idOf(1) });
  for (const other of ['/other/', '/reeve-'])
    expect(new Layout().locate(path.replace('/reeve/', other))).toBeUndefined();
});

test('describeCauses() indents members and causes by depth', () => {
  const member = { name: 'TypeError', message: 'first', cause: { message: 'refused', code: 'ECONNREFUSED' } };
  expect(describeCauses({ errors: [member], errorsOmitted: 2, cause: { message: 'last' } })).toEqual([
    '- TypeError: first',
    '  refused (ECONNREFUSED)',
    '- and 2 more',
    'last',
  ]);
});
