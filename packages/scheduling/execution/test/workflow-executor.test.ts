import { expect, test } from '@jest/globals';
import { silent } from '@reeve/base';
import type { ChildAnswer, ChildRequest } from '@reeve/sdk/in-handler';
import type { TaskId } from '@reeve/tasks';
import { atTestEnd, eventually } from '@reeve/testkit';
import type { AttemptResult } from '../src/attempt/attempt-result.ts';
import type { AttemptSpec } from '../src/attempt/attempt-spec.ts';
import { createInProcessPool } from '../src/in-process/in-process-pool.ts';

/** A pool without handlers, in which `answer` serves the child requests of workflows. */
function poolWith(answer: (request: ChildRequest) => ChildAnswer) {
  const ends: AttemptResult[] = [];
  const notes: string[] = [];
  const pool = createInProcessPool(
    { handlers: new Map(), slots: 1, graceMs: 0, resultBytesMax: 1_000, logger: silent },
    {
      onEnd: (_, end) => ends.push(end),
      onHandlers: () => {},
      onSlots: () => {},
      announceStart: async () => 'announced',
      requests: {
        stream: () => {},
        flush: async () => undefined,
        journal: async (_, request) => (request.do === 'now' ? { kind: 'done', value: 0 } : { kind: 'taken' }),
        save: async () => 'saved',
        child: async (_, request) => answer(request),
        output: () => {},
        progress: (_, { note }) => notes.push(note),
      },
    },
  );
  atTestEnd(() => pool.stop());
  return { pool, ends, notes };
}

function executionOf(steps: object): AttemptSpec {
  return {
    taskId: '01900000-0000-7000-8000-000000000000' as TaskId,
    workerId: 'w',
    queue: 'default',
    attempt: 1,
    fence: 1,
    timeoutMs: 0,
    work: { kind: 'handler', handler: 'workflow:test', payload: { workflow: { steps } } },
    repeat: 'repeatable',
    redriven: 0,
    queuedMs: 0,
  };
}

test('a workflow fails when a read that it depends on is refused', async () => {
  const { pool, ends } = poolWith((request) => {
    if (request.do === 'submit_step' && 'key' in request.mark)
      return { kind: 'done', value: { taskId: request.mark.key, how: 'submitted' } };
    if (request.do !== 'finished')
      return { kind: 'failed', facts: { code: 'refused' }, message: 'nobody may read that' };
    const outcome = request.taskId === 'bad' ? 'failed' : 'succeeded';
    return { kind: 'done', value: { outcome, attempts: 1, finishedAt: 0 } };
  });
  const task = { handler: 'work' };
  // After another step has failed, a step is skipped only if it is known not to have started.
  pool.add(executionOf({ bad: { task }, good: { task }, next: { task, after: 'good' } }));
  const end = await eventually(() => ends[0], { what: 'the workflow finishes' });
  expect(end).toMatchObject({
    kind: 'failed',
    error: { message: 'The workflow cannot continue: nobody may read that' },
  });
  expect([pool.busy, ends.length]).toEqual([0, 1]);
});

test('the progress notes of a workflow have the usual length limit', async () => {
  const { pool, ends, notes } = poolWith((request) =>
    request.do === 'submit_step'
      ? { kind: 'done', value: { taskId: 'x', how: 'submitted' } }
      : { kind: 'done', value: { outcome: 'succeeded', attempts: 1, finishedAt: 0 } },
  );
  const names = Array.from({ length: 9 }, (_, at) => `${'long'.repeat(10)}${at}`);
  pool.add(executionOf(Object.fromEntries(names.map((name) => [name, { task: { handler: 'work' } }]))));
  await eventually(() => ends[0], { what: 'the workflow finishes' });
  expect(Math.max(...notes.map(({ length }) => length))).toBe(120);
});
