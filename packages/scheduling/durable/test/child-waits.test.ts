import { expect, jest, test } from '@jest/globals';
import type { ChildSubmitter } from '@reeve/attempts/handler/child-submitter';
import { deferred } from '@reeve/base';
import { idOf } from '../../tasks/test/fixtures.ts';
import { ChildWaits } from '../src/children/child-waits.ts';
import type { DurablePass } from '../src/engine/durable-pass.ts';

const nextTurn = () => new Promise(setImmediate);

test.each([
  ['suspends a parent that blocks its child', { isBlocking: true }, 1],
  ['lets a parent linger that does not block its child', { isBlocking: false }, 0],
  ['lets a parent linger while a step runs', { isBlocking: true, steps: ['running'] }, 0],
  ['ignores an answer about a child that has finished meanwhile', { isBlocking: true, finishes: true }, 0],
])('ChildWaits %s', async (_, setting: { isBlocking: boolean; steps?: string[]; finishes?: boolean }, calls) => {
  const hurry = jest.fn();
  const answer = deferred<boolean>();
  const pass = {
    pace: { pause: async () => {} },
    over: {},
    suspender: { hurry },
    runningSteps: new Set(setting.steps),
  };
  const waits = new ChildWaits(
    pass as unknown as DurablePass,
    { call: () => answer.promise } as unknown as ChildSubmitter,
  );
  waits.add(idOf(1));
  await nextTurn();
  if (setting.finishes) waits.remove(idOf(1));
  answer.resolve(setting.isBlocking);
  await nextTurn();
  expect(hurry).toHaveBeenCalledTimes(calls);
});
