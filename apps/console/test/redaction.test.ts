import { expect, test } from '@jest/globals';
import type { Caller } from '../src/auth/caller.ts';
import { redactSteps } from '../src/auth/redaction.ts';
import { type Right, toRights } from '../src/auth/rights.ts';

test('redactSteps() shows the details of a failed try only with the "payloads" right', () => {
  const brief = { attempt: 1, startedAt: 1, finishedAt: 2, error: { message: 'refused' } };
  const tried = {
    ...brief,
    error: { ...brief.error, cause: { message: 'inner' } },
    stack: 'at',
    log: 'secret',
    fields: { body: 'x' },
  };
  const step = { name: 'model', kind: 'step', state: 'succeeded', startedAt: 1 } as const;
  const show = (may: readonly Right[]) =>
    redactSteps({ rights: toRights(may) } as Caller, { entries: [{ ...step, failedTries: [tried] }], signals: [] });
  expect(show(['read'])).toHaveProperty('steps', [{ ...step, failedTries: [brief] }]);
  expect(show(['read', 'payloads'])).toHaveProperty('steps', [{ ...step, failedTries: [tried] }]);
});

test('redactSteps() shows the output of the last try only with the "payloads" right', () => {
  const times = { startedAt: 300, waitedMs: 200 };
  const step = { name: 'model', kind: 'step', state: 'succeeded', startedAt: 1 } as const;
  const entries = [{ ...step, lastTry: { ...times, log: 'secret' } }];
  const show = (may: readonly Right[]) => redactSteps({ rights: toRights(may) } as Caller, { entries, signals: [] });
  expect(show(['read'])).toHaveProperty('steps', [{ ...step, lastTry: times }]);
  expect(show(['read', 'payloads'])).toHaveProperty('steps', entries);
});
