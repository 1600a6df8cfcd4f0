import { expect, jest, test } from '@jest/globals';
import { type EndedAttempt, logCompletion } from '../src/session/log-completion.ts';

function logEnd(outcome: string, error: { code: string; message: string; undoFailed?: true }) {
  const logger = { debug: jest.fn(), info: jest.fn(), warn: jest.fn(), error: jest.fn() };
  logCompletion(logger, {
    attempt: { workerId: 'w1', taskId: 't1', assignment: { attempt: 2 } },
    result: { kind: 'failed', error: { code: error.code, message: 'stopped' } },
    completion: { kind: 'final', status: { outcome, error } },
  } as unknown as EndedAttempt);
  return logger.warn.mock.calls
    .map(([facts]) => facts as { event: string })
    .filter(({ event }) => event === 'undo_failed');
}

test.each([
  ['failed', 'step_failed'],
  ['cancelled', 'cancelled'],
])('a %s task logs undo_failed only if it has left work in place', (outcome, code) => {
  const message = 'the undo of charge has failed';
  expect(logEnd(outcome, { code, message, undoFailed: true })).toEqual([
    { event: 'undo_failed', workerId: 'w1', taskId: 't1', attempt: 2, outcome, reason: message },
  ]);
  expect(logEnd(outcome, { code, message })).toEqual([]);
});
