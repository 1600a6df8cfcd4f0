import { expect, test } from '@jest/globals';
import { listStreamEvents, type StreamHead, StreamLog, type StreamWrite, toCursorPage } from '@reeve/tasks';

const chunk = (value: string): StreamWrite => ({ kind: 'chunk', stream: 'answer', json: JSON.stringify(value) });
const END_OF_PAGE = { fence: 7, position: 1 };

function fillPageAndApply(writes: readonly StreamWrite[]): StreamHead {
  const log = new StreamLog({ submittedAt: 1, fence: 7, run: 0 });
  log.apply([{ kind: 'begin' }, chunk('first'), chunk('x'.repeat(2_000))]);
  return log.apply(writes).head as StreamHead;
}

test('a reader at the end of a sealed page needs only the head', () => {
  const head = fillPageAndApply([chunk('next')]);
  expect(toCursorPage(END_OF_PAGE, head)).toBe(1);
  expect(listStreamEvents([head], END_OF_PAGE)?.events).toMatchObject([{ value: 'next' }]);
});

test.each([
  ['within the page', { ...END_OF_PAGE, position: 0 }],
  ['of another attempt', { ...END_OF_PAGE, fence: 6 }],
])('a cursor %s needs the sealed page', (_, cursor) => {
  expect(toCursorPage(cursor, fillPageAndApply([chunk('next')]))).toBe(0);
});

test('a new beginning voids the chunks of a reader at the end of the last page', () => {
  expect(listStreamEvents([fillPageAndApply([{ kind: 'begin' }, chunk('next')])], END_OF_PAGE)).toBeUndefined();
});
