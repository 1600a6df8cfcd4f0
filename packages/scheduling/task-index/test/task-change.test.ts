import { describe, expect, test } from '@jest/globals';
import { NOTICE_QUEUE, newTaskId, SPEC_DEFAULTS, type TaskId, type TaskSpec } from '@reeve/tasks';
import * as fc from 'fast-check';
import { type Change, ChangeCount, chosenBy, type IndexedState, TaskIdList, TaskIndex } from '../src/index.ts';

const NOW = 1_766_000_000_000;
const STATES = ['waiting', 'running', 'succeeded', 'failed', 'cancelled', 'lost', 'expired'] as const;

let made = 0;

function newId(at: number): TaskId {
  made += 1;
  const random = new Uint8Array(10);
  new DataView(random.buffer).setUint32(6, made);
  return newTaskId(at, random);
}

interface Made {
  readonly state: IndexedState;
  readonly handler?: string;
  readonly queue?: string;
  readonly repeat?: TaskSpec['repeat'];
  /** The submission and finish time. */
  readonly at?: number;
}

function add(
  index: TaskIndex,
  { state, handler = 'resize', queue = 'default', repeat = 'repeatable', at = NOW }: Made,
): TaskId {
  const taskId = newId(at);
  index.submitted(taskId);
  const work = { kind: 'handler', handler, payload: null } as const;
  index.learnSpec(taskId, { ...SPEC_DEFAULTS, work, queue, repeat, submittedAt: at });
  if (state === 'running') index.assigned(taskId, { workerId: 'w' }, at);
  else if (state !== 'waiting') index.ended(taskId, { outcome: state, attempts: 1, finishedAt: at });
  return taskId;
}

describe('bulk operations', () => {
  const index = new TaskIndex();
  for (const state of STATES) add(index, { state });

  test.each<[Change, readonly IndexedState[], readonly IndexedState[]]>([
    ['retry', ['failed', 'lost', 'expired'], ['succeeded', 'failed', 'cancelled', 'lost', 'expired']],
    ['cancel', ['waiting', 'running'], ['waiting', 'running']],
    ['move', ['waiting'], ['waiting']],
    [
      'delete',
      ['succeeded', 'failed', 'cancelled', 'lost', 'expired'],
      ['succeeded', 'failed', 'cancelled', 'lost', 'expired'],
    ],
  ])('%s selects %s tasks by default, and can apply to %s', (what, defaults, possible) => {
    const statesOf = (state?: readonly IndexedState[]) =>
      index
        .ids(chosenBy({ do: what, filter: { state }, upTo: NOW }))
        .map((taskId) => index.stateOf(taskId))
        .toSorted();
    expect(statesOf()).toEqual([...defaults].toSorted());
    expect(statesOf(STATES)).toEqual([...possible].toSorted());
  });

  test.each<Change>(['cancel', 'move'])('%s selects the deliveries of webhooks only by their queue', (what) => {
    const some = new TaskIndex();
    const [own, delivery] = [add(some, { state: 'waiting' }), add(some, { state: 'waiting', queue: NOTICE_QUEUE })];
    const select = (filter: object) => some.ids(chosenBy({ do: what, filter, upTo: NOW }));
    expect([select({}), select({ state: ['waiting'] }), select({ queue: [NOTICE_QUEUE] })]).toEqual([
      [own],
      [own],
      [delivery],
    ]);
  });

  test('skip tasks submitted or failed later, and at-most-once tasks', () => {
    const some = new TaskIndex();
    const first = add(some, { state: 'failed' });
    const once = add(some, { state: 'failed', repeat: 'once' });
    add(some, { state: 'failed', at: NOW + 1 });
    const choice = { do: 'retry', filter: {}, upTo: NOW } as const;
    expect(some.ids(chosenBy(choice))).toEqual([first]);
    expect(new ChangeCount(choice).add(some.rows).counts).toMatchObject({ tasks: 1, leftOut: { once: 1 } });
    const all = { ...choice, once: 'too' } as const;
    expect(new Set(some.ids(chosenBy(all)))).toEqual(new Set([first, once]));
    expect(new ChangeCount(all).add(some.rows).counts).toMatchObject({ tasks: 2, leftOut: { once: 0 } });
  });

  test('count the same across any number of indexes', async () => {
    const task = fc.record({
      state: fc.constantFrom(...STATES),
      handler: fc.constantFrom('resize', 'index', 'mail'),
      repeat: fc.constantFrom('repeatable' as const, 'once' as const),
      at: fc.integer({ min: NOW - 20, max: NOW + 5 }),
      place: fc.nat(3),
    });
    await fc.assert(
      fc.property(fc.array(task, { maxLength: 60 }), (tasks) => {
        const choice = { do: 'retry', filter: {}, upTo: NOW } as const;
        const [whole, ...parts] = Array.from({ length: 5 }, () => new TaskIndex()) as [TaskIndex, ...TaskIndex[]];
        for (const { place, ...made } of tasks) {
          add(whole, made);
          add(parts[place] as TaskIndex, made);
        }
        const apart = new ChangeCount(choice);
        for (const part of parts) apart.add(part.rows);
        // Ignore ids, and the order of groups with equal size and time.
        const comparable = ({ counts: { by, ...counts } }: ChangeCount) => [
          counts,
          by.map(({ latest: _, ...group }) => JSON.stringify(group)).toSorted(),
        ];
        expect(comparable(apart)).toEqual(comparable(new ChangeCount(choice).add(whole.rows)));
      }),
      { numRuns: 200 },
    );
  });
});

test('TaskIdList returns the newest first, for any size and insertion order', () => {
  const ids = Array.from({ length: 5_000 }, (_, at) => newId(NOW + ((at * 7_919) % 5_000)));
  const list = new TaskIdList();
  expect(list.slice(0, 10)).toEqual([]);
  for (const taskId of ids) list.add(taskId);
  const newestFirst = ids.toSorted().toReversed();
  expect([list.length, list.slice(0, 3), list.slice(4_990, 6_000)]).toEqual([
    5_000,
    newestFirst.slice(0, 3),
    newestFirst.slice(4_990),
  ]);
});
