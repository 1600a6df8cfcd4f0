import { describe, expect, test } from '@jest/globals';
import { DepartedInstances } from '../src/view/departed-instances.ts';
import { instanceOf } from './instances.ts';

describe('DepartedInstances', () => {
  const at = (address: string) => ({ address });

  test.each([
    ['with the same id at a new address', instanceOf('a', at('h1')), instanceOf('a', at('h2')), true],
    ['at the same address with a new id', instanceOf('a', at('h1')), instanceOf('b', at('h1')), true],
    ['only if its id or address matches', instanceOf('a', at('h1')), instanceOf('b', at('h2')), false],
  ])('recognizes an instance that returns %s', (_how, gone, comes, returned) => {
    const memory = new DepartedInstances();
    expect(memory.returned(comes)).toBe(false);
    memory.gone(gone);
    expect(memory.returned(comes)).toBe(returned);
    expect(memory.returned(comes)).toBe(false);
  });

  test('evicts the oldest entries when full', () => {
    const memory = new DepartedInstances();
    const nth = (i: number) => instanceOf(`i${i}`, at(`h${i}`));
    for (let i = 0; i < 2_000; i += 1) memory.gone(nth(i));
    expect([memory.returned(nth(0)), memory.returned(nth(1_999))]).toEqual([false, true]);
  });
});
