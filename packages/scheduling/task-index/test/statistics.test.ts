import { describe, expect, test } from '@jest/globals';
import { newTaskId, SPEC_DEFAULTS, type TaskSpec, type TaskStatus } from '@reeve/tasks';
import * as fc from 'fast-check';
import { buildTimeSeries, chooseIntervals, MinuteAggregates, type SeriesRequest, TaskIndex } from '../src/index.ts';
import { createHistogram, estimateQuantile, mergeHistogram, recordDuration } from '../src/statistics/histogram.ts';

const MINUTE = 60_000;
const START = 29_000_000 * MINUTE;
const NOW = START + 20 * MINUTE + 30_000;

function toHistogram(durations: readonly number[]) {
  const histogram = createHistogram();
  for (const ms of durations) recordDuration(histogram, ms);
  return histogram;
}

function createId(number: number, at = START) {
  return newTaskId(at, Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 0, 0, number));
}

function createSpec(handler: string, more: Partial<TaskSpec> = {}): TaskSpec {
  return { ...SPEC_DEFAULTS, work: { kind: 'handler', handler, payload: null }, submittedAt: START, ...more };
}

function query({ statistics }: TaskIndex, request: Partial<SeriesRequest> = {}, rangeMs = 20 * MINUTE) {
  const intervals = chooseIntervals(rangeMs, NOW);
  const unfinished = statistics.countUnfinished(request, intervals, NOW);
  return buildTimeSeries(statistics.aggregates.since(intervals.from), { ...request, intervals, unfinished });
}

describe('Histogram', () => {
  const durations = fc.array(fc.integer({ min: 0, max: 1e9 }), { maxLength: 100 });

  test('estimates a quantile within 9 % of the exact value', async () => {
    await fc.assert(
      fc.property(durations, fc.constantFrom(0.5, 0.95, 0.99), (all, quantile) => {
        const exact = all.toSorted((a, b) => a - b)[Math.ceil(quantile * all.length) - 1];
        const estimate = estimateQuantile(toHistogram(all), quantile);
        if (exact === undefined) expect(estimate).toBeUndefined();
        else expect(Math.abs((estimate as number) - exact)).toBeLessThanOrEqual(0.091 * exact);
      }),
    );
  });

  test('merges to the histogram of all durations', async () => {
    await fc.assert(
      fc.property(durations, durations, (some, more) => {
        const merged = toHistogram(some);
        mergeHistogram(merged, toHistogram(more));
        expect(merged).toEqual(toHistogram([...some, ...more]));
      }),
    );
  });
});

describe('TaskIndex.statistics', () => {
  const seconds = (max: number) => fc.nat(max).map((count) => count * 1_000);
  const task = fc.record({
    submitMs: seconds(400),
    delayMs: seconds(200),
    waitMs: seconds(300),
    runMs: seconds(200),
    stage: fc.constantFrom('waiting', 'running', 'spec first', 'status first'),
  });

  test('reports the backlog at the end of each interval, for finished and unfinished tasks', async () => {
    await fc.assert(
      fc.property(fc.array(task, { maxLength: 30 }), fc.constantFrom(12, 20, 200), (tasks, minutes) => {
        const index = new TaskIndex();
        const spans = tasks.map(({ submitMs, delayMs, waitMs, runMs, stage }, number) => {
          const [submittedAt, dueAt] = [START + submitMs, START + submitMs + delayMs];
          const [taskId, startedAt] = [createId(number, submittedAt), dueAt + waitMs];
          const status: TaskStatus = { outcome: 'succeeded', attempts: 1, startedAt, finishedAt: startedAt + runMs };
          index.submitted(taskId);
          if (stage === 'status first') index.ended(taskId, status);
          index.learnSpec(taskId, createSpec('a', { submittedAt, notBefore: dueAt }));
          if (stage === 'running') index.assigned(taskId, { workerId: 'w' }, startedAt);
          if (stage.endsWith('first')) index.ended(taskId, status);
          return { dueAt, startedAt: stage === 'waiting' ? Number.POSITIVE_INFINITY : startedAt };
        });
        const { points } = query(index, {}, minutes * MINUTE);
        const { stepMs } = chooseIntervals(minutes * MINUTE, NOW);
        const countReady = (end: number) =>
          spans.filter(({ dueAt, startedAt }) => dueAt < end && startedAt >= end).length;
        expect(points.map(({ backlog }) => backlog)).toEqual(points.map(({ at }) => countReady(at + stepMs)));
        expect(query(index).total).toMatchObject({
          submitted: tasks.length,
          succeeded: tasks.filter(({ stage }) => stage.endsWith('first')).length,
        });
      }),
    );
  });

  test('measures the wait to the first attempt and the run time of the last', () => {
    const index = new TaskIndex();
    const history = [{ attempt: 1, workerId: 'w', startedAt: START + 1_070, endedAt: START + 2_000, code: 'failed' }];
    const [startedAt, finishedAt] = [START + 5 * MINUTE, START + 5 * MINUTE + 134];
    index.ended(createId(1), { outcome: 'lost', attempts: 2, history, startedAt, finishedAt });
    index.learnSpec(createId(1), createSpec('a'));
    index.learnSpec(createId(1), createSpec('a'));
    const { points, total } = query(index);
    expect(total).toMatchObject({ submitted: 1, failed: 1, waitMs: { p50: 1_069 }, runMs: { p99: 134 } });
    expect([points[0]?.waitMs?.p50, points[5]?.runMs?.p50, points[5]?.failed]).toEqual([1_069, 134, 1]);
  });

  test.each([START + 9 * MINUTE, undefined])('does not count a sleep as waiting (last start: %s)', (startedAt) => {
    const index = new TaskIndex();
    const finishedAt = START + 10 * MINUTE;
    index.ended(createId(1), { outcome: 'cancelled', attempts: 2, ...(startedAt && { startedAt }), finishedAt });
    index.learnSpec(createId(1), createSpec('a'));
    const { points, total } = query(index);
    expect([total.cancelled, total.waitMs, points.some(({ backlog }) => backlog > 0)]).toEqual([1, undefined, false]);
  });

  test('measures the wait of a manual retry from the retry', () => {
    const index = new TaskIndex();
    const retriedAt = START + 10 * MINUTE;
    index.ended(createId(1), { outcome: 'cancelled', attempts: 0, finishedAt: START });
    index.learnSpec(createId(1), createSpec('a'));
    index.reopened(createId(1));
    index.ended(createId(1), { outcome: 'succeeded', attempts: 1, startedAt: retriedAt + 134, finishedAt: NOW });
    index.learnSpec(createId(1), createSpec('a'), retriedAt);
    expect(query(index).total).toMatchObject({ submitted: 1, cancelled: 1, succeeded: 1, waitMs: { p99: 134 } });
  });

  test('filters and groups by queue and handler', () => {
    const index = new TaskIndex();
    const command: TaskSpec = { ...createSpec(''), work: { kind: 'command', argv: ['true'] } };
    for (const [number, spec] of [
      createSpec('a'),
      createSpec('a'),
      createSpec('a', { queue: 'q' }),
      command,
    ].entries()) {
      index.submitted(createId(number));
      index.learnSpec(createId(number), spec);
    }
    const { groups, points } = query(index, { queue: ['default'], by: 'handler' });
    expect(groups.map(({ handler, submitted }) => [handler, submitted])).toEqual([
      ['a', 2],
      [undefined, 1],
    ]);
    expect(points.at(-1)?.backlog).toBe(3);
    expect(query(index, { handler: ['a'], by: 'queue' }).groups).toMatchObject([{ queue: 'default' }, { queue: 'q' }]);
    expect(query(index, { queue: [] }).total.submitted).toBe(0);
  });
});

test('MinuteAggregates drops the oldest minutes when it is full, and reports from when it is complete', () => {
  const aggregates = new MinuteAggregates({ sizeMax: 1_000 });
  for (const minute of [...Array(100).keys(), 0]) aggregates.addSubmitted({ queue: 'q' }, START + minute * MINUTE);
  const kept = [...aggregates.since(0)].map(({ at }) => at);
  expect(kept.length).toBeLessThan(17);
  expect([kept[0], kept.at(-1)]).toEqual([aggregates.completeSince, START + 99 * MINUTE]);
});
