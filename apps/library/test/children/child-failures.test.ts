import { afterEach, describe, expect, jest, test } from '@jest/globals';
import { type DurableHandlerContext, durableHandler, newTaskId, type ReeveError } from '@reeve/sdk';
import { ChildAnswers } from '../../src/testing/child-answers.ts';
import { runHandler } from '../../src/testing.ts';
import { planFor } from '../retries/manual-retry.ts';

/** More failures of this size than the journal stores whole. */
const FILLERS = 150;
const DETAILS = 'x'.repeat(8_000);

afterEach(() => void jest.restoreAllMocks());

/** Runs `flow` once failed children have used up the journal's room for failures. The child `flaky` fails only once. */
async function runWithoutRoom<Result>(flow: (context: DurableHandlerContext) => Promise<Result>) {
  const error = Object.assign(new Error(`declined ${DETAILS}`), { code: 'card_declined' });
  const flaky = jest.fn<() => Promise<string>>().mockRejectedValueOnce(error).mockResolvedValue('paid');
  const parent = durableHandler({
    async run(_: null, context) {
      const fill = async (_: unknown, index: number) =>
        (await context.submit('broken', null, { childKey: `filler-${index}` })).finished();
      await Promise.all(Array.from({ length: FILLERS }, fill));
      return flow(context);
    },
  });
  const children = { flaky, broken: () => Promise.reject(error), sound: () => 'ok' };
  return { ...(await runHandler(parent, null, { children })), flaky };
}

describe('a failure for which the journal has no room', () => {
  test('is replayed whole while the child is unchanged', async () => {
    const seen: unknown[] = [];
    await runWithoutRoom(async ({ submit, sleep }) => {
      seen.push(await (await submit('flaky', null, { childKey: 'pay' })).finished());
      await sleep('later', '1d');
    });
    expect(seen).toEqual([expect.objectContaining({ outcome: 'failed' }), seen[0]]);
  });

  test.each(['result', 'all'])('keeps the branch of %s() after the child is retried', async (wait) => {
    const seen: unknown[] = [];
    const { result, flaky } = await runWithoutRoom(async ({ submit, sleep, all }) => {
      const other = await submit('sound', null, { childKey: 'other' });
      const child = await submit('flaky', null, { childKey: 'pay' });
      await (wait === 'all' ? all([other, child]) : child.result()).catch(({ code, facts, message }: ReeveError) => {
        const { taskId, status } = facts;
        seen.push([code, taskId === child.taskId, status?.error?.errorCode, message.includes('declined')]);
        return child.retry();
      });
      await sleep('later', '1d');
      return child.result();
    });
    const failure = ['task_failed', true, 'card_declined'];
    expect(seen).toEqual([
      [...failure, true],
      [...failure, false],
    ]);
    expect([result, flaky.mock.calls.length]).toEqual(['paid', 2]);
  });

  test('keeps a submit refused, although its key is free by the next replay', async () => {
    const holder = newTaskId();
    const { answer } = ChildAnswers.prototype;
    let refusals = 0;
    jest.spyOn(ChildAnswers.prototype, 'answer').mockImplementation(async function (this: ChildAnswers, request) {
      if (request.do !== 'submit' || request.task.handler !== 'sound' || refusals++ > 0)
        return answer.call(this, request);
      return { kind: 'failed', facts: { code: 'task_duplicate', taskId: holder }, message: DETAILS.repeat(4) };
    });
    const { result } = await runWithoutRoom(async ({ submit, sleep }) => {
      const facts = await submit('sound', null, { childKey: 'report' }).catch((error: ReeveError) => error.facts);
      await sleep('later', '1d');
      return facts;
    });
    expect(result).toEqual({ code: 'task_duplicate', taskId: holder });
  });

  test('stays failed in a manual retry if the handler has continued after it', async () => {
    const { steps } = await runWithoutRoom(async ({ submit, step }) => {
      const child = await submit('flaky', null, { childKey: 'pay' });
      await child.result().catch(() => step('invoice', () => 'sent'));
      await step('ship', () => Promise.reject(new Error('no')));
    });
    expect(planFor(steps)).toMatchObject({ reopen: [{ name: 'ship' }] });
  });
});
