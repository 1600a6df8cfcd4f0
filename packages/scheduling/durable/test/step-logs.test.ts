import { expect, test } from '@jest/globals';
import { OutputTail } from '@reeve/attempts/attempt/output-tail';
import { measureJson } from '@reeve/base';
import { StepLogBudget, TRY_LOG_BYTES_MAX, toTryLog } from '../src/steps/step-logs.ts';

function toOutput(text: string): OutputTail {
  const output = new OutputTail(TRY_LOG_BYTES_MAX);
  output.push(Buffer.from(text));
  return output;
}

test.each(['a', '😀', '\u0000', '"'])('toTryLog() keeps the end of long output of %j within its limit', (character) => {
  const log = toTryLog(toOutput(`${character.repeat(9_000)}end`));
  expect(log).toMatch(/^…[^\ufffd]{300,}end$/u);
  expect(measureJson(log)).toBeLessThanOrEqual(TRY_LOG_BYTES_MAX);
});

test('StepLogBudget bounds the output of a task, including that of earlier passes', () => {
  const take = (budget: StepLogBudget) => budget.take(toOutput('a'.repeat(9_000)));
  const budget = new StepLogBudget([]);
  const logs = Array.from({ length: 1_000 }, () => take(budget));
  expect(measureJson(logs)).toBeLessThan(512 * 1024);
  const step = { name: 'a', kind: 'step', state: 'succeeded', startedAt: 0 } as const;
  const resumed = new StepLogBudget(logs.map((log) => ({ ...step, lastTry: { startedAt: 0, log } })));
  expect(measureJson(take(resumed))).toBeLessThanOrEqual(256);
});
