import { expect, test } from '@jest/globals';
import {
  type DeclaredOptions,
  debounceLimitKey,
  findDefaultsChange,
  findUnappliedOption,
  HOST_LABEL,
  type SubmitOnlyOption,
  scheduleLimitKey,
  type TaskSpec,
} from '../src/index.ts';
import { idOf, specOf } from './fixtures.ts';

const keys = ['serial:a'];
const parent = idOf(1);
const ofSchedule = scheduleLimitKey('daily');
const ofDebounce = debounceLimitKey('b');

test.each<[string, Partial<TaskSpec>, DeclaredOptions, object | undefined]>([
  ['adds a serial key with its order', {}, { keys }, { keys, keepOrder: true }],
  ['adds no order that the handler turns off', {}, { keys, keepOrder: false }, { keys }],
  ['adds no order that the submit turns off', { explicit: ['keepOrder'] }, { keys }, { keys }],
  ['removes the default order', { keys, keepOrder: true }, { keepOrder: false }, { keepOrder: undefined }],
  ['adds to the keys of the submit', { keys: ['a:1'] }, { keys }, { keys: [...keys, 'a:1'], keepOrder: true }],
  ['adds no keys beyond the maximum', { keys: ['a:1', 'a:2', 'a:3', 'a:4'] }, { keys }, undefined],
  ["adds to a schedule's key", { keys: [ofSchedule] }, { keys: ['a:b'] }, { keys: ['a:b', ofSchedule] }],
  ['adds to a debounce key', { keys: [ofDebounce] }, { keys: ['a:b'] }, { keys: ['a:b', ofDebounce] }],
  ['adds the costs of its keys', { keys: ['llm:1'] }, { cost: { llm: 5, other: 2 } }, { cost: { llm: 5 } }],
  ['moves a task of the default queue', {}, { queue: 'mail', priority: 3 }, { queue: 'mail', priority: 3 }],
  ['keeps a queue and a priority', { queue: 'q', priority: 1 }, { queue: 'mail', priority: 3 }, undefined],
  ['keeps explicit defaults', { explicit: ['queue', 'priority'] }, { queue: 'mail', priority: 3 }, undefined],
  ['adds resources', { memoryMb: 1 }, { needs: { gpu: 1 }, memoryMb: 2 }, { needs: { gpu: 1 } }],
  ['delays a task', { submittedAt: 10 }, { delayMs: 5 }, { notBefore: 15 }],
  ['does not delay a shard', { shard: { index: 0, count: 2 } }, { delayMs: 5 }, undefined],
  ['keeps tags', { tags: { a: '1' } }, { tags: { b: '2' } }, undefined],
  ['adds to inherited tags', { parent, tags: { a: '1' } }, { tags: { b: '2' } }, { tags: { a: '1', b: '2' } }],
  ['replaces an inherited tenant', { parent, fairnessKey: 'a' }, { fairnessKey: 'b' }, { fairnessKey: 'b' }],
  [
    'adds to the host of a broadcast',
    { parent, on: { [HOST_LABEL]: 'h' } },
    { on: { zone: 'a' } },
    { on: { zone: 'a', [HOST_LABEL]: 'h' } },
  ],
])('findDefaultsChange() %s, and only once', (_, given, declared, expected) => {
  const value = specOf(given);
  const change = findDefaultsChange({ value }, declared);
  expect(change).toStrictEqual(expected);
  expect(findDefaultsChange({ value: { ...value, ...change } as TaskSpec }, declared)).toBeUndefined();
});

test.each<[SubmitOnlyOption, Partial<TaskSpec>, boolean]>([
  ['unique', {}, true],
  ['unique', { unique: { key: 'k', hash: 'h' } }, false],
  ['unique', { retryOf: parent }, false],
  ['debounce', {}, true],
  ['debounce', { notBefore: 5 }, false],
  ['shards', {}, true],
  ['shards', { shard: { index: 0, count: 2 } }, false],
  ['eachHost', {}, true],
  ['eachHost', { explicit: ['eachHost'] }, false],
  ['notify', {}, true],
  ['notify', { notify: 'https://example.com' }, false],
])('findUnappliedOption() for %s and a task with %j: %s', (name, given, isUnapplied) => {
  expect(findUnappliedOption({ value: specOf(given) }, [name])).toBe(isUnapplied ? name : undefined);
});
