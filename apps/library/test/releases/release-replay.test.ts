import { setTimeout as delay } from 'node:timers/promises';
import { describe, expect, jest, test } from '@jest/globals';
import { type CheckedTask, type ChildState, toRecordedCalls } from '@reeve/durable/release-check';
import { TaskChecker } from '@reeve/durable/release-check/task-checker';
import { WorkerHooks } from '@reeve/execution/runtime';
import {
  type DurableHandlerContext,
  defineWorker,
  durableHandler,
  type JournalEntry,
  type Middleware,
  newTaskId,
  type Schema,
  type TaskId,
} from '@reeve/sdk';
import { buildSpec } from '@reeve/sdk/requests';
import { TEST_SEED } from '@reeve/testkit';
import type { SubmittedChild } from '../../src/testing/child-answers.ts';
import { listAllEntries } from '../../src/testing/run-durable.ts';
import { runHandler } from '../../src/testing.ts';
import { runProgram } from '../generated-programs.ts';

const PROGRAMS = 20;
/** Only the tests that wait for code outside steps need more. */
const TIMEOUT_MS = 1;

type Run = (context: DurableHandlerContext) => Promise<unknown>;

interface Snapshot {
  readonly taskId: TaskId;
  readonly entries: readonly JournalEntry[];
  readonly children: readonly SubmittedChild[];
}

function toTask({ taskId, entries, children }: Snapshot): CheckedTask {
  const links = children.map(({ taskId, options }) => ({
    taskId,
    key: options.childKey as string,
    run: 0,
    isJoined: false,
    submittedAt: Number.MAX_SAFE_INTEGER,
  }));
  const calls = toRecordedCalls([...entries, ...links.map(({ key }) => key)], entries);
  const record = { submittedAt: 0, firstRun: 0, run: 0, hasSchema: false };
  const isCancelled = entries.some(({ error }) => error?.code === 'aborted');
  return {
    taskId,
    spec: buildSpec({ handler: 'subject', payload: { amount: 5 } }, 0),
    attempts: { attempts: 1, workersLost: 1 },
    journal: structuredClone({
      record,
      childRun: 0,
      lastAttemptEndedAt: Date.now(),
      entries,
      calls,
      links,
      isCancelled,
    }),
  };
}

function toChild({ handler, payload }: SubmittedChild): ChildState {
  const status = { outcome: 'succeeded', result: 1, attempts: 1, finishedAt: 0 } as const;
  return { kind: 'found', spec: buildSpec({ handler, payload }, 0), status };
}

interface Release {
  readonly payload?: Schema;
  readonly middleware?: readonly Middleware[];
  readonly timeoutMs?: number;
}

function createChecker(run: Run, children: readonly SubmittedChild[], release: Release = {}): TaskChecker {
  const { payload, middleware = [], timeoutMs = TIMEOUT_MS } = release;
  const subject = durableHandler({ ...(payload && { payload }), run: (_: unknown, context) => run(context) });
  const onError = () => expect('onError').toBe('never called');
  const handlers = new WorkerHooks(() => {}).attach(defineWorker({ handlers: { subject }, middleware, onError }));
  const readChild = async (taskId: TaskId): Promise<ChildState> => {
    const child = children.find((one) => one.taskId === taskId);
    return child === undefined ? { kind: 'missing' } : toChild(child);
  };
  return new TaskChecker({ handlers, readChild, timeoutMs });
}

/** Runs `before` until it waits, and checks the task on `after`. */
async function check(before: Run, after: Run, release?: Release) {
  const taskId = newTaskId() as TaskId;
  const handler = durableHandler({ run: (_: unknown, context) => before(context) });
  const options = { stopAfter: '1m', context: { taskId }, children: { pack: () => 1, ship: () => 1 } };
  const { steps, children, outcome } = await runHandler(handler, { amount: 5 }, options);
  expect(outcome).toBe('suspended');
  return createChecker(after, children, release).check(toTask({ taskId, entries: listAllEntries(steps), children }));
}

/** Each word is a call: `name` a step, `~name` a sleep, `?name` a signal wait, `+name` a child, and `!` throws. */
function program(words: string, effect: () => unknown = () => 1): Run {
  return async ({ step, sleep, waitForSignal, submit }) => {
    for (const word of words.split(' ')) {
      const name = word.slice(1);
      if (word === '!') throw new TypeError('order.total is undefined');
      if (word.startsWith('~')) await sleep(name, '1d');
      else if (word.startsWith('?')) await waitForSignal(name);
      else if (word.startsWith('+')) await (await submit(name, null, { childKey: name })).result();
      else await step(word, effect);
    }
  };
}

const refusing: Schema = {
  '~standard': { version: 1, vendor: 'test', validate: () => ({ issues: [{ message: 'currency is required' }] }) },
};

describe('TaskChecker', () => {
  test.each([
    ['charge ~wait ship', 'charge ~wait ship', 'unchanged', 'replay unchanged'],
    ['charge ~wait ship', 'charge ~wait pack ship', 'unchanged', 'replay unchanged'],
    ['+pack ?go', '+pack ?go +ship', 'unchanged', 'replay unchanged'],
    [
      'charge ~wait',
      'charge-v2 ~wait',
      'new_call',
      'run the new step "charge-v2" before or instead of the recorded step "charge"',
    ],
    ['a b ~wait', 'a new b ~wait', 'new_call', 'the new step "new" before or instead of the recorded step "b"'],
    [
      'a ?approve pay',
      'a pay',
      'new_call',
      'the new step "pay" before or instead of the recorded signal wait "approve"',
    ],
    ['a ~wait', 'a ~pause', 'new_call', 'begin the new sleep "pause" before or instead of the recorded sleep "wait"'],
    [
      'a ~wait',
      'a +ship ~wait',
      'new_call',
      'submit the new child "ship" before or instead of the recorded sleep "wait"',
    ],
    ['+pack ~wait', '+ship ~wait', 'new_call', 'submit the new child "ship"'],
    ['a ~wait', 'a wait', 'would_fail', '"wait" was recorded as a sleep, but the code uses it as a step'],
    ['a b ~wait', 'a a', 'would_fail', 'The step name "a" is used twice'],
    ['a b ~wait', 'a ! b ~wait', 'would_fail', 'would throw before the recorded step "b"'],
    ['a ?approve pay', 'a', 'ends_early', 'would return or restart before the open signal wait "approve"'],
    ['a b c ~wait', 'a c ~wait', 'step_skipped', 'would skip the recorded step "b"'],
    ['a charge ~wait', 'a ~wait charge-v2', 'step_skipped', 'would skip the recorded step "charge"'],
    ['+pack a ~wait', 'a ~wait +ship', 'step_skipped', 'would skip the recorded child "pack"'],
    ['a b c ~wait', 'a c new ~wait', 'new_call', 'the new step "new" before or instead of the recorded sleep "wait"'],
  ])('judges "%s", changed to "%s", as %s, and runs no step', async (before, after, kind, message) => {
    const effect = jest.fn();
    const verdict = await check(program(before), program(after, effect));
    expect(verdict).toEqual({ kind, message: expect.stringContaining(message) });
    expect(effect).not.toHaveBeenCalled();
  });

  test('finds a step that is renamed in one of two branches', async () => {
    const branches = (second: string) => (context: DurableHandlerContext) =>
      Promise.all([program('a1 a2 ~wait')(context), program(second)(context)]);
    expect(await check(branches('b1 b2'), branches('b1 other'))).toMatchObject({ kind: 'new_call' });
  });

  test('accepts a new step behind changed(), in front of a recorded step or child', async () => {
    for (const rest of ['b ~wait', '+pack ~wait']) {
      const after: Run = async (context) => {
        await program('a')(context);
        if (await context.changed?.('audit')) await program('audit')(context);
        await program(rest)(context);
      };
      expect(await check(program(`a ${rest}`), after)).toMatchObject({ kind: 'unchanged' });
    }
  });

  test('accepts a step that is removed behind changed()', async () => {
    const after: Run = async (context) => {
      if (!(await context.changed?.('no-fax'))) await program('fax')(context);
      await program('a ~wait')(context);
    };
    expect(await check(program('fax a ~wait'), after)).toMatchObject({ kind: 'unchanged' });
  });

  test('names a step that is added in front of a changed() call', async () => {
    const asking =
      (head: string): Run =>
      async (context) => {
        await program(head)(context);
        await context.changed?.('tax');
        await program('~wait')(context);
      };
    const message = expect.stringContaining('changed("tax"), or adds "audit" in front of it');
    expect(await check(asking('a'), asking('a audit'))).toEqual({ kind: 'change_missing', message });
  });

  test('reports a dropped step that has an undo', async () => {
    const before: Run = async (context) => {
      await context.step('reserve', () => 1, { undo: () => {} });
      await program('a ~wait')(context);
    };
    expect(await check(before, program('a ~wait'))).toMatchObject({ kind: 'undo_unreached' });
    expect(await check(before, program('reserve a ~wait'))).toMatchObject({ kind: 'undo_unreached' });
  });

  test('reports a removed changed() call, unless it was retired', async () => {
    const asking =
      (retired: boolean): Run =>
      async (context) => {
        await context.changed?.('audit', { retired });
        await program('a ~wait')(context);
      };
    expect(await check(asking(false), program('a ~wait'))).toMatchObject({ kind: 'change_missing' });
    expect(await check(asking(false), asking(true))).toMatchObject({ kind: 'unchanged' });
    expect(await check(asking(true), program('a ~wait'))).toMatchObject({ kind: 'unchanged' });
  });

  test('reports a signal that an open wait stops accepting', async () => {
    const waiting = (signals: string[]) => (context: DurableHandlerContext) =>
      context.waitForSignal('wait', { signals });
    expect(await check(waiting(['go']), waiting(['start']))).toMatchObject({ kind: 'signal_dropped' });
    expect(await check(waiting(['go']), waiting(['start', 'go']))).toMatchObject({ kind: 'unchanged' });
  });

  test('accepts a child that has an undo, and reports a dropped one', async () => {
    const before: Run = async (context) => {
      await (await context.submit('pack', null, { childKey: 'pack', undo: () => {} })).result();
      await program('a ~wait')(context);
    };
    expect(await check(before, before)).toMatchObject({ kind: 'unchanged' });
    expect(await check(program('+pack a ~wait'), before)).toMatchObject({ kind: 'unchanged' });
    expect(await check(before, program('a ~wait'))).toMatchObject({ kind: 'undo_unreached' });
  });

  test('reports the changed payload of a child, unless it differs on every replay', async () => {
    const submitting = (toPayload: () => unknown) => async (context: DurableHandlerContext) => {
      await context.submit('pack', toPayload(), { childKey: 'pack' });
      await context.sleep('wait', '1d');
    };
    const [small, large] = [submitting(() => 'small'), submitting(() => 'large')];
    expect(await check(small, large)).toMatchObject({ kind: 'child_changed' });
    expect(await check(submitting(Math.random), submitting(Math.random))).toMatchObject({ kind: 'unchanged' });
  });

  test('applies a new schema only to a task that has not begun, and does not call its handler', async () => {
    const run = jest.fn(program('a ~wait'));
    const { journal: _, ...waiting } = toTask({ taskId: newTaskId() as TaskId, entries: [], children: [] });
    expect(await createChecker(run, []).check(waiting)).toMatchObject({ kind: 'not_begun' });
    const verdict = await createChecker(run, [], { payload: refusing }).check(waiting);
    expect(verdict).toEqual({ kind: 'payload_refused', message: expect.stringContaining('currency is required') });
    expect(run).not.toHaveBeenCalled();
    expect(await check(run, run, { payload: refusing })).toMatchObject({ kind: 'unchanged' });
  });

  test('waits for code outside steps, and reports code that never continues', async () => {
    const after = (outside: () => Promise<unknown>) => (context: DurableHandlerContext) =>
      outside().then(() => program('a ~wait')(context));
    const before = program('a ~wait');
    const slow = after(() => delay(20));
    expect(await check(before, slow, { timeoutMs: 60_000 })).toMatchObject({ kind: 'unchanged' });
    const stuck = after(() => new Promise(() => {}));
    expect(await check(before, stuck)).toMatchObject({ kind: 'hangs' });
  });

  test('ends a replay as a suspension: middleware finishes, and no catch block or abort listener runs', async () => {
    const seen: string[] = [];
    const middleware: Middleware = (_, next) => next().then(() => void seen.push('released'));
    const after: Run = async (context) => {
      context.signal.addEventListener('abort', () => seen.push('aborted'));
      const calls = [context.step('new', () => seen.push('ran')), context.submit('ship', null, { childKey: 'ship' })];
      await Promise.allSettled(calls.map((call) => call.catch(() => seen.push('caught'))));
    };
    await check(program('a ~wait'), after, { middleware: [middleware] });
    expect(seen).toEqual(['released']);
  });

  test('finds nothing on unchanged code, after any write of a generated program', async () => {
    let checked = 0;
    for (let index = 0; index < PROGRAMS; index += 1) {
      const seed = TEST_SEED * 1_000_000 + index;
      const snapshots: Omit<Snapshot, 'taskId'>[] = [];
      const { subject, taskId, childAnswers } = await runProgram(seed, (task, { submitted }) =>
        snapshots.push({ entries: task.steps, children: submitted }),
      );
      const handlers = new WorkerHooks(() => {}).attach(defineWorker({ handlers: { subject } }));
      for (const [write, snapshot] of snapshots.entries()) {
        const readChild = async (id: TaskId): Promise<ChildState> => {
          const child = snapshot.children.find((one) => one.taskId === id);
          if (child === undefined) return { kind: 'missing' };
          const answer = await childAnswers.answer({ do: 'finished', taskId: id, how: 'found' });
          return { ...toChild(child), ...(answer.kind === 'done' && { status: answer.value }) } as ChildState;
        };
        const checker = new TaskChecker({ handlers, readChild, timeoutMs: TIMEOUT_MS });
        const verdict = await checker.check(toTask({ taskId, ...snapshot }));
        expect({ seed, write, message: verdict.message }).toEqual({ seed, write, message: 'replay unchanged' });
        checked += 1;
      }
    }
    expect(checked).toBeGreaterThan(4 * PROGRAMS);
  }, 300_000);
});
