import { describe, expect, test } from '@jest/globals';
import type { AttemptResult } from '@reeve/attempts/attempt/attempt-result';
import type { AttemptSpec } from '@reeve/attempts/attempt/attempt-spec';
import type { DurableAnswer, DurableRequest } from '@reeve/attempts/journal/durable-messages';
import { deferred } from '@reeve/base';
import { childId } from '@reeve/sdk-core/children/child-tasks';
import type { ChildAnswer, ChildRequest } from '@reeve/sdk-core/in-handler';
import type { JournalEntry, ReceivedSignal, TaskId } from '@reeve/tasks';
import { summarizeSteps, type Workflow } from '@reeve/workflows';
import { FakeRecord } from '../../workflow-driver/test/fake-record.ts';
import type { ExecutorHost } from '../src/pool/executor.ts';
import { WorkflowExecutor } from '../src/pool/workflow-executor.ts';

const HOUR = 3_600_000;
const DAY = 24 * HOUR;
/** The executor's clock keeps running, so times are compared to the nearest hour. */
const toHours = (ms = Number.NaN) => Math.round(ms / HOUR);

const TASK_ID = '01900000-0000-7000-8000-000000000000' as TaskId;
const never = () => new Promise<never>(() => {});
const nextTurn = () => new Promise(setImmediate);

/** The stored state of one workflow task. A step's handler is its outcome, or `hangs`. Short waits end at once. */
class StoredWorkflow {
  now = 0;
  run = 0;
  timeoutMs = 0;
  readonly record = new FakeRecord();
  readonly signals: ReceivedSignal[] = [];
  readonly entries = new Map<string, JournalEntry>();
  readonly tasks = new Map<TaskId, { readonly key: string; readonly handler: string; readonly payload: unknown }>();
  readonly #workflow: Workflow;
  readonly #cancelled = deferred();
  readonly #waits = new Map<number, () => void>();
  #saved: unknown;

  constructor(workflow: Workflow) {
    this.#workflow = workflow;
  }

  get submitted(): readonly string[] {
    return [...this.tasks.values()].map(({ key }) => key);
  }

  get states(): readonly string[] {
    const summaries = summarizeSteps({
      workflow: this.#workflow,
      status: undefined,
      record: this.record.open({ run: this.run }),
      children: [],
      entries: [...this.entries.values()],
    });
    return summaries.map(({ state }) => state);
  }

  /** Runs one attempt, on a new executor. */
  attempt({ isCancelled = false } = {}): Promise<AttemptResult> {
    const ended = deferred<AttemptResult>();
    const requests: ExecutorHost['requests'] = {
      stream: () => {},
      flush: async () => undefined,
      journal: (_, request) => this.#serveJournal(request),
      child: (_, request) => this.#serveChild(request),
      save: async (_, state) => {
        this.#saved = state;
        return 'saved';
      },
      output: () => {},
      progress: () => {},
    };
    const finished: ExecutorHost['finished'] = (_, result) => ended.resolve(result);
    const executor = new WorkflowExecutor({ resultBytesMax: 1_000 }, { requests, finished } as ExecutorHost);
    const work = { kind: 'handler', handler: 'workflow:test', payload: { workflow: this.#workflow } };
    const { run, timeoutMs } = this;
    const spec = { taskId: TASK_ID, run, timeoutMs, work, checkpoint: { state: this.#saved } } as AttemptSpec;
    executor.tryStart(spec);
    if (isCancelled) executor.abort(spec, 'cancelled');
    return ended.promise;
  }

  /** Runs an attempt that has to suspend, and returns its conditions with the timer in hours. */
  async suspend(): Promise<object> {
    const result = await this.attempt();
    expect(result).toMatchObject({ retry: 'resume' });
    const { until, ...rest } = (result.kind === 'failed' && result.wake) || {};
    return { ...rest, ...(until !== undefined && { hours: toHours(until) }) };
  }

  async #serveJournal(request: DurableRequest): Promise<DurableAnswer> {
    const { now } = this;
    if (request.do === 'now') return { kind: 'done', value: now };
    if (request.do === 'load') {
      const retry = { attemptsMax: 1, backoffMs: 0, backoffMaxMs: 0 };
      return { kind: 'done', value: { entries: [...this.entries.values()], run: 0, retry, now, isCancelled: false } };
    }
    if (request.do === 'record') this.entries.set(request.entry.name, request.entry);
    if (request.do === 'receive')
      return { kind: 'done', value: this.#receive(request.entry, request.terms?.otherwise) };
    if (request.do === 'await_cancel') return never();
    if (request.do === 'stop_wait') this.#waits.get(request.id)?.();
    if (request.do === 'wait') {
      await new Promise<void>((resolve) => {
        this.#waits.set(request.id, resolve);
        if ((request.conditions.until ?? Number.POSITIVE_INFINITY) < now + HOUR / 2)
          void nextTurn().then(() => resolve());
      });
    }
    return { kind: 'done' };
  }

  #receive(entry: JournalEntry, otherwise: JournalEntry | undefined): JournalEntry | undefined {
    if (otherwise !== undefined) return this.entries.set(entry.name, otherwise).get(entry.name);
    const signal = this.signals.shift();
    if (signal === undefined && this.now < (entry.wakeAt ?? Number.POSITIVE_INFINITY)) return undefined;
    const decided = { ...entry, state: 'succeeded', ...(signal && { signal }), finishedAt: this.now } as const;
    this.entries.set(entry.name, decided);
    return decided;
  }

  async #serveChild(request: ChildRequest): Promise<ChildAnswer> {
    if (request.do === 'submit_step') {
      const { handler, payload, unique } = request.task as { handler: string; payload: unknown; unique?: string };
      const ownId = childId({ taskId: TASK_ID, run: this.run }, request.mark);
      // A key has another holder on every submit.
      const taskId = unique === undefined ? ownId : childId({ taskId: ownId, run: 0 }, { nth: this.tasks.size });
      this.tasks.set(taskId, { key: (request.mark as { key: string }).key, handler, payload });
      return this.record.link(request, { taskId, run: this.run, isJoined: unique !== undefined });
    }
    const answer = this.record.serve(request, { run: this.run });
    if (answer !== undefined) return answer;
    if (request.do === 'list_stopping') return { kind: 'done', value: [] };
    const task = this.tasks.get((request as { taskId: TaskId }).taskId);
    if (task === undefined) return { kind: 'failed', facts: { code: 'task_unknown' }, message: 'unknown' };
    if (request.do === 'cancel') this.#cancelled.resolve();
    const isHanging = task.handler === 'hangs';
    const status = { outcome: isHanging ? 'cancelled' : task.handler, attempts: 1, finishedAt: 0 };
    if (request.do !== 'finished')
      return { kind: 'done', value: { kind: 'plain', run: 0, ...(!isHanging && { status }) } };
    if (isHanging) await this.#cancelled.promise;
    return { kind: 'done', value: status };
  }
}

const task = { handler: 'succeeded' };
const approval: Workflow = {
  steps: {
    build: { task },
    approve: { after: 'build', signal: ['approve', 'reject'], timeout: '3d' },
    wait: { after: 'approve', sleep: '1d' },
    ship: { after: 'wait', task: { ...task, payload: { $from: 'approve.payload' } } },
    tidy: { after: 'approve', run: 'unsuccessful', task },
  },
  result: { $from: 'approve' },
};

describe('a workflow with sleep and signal steps', () => {
  test('suspends for each, and passes the signal on', async () => {
    const stored = new StoredWorkflow(approval);
    expect(await stored.suspend()).toEqual({ signals: ['approve', 'reject'], hours: 72 });
    stored.now = DAY;
    stored.signals.push({ name: 'approve', payload: 7, by: 'ada' });
    expect(await stored.suspend()).toEqual({ hours: 48 });
    expect(stored.states).toEqual(['succeeded', 'succeeded', 'waiting', 'open', 'skipped']);
    stored.now = 2 * DAY + HOUR;
    const ended = await stored.attempt();
    expect(ended).toMatchObject({ kind: 'succeeded', result: { name: 'approve', payload: 7 } });
    expect(toHours(Date.now() - (ended.startedAt ?? 0))).toBe(49);
    expect([...stored.tasks.values()]).toMatchObject([{ key: 'build' }, { key: 'ship', payload: 7 }]);
  });

  test('fails at a signal timeout, and waits again after a retry', async () => {
    const stored = new StoredWorkflow(approval);
    await stored.suspend();
    stored.now = 4 * DAY;
    expect(await stored.attempt()).toMatchObject({
      error: { code: 'step_failed', steps: { approve: { state: 'failed' } } },
    });
    expect(stored.submitted).toEqual(['build', 'tidy']);
    stored.run = 1;
    expect(await stored.suspend()).toMatchObject({ hours: 7 * 24 });
  });

  test.each([
    ['keeps a signal if the steps before it do not run again', false, { hours: 24 }],
    ['asks for a new signal if it starts the step over', true, { signals: ['approve', 'reject'], hours: 72 }],
  ])('a retry %s', async (_, isRebuilt, conditions) => {
    const stored = new StoredWorkflow(approval);
    stored.signals.push({ name: 'approve' });
    await stored.suspend();
    stored.run = 1;
    for (const step of isRebuilt ? ['build', 'approve'] : [])
      stored.record.entries.push({ kind: 'reset', step, run: 1 });
    expect(await stored.suspend()).toEqual(conditions);
  });

  test('ends its wait when it is cancelled, and cleans up', async () => {
    const stored = new StoredWorkflow(approval);
    await stored.suspend();
    expect(await stored.attempt({ isCancelled: true })).toMatchObject({ error: { code: 'cancelled' } });
    expect(stored.submitted).toEqual(['build', 'tidy']);
    expect(stored.entries.get('approve')).toMatchObject({ state: 'failed' });
  });

  test('ends its wait when another step fails', async () => {
    const stored = new StoredWorkflow({
      steps: { approve: { signal: 'approve' }, bad: { task: { handler: 'failed' } } },
    });
    expect(await stored.attempt()).toMatchObject({
      error: { code: 'step_failed', steps: { approve: { state: 'stopped' } } },
    });
  });
});

describe('a workflow that waits for tasks', () => {
  test('suspends without a journal, and keeps the end of its timeout', async () => {
    const stored = new StoredWorkflow({ steps: { slow: { task: { handler: 'hangs' } } } });
    stored.timeoutMs = DAY;
    const conditions = await stored.suspend();
    expect(conditions).toEqual({ anyOf: [...stored.tasks.keys()], hours: 24 });
    stored.now = 5 * HOUR;
    expect(await stored.suspend()).toEqual(conditions);
    stored.now = DAY + HOUR;
    expect(await stored.attempt()).toMatchObject({ error: { code: 'timed_out' } });
    expect(stored.entries.size).toBe(0);
  });

  const joining = (handler: string) =>
    new StoredWorkflow({
      onFailure: 'continue',
      steps: { join: { task: { handler, unique: 'key' } }, wait: { sleep: '1d' } },
    });

  test.each([
    ['succeeded', ['join']],
    ['failed', ['join', 'join']],
  ])('replays a joined task that %s, and has submitted %j after a retry', async (outcome, submitted) => {
    const stored = joining(outcome);
    await stored.suspend();
    await stored.suspend();
    expect(stored.submitted).toEqual(['join']);
    stored.run = 1;
    await stored.suspend();
    expect(stored.submitted).toEqual(submitted);
  });
});
