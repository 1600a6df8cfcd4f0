import { expect, test } from '@jest/globals';
import type { AttemptResult } from '@reeve/attempts/attempt/attempt-result';
import type { AttemptSpec } from '@reeve/attempts/attempt/attempt-spec';
import { silent } from '@reeve/base';
import type { ChildAnswer, ChildRequest } from '@reeve/sdk-core/in-handler';
import type { TaskId } from '@reeve/tasks';
import { atTestEnd, eventually } from '@reeve/testkit';
import { FakeRecord } from '../../workflow-driver/test/fake-record.ts';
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
    run: 0,
    queuedMs: 0,
  };
}

/** Answers for a workflow whose tasks all succeed. */
function succeed(request: ChildRequest): ChildAnswer {
  const record = new FakeRecord();
  if (request.do === 'submit_step') return record.link(request, { taskId: request.mark.key, run: 0 });
  return (
    record.serve(request, { run: 0 }) ?? { kind: 'done', value: { outcome: 'succeeded', attempts: 1, finishedAt: 0 } }
  );
}

test.each(['open_record', 'record'])('a workflow fails when the request %s is refused', async (verb) => {
  const { pool, ends } = poolWith((request) =>
    request.do === verb ? { kind: 'failed', facts: { code: 'refused' }, message: 'not allowed' } : succeed(request),
  );
  pool.add(executionOf({ only: { task: { handler: 'work' } } }));
  const end = await eventually(() => ends[0], { what: 'the workflow finishes' });
  expect(end).toMatchObject({
    kind: 'failed',
    error: { message: 'The workflow cannot continue: not allowed' },
  });
  expect([pool.busy, ends.length]).toEqual([0, 1]);
});

test('the progress notes of a workflow have the usual length limit', async () => {
  const { pool, ends, notes } = poolWith(succeed);
  const names = Array.from({ length: 9 }, (_, at) => `${'long'.repeat(10)}${at}`);
  pool.add(executionOf(Object.fromEntries(names.map((name) => [name, { task: { handler: 'work' } }]))));
  await eventually(() => ends[0], { what: 'the workflow finishes' });
  expect(Math.max(...notes.map(({ length }) => length))).toBe(120);
});
