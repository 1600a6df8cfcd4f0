import { expect, test } from '@jest/globals';
import type { TaskId } from '@reeve/tasks';
import * as fc from 'fast-check';
import { mergePages } from '../src/history/merge-pages.ts';

const toId = (number: number) => `${number}`.padStart(3, '0') as TaskId;
const source = fc.record({
  ids: fc.uniqueArray(fc.integer({ min: 0, max: 40 }).map(toId), { maxLength: 25 }),
  /** The source searches only this many ids for a page, so that pages can be short or empty. */
  scanned: fc.integer({ min: 1, max: 8 }),
});
const matches = (taskId: TaskId) => Number(taskId) % 3 !== 0;

test('mergePages() pages through every task once, newest first, and prefers the first source', async () => {
  const property = fc.property(source, source, fc.integer({ min: 1, max: 10 }), (tree, history, limit) => {
    const listed: { readonly taskId: TaskId; readonly from: number }[] = [];
    let before: TaskId | undefined;
    do {
      const pages = [tree, history].map(({ ids, scanned }, from) => {
        const older = ids
          .filter((taskId) => before === undefined || taskId < before)
          .sort()
          .reverse();
        const tasks = older
          .slice(0, scanned)
          .filter(matches)
          .map((taskId) => ({ taskId, from }));
        return { tasks, next: older.length > scanned ? older[scanned - 1] : undefined };
      });
      const page = mergePages(pages, { limit });
      expect(page.tasks.length).toBeLessThanOrEqual(limit);
      listed.push(...page.tasks);
      before = page.next;
    } while (before !== undefined);
    const all = [...new Set([...tree.ids, ...history.ids])].filter(matches).sort().reverse();
    expect(listed).toEqual(all.map((taskId) => ({ taskId, from: tree.ids.includes(taskId) ? 0 : 1 })));
  });
  await fc.assert(property);
});
