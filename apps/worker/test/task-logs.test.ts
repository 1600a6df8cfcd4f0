import { expect, test } from '@jest/globals';
import { silent } from '@reeve/base';
import type { AttemptSpec } from '@reeve/execution';
import type { TaskId } from '@reeve/tasks';
import { atTestEnd } from '@reeve/testkit';
import * as fc from 'fast-check';
import { AttemptLog } from '../src/logs/attempt-log.ts';
import { TaskLogs } from '../src/logs/task-logs.ts';

const limits = { headMax: 10, tailMax: 12, memoryMax: 4, waitingMax: 1_000 };

interface Stretch {
  readonly from: number;
  readonly text: string;
}

/** Reads everything from `start` on, as contiguous ranges. */
async function stretchesFrom(log: Pick<AttemptLog, 'read'>, start: number): Promise<readonly Stretch[]> {
  const stretches: Stretch[] = [];
  for (let at = start; ;) {
    const { from, bytes, total } = await log.read(at);
    const last = stretches.at(-1);
    if (last === undefined || from > at) stretches.push({ from, text: bytes.toString() });
    else stretches.splice(-1, 1, { from: last.from, text: last.text + bytes.toString() });
    at = from + bytes.length;
    if (at >= total) return stretches;
  }
}

test('AttemptLog keeps the start and the end of the output at their offsets', async () => {
  const text = fc.string({ unit: fc.constantFrom(...'abcdefghij'), maxLength: 30 });
  const property = fc.property(fc.array(text, { maxLength: 12 }), fc.nat(150), async (texts, start) => {
    const log = new AttemptLog(limits);
    for (const one of texts) await log.write(one);
    const whole = texts.join('');
    const stretches = await stretchesFrom(log, start);
    await log.close();
    for (const { from, text } of stretches) expect(text).toBe(whole.slice(from, from + text.length));
    const first = Math.min(start, whole.length);
    const endKept = Math.max(limits.headMax, whole.length - limits.tailMax);
    const isKept = first < limits.headMax || first >= endKept;
    if (isKept) expect(stretches[0]?.from).toBe(first);
    const last = stretches.at(-1) as Stretch;
    expect(last.from + last.text.length).toBe(whole.length);
    expect(last.from).toBeLessThanOrEqual(Math.max(first, endKept));
    // There is at most one gap, between the start and the end.
    expect(stretches.length).toBeLessThanOrEqual(2);
  });
  await fc.assert(property, { numRuns: 200 });
});

function attemptOf(name: string, fence = 1): AttemptSpec {
  return { taskId: name as TaskId, workerId: 'w', attempt: 1, fence } as AttemptSpec;
}

async function textOf(logs: TaskLogs, name: string): Promise<string | undefined> {
  return (await logs.read(attemptOf(name), 0))?.bytes.toString();
}

const said = (text: string) => [{ at: 0, stream: 'log' as const, text }];

test('TaskLogs keeps running and recent attempts, and starts a new log after a manual retry', async () => {
  const logs = new TaskLogs(silent, { ...limits, memoryMax: 1_000, bytesMax: 49, endedMax: 2 });
  for (const name of ['running', 'a', 'b', 'c']) {
    logs.write(attemptOf(name), said(name));
    if (name !== 'running') logs.ended(attemptOf(name), { kind: 'failed' });
  }
  const names = ['running', 'a', 'b', 'c', 'd'];
  const texts = () => Promise.all(names.map((name) => textOf(logs, name)));
  expect(await texts()).toEqual(['running', undefined, 'b', 'c', undefined]);
  logs.write(attemptOf('c', 2), said('again'));
  expect(await texts()).toEqual(['running', undefined, 'b', 'again', undefined]);
  // Each log retains at most 22 bytes, and all together 49.
  for (const name of ['d', 'running']) logs.write(attemptOf(name), said('x'.repeat(100)));
  expect(await texts()).toEqual([`running${'x'.repeat(100)}`, undefined, undefined, 'again', 'x'.repeat(100)]);
});

test('TaskLogs drops the log of a deleted task, even if its id is in use again', async () => {
  const logs = new TaskLogs(silent);
  const czxids: Readonly<Record<string, number | undefined>> = { kept: 4, deleted: undefined, reused: 6 };
  for (const name of Object.keys(czxids)) {
    logs.write(attemptOf(name, 5), said(name));
    logs.ended(attemptOf(name, 5), { kind: name === 'reused' ? 'failed' : 'succeeded' });
  }
  await logs.dropDeleted(async (taskId) => czxids[taskId]);
  expect(await Promise.all(Object.keys(czxids).map((name) => textOf(logs, name)))).toEqual([
    'kept',
    undefined,
    undefined,
  ]);
});

test('AttemptLog drops output when the disk falls behind, and notes how much', async () => {
  const log = new AttemptLog({ ...limits, headMax: 1_000, waitingMax: 50 });
  atTestEnd(() => log.close());
  const writes = ['a'.repeat(40), 'b'.repeat(40), 'c'.repeat(30)].map((text) => log.write(text));
  await Promise.all(writes);
  await log.write('d');
  const [all] = await stretchesFrom(log, 0);
  expect(all?.text).toBe(`${'a'.repeat(40)}\n… 70 bytes dropped: the disk was too slow\nd`);
});

test('TaskLogs.writeAt() skips repeated output, continues an ended log, and starts over after a gap', async () => {
  const logs = new TaskLogs(silent);
  const attempt = attemptOf('remote');
  const write = async (from: number, text: string) => {
    logs.writeAt(attempt, { from, text });
    const piece = await logs.read(attempt, 0);
    return [piece?.from, piece?.bytes.toString(), piece?.total];
  };
  expect(await write(4, 'c')).toEqual([4, 'c', 5]);
  expect(await write(0, 'aéb')).toEqual([0, 'aéb', 4]);
  expect(await write(1, 'ébc')).toEqual([0, 'aébc', 5]);
  expect(await write(0, 'a')).toEqual([0, 'aébc', 5]);
  logs.ended(attempt, { kind: 'failed' });
  expect(await write(5, 'd')).toEqual([0, 'aébcd', 6]);
  expect(await write(9, 'z')).toEqual([9, 'z', 10]);
});
