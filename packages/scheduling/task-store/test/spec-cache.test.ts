import { expect, test } from '@jest/globals';
import type { PendingTask } from '@reeve/scheduler';
import { SpecCache } from '@reeve/task-store';
import { decodeCarriedTask, encodeAssignment, encodeSpec, FIRST_ATTEMPT, Layout, SPEC_DEFAULTS } from '@reeve/tasks';
import { idOf } from '../../tasks/test/fixtures.ts';

const layout = new Layout();
const stat = { czxid: 7, ctime: 1_000, version: 0 };
const spec = { work: { kind: 'handler', handler: 'mail', payload: 1 }, ...SPEC_DEFAULTS, submittedAt: 1_000 } as const;
const content = { data: encodeSpec(spec), stat } as never;
const [first, second] = [idOf(1), idOf(2)];
const pathOf = (n: number) => layout.task(idOf(n));
const unread = (taskId: string, retryUnread = false) =>
  ({ taskId, requirements: undefined, retryUnread }) as PendingTask;

test('serves specs that arrived in watch events', () => {
  const specs = new SpecCache(layout);
  for (const n of [1, 2]) specs.apply({ path: pathOf(n), content });
  const reading = { spec: { kind: 'found', value: spec, ...stat } };
  expect(specs.getRecords([unread(first), unread(second)])).toEqual([reading, reading]);
  expect(specs.of(first)).toBe(content);
});

test.each<[string, (specs: SpecCache) => unknown, PendingTask[]]>([
  ['an event had no content', () => {}, [unread(first), unread(second)]],
  ['the spec has changed since', (specs) => specs.apply({ path: pathOf(1) }), [unread(first)]],
  ['events may have been missed', (specs) => specs.forget(), [unread(first)]],
  ['a retry record is unread', () => {}, [unread(first, true)]],
  ['the entry was evicted', fillCache, [unread(first)]],
])('misses when %s', (_why, happens, tasks) => {
  const specs = new SpecCache(layout);
  specs.apply({ path: pathOf(1), content });
  happens(specs);
  expect(specs.getRecords(tasks)).toBeUndefined();
});

test('ignores other paths', () => {
  const specs = new SpecCache(layout);
  specs.apply({ path: layout.status(first), content });
  expect(specs.of(first)).toBeUndefined();
});

function fillCache(specs: SpecCache): void {
  for (let n = 10; n < 50; n += 1) specs.apply({ path: pathOf(n), content });
}

test('offers only a valid spec for embedding, which leaves the assignment intact', () => {
  const specs = new SpecCache(layout);
  specs.apply({ path: pathOf(1), content });
  specs.apply({ path: pathOf(2), content: { data: Buffer.from('{}},"attempt":9,"x":{"y":1'), stat } as never });
  expect(specs.of(second)).toBeUndefined();
  const data = encodeAssignment(FIRST_ATTEMPT, specs.of(first));
  expect(decodeCarriedTask(data)).toEqual({ assignment: FIRST_ATTEMPT, spec, ...stat });
});
