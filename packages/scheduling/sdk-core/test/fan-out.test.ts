import { describe, expect, test } from '@jest/globals';
import type { WorkerRecord } from '@reeve/tasks';
import { selectHosts } from '../src/children/family-reads.ts';
import { buildSpec, type TaskRequest } from '../src/submit/task-request.ts';
import { listStepRequests } from '../src/workflows/workflow-request.ts';

const build = (options: object) => buildSpec({ handler: 'mail.send', ...options } as TaskRequest, 0);
const worker = (fields: Partial<WorkerRecord>): WorkerRecord => ({
  ...{ host: 'a', pid: 1, slots: 1, queues: ['default'], handlers: ['mail.send'], runs: ['handlers'] },
  ...{ phase: 'accepting', labels: {}, fleet: 'default', startedAt: 0, workflows: 'run', ...fields },
});

describe('buildSpec() with shards or eachHost', () => {
  test('divides the options between the workflow and its tasks', async () => {
    const ofTasks = { retries: 2, timeoutMs: 5, keys: ['api:x'], on: { zone: 'a' } };
    const spec = build({ shards: 3, queue: 'q', delay: 7, unique: 'u', tags: { a: 'b' }, ...ofTasks });
    const { work, unique, ...rest } = spec;
    expect(rest).toEqual({ ...build({ queue: 'q', delay: 7, tags: { a: 'b' } }), work: undefined });
    expect([work, unique]).toMatchObject([{ handler: 'workflow:shards:mail.send' }, { key: 'u' }]);
    const { workflow } = (work.kind === 'handler' ? work.payload : {}) as { workflow: unknown };
    const [step] = await listStepRequests('shards:mail.send', workflow);
    expect(step?.request).toEqual({ handler: 'mail.send', payload: { $from: 'input' }, queue: 'q', ...ofTasks });
  });

  test('treats eachHost: false as a plain task', () => {
    expect(build({ eachHost: false })).toEqual({ ...build({}), explicit: ['eachHost'] });
  });

  test.each([
    [{ shards: 0 }, 'shards'],
    [{ shards: 10_001 }, 'shards'],
    [{ shards: '4' }, 'shards'],
    [{ shards: 2, parallel: 0 }, 'parallel'],
    [{ parallel: 2 }, 'requires'],
    [{ shards: 2, eachHost: true }, 'both'],
    [{ shard: 3 }, 'Invalid shard 3'],
    [{ shard: { index: 4, count: 4 } }, 'shard.index'],
    [{ shard: { index: 0, count: 4 }, shards: 4 }, 'combined'],
    [{ eachHost: 'yes' }, 'eachHost'],
    [{ shards: 2, retries: -1 }, 'retries'],
    [{ shards: 2, handler: 'workflow:nightly', payload: { workflow: {} } }, 'workflow cannot'],
  ])('rejects %j', (options, words) => {
    expect(() => build(options)).toThrow(words);
  });
});

test('selectHosts() lists each host with an eligible worker once, and skips drained hosts', () => {
  const labels = { zone: 'x' };
  const workers = [
    worker({ host: 'b', labels }),
    worker({ host: 'b', labels, phase: 'draining' }),
    worker({ host: 'container', labels: { ...labels, 'reeve.host': 'a' } }),
    worker({ host: 'drained', labels, phase: 'draining' }),
    worker({ host: 'other-zone' }),
    worker({ host: 'other-handler', labels, handlers: [] }),
  ];
  expect(selectHosts(workers, build({ on: labels }))).toEqual({ hosts: ['a', 'b'], skipped: ['drained'] });
  expect(selectHosts(workers, build({ on: { 'reeve.host': 'b' } }))).toEqual({ hosts: ['b'], skipped: [] });
});
