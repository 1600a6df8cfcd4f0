import { beforeAll, expect, jest, test } from '@jest/globals';
import { findLateTasks } from '@reeve/operations/query/late-tasks';
import { MatchingTasks } from '@reeve/operations/query/matching-tasks';
import { getSession } from '@reeve/sdk-core/connection/session-access';
import type { IndexFilter } from '@reeve/task-index';
import { bucketOf, encodeRecord, encodeSpec, newTaskId, SPEC_DEFAULTS, type TaskId } from '@reeve/tasks';
import type { Reeve } from '../src/index.ts';
import { Stage } from './stage.ts';

let reeve: Reeve;
/** Creates one task that awaits a retry after failing on a lost worker, and one without attempts. */
let again: string;

beforeAll(async () => {
  const stage = await Stage.open();
  reeve = await stage.reeve();
  await reeve.submit('resize');
  const { taskId } = await reeve.submit('resize', null, { retries: 1 });
  const lastError = { code: 'handler_failed', message: 'no space left' };
  const past = { attempt: 1, workerId: 'h7-1', host: 'h7', release: '4f2a', endedAt: 1_000, code: lastError.code };
  const record = { attempts: 1, workersLost: 0, notBefore: 0, lastError, history: [past] };
  await stage.client.create(stage.layout.retry(taskId), encodeRecord('retry', record));
  again = taskId;
});

test.each<[IndexFilter, number]>([
  [{}, 2],
  [{ worker: ['h7-1'] }, 1],
  [{ host: ['h7'] }, 1],
  [{ release: ['4f2a'] }, 1],
  [{ release: ['91bc'] }, 0],
])('MatchingTasks filters waiting tasks by past attempts: %j finds %i', async (conditions, count) => {
  const filter: IndexFilter = { state: ['waiting'], ...conditions };
  const found: string[] = [];
  for await (const index of new MatchingTasks(getSession(reeve), filter).all(new AbortController().signal))
    found.push(...index.ids(filter));
  expect([found.length, found.includes(again)]).toEqual([count, count > 0]);
});

const HOUR_MS = 3_600_000;

/** Creates tasks with ids from an hour ago, all in one bucket. */
async function createOld(stage: Stage, parents: readonly (TaskId | undefined)[]): Promise<readonly TaskId[]> {
  const taskIds: TaskId[] = [];
  for (const [at, parent] of parents.entries()) {
    const taskId = newTaskId(Date.now() - HOUR_MS + at, new Uint8Array(10));
    const work = { kind: 'handler', handler: 'old', payload: null } as const;
    const spec = { ...SPEC_DEFAULTS, work, submittedAt: Date.now(), ...(parent && { parent }) };
    await stage.client.create(stage.layout.task(taskId), encodeSpec(spec));
    taskIds.push(taskId);
  }
  expect(new Set(taskIds.map(bucketOf)).size).toBe(1);
  return taskIds;
}

test('lists, counts and bulk changes go by the own time of a child, and can leave children out', async () => {
  const stage = await Stage.open();
  const { tasks } = await stage.reeve();
  const [root, child] = await createOld(stage, [undefined, again as TaskId]);
  const list = async (filter: object) => (await tasks.list(filter)).tasks.map(({ taskId }) => taskId);
  expect([await list({ since: '10m' }), await list({ until: '10m' })]).toEqual([[child], [root]]);
  expect([await list({ rootsOnly: true }), await list({ rootsOnly: false })]).toEqual([[root], [child, root]]);
  expect([await tasks.count({ since: '10m' }), await tasks.count({ since: '10m', rootsOnly: true })]).toEqual([1, 0]);
  await expect(tasks.move({ rootsOnly: false }, { to: 'all' })).rejects.toMatchObject({ code: 'invalid_argument' });
  await tasks.move({ since: '10m', rootsOnly: false }, { to: 'late' });
  await tasks.move({ rootsOnly: true }, { to: 'roots' });
  expect([await list({ queue: 'late' }), await list({ queue: 'roots' })]).toEqual([[child], [root]]);
});

test('findLateTasks() reads one task of a bucket that has no late one, and all tasks where listings are unordered', async () => {
  const stage = await Stage.open();
  await stage.reeve();
  const { client, layout } = stage;
  const taskIds = await createOld(stage, new Array<undefined>(20).fill(undefined));
  const query = { layout, request: {}, lists: [taskIds], since: Date.now() + HOUR_MS };
  const exists = jest.spyOn(client, 'exists');
  expect([await findLateTasks(client, query), exists.mock.calls.length]).toEqual([[], 1]);
  jest.spyOn(client, 'multiRead').mockResolvedValueOnce([{ ok: false, code: 'no_node' }] as never);
  expect(await findLateTasks(client, query)).toEqual(taskIds);
});
