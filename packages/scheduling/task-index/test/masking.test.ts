import { expect, test } from '@jest/globals';
import { newTaskId, SensitiveHandlers, SPEC_DEFAULTS, type TaskSpec } from '@reeve/tasks';
import { TaskIndex, toCause } from '../src/index.ts';

const taskId = newTaskId(1_000, new Uint8Array(10));
const error = { code: 'handler_failed', message: 'no such user ada' };
const status = { outcome: 'failed', attempts: 1, finishedAt: 2_000, error } as const;
const work = { kind: 'handler', handler: 'mail', payload: { user: 'ada', topic: 'welcome' } } as const;
const spec: TaskSpec = { ...SPEC_DEFAULTS, work, submittedAt: 1_000 };

function probe(index: TaskIndex) {
  const filters = [{ text: ['ada'] }, { cause: [toCause(error).id] }];
  return [...filters.map((filter) => index.count(filter)), JSON.stringify(index.get(taskId)).includes('ada')];
}

test.each([
  [undefined, [1, 1, true]],
  [['user'], [0, 0, false]],
])('a masking index shows an error only once the spec has the paths %j', (sensitive, expected) => {
  const index = new TaskIndex({ sensitive: new SensitiveHandlers() });
  index.ended(taskId, status);
  expect([...probe(index), index.isPlain(taskId)]).toEqual([0, 0, false, false]);
  index.learnSpec(taskId, { ...spec, ...(sensitive && { sensitive }) });
  expect([...probe(index), index.isPlain(taskId)]).toEqual([...expected, sensitive === undefined]);
  expect(index.count({ text: ['welcome'] })).toBe(1);
});

test('mask() hides the tasks of a handler at once, and has only those read again', () => {
  const index = new TaskIndex({ sensitive: new SensitiveHandlers() });
  index.ended(taskId, status);
  index.takeUnread(10);
  index.learnSpec(taskId, spec);
  index.mask(new SensitiveHandlers({ other: ['user'] }));
  expect([...probe(index), index.unreadTasks]).toEqual([1, 1, true, 0]);
  index.mask(new SensitiveHandlers({ other: ['user'], mail: ['user'] }));
  expect([...probe(index), index.unreadTasks]).toEqual([0, 0, false, 1]);
});

test('an index that does not mask finds a masked cause by its error code', () => {
  const index = new TaskIndex();
  index.ended(taskId, status);
  expect(['code:handler_failed', 'code:timed_out'].map((id) => index.count({ cause: [id] }))).toEqual([1, 0]);
});
