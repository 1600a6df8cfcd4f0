import type { ExportedRun, HistoryCalls } from '@reeve/task-index';
import { OUTCOMES, type TaskId } from '@reeve/tasks';
import { type Sql, toList } from './driver.ts';
import { STORED_RUN_COLUMNS, type StoredJournalRun, type StoredRun, toReplayableRun } from './rows.ts';

const TASKS_MAX = 500;
const PAGE_BYTES = 2 * 1024 * 1024;

type Key = Pick<StoredRun, 'task_id' | 'run'>;

/** Reads the next runs of a namespace with their logs, by ascending id and run. */
export async function exportRuns(
  sql: Sql,
  namespace: string,
  { after }: HistoryCalls['export']['request'],
): Promise<HistoryCalls['export']['response']> {
  const taskIds = await listTasks(sql, namespace, after?.taskId ?? '');
  const keys = await sql.query<Key & { bytes: number }>(
    `SELECT task_id, run, bytes FROM reeve_runs WHERE namespace = ? AND task_id IN ${toList(taskIds)}`,
    [namespace, ...taskIds],
  );
  const due = keys.filter(({ task_id, run }) => task_id !== after?.taskId || run > after.run).sort(compareKeys);
  let bytes = 0;
  const page = due.filter((key) => {
    bytes += key.bytes;
    return bytes - key.bytes < PAGE_BYTES;
  });
  const [first, last] = [page[0], page.at(-1)];
  if (first === undefined || last === undefined) return { runs: [] };
  const owners = [...new Set(page.map(({ task_id }) => task_id))];
  // Written with operators, so that the planner uses only the list to search the primary key.
  const where = `namespace = ? AND task_id IN ${toList(owners)}
    AND (task_id || '' <> ? OR run + 0 >= ?) AND (task_id || '' <> ? OR run + 0 <= ?)`;
  const values = [namespace, ...owners, first.task_id, first.run, last.task_id, last.run];
  const rows = await sql.query<StoredJournalRun>(
    `SELECT ${STORED_RUN_COLUMNS}, journal FROM reeve_runs WHERE ${where}`,
    values,
  );
  const logs = await sql.query<Key & ExportedRun['logs'][number]>(
    `SELECT task_id, run, attempt, state, bytes, text FROM reeve_logs WHERE ${where}`,
    values,
  );
  const runs = rows.sort(compareKeys).map((row) => ({
    ...toReplayableRun(row),
    logs: logs
      .filter((log) => compareKeys(log, row) === 0)
      .map(({ attempt, state, bytes, text }) => ({ attempt, state, bytes, text }))
      .sort((a, b) => a.attempt - b.attempt),
  }));
  const hasMore = page.length < due.length || taskIds.length === TASKS_MAX;
  return { runs, ...(hasMore && { next: { taskId: last.task_id, run: last.run } }) };
}

/** Merges the index of each outcome, because the primary key would pass over the runs of all other namespaces. */
async function listTasks(sql: Sql, namespace: string, from: string): Promise<readonly TaskId[]> {
  const taskIds = new Set<TaskId>();
  for (const outcome of OUTCOMES) {
    const rows = await sql.query<Pick<Key, 'task_id'>>(
      `SELECT DISTINCT task_id FROM reeve_runs WHERE namespace = ? AND outcome = ? AND task_id >= ?
        ORDER BY task_id LIMIT ${TASKS_MAX}`,
      [namespace, outcome, from],
    );
    for (const { task_id } of rows) taskIds.add(task_id);
  }
  return [...taskIds].sort().slice(0, TASKS_MAX);
}

function compareKeys(a: Key, b: Key): number {
  if (a.task_id === b.task_id) return a.run - b.run;
  return a.task_id < b.task_id ? -1 : 1;
}
