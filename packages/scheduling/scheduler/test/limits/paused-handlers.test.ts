import { describe, expect, test } from '@jest/globals';
import { HANDLER_PAUSES, parseHandlerPauses, type TaskSpec, toPauseKey } from '@reeve/tasks';
import * as fc from 'fast-check';
import { idOf } from '../../../tasks/test/fixtures.ts';
import { FakeTree } from '../fake-tree.ts';

const NOW = 100;
const resize: Partial<TaskSpec> = { work: { kind: 'handler', handler: 'resize', payload: null } };

function treeWith(slots: number): FakeTree {
  const tree = new FakeTree();
  tree.worker('w', { slots, handlers: ['echo', 'resize'], runs: ['handlers', 'commands'] });
  return tree;
}

describe('a paused handler', () => {
  test('gets no assignments in any queue, and lets other tasks pass', () => {
    const tree = treeWith(9);
    tree.submit(idOf(1), resize);
    tree.read();
    tree.state.pauseHandlers(new Set(['resize']));
    tree.submit(idOf(2), { ...resize, priority: 9, on: {} });
    tree.submit(idOf(3));
    tree.submit(idOf(4), { work: { kind: 'command', argv: ['resize'] } });
    expect(tree.plan(NOW)).toEqual({ w: [idOf(3), idOf(4)] });
    expect(tree.state.statistics.survey()).toMatchObject([{ ready: 2, blocked: new Map([['handler_paused', 2]]) }]);
    expect(tree.state.statistics.survey()[0]).not.toHaveProperty('readySince');
    // More workers would not start them.
    expect(tree.state.statistics.readyWhere(() => true)).toBe(0);
    tree.state.pauseHandlers(new Set());
    expect(tree.state.statistics.readyWhere(() => true)).toBe(2);
    expect(tree.plan(NOW)).toEqual({ w: [idOf(2), idOf(1)] });
  });

  test('does not hold up a concurrency key', () => {
    const tree = treeWith(9);
    tree.state.limitKeys(new Map([['file', { atOnce: 1 }]]));
    const keys = ['file:x'];
    tree.submit(idOf(1), { keys });
    tree.submit(idOf(2), { ...resize, keys });
    tree.submit(idOf(3), { keys });
    expect(tree.plan(NOW)).toEqual({ w: [idOf(1)] });
    tree.assign(idOf(1), 'w');
    tree.state.pauseHandlers(new Set(['resize']));
    tree.finish(idOf(1), 'w');
    expect(tree.plan(NOW)).toEqual({ w: [idOf(3)] });
  });
});

test('a handler with any name can be paused', async () => {
  const pause = { since: 1 };
  await fc.assert(
    fc.property(fc.string({ unit: 'grapheme', minLength: 1, maxLength: 50 }), (handler) => {
      const key = toPauseKey(handler);
      expect(key).toMatch(/^handler-pauses\/(?!__proto__$)[A-Za-z0-9_][A-Za-z0-9._-]*$/);
      const settings = { [key.slice(HANDLER_PAUSES.length + 1)]: pause };
      expect([...parseHandlerPauses(settings)]).toEqual([[handler, pause]]);
    }),
    { numRuns: 500 },
  );
  expect(toPauseKey('resize')).toBe('handler-pauses/resize');
});
