import { describe, expect, test } from '@jest/globals';
import { DurableClient } from '@reeve/attempts/journal/durable-client';
import { Suspender } from '@reeve/durable/engine/suspender';
import type { StepTask } from '@reeve/sdk-core/children/child-tasks';
import type { ChildAnswer, ChildRequest, ReeveError } from '@reeve/sdk-core/in-handler';
import type { ChildLink, TaskId, TaskStatus } from '@reeve/tasks';
import { eventuallyPasses } from '@reeve/testkit';
import type { Workflow } from '@reeve/workflows';
import type { Owner } from '../src/step-tasks.ts';
import { WorkflowAttempt } from '../src/workflow-attempt.ts';
import { FakeRecord } from './fake-record.ts';

const OWNER = { taskId: '01900000-0000-7000-8000-000000000000' as TaskId, run: 0 };

/** `fails` throws, and so has no effect. `lasts` and `waits` finish only when cancelled; `waits` never starts. */
type Fate = 'succeeds' | 'fails' | 'lasts' | 'waits' | 'deadlocks' | 'refused';

type Left = readonly [run: number, key: string, state: TaskStatus['outcome'] | 'running'];

/** A fake cluster whose tasks finish as their fates specify. */
class World {
  readonly asked: string[] = [];
  readonly awaited: string[] = [];
  readonly submitted = new Map<string, Extract<ChildRequest, { do: 'submit_step' }>>();
  record = new FakeRecord();
  /** The ids of the tasks that were resumed, which then succeed. */
  readonly resumed: string[] = [];
  /** Results by task key. */
  readonly results = new Map<string, unknown>();
  readonly log: string[] = [];
  /** The highest concurrency observed. */
  most = 0;
  #running = 0;
  run = 0;
  schedule: Owner['schedule'];
  /** The tasks of earlier runs, by id. */
  readonly left = new Map<string, StepTask>();
  /** The number of requests that fail with `obstacle`. */
  absent = 0;
  refused = 0;
  obstacle: ReeveError['code'] = 'unreachable';
  /** The result of every task. Default: its key. */
  result: unknown;
  /** Steps that join another submitter's unique task. */
  readonly joining = new Set<string>();
  /** Delays the submit of a step until the promise resolves. */
  readonly slowSubmits = new Map<string, Promise<void>>();
  readonly #fates: Readonly<Record<string, Fate>>;
  readonly cancelled = new Set<string>();
  readonly #onCancel = new Map<string, () => void>();

  constructor(fates: Readonly<Record<string, Fate>> = {}) {
    this.#fates = fates;
  }

  /** Adds the task of an earlier attempt of this run. Its id is its key. */
  addStarted(key: string): void {
    this.record.entries.push({ kind: 'child', key, taskId: key as TaskId, run: this.run });
  }

  /** Adds the task of an earlier run, and returns its id. */
  addEarlier([run, key, state]: Left, task: Partial<StepTask> = {}, link: Partial<ChildLink> = {}): TaskId {
    const taskId = link.taskId ?? (`${key}@${run}` as TaskId);
    const status = state === 'running' ? undefined : { outcome: state, result: key, attempts: 1, finishedAt: 0 };
    this.record.entries.push({ kind: 'child', key, taskId, run, ...link });
    this.left.set(taskId, { kind: 'plain', run: 0, status, ...task });
    return taskId;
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
      const key = request.mark.key;
      if (this.slowSubmits.has(key)) await this.slowSubmits.get(key);
      if (this.#fates[key] === 'refused')
        return { kind: 'failed', facts: { code: 'task_duplicate' }, message: 'taken' };
      this.asked.push(key);
      this.submitted.set(key, request);
      this.#running += 1;
      this.most = Math.max(this.most, this.#running);
      return this.record.link(request, { taskId: key, run: this.run, isJoined: this.joining.has(key) });
    }
    const answer = this.record.serve(request, { run: this.run });
    if (answer !== undefined) return answer;
    const { taskId } = request as { taskId: TaskId };
    if (request.do === 'read_step') return { kind: 'done', value: this.left.get(taskId) };
    if (request.do === 'read_work') {
      const wasInterrupted = this.#fates[taskId] !== 'fails';
      return { kind: 'done', value: { isInPlace: true, hasOpenUndo: false, wasInterrupted } };
    }
    if (request.do === 'list_stopping') return { kind: 'done', value: [] };
    if (request.do === 'resume_step') {
      this.record.entries.push(...request.entries);
      if (!this.resumed.includes(taskId)) this.resumed.push(taskId);
      return { kind: 'done', value: true };
    }
    if (request.do === 'cancel') {
      this.cancelled.add(taskId);
      this.#onCancel.get(taskId)?.();
    }
    if (request.do !== 'finished') return { kind: 'done', value: {} };
    if (this.#fates[taskId] === 'deadlocks')
      return { kind: 'failed', facts: { code: 'task_deadlock' }, message: 'Deadlock' };
    this.awaited.push(taskId);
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
      owner: { ...OWNER, run: this.run, schedule: this.schedule },
      run: { workflow, input },
      record: this.record.open({ run: this.run }),
      ask: this.ask,
      log: (line) => this.log.push(line.replace(/ after [\d.]+ s/, '')),
      progress: () => undefined,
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

  test('is skipped if a cancellation comes before its first item, however late', async () => {
    for (let ticks = 0; ticks < 40; ticks += 1) {
      const world = new World();
      const { attempt, outcome } = world.begin(workflow({ parallel: 1 }), items);
      for (let tick = 0; tick < ticks; tick += 1) await Promise.resolve();
      attempt.cancel();
      const ended = await outcome;
      expect(ended).toMatchObject({
        error: { steps: { all: { state: world.asked.length > 0 ? 'failed' : 'stopped' } } },
      });
    }
  });

  test('fails when referenced results exceed the memory limit', async () => {
    const world = new World();
    world.result = 'x'.repeat(1_000_000);
    const many = Array.from({ length: 101 }, () => 0);
    const message = expect.stringContaining('exceed 100 MB');
    expect(await world.begin(workflow({}), many).outcome).toMatchObject({ error: { message } });
    world.record = new FakeRecord();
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
    for (const key of ['all[0]', 'all[1]', 'all[2]']) world.addStarted(key);
    await world.begin({ steps: { all, tidy: { task, after: 'all', run: 'finished' } } }).outcome;
    expect([world.awaited, world.asked]).toEqual([['all[0]', 'all[1]', 'all[2]', 'tidy'], ['tidy']]);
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
    expect(world.record.open({ run: 0 }).halt).toBeDefined();
    first.stopping.abort();
    await world.ask({ do: 'cancel', taskId: 'quick' as TaskId });
    await expect(first.outcome).rejects.toMatchObject({ name: 'AbortError' });

    const second = new World({ 'bad[2]': 'fails' });
    second.record = world.record;
    expect(await second.begin({ steps: all }).outcome).toMatchObject({ error: { code: 'step_failed' } });
    expect(second.asked).not.toContain('next');
    // A retry is a new run, which ignores the halt.
    second.run = 1;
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
    for (const key of ['long', 'many[0]', 'many[1]']) world.addStarted(key);
    const { outcome } = world.begin({ steps: all }, undefined, 'cancelled');
    expect(await outcome).toMatchObject({ error: { code: 'cancelled' } });
    expect([world.awaited.toSorted(), world.asked]).toEqual([['long', 'many[0]', 'many[1]', 'tidy'], ['tidy']]);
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
  test.each<[string, Workflow['steps'], readonly Left[], readonly string[]]>([
    [
      'submits no item again',
      { all: { task, each: [0, 1, 2, 3], parallel: 1 }, next: { task, after: 'all' } },
      [
        [0, 'all[0]', 'succeeded'],
        [0, 'all[1]', 'failed'],
        [0, 'all[2]', 'succeeded'],
        [0, 'all[3]', 'succeeded'],
      ],
      ['next'],
    ],
    ['awaits a task that is still running', { a: { task } }, [[0, 'a', 'running']], []],
  ])('%s', async (_, steps, left, asked) => {
    const world = new World();
    world.run = 2;
    for (const one of left) world.addEarlier(one);
    expect(await world.begin({ steps }).outcome).toMatchObject({ kind: 'succeeded' });
    expect(world.asked).toEqual(asked);
  });
});

test('clean-up steps of a cancelled retry see the results of earlier runs', async () => {
  const world = new World();
  world.run = 1;
  world.addEarlier([0, 'make', 'succeeded']);
  const value = { $from: 'make' };
  const remove = { task, run: 'finished', when: { value, equals: 'make' } } as const;
  await world.begin({ steps: { make: { task }, remove } }, undefined, 'cancelled').outcome;
  expect(world.asked).toEqual(['remove']);
});

describe('a retry', () => {
  const chain = { a: { task }, b: { task, after: 'a' } };

  async function retry(world: World, steps: Workflow['steps'] = chain) {
    world.run += 1;
    world.asked.length = 0;
    return world.begin({ steps }).outcome;
  }

  test.each([
    ['a', ['a']],
    ['b', ['b']],
  ])('starts only the reset step %s over', async (step, asked) => {
    const world = new World();
    world.addEarlier([0, 'a', 'succeeded']);
    world.addEarlier([0, 'b', 'succeeded']);
    world.record.entries.push({ kind: 'reset', step, run: 1 });
    await retry(world);
    expect(world.asked).toEqual(asked);
  });

  test.each(['plain', 'durable', 'workflow'] as const)('resumes a failed %s task', async (kind) => {
    const world = new World();
    world.addEarlier([0, 'a', 'failed'], { kind });
    expect(await retry(world)).toMatchObject({ kind: 'succeeded' });
    expect([world.resumed, world.asked]).toEqual([['a@0'], ['b']]);
  });

  test.each(['plain', 'durable'] as const)(
    'lets steps that have shared a %s task share its retry, however late',
    async (kind) => {
      const world = new World();
      const taskId = world.addEarlier([0, 'owner', 'failed'], { kind });
      world.record.entries.push({ kind: 'child', key: 'late', taskId, run: 0, joined: true });
      world.addEarlier([0, 'slow', 'running']);
      world.addEarlier([0, 'slower', 'running']);
      world.left.set('late', { kind, run: 0 });
      const steps = {
        late: { task },
        slow: { task },
        slower: { task, after: 'slow' },
        owner: { task, after: 'slower' },
      };
      expect(await retry(world, steps)).toMatchObject({ kind: 'succeeded' });
      expect([world.resumed, world.asked]).toEqual([['owner@0'], []]);
    },
  );

  test('keeps the failures that its plan keeps, also those without a task', async () => {
    const world = new World({ 'all[0]': 'refused', 'all[1]': 'fails', last: 'fails' });
    const steps = { all: { task, each: [0, 1, 2], failuresMax: 2 }, last: { task, after: 'all' } };
    await world.begin({ steps }).outcome;
    const status = (outcome: TaskStatus['outcome']) => ({ outcome, attempts: 1, finishedAt: 0 });
    world.left.set('all[1]', { kind: 'plain', run: 0, status: status('failed') });
    world.left.set('all[2]', { kind: 'plain', run: 0, status: status('succeeded') });
    world.record.entries.push({ kind: 'kept', step: 'all', run: 1 });
    await retry(world, steps);
    expect([world.resumed, world.asked]).toEqual([[], ['last']]);
  });

  test.each([
    ['succeeds if nothing reads its result', { task, after: 'a' }, 'succeeded'],
    ['fails if a step reads its result', { task: { ...task, payload: { $from: 'a' } } }, 'failed'],
  ])('does not repeat a step whose joined task is deleted, and %s', async (_, b, kind) => {
    const world = new World();
    world.record.entries.push({
      kind: 'child',
      key: 'a',
      taskId: 'gone' as TaskId,
      run: 0,
      joined: true,
      succeeded: true,
    });
    expect(await retry(world, { a: { task }, b })).toMatchObject({ kind });
    expect(world.asked).not.toContain('a');
  });
});

describe('the retry of a workflow whose fallback was not undone', () => {
  const steps = {
    card: { task },
    void: { task, undoes: 'card' },
    wallet: { task, fallbackFor: 'card' },
    refund: { task, undoes: 'wallet' },
    ship: { task, afterAny: ['card', 'wallet'] },
  };

  /** In the first run the card fails, the wallet pays and the shipment fails. */
  function prepare(fates: Record<string, Fate> = {}): World {
    const world = new World(fates);
    for (const key of ['card', 'ship']) world.addEarlier([0, key, 'failed']);
    for (const key of ['wallet', 'void']) world.addEarlier([0, key, 'succeeded']);
    world.run = 1;
    return world;
  }

  test.each([
    ['is then skipped', {}, undefined, ['refund@0', 'card', 'ship@0']],
    ['then starts over', { card: 'fails' }, 'card', ['refund@0', 'card', 'wallet', 'ship@0']],
    ['--force gives up', {}, 'wallet', ['card', 'ship@0']],
  ] as const)('first completes the undo, unless told otherwise, of a step that %s', async (_, fates, from, awaited) => {
    const world = prepare(fates);
    world.addEarlier([0, 'refund', 'failed']);
    if (from) world.record.entries.push({ kind: 'reset', step: from, run: 1 });
    expect(await world.begin({ version: 3, steps }).outcome).toMatchObject({ kind: 'succeeded' });
    expect(world.awaited).toEqual(awaited);
  });

  test.each([{}, { allowFailure: true }])('starts no step if the undo fails again: %j', async (more) => {
    const world = prepare({ 'refund@0': 'fails' });
    world.addEarlier([0, 'refund', 'failed']);
    const all = { ...steps, wallet: { ...steps.wallet, ...more } };
    expect(await world.begin({ version: 3, onFailure: 'continue', steps: all }).outcome).toMatchObject({
      error: { message: expect.stringContaining('--force'), steps: { refund: { state: 'failed' } } },
    });
    expect(world.asked).toEqual([]);
  });
});

test('the ends of a chain of steps share the writes of its submits', async () => {
  const world = new World();
  await world.begin({ steps: { a: { task }, b: { task, after: 'a' }, c: { task, after: 'b' } } }).outcome;
  expect(world.record.entries.map(({ kind }) => kind).join(' ')).toBe('child end child end child end');
  expect(world.record.writes).toBe(1);
});

describe('while the submit that carries the end of a step is slow', () => {
  const first = { a: { task }, slow: { task, after: 'a' } };
  const listEntries = ({ record }: World) =>
    record.entries.map((entry) => `${entry.kind} ${'step' in entry ? entry.step : 'key' in entry && entry.key}`);

  async function runUntilStored(steps: Workflow['steps'], entry: string): Promise<readonly string[]> {
    const world = new World();
    const submit = Promise.withResolvers<void>();
    world.slowSubmits.set('slow', submit.promise);
    const { outcome } = world.begin({ steps });
    await eventuallyPasses(() => expect(listEntries(world)).toContain(entry));
    const stored = listEntries(world);
    submit.resolve();
    expect(await outcome).toMatchObject({ kind: 'succeeded' });
    return stored;
  }

  test('the end is stored on its own', async () => {
    expect(await runUntilStored(first, 'end a')).toEqual(['child a', 'end a']);
  });

  test('the task of another step is stored after that end', async () => {
    const stored = await runUntilStored({ ...first, fast: { task, after: 'a' } }, 'child fast');
    expect(stored.slice(0, 3)).toEqual(['child a', 'end a', 'child fast']);
  });

  test('a later entry is stored after that end', async () => {
    const stored = await runUntilStored({ ...first, b: { task }, c: { task, after: 'b' } }, 'end c');
    expect(stored.filter((entry) => entry.startsWith('end'))).toEqual(['end a', 'end b', 'end c']);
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
    second.record.entries.push(...first.record.entries);
    const outcome = await second.begin(workflow).outcome;
    return { outcome, added: second.asked };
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
    world.addStarted('pay');
    const refund = { task, after: 'pay', run: 'failed' } as const;
    const steps = { none: { task, ...options }, pay: { task, after: 'none' }, refund };
    await world.begin({ steps }, undefined, 'cancelled').outcome;
    expect([[...world.cancelled], world.asked]).toEqual([['pay'], ['refund']]);
  });

  test('cancels an item that has overtaken the first one, whose submit was still waiting at the halt', async () => {
    const world = new World({ bad: 'fails', 'all[1]': 'lasts' });
    for (const key of ['bad', 'all[1]']) world.addStarted(key);
    world.record.entries.push({ kind: 'halt', run: 0 });
    const steps = { bad: { task }, all: { task, each: [0, 1, 2], parallel: 2 } };
    const outcome = await world.begin({ onFailure: 'cancel', steps }).outcome;
    expect(outcome).toMatchObject({ error: { steps: { all: { state: 'failed' } } } });
    expect([world.cancelled.has('all[1]'), world.asked]).toEqual([true, []]);
  });

  test('fails after a halt, although the failed task has succeeded since', async () => {
    const { outcome, added } = await replay(new World({ long: 'lasts', bad: 'fails' }), {
      steps: { bad: { task }, next },
    });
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
  expect(world.record.open({ run: 0 }).list('failure', 'late')).toEqual([]);
  expect(world.record.entries).toContainEqual(expect.objectContaining({ kind: 'end', step: 'late', state: 'stopped' }));
});

test('the error names the step that failed, although a replay first meets one that was stopped for it', async () => {
  const world = new World({ other: 'lasts', bad: 'fails' });
  world.cancelled.add('other');
  const { outcome } = world.begin({ onFailure: 'cancel', steps: { other: { task }, bad: { task } } });
  expect(await outcome).toMatchObject({ error: { message: expect.stringMatching(/^step bad/) } });
});
