import { expect, test } from '@jest/globals';
import { silent } from '@reeve/base';
import { atTestEnd, eventually } from '@reeve/testkit';
import { chooseRetentionLimits } from '../src/scheduling/retention-limits.ts';
import { RestartableCoordinator, Stage } from './stage.ts';

const MEBIBYTE = 1024 * 1024;

test('a configured limit applies at any capacity', () => {
  const limits = chooseRetentionLimits({ retainFinishedBytes: 512 * MEBIBYTE }, 400 * MEBIBYTE);
  expect(limits).toMatchObject({ retainFinishedMax: 74_899, retainFinishedBytes: 512 * MEBIBYTE });
});

test("a primary recognizes Reeve's coordinator, and fits the defaults to its capacity", async () => {
  const lines: object[] = [];
  const logger = { ...silent, info: (facts: object) => void lines.push(facts), child: () => logger };
  const coordinator = new RestartableCoordinator();
  coordinator.memoryLimitBytes = 1440 * MEBIBYTE;
  await coordinator.start();
  atTestEnd(() => coordinator.stop());
  await (await Stage.open(coordinator, '/reeve')).master('m', { logger });
  const elected = () => lines.find((facts) => 'event' in facts && facts.event === 'primary_elected');
  await eventually(() => elected() !== undefined, { what: 'the master is elected' });
  expect(elected()).toMatchObject({ retainFinishedMax: 100_000, retainFinishedBytes: 80 * MEBIBYTE });
});

test('a large coordinator keeps the full defaults', () => {
  const limits = chooseRetentionLimits({}, 8192 * MEBIBYTE);
  expect(limits).toMatchObject({ retainFinishedMax: 100_000, retainFinishedBytes: 512 * MEBIBYTE });
});
