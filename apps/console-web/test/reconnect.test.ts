import { afterEach, expect, jest, test } from '@jest/globals';
import { followEvents } from '../src/data/reconnect.ts';

afterEach(() => {
  jest.useRealTimers();
  Reflect.deleteProperty(globalThis, 'EventSource');
});

test('followEvents() reconnects with backoff from the last event, until it is stopped', () => {
  jest.useFakeTimers();
  const sources: FakeSource[] = [];
  class FakeSource {
    readonly url: string;
    isClosed = false;
    onopen = () => {};
    onerror = () => {};
    onmessage = (_: { data: string }) => {};
    constructor(url: string) {
      this.url = url;
      sources.push(this);
    }
    close() {
      this.isClosed = true;
    }
  }
  Object.assign(globalThis, { EventSource: FakeSource });
  let after = '0';
  const onMessage = (data: string) => {
    after = data;
  };
  const stop = followEvents({ buildUrl: () => after, onMessage, onConnection: () => {} });
  /** Returns the delay before the next connection, rounded up to a power of two seconds. */
  const fail = () => {
    const since = Date.now();
    sources.at(-1)?.onerror();
    jest.runOnlyPendingTimers();
    return 2 ** Math.ceil(Math.log2((Date.now() - since) / 1_000));
  };
  sources[0]?.onmessage({ data: '7-1' });
  expect(Array.from({ length: 6 }, fail)).toEqual([1, 2, 4, 8, 16, 16]);
  sources.at(-1)?.onopen();
  expect(fail()).toBe(1);
  sources.at(-1)?.onerror();
  stop();
  jest.runOnlyPendingTimers();
  expect(sources.map(({ url }) => url)).toEqual(['0', ...Array(7).fill('7-1')]);
  expect(sources.filter(({ isClosed }) => !isClosed)).toEqual([]);
});
