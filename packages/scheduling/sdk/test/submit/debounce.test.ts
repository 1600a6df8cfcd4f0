import { describe, expect, test } from '@jest/globals';
import { buildSchedule } from '@reeve/operations/schedules/schedule-request';
import { buildTickSpec } from '@reeve/schedules';
import { mergeDefaults } from '@reeve/sdk-core/options/handler-defaults';
import { toRerunOptions } from '@reeve/sdk-core/options/task-options';
import { buildSpec, type TaskRequest } from '@reeve/sdk-core/submit/task-request';
import { checkedWorkflow } from '@reeve/sdk-core/workflows/workflow-request';
import { decodeSpec, encodeSpec, isSuperseded, type UniqueKey } from '@reeve/tasks';
import { buildTask, chooseTagNames } from '@reeve/workflows';
import { newTaskId } from '../../src/index.ts';
import { Stage } from '../stage.ts';

const debounce = { key: 'k', wait: '5s', maxWait: '20s' };
// biome-ignore lint/suspicious/noThenProperty: the option has this name, and is never a function.
const replacing = { key: 'k', then: 'replace' };
const build = (options: object) => buildSpec({ handler: 'h', ...options } as TaskRequest, 1_000);

describe('debounce', () => {
  test('delays the task, and has its own key per handler', () => {
    const spec = decodeSpec(encodeSpec(build({ debounce })));
    expect(spec).toMatchObject({ notBefore: 6_000, unique: { debounceMs: 5_000, replaceWithinMs: 20_000 } });
    const hashes = [spec, build({ debounce, handler: 'other' }), build({ unique: 'k' })].map(
      ({ unique }) => unique?.hash,
    );
    expect(new Set(hashes).size).toBe(3);
  });

  test.each([
    [{ debounce }, true],
    [{ unique: replacing }, true],
    [{ unique: { ...replacing, latestOnly: false } }, false],
    [{ unique: 'k' }, false],
  ])('%j is superseded by a newer task: %s', (options, expected) => {
    const unique = build(options).unique as UniqueKey;
    expect(isSuperseded(newTaskId(), unique, { taskId: newTaskId() })).toBe(expected);
  });

  test('a stored task without latestOnly is superseded too', () => {
    const unique = { ...build({ debounce }).unique, latestOnly: undefined } as unknown as UniqueKey;
    expect(isSuperseded(newTaskId(), unique, { taskId: newTaskId() })).toBe(true);
  });

  test.each([
    [{ debounce: 'k' }, 'must be an object'],
    [{ debounce: { key: 'k' } }, 'debounce.wait'],
    [{ debounce: { wait: 1 } }, 'debounce.key'],
    [{ debounce: { id: 'k', ttl: 1 } }, '"id"'],
    [{ debounce: { ...debounce, maxWait: '1s' } }, 'shorter'],
    [{ debounce, unique: 'k' }, '"unique"'],
    [{ debounce, delay: '1s' }, '"delay"'],
    [{ debounce, keys: ['a:1', 'a:2', 'a:3', 'a:4'] }, 'at most 3'],
  ])('rejects %j', (options, words) => {
    expect(() => build(options)).toThrow(words);
  });

  test('replaces the defaults that it cannot be combined with', () => {
    expect(mergeDefaults({ defaults: { unique: 'u', delay: '1s' } }, { debounce })).toEqual({ debounce });
    expect(mergeDefaults({ defaults: { debounce } }, { unique: 'u' })).toEqual({ unique: 'u' });
  });

  test('is not copied to an edited rerun', () => {
    const taskId = newTaskId();
    expect(toRerunOptions({ taskId, spec: build({ debounce }) })).toEqual({ queue: 'default', retryOf: taskId });
  });

  test('delays the ticks of a schedule, but not a manual run', async () => {
    const schedule = await buildSchedule('s', { every: '1m', task: { handler: 'h', debounce } });
    const tick = { name: 's', at: 0, lateMs: 0, missed: 0 };
    expect(buildTickSpec(schedule, { ...tick, reason: 'tick' }, 1_000).notBefore).toBe(6_000);
    expect(buildTickSpec(schedule, { ...tick, reason: 'run' }, 1_000).notBefore).toBe(0);
  });

  test('in a step gives each item its own key', async () => {
    const step = { task: { handler: 'h', debounce }, each: [1, 2] };
    const workflow = await checkedWorkflow('w', { steps: { step } });
    const context = { name: 'step', scope: { input: 'u', steps: new Map() }, tagNames: chooseTagNames(workflow) };
    const [first, second] = [0, 1].map(
      (index) => buildTask(step, { ...context, item: { index, value: index } }).debounce,
    );
    expect(first).not.toEqual(second);
    const dynamic = { task: { handler: 'h', debounce: { ...debounce, key: { $from: 'input' } } } };
    expect(buildTask(dynamic, context).debounce).toEqual({ ...debounce, key: 'u' });
  });

  test('keeps the last of concurrent submits, and of a batch', async () => {
    const reeve = await (await Stage.open()).reeve();
    const payloads = [0, 1, 2, 3, 4, 5];
    const single = await Promise.all(payloads.map((payload) => reeve.submit('a', payload, { debounce })));
    const batch = await reeve.submitAll(payloads.map((payload) => ({ handler: 'b', payload, debounce })));
    for (const tasks of [single, batch]) {
      const codes = await Promise.all(tasks.map(async (task) => (await task.describe()).status?.error?.code));
      expect(codes).toEqual([...Array(5).fill('replaced'), undefined]);
    }
  });
});
