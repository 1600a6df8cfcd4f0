import { expect, test } from '@jest/globals';
import { copyArgument } from '../src/copy-argument.ts';

class Point {
  x = 1;
}

test('copyArgument() keeps the content that the value had at the call', () => {
  const value = {
    list: [{ a: 1 }],
    at: new Date(5),
    bytes: Buffer.from('a'),
    url: new URL('http://a.invalid/'),
    byId: new Map([[1, new Set([1])]]),
    point: new Point(),
    odd: JSON.parse('{"__proto__":{"a":1}}'),
  };
  const [json, copy] = [JSON.stringify(value), copyArgument(value)];
  value.list.push({ a: 2 });
  value.at.setTime(6);
  value.bytes.fill(0);
  value.url.pathname = '/b';
  value.byId.get(1)?.add(2);
  value.point.x = 2;
  expect(JSON.stringify(copy)).toBe(json);
  expect(copy.byId).toEqual(new Map([[1, new Set([1])]]));
});

test('copyArgument() keeps handlers, signals and a cycle', () => {
  const value = { handler: { run: () => {} }, signal: AbortSignal.abort(), self: {} };
  value.self = value;
  const copy = copyArgument(value);
  expect([copy.handler === value.handler, copy.signal === value.signal, copy.self === copy]).toEqual([
    true,
    true,
    true,
  ]);
});
