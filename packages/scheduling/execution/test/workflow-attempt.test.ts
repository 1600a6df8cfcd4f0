import { describe, expect, test } from '@jest/globals';
import { childId } from '@reeve/sdk/child-tasks';
import type { ChildAnswer, ChildRequest, ReeveError } from '@reeve/sdk/in-handler';
import type { TaskId, TaskStatus } from '@reeve/tasks';
import type { Workflow } from '@reeve/workflows';
import { WorkflowAttempt } from '../src/workflows/workflow-attempt.ts';

const OWNER = { taskId: '01900000-0000-7000-8000-000000000000' as TaskId, redriven: 0 };

type Fate = 'succeeds' | 'fails' | 'lasts';

/** Tasks that end as told; a lasting one when it is cancelled. */
class World {
  readonly asked: string[] = [];
  readonly log: string[] = [];
  /** How many ran at the same time, at most. */
  most = 0;
  #running = 0;
  /** The tasks that an attempt before has submitted, by their ids. */
  readonly there = new Set<string>();
  /** How often the workflow was run again, and what earlier runs have left: by their ids. */
  redriven = 0;
  readonly left = new Map<string, TaskStatus | 'running'>();
  /** So many requests find no coordinator. */
  absent = 0;
  refused = 0;
  obstacle: ReeveError['code'] = 'unreachable';
  /** What attempts have saved for the next. */
  saved: unknown;
  /** How many tasks had been asked for then. */
  savedAfter: number | undefined;
  /** What each task returns; its key unless given. */
  result: unknown;
  /** Steps whose unique key is taken by a task of others. */
  readonly joining = new Set<string>();
  readonly #fates: Readonly<Record<string, Fate>>;
  readonly cancelled = new Set<string>();
  readonly #onCancel = new Map<string, () => void>();

  constructor(fates: Readonly<Record<string, Fate>> = {}) {
    this.#fates = fates;
  }

  readonly ask = async (request: ChildRequest): Promise<ChildAnswer> => {
    await new Promise(setImmediate);
    // What is full still answers.
    if (this.absent > 0 && (this.obstacle !== 'namespace_full' || request.do === 'submit_step')) {
      this.absent -= 1;
      this.refused += 1;
      return { kind: 'failed', facts: { code: this.obstacle }, message: 'nobody is there' };
    }
    if (request.do === 'submit_step') {
      const key = 'key' in request.mark ? request.mark.key : '';
      this.asked.push(key);
      this.#running += 1;
      this.most = Math.max(this.most, this.#running);
      return { kind: 'done', value: { taskId: key, how: this.joining.has(key) ? 'joined' : 'submitted' } };
    }
    const { taskId } = request as { taskId: TaskId };
    if (request.do === 'describe') {
      const status = this.left.get(taskId);
      if (status === undefined && !this.there.has(taskId))
        return { kind: 'failed', facts: { code: 'task_unknown' }, message: 'there is none' };
      return { kind: 'done', value: status === undefined || status === 'running' ? {} : { status } };
    }
    if (request.do === 'cancel') {
      this.cancelled.add(taskId);
      this.#onCancel.get(taskId)?.();
    }
    if (request.do !== 'finished') return { kind: 'done', value: {} };
    const status = await this.#end(taskId);
    this.#running -= 1;
    return { kind: 'done', value: status };
  };

  async #end(key: string): Promise<TaskStatus> {
    const fate = this.#fates[key] ?? 'succeeds';
    const ended = { attempts: 1, finishedAt: 0 };
    if (fate === 'fails') return { ...ended, outcome: 'failed', error: { code: 'x', message: 'it broke' } };
    if (fate === 'succeeds') return { ...ended, outcome: 'succeeded', result: this.result ?? key };
    if (!this.cancelled.has(key)) await new Promise<void>((resolve) => this.#onCancel.set(key, resolve));
    return { ...ended, outcome: 'cancelled' };
  }

  begin(workflow: Workflow, input?: unknown, wish: 'to_run' | 'cancelled' = 'to_run') {
    const stopping = new AbortController();
    const attempt = new WorkflowAttempt({
      owner: { ...OWNER, redriven: this.redriven },
      run: { workflow, input },
      ask: this.ask,
      log: (line) => this.log.push(line.replace(/ after [\d.]+ s/, '')),
      progress: () => undefined,
      saved: this.saved,
      save: async (state) => {
        await new Promise(setImmediate);
        this.saved = state;
        this.savedAfter = this.asked.length;
      },
      signal: stopping.signal,
    });
    if (wish === 'cancelled') attempt.cancel();
    return { attempt, stopping, outcome: attempt.run() };
  }
}

const task = { handler: 'work' };

describe('the items of a step', () => {
  const workflow = (more: object): Workflow => ({
    steps: { all: { task, each: { $from: 'input' }, ...more }, next: { task, after: 'all' } },
    result: { $from: 'all' },
  });
  const items = ['a', 'b', 'c', 'd', 'e', 'f'];

  test('run at the same time as far as they may, and give their results in their order', async () => {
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
  ])('%j: what begins, and how it ends, where two fail', async (more, message, asked) => {
    const world = new World({ 'all[1]': 'fails', 'all[3]': 'fails' });
    const outcome = await world.begin(workflow(more), items).outcome;
    expect(world.asked).toEqual(asked);
    if (message === undefined) expect(outcome.kind).toBe('succeeded');
    else expect(outcome).toEqual({ kind: 'failed', error: { code: 'step_failed', message }, retry: 'never' });
  });

  test('have no more results than a worker can keep, where others take them', async () => {
    const world = new World();
    world.result = 'x'.repeat(1_000_000);
    const many = Array.from({ length: 101 }, () => 0);
    const message = expect.stringContaining('more than 100 MB: return less of them');
    expect(await world.begin(workflow({}), many).outcome).toMatchObject({ error: { message } });
    const all = { task, each: { $from: 'input' } };
    expect(await world.begin({ steps: { all } }, many).outcome).toMatchObject({ kind: 'succeeded' });
  });

  test('what is no list is said, and begins nothing', async () => {
    const world = new World();
    const message = 'step all: "each" came to number, and must be a list or lines of text';
    expect(await world.begin(workflow({}), 7).outcome).toMatchObject({ error: { code: 'step_failed', message } });
    expect(world.asked).toEqual([]);
  });
});

describe('what is to end', () => {
  const steps = {
    long: { task },
    bad: { task },
    tidy: { task, after: 'long', run: 'finished' },
  } as const;

  test('after a failure runs on, or is cancelled where the workflow says so; it is tidied up in both cases', async () => {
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

  test('is ended but for what cleans up, however many steps fail then', async () => {
    const world = new World({ long: 'lasts', bad: 'fails' });
    const undo = { task, after: 'bad', run: 'failed' } as const;
    expect(await world.begin({ steps: { ...steps, undo }, onFailure: 'cancel' }).outcome).toMatchObject({
      kind: 'failed',
    });
    expect([...world.cancelled]).toEqual(['long']);
  });

  test('ends as soon as too many items of a step have failed: the others, and all else', async () => {
    const world = new World({ 'all[0]': 'fails', 'all[1]': 'lasts', long: 'lasts' });
    const all = { task, each: ['a', 'b'] };
    expect(await world.begin({ steps: { all, ...steps }, onFailure: 'cancel' }).outcome).toMatchObject({
      error: { message: 'step all[0], task all[0]: it broke' },
    });
    expect([...world.cancelled].toSorted()).toEqual(['all[1]', 'long']);
  });

  test('leaves the task of others alone that a step has joined', async () => {
    const world = new World({ long: 'lasts', bad: 'fails' });
    world.joining.add('long');
    expect(await world.begin({ steps, onFailure: 'cancel' }).outcome).toMatchObject({ error: { code: 'step_failed' } });
    expect([...world.cancelled]).toEqual([]);
  });

  test('ends though there is no room for its tasks', async () => {
    const world = new World();
    world.absent = Number.POSITIVE_INFINITY;
    world.obstacle = 'namespace_full';
    const { attempt, outcome } = world.begin({ steps: { a: { task } } });
    while (world.refused === 0) await new Promise(setImmediate);
    attempt.cancel();
    expect(await outcome).toMatchObject({ error: { code: 'cancelled' } });
  });

  test('is tidied up when all items have ended that an attempt before has begun', async () => {
    const world = new World({ 'all[0]': 'fails' });
    const all = { task, each: [1, 2, 3, 4], parallel: 1 };
    for (const key of ['all[0]', 'all[1]', 'all[2]']) world.there.add(childId(OWNER, { key }));
    await world.begin({ steps: { all, tidy: { task, after: 'all', run: 'finished' } } }).outcome;
    expect(world.asked).toEqual(['all[0]', 'all[1]', 'all[2]', 'tidy']);
  });

  test('begins nothing when another worker goes on, though that meets the failure late', async () => {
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
    // A retry is another run: it begins with all.
    second.redriven = 1;
    await second.begin({ steps: all }).outcome;
    expect(second.asked).toContain('next');
  });

  test('by a wish, or because its time is over: it ends for that reason', async () => {
    const world = new World({ long: 'lasts' });
    const { attempt, outcome } = world.begin({ steps });
    while (!world.log.includes('bad succeeded')) await new Promise(setImmediate);
    attempt.cancel({ code: 'timed_out', message: 'too long' });
    attempt.cancel();
    expect(await outcome).toEqual({
      kind: 'failed',
      error: { code: 'timed_out', message: 'too long' },
      retry: 'never',
    });
    expect(world.asked).toEqual(['long', 'bad', 'tidy']);
  });

  test('is seen to its end, and ended, where an attempt before has begun it', async () => {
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
    expect(world.log).toContain('other skipped: another step has failed, or all of it is to end');
  });

  test('at once, with its worker: nothing more is asked for', async () => {
    const world = new World({ long: 'lasts' });
    const { stopping, outcome } = world.begin({ steps });
    while (!world.log.includes('bad succeeded')) await new Promise(setImmediate);
    stopping.abort();
    await world.ask({ do: 'cancel', taskId: 'long' as TaskId });
    await expect(outcome).rejects.toMatchObject({ name: 'AbortError' });
    expect(world.asked).toEqual(['long', 'bad']);
  });
});

describe('run again, a workflow does what has not succeeded, and all that follows from that', () => {
  type Left = readonly [run: number, key: string, state: TaskStatus['outcome'] | 'running'];

  test.each<[string, Workflow['steps'], readonly Left[], readonly string[]]>([
    [
      'of many items only those',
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
      'also where the run before had come to what goes first alone',
      { a: { task }, b: { task, after: 'a' }, c: { task, after: 'b' } },
      [
        [1, 'a', 'succeeded'],
        [0, 'b', 'succeeded'],
        [0, 'c', 'succeeded'],
      ],
      ['b', 'c'],
    ],
    [
      'also behind a step that is skipped',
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
    ['but not what still runs', { a: { task } }, [[0, 'a', 'running']], []],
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

test('what cleans up after a retry that was cancelled has the results of earlier runs', async () => {
  const world = new World();
  world.redriven = 1;
  const status: TaskStatus = { outcome: 'succeeded', result: 'made', attempts: 1, finishedAt: 0 };
  world.left.set(childId(OWNER, { key: 'make' }), status);
  const value = { $from: 'make' };
  const remove = { task, run: 'finished', when: { value, equals: 'made' } } as const;
  await world.begin({ steps: { make: { task }, remove } }, undefined, 'cancelled').outcome;
  expect(world.asked).toEqual(['remove']);
});

test('while no coordinator answers, it asks again, and says so', async () => {
  const world = new World();
  world.absent = 2;
  expect(await world.begin({ steps: { a: { task } }, result: { $from: 'a' } }).outcome).toMatchObject({ result: 'a' });
  expect(world.log).toContain('it waits: nobody is there');
});
