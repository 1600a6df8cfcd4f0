import { beforeAll, describe, expect, test } from '@jest/globals';
import type { AttemptRequests, AttemptSpec } from '@reeve/execution';
import type { ChildAnswer, ChildRequest } from '@reeve/sdk-core/in-handler';
import type { TaskId } from '@reeve/tasks';
import { eventually } from '@reeve/testkit';
import { AMPLE_GRACE_MS, PoolHarness } from './pool-harness.ts';

/** Fakes child tasks that succeed with their name, except for `endless` and `bad`. */
class Children implements AttemptRequests {
  readonly stream = () => {};
  readonly flush = async () => undefined;
  readonly journal = async () => ({ kind: 'taken' }) as const;
  readonly asked: ChildRequest[] = [];

  async save(): Promise<'saved'> {
    return 'saved';
  }

  output(): void {}

  progress(): void {}

  async child(_: AttemptSpec, request: ChildRequest): Promise<ChildAnswer> {
    this.asked.push(request);
    if (request.do === 'submit') return { kind: 'done', value: { taskId: nameOf(request), how: 'submitted' } };
    if (request.do !== 'finished') return { kind: 'done' };
    if (request.taskId === 'endless') return new Promise(() => {});
    if (request.taskId !== 'bad') return succeeded(`I am ${request.taskId}`);
    return { kind: 'failed', facts: { code: 'task_unknown', taskId: request.taskId }, message: 'there is none' };
  }

  get waits(): number {
    return this.asked.filter((request) => request.do === 'finished').length;
  }
}

function nameOf({ task }: Extract<ChildRequest, { do: 'submit' }>): TaskId {
  return ((task.payload as { name?: string } | null)?.name ?? task.handler) as TaskId;
}

function succeeded(result: string): ChildAnswer {
  return { kind: 'done', value: { outcome: 'succeeded', result, attempts: 1, finishedAt: 0 } };
}

describe.each(['own', 'shared'] as const)('child tasks of a handler in %s processes', (processes) => {
  let children: Children;
  let harness: PoolHarness;

  beforeAll(async () => {
    children = new Children();
    harness = new PoolHarness({ modules: ['children.mjs'], graceMs: AMPLE_GRACE_MS, processes, requests: children });
    await harness.pool.start();
  });

  test('are submitted through the worker, which returns their results', async () => {
    const names = ['ada', 'bob'];
    expect(await harness.result(harness.handle('family', { names }))).toEqual(['I am ada', 'I am bob']);
    const marks = children.asked.flatMap((request) => (request.do === 'submit' ? [request.mark] : []));
    expect(marks).toEqual([{ key: 'ada' }, { key: 'bob' }]);
  });

  test('reject with the error of the worker', async () => {
    const error = await harness.error(harness.handle('family', { names: ['bad'] }));
    expect(error).toMatchObject({ code: 'handler_failed', message: 'there is none' });
  });

  test('are validated before they are sent', async () => {
    expect(await harness.result(harness.handle('odd'))).toEqual([
      expect.stringMatching(/^invalid_task: .*symbol/),
      expect.stringMatching(/^invalid_task: .*function/),
      expect.stringMatching(/^invalid_task: .*33554434.*33554432/),
      expect.stringMatching(/^aborted: /),
      expect.stringMatching(/^invalid_task: .*name/),
    ]);
  });

  test('are awaited with one request, within the limits of each call', async () => {
    const before = children.waits;
    expect(await harness.result(harness.handle('impatient'))).toEqual(['deadline_exceeded', 'aborted']);
    expect(children.waits - before).toBe(1);
    expect(children.asked.at(-1)).toEqual({ do: 'cancel', taskId: 'endless', reason: 'too late' });
  });

  test('stop being awaited when the parent is aborted', async () => {
    const before = children.waits;
    const execution = harness.handle('patient');
    await eventually(() => children.waits > before, { what: 'the parent waits for its child' });
    harness.pool.abort(execution, 'cancelled');
    expect(await harness.error(execution)).toMatchObject({ code: 'cancelled' });
  });
});
