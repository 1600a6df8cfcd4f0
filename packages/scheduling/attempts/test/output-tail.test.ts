import { expect, test } from '@jest/globals';
import { OutputTail } from '../src/attempt/output-tail.ts';

function tailOf(chunks: readonly string[], bytesMax: number): OutputTail {
  const tail = new OutputTail(bytesMax);
  for (const chunk of chunks) tail.push(Buffer.from(chunk));
  return tail;
}

test('OutputTail keeps short output whole', () => {
  expect(tailOf(['ab', 'cd'], 4).read()).toEqual({ text: 'abcd', isTruncated: false });
});

test('OutputTail keeps the end of long output, and reports the truncation', () => {
  const tail = tailOf(
    Array.from({ length: 100 }, (_, i) => `${i} `),
    9,
  );
  expect(tail.read()).toEqual({ text: '97 98 99 ', isTruncated: true });
  expect(tail.toLog(6)).toBe('…98 99 ');
});

test('OutputTail drops a character that the cut has split', () => {
  expect(tailOf(['ää€€'], 4).read().text).toBe('€');
});
