import { beforeAll, expect, test } from '@jest/globals';
import type { IndexFilter } from '@reeve/task-index';
import { encodeRetry } from '@reeve/tasks';
import { getSession } from '../src/connection/session-access.ts';
import type { Reeve } from '../src/index.ts';
import { MatchingTasks } from '../src/query/matching-tasks.ts';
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
  await stage.client.create(stage.layout.retry(taskId), encodeRetry(record));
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
