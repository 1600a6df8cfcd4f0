import { expect, test } from '@jest/globals';
import type { PendingTask } from '@reeve/scheduler';
import { SpecCache } from '@reeve/task-store';
import { encodeSpec, Layout, SPEC_DEFAULTS } from '@reeve/tasks';
import { idOf } from '../../tasks/test/fixtures.ts';

const layout = new Layout();
const stat = { czxid: 7, ctime: 1_000, version: 0 };
const spec = { work: { kind: 'handler', handler: 'mail', payload: 1 }, ...SPEC_DEFAULTS, submittedAt: 1_000 } as const;
const content = { data: encodeSpec(spec), stat } as never;
const [first, second] = [idOf(1), idOf(2)];
const pathOf = (n: number) => layout.task(idOf(n));
const unread = (taskId: string, retryUnread = false) =>
  ({ taskId, requirements: undefined, retryUnread }) as PendingTask;

test('tasks that came with what they ask need no question', () => {
  const specs = new SpecCache(layout);
  for (const n of [1, 2]) specs.apply({ path: pathOf(n), content });
  const reading = { spec: { kind: 'found', value: spec, ...stat } };
  expect(specs.getRecords([unread(first), unread(second)])).toEqual([reading, reading]);
  expect(specs.of(first)).toBe(content);
});

test.each<[string, (specs: SpecCache) => unknown, PendingTask[]]>([
  ['one came without it', () => {}, [unread(first), unread(second)]],
  ['it was changed since', (specs) => specs.apply({ path: pathOf(1) }), [unread(first)]],
  ['changes may have been missed since', (specs) => specs.forget(), [unread(first)]],
  ['earlier attempts have left something', () => {}, [unread(first, true)]],
  ['many others came since', tellOfMany, [unread(first)]],
])('tasks are asked for where %s', (_why, happens, tasks) => {
  const specs = new SpecCache(layout);
  specs.apply({ path: pathOf(1), content });
  happens(specs);
  expect(specs.getRecords(tasks)).toBeUndefined();
});

test('what else changes is no task', () => {
  const specs = new SpecCache(layout);
  specs.apply({ path: layout.status(first), content });
  expect(specs.of(first)).toBeUndefined();
});

function tellOfMany(specs: SpecCache): void {
  for (let n = 10; n < 50; n += 1) specs.apply({ path: pathOf(n), content });
}
