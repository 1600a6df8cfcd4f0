import { describe, expect, test } from '@jest/globals';
import {
  BLOB_WAIT,
  type BusyWorker,
  explainWaiting,
  type TaskId,
  type WaitingTask,
  type WakeConditions,
} from '@reeve/tasks';
import { idOf, specOf, workerOf } from './fixtures.ts';

const NOW = Date.UTC(2030, 0, 1);
const idle = { record: workerOf({}), assigned: 0 };
const busy = { record: workerOf({ slots: 2 }), assigned: 2 };
const stalled = { record: workerOf({ awaitingBlob: [idOf(1)] }), assigned: 0 };
const held = { ...busy, parents: 2 };
const plain = { spec: specOf({}) };
const command = { spec: specOf({ work: { kind: 'command', argv: ['ls'] } }) };
const inZone = (zone: string, memoryMb = 0) => ({
  record: workerOf({ labels: { zone, disk: zone === 'a' ? 'ssd' : 'hdd' }, ...(memoryMb > 0 && { memoryMb }) }),
  assigned: 0,
});
const retried = { spec: specOf({}), retry: { attempts: 1, workersLost: 0, notBefore: NOW + 1_000 } };

/** Builds a key at its limit. */
const fullOf = (limit: number) => ({
  key: 'customer:42',
  limit,
  holders: Array.from({ length: limit }, (_, at) => `task-${at}` as TaskId),
});

const ASK = { step: 'ask', keys: ['customer:42'], cost: {}, since: NOW };

const LACKS_TAX = `the code of the last worker lacked the task's branch of changed("tax"); deploy code that has it, with no new step in front of the call`;

describe('explainWaiting()', () => {
  test.each<[string, WaitingTask, readonly BusyWorker[], string]>([
    ['cancel_requested', { ...plain, cancel: 'requested' }, [idle], 'about to be cancelled'],
    ['cancel_requested', { ...retried, cancel: 'requested' }, [idle], 'about to be cancelled'],
    [
      'cancel_requested',
      { ...retried, cancel: 'requested' },
      [],
      'will be cancelled after any clean-up steps, which "cancel --force" skips; no worker is running',
    ],
    ['not_due', { spec: specOf({ notBefore: NOW + 1_000 }) }, [idle], 'starts in 1 s'],
    ['not_due', { spec: specOf({ notBefore: NOW + 12_000_000 }) }, [idle], 'starts in 3 h 20 min'],
    ['sleeping', suspended({ until: NOW + 4_000 }), [idle], 'sleep ends in 4 s'],
    ['awaiting_blob', { ...suspended({ until: NOW + 3_000 }), taskId: idOf(1) }, [idle, stalled], BLOB_WAIT.message],
    ['sleeping', { ...suspended({ until: NOW + 60_000 }), taskId: idOf(1) }, [stalled], 'sleep ends in 1 min'],
    ['awaiting_signal', { ...suspended({ signals: ['yes'] }), taskId: idOf(1) }, [stalled], 'awaiting signal yes'],
    [
      'step_limited',
      { ...suspended({ steps: [ASK, ASK], signals: ['stop'] }), stepLimits: { fullKey: fullOf(2) } },
      [busy],
      'step "ask" and 1 more wait: customer:42 is limited to 2 at a time: 2 running',
    ],
    ['no_worker', { ...suspended({ steps: [ASK] }), stepLimits: { fullKey: fullOf(2) } }, [], 'no worker is running'],
    ['awaiting_signal', suspended({ signals: ['yes'] }), [idle], 'awaiting signal yes'],
    [
      'awaiting_signal',
      suspended({ signals: ['yes', 'no'], until: NOW + 3 * 86_400_000 - 5_000 }),
      [idle],
      'awaiting signal yes or no: next timer in 3 d',
    ],
    ['not_due', retried, [idle], 'attempt 2 starts in 1 s'],
    [
      'awaiting_blob',
      {
        ...plain,
        retry: {
          attempts: 0,
          workersLost: 0,
          notBefore: NOW + 500,
          lastError: { code: 'blob_store_unavailable', message: 'down' },
        },
      },
      [idle],
      'down',
    ],
    ['no_worker', plain, [], 'no worker is running'],
    [
      'queue_paused',
      { ...plain, paused: { since: NOW, by: 'ada', reason: 'disk full' } },
      [],
      'queue default is paused by ada since 2030-01-01T00:00:00.000Z: disk full',
    ],
    [
      'queue_paused',
      { ...plain, paused: { since: NOW } },
      [idle],
      'queue default is paused since 2030-01-01T00:00:00.000Z',
    ],
    ['queue_not_served', { spec: specOf({ queue: 'mail' }) }, [idle], 'no worker serves queue mail'],
    [
      'handler_not_loaded',
      plain,
      [{ record: workerOf({ handlers: [] }), assigned: 0 }],
      'no worker of queue default has handler echo',
    ],
    ['commands_not_run', command, [idle], 'no worker of queue default runs commands'],
    [
      'labels_not_offered',
      { spec: specOf({ on: { zone: 'c', disk: 'ssd' } }) },
      [inZone('a'), inZone('b')],
      'no worker that could run it has zone=c',
    ],
    [
      'labels_not_offered',
      { spec: specOf({ on: { disk: 'ssd', zone: 'b' } }) },
      [inZone('a'), inZone('b')],
      'no worker that could run it has disk=ssd and zone=b',
    ],
    [
      'memory_not_offered',
      { spec: specOf({ on: { zone: 'a' }, memoryMb: 2_048 }) },
      [inZone('a', 1_024), inZone('b', 4_096)],
      'no worker with zone=a that could run it offers 2048 MiB of memory: the most is 1024 MiB',
    ],
    [
      'memory_not_offered',
      { spec: specOf({ memoryMb: 2_048 }) },
      [idle],
      'no worker that could run it offers 2048 MiB of memory: none declares its memory per task with --memory',
    ],
    ['next_in_line', { spec: specOf({ on: { zone: 'a' } }) }, [busy, idle, inZone('a')], 'in line for 2 free slots'],
    [
      'workers_draining',
      plain,
      [{ record: workerOf({ phase: 'draining' }), assigned: 0 }],
      'every worker that could run it is shutting down or on a drained host',
    ],
    [
      'handler_paused',
      { ...plain, pausedHandler: { since: 0, by: 'ada', reason: 'a bad release' } },
      [idle],
      'handler echo is paused by ada since 1970-01-01T00:00:00.000Z: a bad release',
    ],
    ['slots_busy', plain, [busy, busy], 'all 4 slots are busy'],
    ['slots_busy', plain, [{ record: workerOf({ slots: 1 }), assigned: 3 }], 'the only slot is busy'],
    [
      'key_limited',
      { ...plain, fullKey: fullOf(1) },
      [idle],
      'customer:42 allows one task at a time, and task-0 holds it',
    ],
    ['key_limited', { ...plain, fullKey: fullOf(2) }, [idle], 'customer:42 is limited to 2 at a time: 2 running'],
    ['key_limited', { ...plain, fullKey: fullOf(0) }, [idle], 'customer:42 is blocked: its concurrency limit is 0'],
    ['queue_limited', { ...plain, limit: 2 }, [busy, idle], 'queue default is limited to 2 at a time'],
    ['queue_limited', { ...plain, limit: 0 }, [idle], 'queue default is blocked: its concurrency limit is 0'],
    ['slots_busy', { ...plain, limit: 2 }, [busy, busy], 'all 4 slots are busy'],
    ['slots_busy', plain, [held, { ...busy, parents: 1 }], 'all 4 slots are busy'],
    [
      'slots_held_by_parents',
      plain,
      [held, held],
      'all 4 slots are held by parents of waiting tasks, which is a deadlock if they wait for their children; add workers, or give the children a queue with its own workers',
    ],
    ['next_in_line', plain, [busy, idle], 'in line for 2 free slots'],
    [
      'next_in_line',
      plain,
      [
        { ...busy, assigned: 5 },
        { ...idle, assigned: 1 },
      ],
      'in line for 1 free slot',
    ],
    [
      'next_in_line',
      { spec: specOf({ keys: ['serial:a'] }) },
      [idle],
      'starts when any earlier tasks with key serial:a have finished',
    ],
    [
      'change_not_deployed',
      suspended({ until: NOW + 1_000, missingChange: 'tax' }),
      [idle],
      `${LACKS_TAX}; the next try is in 1 s`,
    ],
    [
      'change_not_deployed',
      { ...suspended({ until: NOW, missingChange: 'tax' }), isWoken: true },
      [{ ...idle, record: { ...idle.record, hasDurableFallback: true } }],
      LACKS_TAX,
    ],
    ['awaiting_children', suspended({ allOf: [idOf(1)] }), [idle], `awaiting child task ${idOf(1)}`],
    [
      'awaiting_children',
      suspended({ allOf: [idOf(1)], anyOf: [idOf(2)], until: NOW + 4_000 }),
      [idle],
      'awaiting 2 child tasks: next timer in 4 s',
    ],
    [
      'next_in_line',
      { spec: specOf({ unique: { key: 'a', hash: '0'.repeat(40), follows: 'task-0' as TaskId } }) },
      [idle],
      'starts when task task-0, which had its deduplication key, has finished',
    ],
    [
      'next_in_line',
      { spec: specOf({ keys: ['customer:42'] }) },
      [idle],
      'in line for 2 free slots; the limit of a key may be reserved for an earlier task',
    ],
  ])('%s', (code, task, workers, message) => {
    expect(explainWaiting(task, workers, NOW)).toEqual({ code, message });
  });

  test.each<[string, number | undefined, Partial<WaitingTask>, BusyWorker, string]>([
    ['a recorded delay, even without a free slot', NOW + 1, {}, busy, 'queue_rate_limited'],
    ['an unexplained free slot', undefined, {}, idle, 'queue_rate_limited'],
    ['a queue below its concurrency limit', undefined, { limit: 1 }, idle, 'queue_rate_limited'],
    ['a queue at its concurrency limit', undefined, { limit: 1 }, { ...idle, assigned: 1 }, 'queue_limited'],
    ['busy slots', undefined, {}, busy, 'slots_busy'],
    ['busy slots after a delay has ended', NOW, {}, busy, 'slots_busy'],
  ])('weighs a rate limit against %s', (...[, nextAt, different, worker, code]) => {
    const throttle = { kind: 'queue', name: 'default', nextAt } as const;
    expect(explainWaiting({ ...plain, ...different, throttle }, [worker], NOW).code).toBe(code);
  });

  test('blames resources only if no worker with a free slot has them', () => {
    const needs = { gpu: 1 };
    const free = { record: workerOf({ resources: needs }), assigned: 0 };
    const taken = { ...free, assigned: 1, held: [needs] };
    const explain = (...workers: BusyWorker[]) => explainWaiting({ spec: specOf({ needs }) }, workers, NOW).code;
    expect([explain(taken), explain(taken, free)]).toEqual(['resources_busy', 'next_in_line']);
  });
});

function suspended(wake: WakeConditions): WaitingTask {
  return { spec: specOf({}), retry: { attempts: 1, workersLost: 1, notBefore: wake.until ?? 9e15, suspended: wake } };
}
