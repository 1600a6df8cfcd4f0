import { expect, test } from '@jest/globals';
import type { Colors } from '@reeve/command/output/colors';
import { renderSteps } from '../src/output/steps.ts';

const colors = new Proxy({}, { get: () => String }) as Colors;

test('renderSteps() lists the failed tries of a step that has succeeded, as plain text', () => {
  const error = { message: 'over\u001b[2Jloaded', code: 'E529', cause: { message: 'queue full' } };
  const failedTries = [{ attempt: 1, startedAt: 0, finishedAt: 5, error, fields: { responseBody: 'try later' } }];
  const step = { name: 'model', kind: 'step', state: 'succeeded', startedAt: 0, failures: 1, failedTries } as const;
  const text = renderSteps([step], { colors, width: 40 }, { now: 9, isFinished: true });
  expect(text).toMatch(/^model +1 .*loaded \(E529\) caused by queue full \{"responseBody":"try later"\}$/m);
  expect(text).not.toContain('\u001b');
});

test('renderSteps() shows undos and undone steps', () => {
  const done = { kind: 'step', state: 'succeeded', startedAt: 0 } as const;
  const steps = [
    { ...done, name: 'reserve' },
    { ...done, name: 'reeve:undo reserve', undoes: 'reserve' },
  ];
  const text = renderSteps(steps, { colors, width: 80 }, { now: 9, isFinished: true });
  expect(text).toMatch(/^reserve +step +undone.*\nundo reserve +undo +succeeded/m);
});

test('renderSteps() does not show the submit of a child as its success', () => {
  const submit = { name: 'reeve:child ship', kind: 'step', state: 'succeeded', startedAt: 0 } as const;
  expect(renderSteps([submit], { colors, width: 80 }, { now: 9, isFinished: true })).toMatch(
    /^child ship +step +submitted/m,
  );
});

test('renderSteps() shows the release that began a wait, and each one that has run a step', () => {
  const takenOver = { state: 'succeeded', startedAt: 0, release: 'v2', beganOn: 'v1', takenOver: true } as const;
  const steps = [
    { ...takenOver, name: 'nap', kind: 'sleep' },
    { ...takenOver, name: 'charge', kind: 'step' },
  ] as const;
  const text = renderSteps(steps, { colors, width: 120 }, { now: 9, isFinished: true });
  expect(text).toMatch(/^nap .* v1(?!,).*\ncharge .* v1, v2/m);
});
