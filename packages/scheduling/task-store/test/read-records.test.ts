import { expect, test } from '@jest/globals';
import type { Stat } from '@reeve/client';
import { encodeSpec } from '@reeve/tasks';
import { specOf } from '../../tasks/test/fixtures.ts';
import { toSpecResult } from '../src/reads/read-records.ts';

const TAKEN = 1_700_000_000_000;
const HOUR = 3_600_000;

const stat = { ctime: TAKEN } as Stat;

test.each([
  ['as written, when the clocks agree', { submittedAt: TAKEN - 12, delayMs: 5_000, dueAt: TAKEN - 12 + 5_000 }],
  ['in an hour, by a clock that is an hour slow', { submittedAt: TAKEN - HOUR, delayMs: HOUR, dueAt: TAKEN + HOUR }],
  ['in an hour, by a clock that is an hour fast', { submittedAt: TAKEN + HOUR, delayMs: HOUR, dueAt: TAKEN + HOUR }],
  ['at once, without a delay', { submittedAt: TAKEN + HOUR, delayMs: undefined, dueAt: 0 }],
])('a task is due %s', (_, { submittedAt, delayMs, dueAt }) => {
  const notBefore = delayMs === undefined ? 0 : submittedAt + delayMs;
  const data = encodeSpec(specOf({ submittedAt, notBefore }));
  expect(toSpecResult({ ok: true, data, stat })).toMatchObject({ kind: 'found', value: { notBefore: dueAt } });
});

test.each([
  ['was stored a minute after it was built', { submittedAt: TAKEN - 60_000, runAt: TAKEN + HOUR, dueAt: TAKEN + HOUR }],
  ['comes from a fast clock', { submittedAt: TAKEN + HOUR, runAt: TAKEN + 2 * HOUR, dueAt: TAKEN + 2 * HOUR }],
  ['was stored after that time', { submittedAt: TAKEN - 60_000, runAt: TAKEN - 5, dueAt: TAKEN }],
])('a task keeps its start time although it %s', (_, { submittedAt, runAt, dueAt }) => {
  const data = encodeSpec(specOf({ submittedAt, notBefore: runAt, isAbsolute: true }));
  expect(toSpecResult({ ok: true, data, stat })).toMatchObject({ kind: 'found', value: { notBefore: dueAt } });
});

test.each([
  [500, undefined],
  [200_000, 200_000],
])('toSpecResult() reports the size of a spec of %i bytes as %s', (dataLength, bytes) => {
  const found = toSpecResult({ ok: true, data: encodeSpec(specOf({})), stat: { ...stat, dataLength } });
  expect(found.kind === 'found' && found.bytes).toBe(bytes);
});
