import { describe, expect, test } from '@jest/globals';
import {
  type AttemptResult,
  completeAttempt,
  parseBreakerMark,
  parseBreakers,
  SPARES_MAX,
  type TaskId,
  type TaskSpec,
} from '@reeve/tasks';
import { idOf } from '../../../tasks/test/fixtures.ts';
import type { Decision } from '../../src/index.ts';
import { FakeTree } from '../fake-tree.ts';

const POLICY = { failures: 2, backoffMs: 1_000, backoffMaxMs: 3_000 };
const SUCCESS: AttemptResult = { kind: 'succeeded', result: null };
const FAILURE = { kind: 'failed', error: { code: 'handler_failed', message: 'down' }, retry: 'policy' } as const;

/** A primary, and one worker that ends attempts as a real one does. No task has a retry. */
class Stage {
  readonly tree = new FakeTree();
  readonly running = new Map<TaskId, Decision>();
  now = 100;

  constructor(slots: number, settings: object = { handlers: { echo: POLICY } }) {
    this.tree.worker('w', { slots });
    this.tree.state.breakers.setPolicies(parseBreakers(settings));
  }

  get open(): readonly string[] {
    return this.tree.state.breakers.listOpen().map(({ name }) => name);
  }

  submit(numbers: readonly number[], spec: Partial<TaskSpec> = {}): void {
    for (const number of numbers) this.tree.submit(idOf(number), spec);
  }

  /** Returns the tasks that start after a wait. */
  plan(afterMs = 1): readonly TaskId[] {
    this.now += afterMs;
    this.tree.read();
    const limits = { decisionsMax: 100, prefetch: { horizonMs: 0, tasksMax: 0 } };
    return this.tree.state.plan(limits, this.now).decisions.map((decision) => {
      this.running.set(decision.taskId, decision);
      this.tree.assign(decision.taskId, 'w');
      return decision.taskId;
    });
  }

  end(number: number, result: AttemptResult): 'final' | 'retry' {
    const { tree, now } = this;
    const { taskId, assignment } = this.running.get(idOf(number)) as Decision;
    const attempt = { taskId, workerId: 'w', assignment, spares: tree.retries.get(taskId)?.spares };
    const policy = { attemptsMax: 1, backoffMs: 0, backoffMaxMs: 0 };
    const completion = completeAttempt(attempt, result, { now, policy, random: () => 0 });
    for (const mark of completion.marks?.flatMap((path) => parseBreakerMark(path.slice(3)) ?? []) ?? [])
      tree.state.breakers.mark(mark, now);
    if (completion.kind === 'final') tree.finish(taskId, 'w');
    else tree.retry(taskId, 'w', completion.record);
    return completion.kind;
  }
}

function openWith(numbers: readonly number[]): Stage {
  const stage = new Stage(3);
  stage.submit(numbers);
  stage.plan();
  expect(numbers.slice(0, 3).map((number) => stage.end(number, FAILURE))).not.toContain('final');
  expect(stage.open).toEqual(['echo']);
  return stage;
}

describe('a circuit breaker', () => {
  test('lets one probe through after each backoff, and all tasks after a success', () => {
    const stage = openWith([1, 2, 3, 4]);
    expect(stage.plan(999)).toEqual([]);
    expect(stage.tree.state.statistics.survey()).toMatchObject([{ blocked: new Map([['breaker_open', 4]]) }]);
    expect([stage.plan(1), stage.plan(9_000)]).toEqual([[idOf(1)], []]);
    expect(stage.end(1, FAILURE)).toBe('retry');
    expect([stage.plan(1_999), stage.plan(1)]).toEqual([[], [idOf(2)]]);
    stage.end(2, FAILURE);
    expect([stage.plan(2_999), stage.plan(1)]).toEqual([[], [idOf(3)]]);
    stage.end(3, SUCCESS);
    expect([stage.open, stage.plan(200).length]).toEqual([[], 3]);
  });

  test('stays open after a probe that fails by its own fault, and after a success that was in flight', () => {
    const stage = new Stage(3);
    stage.submit([1, 2, 3]);
    stage.plan();
    for (const number of [1, 2]) stage.end(number, FAILURE);
    stage.end(3, SUCCESS);
    expect(stage.plan(1_000)).toEqual([idOf(1)]);
    expect(stage.end(1, { ...FAILURE, retry: 'never' })).toBe('final');
    expect([stage.plan(999), stage.plan(1)]).toEqual([[], [idOf(2)]]);
  });

  test.each<AttemptResult>([
    { ...FAILURE, retry: 'never' },
    { ...FAILURE, retry: 'later' },
    { ...FAILURE, error: { code: 'handler_exited', message: 'crashed' } },
  ])('does not count %j', (result) => {
    const stage = new Stage(3);
    stage.submit([1, 2, 3]);
    stage.plan();
    for (const number of [1, 2, 3]) stage.end(number, result);
    expect(stage.open).toEqual([]);
  });

  test('does not count failures with a success between them', () => {
    const stage = new Stage(3);
    stage.submit([1, 2, 3]);
    stage.plan();
    stage.end(1, FAILURE);
    stage.end(2, SUCCESS);
    stage.end(3, FAILURE);
    expect(stage.open).toEqual([]);
  });

  test('charges a task that fails again after another has got through', () => {
    const stage = new Stage(1);
    stage.submit([1]);
    stage.plan();
    expect(stage.end(1, FAILURE)).toBe('retry');
    stage.submit([2], { priority: 1 });
    stage.plan();
    stage.end(2, SUCCESS);
    stage.plan();
    expect(stage.end(1, FAILURE)).toBe('final');
  });

  test('is not opened by one task, which gets only as many spare attempts as open it', () => {
    const stage = new Stage(1);
    stage.submit([1]);
    const ends = [1, 2, 3].map(() => stage.plan() && stage.end(1, FAILURE));
    expect([ends, stage.open]).toEqual([['retry', 'retry', 'final'], []]);
  });

  test('ends a task that always fails as its only probe', () => {
    const stage = new Stage(1, { handlers: { echo: { ...POLICY, failures: 1 } } });
    stage.submit([1]);
    let attempts = 0;
    do {
      if (stage.plan(3_000).length === 0) expect(stage.plan(200)).toEqual([idOf(1)]);
      attempts += 1;
    } while (stage.end(1, FAILURE) === 'retry');
    expect(attempts).toBe(SPARES_MAX + 1);
  });

  test('prefers a repeatable task as its probe', () => {
    const stage = openWith([1, 2]);
    stage.submit([3], { repeat: 'once', priority: 9 });
    expect(stage.plan(1_000)).toEqual([idOf(1)]);
  });

  test('of a family holds only the key that fails, until it is closed or removed', () => {
    const stage = new Stage(2, { keys: { api: POLICY } });
    stage.submit([1, 2], { keys: ['api:a'] });
    stage.submit([3], { keys: ['api:b'] });
    const failBoth = () => [1, 2].map((number) => stage.end(number, FAILURE));
    stage.plan();
    failBoth();
    expect([stage.open, stage.plan()]).toEqual([['api:a'], [idOf(3)]]);
    stage.end(3, SUCCESS);
    stage.tree.state.breakers.close('key:api:a', stage.now);
    expect([stage.plan(), failBoth(), stage.plan()]).toEqual([[idOf(1), idOf(2)], ['retry', 'retry'], []]);
    stage.tree.state.breakers.setPolicies(parseBreakers({}));
    expect([stage.open, stage.plan()]).toEqual([[], [idOf(1), idOf(2)]]);
  });
});
