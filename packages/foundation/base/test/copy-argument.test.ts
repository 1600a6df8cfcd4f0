import { expect, test } from '@jest/globals';
import { copyArgument } from '../src/copy-argument.ts';

class Money {
  #cents = 1;
  add(): void {
    this.#cents += 1;
  }
  toJSON(): number {
    return this.#cents;
  }
}

class Point {
  x = 1;
}

test('copyArgument() keeps the JSON that the value had at the call', () => {
  const value = {
    list: [{ a: 1 }],
    at: new Date(5),
    bytes: Buffer.from('a'),
    url: new URL('http://a.invalid/'),
    money: new Money(),
    point: new Point(),
    odd: JSON.parse('{"__proto__":{"a":1}}'),
  };
  const [json, copy] = [JSON.stringify(value), copyArgument(value)];
  value.list.push({ a: 2 });
  value.at.setTime(6);
  value.bytes.fill(0);
  value.url.pathname = '/b';
  value.money.add();
  value.point.x = 2;
  expect(JSON.stringify(copy)).toBe(json);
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
