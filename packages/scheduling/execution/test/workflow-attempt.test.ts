import { describe, expect, test } from '@jest/globals';
import { childId } from '@reeve/sdk/child-tasks';
import type { ChildAnswer, ChildRequest, ReeveError } from '@reeve/sdk/in-handler';
import type { TaskId, TaskStatus } from '@reeve/tasks';
import type { RunId, Workflow } from '@reeve/workflows';
import { Suspender } from '../src/durable/suspender.ts';
import { DurableClient } from '../src/durable-rpc/durable-client.ts';
import type { Owner } from '../src/workflows/step-tasks.ts';
import { WorkflowAttempt } from '../src/workflows/workflow-attempt.ts';

const OWNER = { taskId: '01900000-0000-7000-8000-000000000000' as TaskId, redriven: 0 };

/** `lasts` and `waits` finish only when cancelled; `waits` never starts. */
type Fate = 'succeeds' | 'fails' | 'lasts' | 'waits' | 'deadlocks' | 'refused';

/** A fake cluster whose tasks finish as their fates specify. */
class World {
  readonly asked: string[] = [];
  readonly submitted = new Map<string, Extract<ChildRequest, { do: 'submit_step' }>>();
  /** What the tasks of earlier runs did. */
  leftWork = {};
  /** Results by task key. */
  readonly results = new Map<string, unknown>();
  /** The parent of the workflow task, if it is nested. */
  parent: TaskId | undefined;
  readonly log: string[] = [];
  /** The highest concurrency observed. */
  most = 0;
  #running = 0;
  /** Ids of the tasks that an earlier attempt submitted. */
  readonly there = new Set<string>();
  /** The run number, and the tasks of earlier runs by id. */
  redriven = 0;
  resumes: readonly RunId[] = [];
  schedule: Owner['schedule'];
  readonly left = new Map<string, TaskStatus | 'running'>();
  /** Those that were retried by their id after the first run. */
  readonly retried = new Set<string>();
  /** The number of requests that fail with `obstacle`. */
  absent = 0;
  refused = 0;
  obstacle: ReeveError['code'] = 'unreachable';
  /** The last checkpoint. */
  saved: unknown;
  savedLengthMax = Number.POSITIVE_INFINITY;
  /** The number of tasks submitted before that checkpoint. */
  savedAfter: number | undefined;
  /** The result of every task. Default: its key. */
  result: unknown;
  /** Steps that join another submitter's unique task. */
  readonly joining = new Set<string>();
  readonly #fates: Readonly<Record<string, Fate>>;
  readonly cancelled = new Set<string>();
  readonly #onCancel = new Map<string, () => void>();

  constructor(fates: Readonly<Record<string, Fate>> = {}) {
    this.#fates = fates;
  }

  readonly ask = async (request: ChildRequest): Promise<ChildAnswer> => {
    await new Promise(setImmediate);
    // A full namespace still serves reads.
    if (this.absent > 0 && (this.obstacle !== 'namespace_full' || request.do === 'submit_step')) {
      this.absent -= 1;
      this.refused += 1;
      return { kind: 'failed', facts: { code: this.obstacle }, message: 'nobody is there' };
    }
    if (request.do === 'submit_step') {
      const key = 'key' in request.mark ? request.mark.key : '';
      if (this.#fates[key] === 'refused')
        return { kind: 'failed', facts: { code: 'task_duplicate' }, message: 'taken' };
      this.asked.push(key);
      this.submitted.set(key, request);
      this.#running += 1;
      this.most = Math.max(this.most, this.#running);
      return { kind: 'done', value: { taskId: key, how: this.joining.has(key) ? 'joined' : 'submitted' } };
    }
    const { taskId } = request as { taskId: TaskId };
    if (request.do === 'describe') {
      const spec = { work: { kind: 'handler', ...this.leftWork }, parent: this.parent };
      if (taskId === OWNER.taskId) return { kind: 'done', value: { spec } };
      const status = this.left.get(taskId);
      if (status === undefined && !this.there.has(taskId))
        return { kind: 'failed', facts: { code: 'task_unknown' }, message: 'there is none' };
      const report = this.retried.has(taskId)
        ? { spec: { ...spec, parent: OWNER.taskId }, retried: { at: 0, failedInRun: 0 } }
        : { spec };
      return { kind: 'done', value: status === undefined || status === 'running' ? report : { ...report, status } };
    }
    if (request.do === 'cancel') {
      this.cancelled.add(taskId);
      this.#onCancel.get(taskId)?.();
    }
    if (request.do === 'list_step_facts') return { kind: 'done', value: [] };
    if (request.do !== 'finished') return { kind: 'done', value: {} };
    if (this.#fates[taskId] === 'deadlocks')
      return { kind: 'failed', facts: { code: 'task_deadlock' }, message: 'Deadlock' };
    const status = await this.#end(taskId);
    this.#running -= 1;
    return { kind: 'done', value: status };
  };

  async #end(key: string): Promise<TaskStatus> {
    const fate = this.#fates[key] ?? 'succeeds';
    const ended = { attempts: 1, finishedAt: 0 };
    if (fate === 'fails')
      return { ...ended, outcome: 'failed', error: { code: 'x', message: 'it broke', exitCode: 3, stderr: 'oops\n' } };
    if (fate === 'succeeds')
      return { ...ended, outcome: 'succeeded', result: this.results.get(key) ?? this.result ?? key };
    if (!this.cancelled.has(key)) await new Promise<void>((resolve) => this.#onCancel.set(key, resolve));
    return { ...ended, outcome: 'cancelled', attempts: fate === 'waits' ? 0 : 1, cancellation: { source: 'parent' } };
  }

  begin(workflow: Workflow, input?: unknown, wish: 'to_run' | 'cancelled' = 'to_run') {
    const stopping = new AbortController();
    const journal = new DurableClient({ ask: async () => ({ kind: 'taken' }), onSuspend: () => {} });
    const attempt = new WorkflowAttempt({
      journal,
      suspender: new Suspender({ journal, onSuspend: () => {} }),
      owner: { ...OWNER, redriven: this.redriven, schedule: this.schedule },
      run: { workflow, input, resumes: this.resumes },
      ask: this.ask,
      log: (line) => this.log.push(line.replace(/ after [\d.]+ s/, '')),
      progress: () => undefined,
      saved: this.saved,
      save: async (state) => {
        await new Promise(setImmediate);
        if (JSON.stringify(state).length > this.savedLengthMax) return { refused: 'too large' };
        this.saved = JSON.parse(JSON.stringify(state));
        this.savedAfter = this.asked.length;
        return 'saved';
      },
      signal: stopping.signal,
    });
    if (wish === 'cancelled') attempt.cancel();
    return { attempt, stopping, outcome: attempt.run() };
  }
}

const task = { handler: 'work' };

describe('a fan-out', () => {
  const workflow = (more: object): Workflow => ({
    steps: { all: { task, each: { $from: 'input' }, ...more }, next: { task, after: 'all' } },
    result: { $from: 'all' },
  });
  const items = ['a', 'b', 'c', 'd', 'e', 'f'];

  test('respects its concurrency limit and returns results in item order', async () => {
    const world = new World();
    expect(await world.begin(workflow({ parallel: 3 }), items).outcome).toEqual({
      kind: 'succeeded',
      result: items.map((_, at) => `all[${at}]`),
    });
    expect(world.most).toBe(3);
    expect(world.asked.at(-1)).toBe('next');
  });

  test.each([
    [{ parallel: 1 }, 'step all[1], task all[1]: it broke', ['all[0]', 'all[1]']],
    [{ parallel: 1, failuresMax: 1 }, 'step all[1], task all[1]: it broke', ['all[0]', 'all[1]', 'all[2]', 'all[3]']],
    [{ parallel: 1, failuresMax: '34%' }, undefined, [...items.map((_, at) => `all[${at}]`), 'next']],
  ])('%j: two items fail', async (more, message, asked) => {
    const world = new World({ 'all[1]': 'fails', 'all[3]': 'fails' });
    const outcome = await world.begin(workflow(more), items).outcome;
    expect(world.asked).toEqual(asked);
    if (message === undefined) expect(outcome.kind).toBe('succeeded');
    else expect(outcome).toMatchObject({ kind: 'failed', error: { code: 'step_failed', message }, retry: 'never' });
  });

  test('fails when referenced results exceed the memory limit', async () => {
    const world = new World();
    world.result = 'x'.repeat(1_000_000);
    const many = Array.from({ length: 101 }, () => 0);
    const message = expect.stringContaining('exceed 100 MB');
    expect(await world.begin(workflow({}), many).outcome).toMatchObject({ error: { message } });
    world.saved = undefined;
    const all = { task, each: { $from: 'input' } };
    expect(await world.begin({ steps: { all } }, many).outcome).toMatchObject({ kind: 'succeeded' });
  });

  test('fails without starting a task when "each" is not a list', async () => {
    const world = new World();
    const message = 'step all: "each" must be a list or lines of text; got a value of type number.';
    expect(await world.begin(workflow({}), 7).outcome).toMatchObject({ error: { code: 'step_failed', message } });
    expect(world.asked).toEqual([]);
  });
});

describe('a stopping workflow', () => {
  const steps = {
    long: { task },
    bad: { task },
    tidy: { task, after: 'long', run: 'finished' },
  } as const;

  test('cancels running steps with onFailure: cancel, then cleans up', async () => {
    const world = new World({ long: 'lasts', bad: 'fails' });
    const { outcome } = world.begin({ steps, onFailure: 'cancel' });
    expect(await outcome).toMatchObject({ error: { message: 'step bad, task bad: it broke' } });
    expect(world.log).toEqual([
      'failed: bad, task bad: it broke',
      'bad failed',
      'failed: long, task long: cancelled',
      'long failed',
      'tidy succeeded',
    ]);
  });

  test('never cancels clean-up steps', async () => {
    const world = new World({ long: 'lasts', bad: 'fails' });
    const undo = { task, after: 'bad', run: 'failed' } as const;
    expect(await world.begin({ steps: { ...steps, undo }, onFailure: 'cancel' }).outcome).toMatchObject({
      kind: 'failed',
    });
    expect([...world.cancelled]).toEqual(['long']);
  });

  test('cancels other items and steps as soon as too many items have failed', async () => {
    const world = new World({ 'all[0]': 'fails', 'all[1]': 'lasts', long: 'lasts' });
    const all = { task, each: ['a', 'b'] };
    expect(await world.begin({ steps: { all, ...steps }, onFailure: 'cancel' }).outcome).toMatchObject({
      error: { message: 'step all[0], task all[0]: it broke' },
    });
    expect([...world.cancelled].toSorted()).toEqual(['all[1]', 'long']);
  });

  test('does not cancel a joined task', async () => {
    const world = new World({ long: 'lasts', bad: 'fails' });
    world.joining.add('long');
    expect(await world.begin({ steps, onFailure: 'cancel' }).outcome).toMatchObject({ error: { code: 'step_failed' } });
    expect([...world.cancelled]).toEqual([]);
  });

  test('finishes even if the namespace is full', async () => {
    const world = new World();
    world.absent = Number.POSITIVE_INFINITY;
    world.obstacle = 'namespace_full';
    const { attempt, outcome } = world.begin({ steps: { a: { task } } });
    while (world.refused === 0) await new Promise(setImmediate);
    attempt.cancel();
    expect(await outcome).toMatchObject({ error: { code: 'cancelled' } });
  });

  test('cleans up only after the items of an earlier attempt have finished', async () => {
    const world = new World({ 'all[0]': 'fails' });
    const all = { task, each: [1, 2, 3, 4], parallel: 1 };
    for (const key of ['all[0]', 'all[1]', 'all[2]']) world.there.add(childId(OWNER, { key }));
    await world.begin({ steps: { all, tidy: { task, after: 'all', run: 'finished' } } }).outcome;
    expect(world.asked).toEqual(['all[0]', 'all[1]', 'all[2]', 'tidy']);
  });

  test('starts no step after a takeover, even before it rediscovers the failure', async () => {
    const all = {
      quick: { task },
      next: { task, after: 'quick' },
      bad: { task, each: [1, 2, 3], parallel: 1 },
      tidy: { task, after: 'bad', run: 'finished' },
    } as const;
    const world = new World({ quick: 'lasts', 'bad[2]': 'fails' });
    const first = world.begin({ steps: all });
    while (!world.asked.includes('tidy')) await new Promise(setImmediate);
    expect(world.savedAfter).toBe(world.asked.indexOf('tidy'));
    first.stopping.abort();
    for (const key of world.asked) world.there.add(childId(OWNER, { key }));
    await world.ask({ do: 'cancel', taskId: 'quick' as TaskId });
    await expect(first.outcome).rejects.toMatchObject({ name: 'AbortError' });

    const second = new World({ 'bad[2]': 'fails' });
    second.saved = world.saved;
    for (const taskId of world.there) second.there.add(taskId);
    expect(await second.begin({ steps: all }).outcome).toMatchObject({ error: { code: 'step_failed' } });
    expect(second.asked).not.toContain('next');
    // A retry is a new run, which ignores the halt.
    second.redriven = 1;
    await second.begin({ steps: all }).outcome;
    expect(second.asked).toContain('next');
  });

  test('fails with the first cancellation cause', async () => {
    const world = new World({ long: 'lasts' });
    const { attempt, outcome } = world.begin({ steps });
    while (!world.log.includes('bad succeeded')) await new Promise(setImmediate);
    attempt.cancel({ code: 'timed_out', message: 'too long' });
    attempt.cancel();
    expect(await outcome).toMatchObject({
      kind: 'failed',
      error: { code: 'timed_out', message: 'too long' },
      retry: 'never',
    });
    expect(world.asked).toEqual(['long', 'bad', 'tidy']);
  });

  test('cancels and awaits the tasks that an earlier attempt started', async () => {
    const world = new World({ long: 'lasts', 'many[1]': 'lasts' });
    const all = {
      long: { task },
      other: { task },
      many: { task, each: [1, 2, 3] },
      tidy: { task, after: 'long', run: 'finished' },
    } as const;
    for (const key of ['long', 'many[0]', 'many[1]']) world.there.add(childId(OWNER, { key }));
    const { outcome } = world.begin({ steps: all }, undefined, 'cancelled');
    expect(await outcome).toMatchObject({ error: { code: 'cancelled' } });
    expect(world.asked.toSorted()).toEqual(['long', 'many[0]', 'many[1]', 'tidy']);
    expect(world.log).toContain('other skipped: another step failed or the workflow was cancelled');
  });

  test('submits nothing after the attempt is aborted', async () => {
    const world = new World({ long: 'lasts' });
    const { stopping, outcome } = world.begin({ steps });
    while (!world.log.includes('bad succeeded')) await new Promise(setImmediate);
    stopping.abort();
    await world.ask({ do: 'cancel', taskId: 'long' as TaskId });
    await expect(outcome).rejects.toMatchObject({ name: 'AbortError' });
    expect(world.asked).toEqual(['long', 'bad']);
  });
});

describe('a retried workflow', () => {
  type Left = readonly [run: number, key: string, state: TaskStatus['outcome'] | 'running'];

  test.each<[string, Workflow['steps'], readonly Left[], readonly string[]]>([
    [
      'reruns only the failed items',
      { all: { task, each: [0, 1, 2, 3], parallel: 1 }, next: { task, after: 'all' } },
      [
        [0, 'all[0]', 'succeeded'],
        [0, 'all[1]', 'failed'],
        [0, 'all[2]', 'succeeded'],
        [0, 'all[3]', 'succeeded'],
      ],
      ['all[1]', 'next'],
    ],
    [
      'reruns steps whose dependency ran in a later run',
      { a: { task }, b: { task, after: 'a' }, c: { task, after: 'b' } },
      [
        [1, 'a', 'succeeded'],
        [0, 'b', 'succeeded'],
        [0, 'c', 'succeeded'],
      ],
      ['b', 'c'],
    ],
    [
      'reruns them past a skipped step too',
      {
        a: { task },
        maybe: { task, after: 'a', when: { value: { $from: 'input' }, exists: true } },
        b: { task, after: 'maybe' },
      },
      [
        [1, 'a', 'succeeded'],
        [0, 'b', 'succeeded'],
      ],
      ['b'],
    ],
    ['awaits a task that is still running', { a: { task } }, [[0, 'a', 'running']], []],
  ])('%s', async (_, steps, left, asked) => {
    const world = new World();
    world.redriven = 2;
    for (const [run, key, state] of left) {
      const status = state === 'running' ? state : { outcome: state, attempts: 1, finishedAt: 0 };
      world.left.set(childId({ ...OWNER, redriven: run }, { key }), status);
    }
    expect(await world.begin({ steps }).outcome).toMatchObject({ kind: 'succeeded' });
    expect(world.asked).toEqual(asked);
  });
});

test('clean-up steps of a cancelled retry see the results of earlier runs', async () => {
  const world = new World();
  world.redriven = 1;
  const status: TaskStatus = { outcome: 'succeeded', result: 'made', attempts: 1, finishedAt: 0 };
  world.left.set(childId(OWNER, { key: 'make' }), status);
  const value = { $from: 'make' };
  const remove = { task, run: 'finished', when: { value, equals: 'made' } } as const;
  await world.begin({ steps: { make: { task }, remove } }, undefined, 'cancelled').outcome;
  expect(world.asked).toEqual(['remove']);
});

describe('a halted retry whose step was retried by its id', () => {
  const steps = { pay: { task }, refund: { task, after: 'pay', run: 'failed' } } as const;
  const pay = childId(OWNER, { key: 'pay' });
  const ended = { attempts: 1, finishedAt: 0 };

  function retry(state: TaskStatus | 'running'): World {
    const world = new World({ [pay]: 'lasts', pay: 'fails' });
    world.redriven = 1;
    world.left.set(pay, state).set(childId(OWNER, { key: 'refund' }), { ...ended, outcome: 'succeeded' });
    world.retried.add(pay);
    return world;
  }

  test.each([
    ['is running', 'running'],
    ['has been cancelled', { ...ended, outcome: 'cancelled' }],
  ] as const)('cleans up again if that task %s', async (_, state) => {
    const world = retry(state);
    await world.begin({ steps }, undefined, 'cancelled').outcome;
    expect(world.asked).toEqual(['refund']);
  });

  test.each([
    ['does not replace that task', false, ['refund']],
    ['awaits the task that has replaced it', true, ['pay', 'refund']],
  ])('%s', async (_, isReplaced, asked) => {
    const world = retry({ ...ended, outcome: 'failed' });
    world.saved = { run: 1 };
    if (isReplaced) world.there.add(childId({ ...OWNER, redriven: 1 }, { key: 'pay' }));
    await world.begin({ steps }).outcome;
    expect(world.asked).toEqual(asked);
  });
});

test('a workflow retries and logs while the coordinator is unreachable', async () => {
  const world = new World();
  world.absent = 2;
  expect(await world.begin({ steps: { a: { task } }, result: { $from: 'a' } }).outcome).toMatchObject({ result: 'a' });
  expect(world.log).toContain('waiting: nobody is there');
});

test('onFailure: continue runs every item of a fan-out and still fails', async () => {
  const world = new World({ 'all[0]': 'fails' });
  const { outcome } = world.begin({ onFailure: 'continue', steps: { all: { task, each: [1, 2, 3], parallel: 1 } } });
  expect(await outcome).toMatchObject({ error: { code: 'step_failed' } });
  expect(world.asked).toEqual(['all[0]', 'all[1]', 'all[2]']);
});

test('run: failed ignores a step that was cancelled before it started', async () => {
  const world = new World({ bad: 'fails', charge: 'waits' });
  const steps = { charge: { task }, bad: { task }, refund: { task, after: 'charge', run: 'failed' } } as const;
  await world.begin({ steps, onFailure: 'cancel' }).outcome;
  expect(world.asked).toEqual(['charge', 'bad']);
});

test('a failed workflow records a step that failed before it had a task', async () => {
  const steps = { a: { task }, b: { task: { ...task, payload: { $from: 'a.x' } } }, c: { task, after: 'b' } };
  const failed = { state: 'failed', message: expect.stringContaining('Cannot resolve "a.x"') };
  expect(await new World().begin({ steps }).outcome).toMatchObject({
    error: { steps: { a: { state: 'succeeded' }, b: failed, c: { state: 'upstream_failed' } } },
  });
});

test('a deadlocked step fails, and its task is cancelled', async () => {
  const world = new World({ a: 'deadlocks' });
  expect(await world.begin({ steps: { a: { task } } }).outcome).toMatchObject({
    error: { message: 'step a: Deadlock' },
  });
  expect([...world.cancelled]).toEqual(['a']);
});

test('steps inherit the scheduled run and can reference it', async () => {
  const world = new World();
  world.schedule = { name: 'daily', at: Date.UTC(2020, 2, 1), lateMs: 0, missed: 0, reason: 'backfill' };
  await world.begin({ steps: { a: { task: { ...task, payload: { $from: 'schedule.at' } } } } }).outcome;
  expect(world.submitted.get('a')).toMatchObject({
    schedule: world.schedule,
    task: { payload: '2020-03-01T00:00:00.000Z' },
  });
});

describe('command steps', () => {
  const list = { task: { argv: ['list'] }, output: 'json' } as const;

  test('parse JSON, filter items and report a failure to the clean-up step', async () => {
    const world = new World({ 'sync[1]': 'fails' });
    world.results.set('list', { exitCode: 0, stdout: '[{"id":1,"on":false},{"id":2,"on":true}]\n' });
    const when = { value: { $from: 'item.on' }, equals: true };
    const sync = { each: { $from: 'list.json' }, when, task: { argv: ['sync', { $from: 'item.id' }] } };
    const argv = ['report', ...['outcome', 'exitCode', 'stderr'].map((field) => ({ $from: `steps.sync.${field}` }))];
    await world.begin({ steps: { list, sync, report: { run: 'finished', task: { argv } } } }).outcome;
    expect([...world.submitted.values()].map((request) => request.task)).toMatchObject([
      { env: { REEVE_KEEP_STDOUT: '1' } },
      { argv: ['sync', '2'], tags: { item: '1' } },
      { argv: ['report', 'failed', '3', 'oops'] },
    ]);
  });

  test('rerun on retry if their output was not JSON', async () => {
    const world = new World();
    world.redriven = 1;
    const result = { exitCode: 0, stdout: 'warning' };
    world.left.set(childId(OWNER, { key: 'list' }), { outcome: 'succeeded', result, attempts: 1, finishedAt: 0 });
    world.results.set('list', result);
    expect(await world.begin({ steps: { list } }).outcome).toMatchObject({ error: { code: 'step_failed' } });
    expect(world.asked).toEqual(['list']);
  });

  test('fail the reader of one truncated item', async () => {
    const world = new World();
    world.results.set('all[1]', { exitCode: 0, stdout: 'end', stdoutTruncated: true });
    const steps = { all: { task: { argv: ['x'] }, each: [1, 2] } };
    expect(await world.begin({ steps, result: { $from: 'all' } }).outcome).toMatchObject({
      error: { code: 'output_truncated' },
    });
  });
});

describe('a nested workflow', () => {
  const finished = { attempts: 1, finishedAt: 0 };
  const inner = { steps: { charge: { task }, mail: { task, after: 'charge' } } };
  const first = { taskId: childId(OWNER, { key: 'inner' }), redriven: 0 };
  const payload = { workflow: inner, resumes: 'forged' };
  const outer = { steps: { inner: { task: { handler: 'workflow:inner', payload } } } };

  test.each([
    [0, { workflow: inner }],
    [1, { workflow: inner, resumes: [first] }],
  ])('receives the run to resume from run %d of its parent', async (redriven, expected) => {
    const world = new World();
    world.redriven = redriven;
    world.leftWork = { handler: 'workflow:inner', payload: { workflow: inner } };
    world.left.set(first.taskId, { ...finished, outcome: 'failed' });
    await world.begin(outer).outcome;
    expect(world.submitted.get('inner')?.task).toHaveProperty('payload', expected);
  });

  test.each([
    ['reuses the succeeded steps of that run', first.taskId, ['mail']],
    ['ignores "resumes" if it has no parent', undefined, ['charge', 'mail']],
  ])('%s', async (_, parent, asked) => {
    const world = new World();
    world.parent = parent;
    world.resumes = [first];
    world.left.set(childId(first, { key: 'charge' }), { ...finished, outcome: 'succeeded' });
    world.left.set(childId(first, { key: 'mail' }), { ...finished, outcome: 'failed' });
    await world.begin(inner).outcome;
    expect(world.asked).toEqual(asked);
  });
});

describe('a replay', () => {
  /** Runs until the step `alert` has started beside `long`, and replays in a world in which every task succeeds. */
  async function replay(first: World, { steps, ...rest }: Workflow) {
    const alert = { task, after: 'bad', run: 'finished' } as const;
    const workflow = { ...rest, steps: { long: { task }, ...steps, alert } };
    first.begin(workflow).outcome.catch(() => {});
    while (!first.log.includes('alert succeeded')) await new Promise(setImmediate);
    const second = new World();
    second.saved = first.saved;
    for (const key of first.asked) second.there.add(childId(OWNER, { key }));
    const outcome = await second.begin(workflow).outcome;
    return { outcome, added: second.asked.filter((key) => !first.asked.includes(key)) };
  }
  const missing = { $from: 'input.missing' };
  const next = { task, after: 'bad' };

  describe.each(['stop', 'continue'] as const)('with onFailure: %s keeps the failure of', (onFailure) => {
    test.each([
      ['a refused submit', { task }, { bad: 'refused' }],
      ['a refused item', { task, each: [0, 1, 2], parallel: 1 }, { 'bad[1]': 'refused' }],
      ['a joined task', { task: { ...task, unique: 'k' } }, { bad: 'fails' }],
      ['a condition', { task, when: { value: missing, equals: 1 } }, {}],
      ['a list', { task, each: missing }, {}],
      ['a payload', { task: { ...task, payload: missing } }, {}],
    ] as const)('%s', async (_, bad, fates) => {
      const world = new World({ long: 'lasts', ...fates });
      world.joining.add('bad');
      const { outcome, added } = await replay(world, { onFailure, steps: { bad, next } });
      const steps = { bad: { state: 'failed' }, next: { state: 'upstream_failed' } };
      expect(outcome).toMatchObject({ error: { code: 'step_failed', steps } });
      expect(added).toEqual([]);
    });
  });

  test('does not submit an item whose refusal was tolerated', async () => {
    const bad = { task, each: [0, 1], failuresMax: 1 };
    const world = new World({ long: 'lasts', 'bad[0]': 'refused' });
    expect(await replay(world, { steps: { bad } })).toMatchObject({ outcome: { kind: 'succeeded' }, added: [] });
  });

  test.each([
    ['a false condition', { when: { value: 1, equals: 2 } }],
    ['an empty list', { each: [] }],
  ])('of a cancelled workflow compensates the task behind a step with %s', async (_, options) => {
    const world = new World({ pay: 'lasts' });
    world.there.add(childId(OWNER, { key: 'pay' }));
    const refund = { task, after: 'pay', run: 'failed' } as const;
    const steps = { none: { task, ...options }, pay: { task, after: 'none' }, refund };
    await world.begin({ steps }, undefined, 'cancelled').outcome;
    expect([[...world.cancelled], world.asked]).toEqual([['pay'], ['pay', 'refund']]);
  });

  test('fails after a halt, although the failed task has succeeded since', async () => {
    const { outcome, added } = await replay(new World({ long: 'lasts', bad: 'fails' }), {
      steps: { bad: { task }, next },
    });
    expect([outcome, added]).toMatchObject([{ error: { code: 'step_failed' } }, []]);
  });

  test('knows of a halt whose failures were too large to save', async () => {
    const world = new World({ long: 'lasts', bad: 'refused' });
    world.savedLengthMax = 20;
    const { outcome, added } = await replay(world, { steps: { bad: { task }, next } });
    expect([outcome, added]).toMatchObject([{ error: { code: 'step_failed' } }, []]);
  });
});

test('a clean-up step runs all its items, although one has failed', async () => {
  const world = new World({ 'tidy[0]': 'fails' });
  const tidy = { task, after: 'work', run: 'finished', each: [0, 1, 2], parallel: 1 } as const;
  expect(await world.begin({ steps: { work: { task }, tidy } }).outcome).toMatchObject({ kind: 'failed' });
  expect(world.asked).toEqual(['work', 'tidy[0]', 'tidy[1]', 'tidy[2]']);
});

test('failuresMax does not tolerate the items that a cancellation has stopped', async () => {
  const world = new World({ 'all[1]': 'lasts' });
  const alert = { task, after: 'all', run: 'unsuccessful' } as const;
  const { attempt, outcome } = world.begin({ steps: { all: { task, each: [0, 1], failuresMax: 1 }, alert } });
  while (!world.asked.includes('all[1]')) await new Promise(setImmediate);
  attempt.cancel();
  expect(await outcome).toMatchObject({
    error: { steps: { all: { state: 'failed' }, alert: { state: 'succeeded' } } },
  });
});

test('a cancellation ends the wait for a full coordinator or the blob store', async () => {
  const world = new World({ work: 'lasts' });
  const steps = { work: { task }, tidy: { task, after: 'work', run: 'finished' } } as const;
  const { attempt, outcome } = world.begin({ steps });
  while (!world.asked.includes('work')) await new Promise(setImmediate);
  const isUnwanted = (key: string) => world.submitted.get(key)?.isUnwanted?.();
  expect(isUnwanted('work')).toBe(false);
  attempt.cancel();
  await outcome;
  expect([isUnwanted('work'), isUnwanted('tidy')]).toEqual([true, false]);
});

test('a failure gives up the submits that wait for room', async () => {
  const world = new World({ bad: 'lasts' });
  const steps = { first: { task }, bad: { task }, late: { task, after: 'first' } };
  const { outcome } = world.begin({ steps });
  while (world.asked.length < 2) await new Promise(setImmediate);
  Object.assign(world, { obstacle: 'namespace_full', absent: 1 });
  while (world.refused === 0) await new Promise(setImmediate);
  await world.ask({ do: 'cancel', taskId: 'bad' as TaskId });
  expect(await outcome).toMatchObject({ error: { code: 'step_failed' } });
  expect(world.asked).toEqual(['first', 'bad']);
});

test('the error names the step that failed, although a replay first meets one that was stopped for it', async () => {
  const world = new World({ other: 'lasts', bad: 'fails' });
  world.cancelled.add('other');
  const { outcome } = world.begin({ onFailure: 'cancel', steps: { other: { task }, bad: { task } } });
  expect(await outcome).toMatchObject({ error: { message: expect.stringMatching(/^step bad/) } });
});
