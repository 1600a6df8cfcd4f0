import { expect, test } from '@jest/globals';
import { walkLimited } from '../src/index.ts';

const childrenOf = (node: string) => (node.length < 4 ? [`${node}0`, `${node}1`, `${node}2`] : []);

test('walkLimited() visits every node once, within the concurrency', async () => {
  const visited: string[] = [];
  let [inFlight, most] = [0, 0];
  await walkLimited(['a', 'b'], 5, async (node) => {
    inFlight += 1;
    most = Math.max(most, inFlight);
    visited.push(await node);
    inFlight -= 1;
    return childrenOf(node);
  });
  expect([visited.length, new Set(visited).size, most]).toEqual([80, 80, 5]);
});

test('walkLimited() starts no visit after a failure', async () => {
  const visited: string[] = [];
  const walk = walkLimited(['a', 'b'], 2, async (node) => {
    visited.push(node);
    if (node === 'a') throw new Error('unreadable');
    return childrenOf(node);
  });
  await expect(walk).rejects.toThrow('unreadable');
  expect(visited).toEqual(['a', 'b']);
});
