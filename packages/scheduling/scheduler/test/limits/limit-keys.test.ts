import { describe, expect, test } from '@jest/globals';
import { findKeyLimit, isLimitKey, type KeyLimits, toLimitSetting } from '@reeve/tasks';
import { idOf } from '../../../tasks/test/fixtures.ts';
import { FakeTree } from '../fake-tree.ts';

const twoEach: KeyLimits = new Map([['customer', { atOnce: 2, of: { vip: { atOnce: 3 } } }]]);

describe('a concurrency key', () => {
  test('limits assignments across all workers', () => {
    const tree = new FakeTree();
    tree.state.limitKeys(twoEach);
    tree.worker('a');
    tree.worker('b');
    for (let n = 1; n <= 4; n += 1) tree.submit(idOf(n), { keys: ['customer:42'] });
    expect(Object.values(tree.plan(10)).flat()).toEqual([idOf(1), idOf(2)]);
  });

  test('at its limit lets other tasks pass, and keeps its own tasks in order', () => {
    const tree = new FakeTree();
    tree.worker('w', { slots: 2 });
    for (const n of [1, 2, 3]) tree.submit(idOf(n), { keys: ['serial:invoice-7'] });
    tree.submit(idOf(4));
    expect(tree.plan(10)).toEqual({ w: [idOf(1), idOf(4)] });
    for (const n of [1, 4]) tree.assign(idOf(n), 'w');
    tree.finish(idOf(1), 'w');
    expect(tree.plan(11)).toEqual({ w: [idOf(2)] });
  });

  test("counts an earlier primary's assignments before any keyed task starts", () => {
    const tree = new FakeTree();
    tree.worker('w', { slots: 4 });
    tree.submit(idOf(1), { keys: ['serial:x'] });
    tree.assign(idOf(1), 'w');
    tree.submit(idOf(2), { keys: ['serial:x'] });
    tree.submit(idOf(3), { keys: ['serial:y'] });
    tree.takeOver();
    tree.worker('w', { slots: 4 });
    expect(tree.plan(10)).toEqual({});
    tree.count();
    expect(tree.plan(11)).toEqual({ w: [idOf(3)] });
  });

  /** Task 1 holds the key's only slot. Tasks 2 and 3 wait for it in different queues. */
  function twoQueues(): FakeTree {
    const tree = new FakeTree();
    tree.state.limitKeys(new Map([['file', { atOnce: 1 }]]));
    tree.worker('a', { queues: ['a'], slots: 1 });
    tree.worker('b', { queues: ['b'] });
    for (const [n, queue] of ['b', 'a', 'b'].entries()) tree.submit(idOf(n + 1), { queue, keys: ['file:x'] });
    expect(tree.plan(10)).toEqual({ b: [idOf(1)] });
    tree.assign(idOf(1), 'b');
    return tree;
  }

  test('is not held up by tasks of a paused queue, which start after it resumes', () => {
    const tree = twoQueues();
    tree.state.limitQueues(new Map([['a', 0]]));
    tree.finish(idOf(1), 'b');
    expect(tree.plan(11)).toEqual({ b: [idOf(3)] });
    tree.assign(idOf(3), 'b');
    tree.state.limitQueues(new Map());
    expect(tree.plan(12)).toEqual({});
    tree.finish(idOf(3), 'b');
    expect(tree.plan(13)).toEqual({ a: [idOf(2)] });
  });

  test('is not held up by a task without an eligible worker', () => {
    const tree = twoQueues();
    tree.deleted(tree.layout.worker('a'));
    tree.finish(idOf(1), 'b');
    expect(tree.plan(11)).toEqual({ b: [idOf(3)] });
  });

  test('is not held up by a task whose worker is busy', () => {
    const tree = twoQueues();
    tree.submit(idOf(9), { queue: 'a' });
    expect(tree.plan(11)).toEqual({ a: [idOf(9)] });
    tree.assign(idOf(9), 'a');
    tree.finish(idOf(1), 'b');
    expect(tree.plan(13)).toEqual({ b: [idOf(3)] });
  });

  test('disables prefetching', () => {
    const tree = new FakeTree();
    tree.worker('w', { slots: 1 });
    for (let n = 1; n <= 3; n += 1) tree.submit(idOf(n), { keys: [`customer:${n}`] });
    expect(tree.plan(10)).toEqual({ w: [idOf(1)] });
  });

  test.each([
    ['customer:42', 2],
    ['customer:vip', 3],
    ['customer:constructor', 2],
    ['serial:x', 1],
    ['other:x', undefined],
  ])('%s has the limit %s', (key, limit) => {
    expect(findKeyLimit(key, twoEach)).toBe(limit);
  });

  test.each(['', 'customer', ':42', 'customer:', 'cust omer:4', 'customer:a\nb'])('%j is invalid', (text) => {
    expect(isLimitKey(text)).toBe(false);
  });
});

test.each([
  ['customer', 'limits/customer/atOnce'],
  ['customer:42', 'limits/customer/of/42/atOnce'],
  ['customer:a/b', 'limits/customer/ofEncoded/_YS9i/atOnce'],
  ['customer:_YS9i', 'limits/customer/of/_YS9i/atOnce'],
  [`customer:${'é'.repeat(256)}`, undefined],
  ['customer:', undefined],
  ['customer:..', 'limits/customer/ofEncoded/_Li4/atOnce'],
  ['a/b', undefined],
  ['serial:42', undefined],
])('the limit of %s is configured at %s', (name, setting) => {
  expect(toLimitSetting(name)).toBe(setting);
});
