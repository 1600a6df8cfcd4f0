import { describe, expect, test } from '@jest/globals';
import type { HandlerReply } from '@reeve/execution/runtime';
import { PAYLOAD_ENTRY } from '@reeve/tasks/journal';
import { BLOCKED_CLEAN_UP, StepWatch } from '../src/executors/step-watch.ts';

const GRACE_MS = 1_000;
const reply = (value?: object) => ({ kind: 'journal', n: 1, call: 1, answer: { kind: 'done', value } }) as HandlerReply;

describe('StepWatch', () => {
  test('lets a step without a timeout run for ever', () => {
    const watch = new StepWatch();
    watch.onReply({ do: 'load' }, reply({ isCancelled: false }), 0);
    expect(watch.findOverdue(1e9, GRACE_MS)).toBeUndefined();
  });

  test("starts the attempt's timeout when the journal has loaded", () => {
    const watch = new StepWatch();
    watch.onRequest({ do: 'load' });
    expect(watch.loadedMs).toBe(Number.POSITIVE_INFINITY);
    watch.onReply({ do: 'load' }, reply({ isCancelled: false }), 5_000);
    watch.onRequest({ do: 'record' });
    watch.onReply({ do: 'record' }, reply(), 6_000);
    expect(watch.loadedMs).toBe(5_000);
  });

  test("does not count the recording of the payload towards the attempt's timeout", () => {
    const watch = new StepWatch();
    const request = { do: 'record', entry: { name: PAYLOAD_ENTRY } };
    watch.onRequest(request);
    expect(watch.loadedMs).toBe(Number.POSITIVE_INFINITY);
    watch.onReply(request, reply(), 6_000);
    expect(watch.loadedMs).toBe(6_000);
  });

  test('finds a step that is long past its timeout, until the runner reports its end', () => {
    const watch = new StepWatch();
    watch.onLimits({ timeoutInMs: 10_000, isExempt: false }, 0);
    expect([12_000, 16_000].map((now) => watch.findOverdue(now, GRACE_MS)?.code)).toEqual([undefined, 'timed_out']);
    watch.onLimits({ isExempt: false }, 16_000);
    expect(watch.findOverdue(1e9, GRACE_MS)).toBeUndefined();
  });

  test('restarts an attempt that blocks a cancellation, counting from the end of a step that is not cancellable', () => {
    const watch = new StepWatch();
    watch.onLimits({ isExempt: true }, 0);
    watch.onReply({ do: 'await_cancel' }, reply(), 0);
    expect(watch.findOverdue(60_000, GRACE_MS)).toBeUndefined();
    watch.onLimits({ isExempt: false }, 60_000);
    expect(watch.findOverdue(62_000, GRACE_MS)).toBeUndefined();
    expect(watch.findOverdue(66_000, GRACE_MS)).toBe(BLOCKED_CLEAN_UP);
  });

  test('lets a cancelled attempt run while it sends heartbeats', () => {
    const watch = new StepWatch();
    watch.onHeartbeat(0);
    expect(watch.findOverdue(1e9, GRACE_MS)).toBeUndefined();
    watch.onReply({ do: 'load' }, reply({ isCancelled: true }), 0);
    watch.onHeartbeat(60_000);
    expect([62_000, 66_000].map((now) => watch.findOverdue(now, GRACE_MS)?.code)).toEqual([undefined, 'timed_out']);
  });

  test('fails an attempt that began cancelled and blocks, because a restart would block again', () => {
    const watch = new StepWatch();
    watch.onReply({ do: 'load' }, reply({ isCancelled: true }), 0);
    expect(watch.findOverdue(6_000, GRACE_MS)).toMatchObject({ code: 'timed_out' });
    expect(watch.findOverdue(6_000, GRACE_MS)).not.toBe(BLOCKED_CLEAN_UP);
  });
});
