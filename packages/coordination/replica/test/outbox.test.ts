import { expect, test } from '@jest/globals';
import { Outbox } from '../src/outbox.ts';

const REPLY = Buffer.alloc(512 * 1024);

/** Writes a large reply to each connection, and returns how many of their writers did not have to grow. */
function countReused(outbox: Outbox, connections: number): number {
  const writers = Array.from({ length: connections }, (_, id) => outbox.writer(id));
  const reused = writers.filter(({ capacity }) => capacity >= REPLY.length).length;
  expect(writers.filter(({ length }) => length > 0)).toEqual([]);
  for (const writer of writers) writer.raw(REPLY);
  outbox.clear();
  return reused;
}

test('Outbox keeps up to 4 MiB of grown writers for the next turn, and empties them', () => {
  const outbox = new Outbox();
  expect([1, 1, 20, 20, 20].map((connections) => countReused(outbox, connections))).toEqual([0, 1, 1, 8, 8]);
});
