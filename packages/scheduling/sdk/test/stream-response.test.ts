import { afterEach, beforeAll, expect, jest, test } from '@jest/globals';
import { eventuallyPasses, fourLetterWord } from '@reeve/testkit';
import type { Reeve } from '../src/index.ts';
import { Stage } from './stage.ts';

let stage: Stage;
let reeve: Reeve;

beforeAll(async () => {
  stage = await Stage.open();
  reeve = await stage.reeve();
});
afterEach(() => void jest.restoreAllMocks());

const countWatches = async () => Number(/^zk_watch_count\s+(\d+)/m.exec(await fourLetterWord(stage.port, 'mntr'))?.[1]);

test.each(['cancel', 'abort'])('streamResponse() sends heartbeats, and removes its watch on %s', async (how) => {
  const task = await reeve.submit('idle');
  // The connection keeps a bounded number of status watches for later callers.
  const idle = await countWatches();
  const watched = new AbortController();
  const waiting = task.finished({ signal: watched.signal }).catch(() => {});
  await eventuallyPasses(async () => expect(await countWatches()).toBeGreaterThan(idle));
  watched.abort();
  await waiting;
  await task.describe();
  const before = await countWatches();
  const timers = jest.spyOn(globalThis, 'setTimeout');
  const left = new AbortController();
  const body = task.streamResponse(new Request('http://localhost/', { signal: left.signal })).body?.getReader();
  await body?.read();
  const next = body?.read();
  await eventuallyPasses(async () => expect(await countWatches()).toBeGreaterThan(before));
  const heartbeat = timers.mock.calls.findLastIndex(([, ms]) => ms === 15_000);
  clearTimeout(timers.mock.results[heartbeat]?.value as NodeJS.Timeout);
  timers.mock.calls[heartbeat]?.[0]();
  expect(Buffer.from((await next)?.value ?? []).toString()).toBe(':\n\n');
  await (how === 'cancel' ? body?.cancel() : left.abort());
  expect((await body?.read())?.done).toBe(true);
  await eventuallyPasses(async () => expect(await countWatches()).toBe(before));
});
