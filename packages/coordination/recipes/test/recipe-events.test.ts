import { expect, test } from '@jest/globals';
import { EventHub } from '../src/index.ts';

test('a lagging iterator receives every event once and in order', async () => {
  const hub = new EventHub<number>('/e', { waitingMax: 1_000 });
  const read = hub[Symbol.asyncIterator]();
  const received: (number | undefined)[] = [];
  let events = 0;
  for (const [emits, takes] of [
    [1_000, 1],
    [1, 999],
    [400, 1],
    [600, 1_000],
    [5, 5],
  ] as const) {
    for (let n = 0; n < emits; n += 1) hub.emit(events++);
    for (let n = 0; n < takes; n += 1) received.push((await read.next()).value);
  }
  expect(received).toEqual(Array.from({ length: events }, (_, n) => n));
});

test('an overflowing iterator yields its buffered events, then throws events_overflow', async () => {
  const hub = new EventHub<number>('/e', { waitingMax: 2 });
  const read = hub[Symbol.asyncIterator]();
  for (const event of [1, 2, 3]) hub.emit(event);
  expect([(await read.next()).value, (await read.next()).value]).toEqual([1, 2]);
  await expect(read.next()).rejects.toMatchObject({ code: 'events_overflow' });
});

test('an iterator yields no event from after an overflow', async () => {
  const hub = new EventHub<number>('/e', { waitingMax: 2 });
  const read = hub[Symbol.asyncIterator]();
  for (const event of [1, 2, 3]) hub.emit(event);
  await read.next();
  hub.emit(4);
  expect((await read.next()).value).toBe(2);
  await expect(read.next()).rejects.toMatchObject({ code: 'events_overflow' });
});
