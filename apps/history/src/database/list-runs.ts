import { type HistoryCalls, type HistoryFilter, searchable } from '@reeve/task-index';
import type { TaskId } from '@reeve/tasks';
import { type Sql, type SqlValue, toList, toStorable } from './driver.ts';
import { findIdRange } from './id-ranges.ts';
import { STORED_RUN_COLUMNS, type StoredRun, toArchivedRun, toIndexed } from './rows.ts';

const IDS_PER_STEP = 500;
/** The maximum number of tasks to examine for one page. */
const SCANNED_MAX = 50_000;
const PAGE_BYTES_MAX = 8 * 1024 * 1024;

const COLUMNS = {
  state: 'outcome',
  queue: 'queue',
  handler: 'handler',
  command: 'command',
  schedule: 'schedule',
  parent: 'parent',
  retryOf: 'retry_of',
  cause: 'cause',
  errorCode: 'error_code',
  worker: 'worker_id',
  host: 'host',
  release: 'worker_release',
} as const satisfies Partial<Record<keyof HistoryFilter, string>>;

type ListField = keyof typeof COLUMNS;

const TIMES = {
  since: 'submitted_at >= ?',
  until: 'submitted_at < ?',
  finishedSince: 'finished_at >= ?',
  finishedUntil: 'finished_at <= ?',
} as const;

interface Clause {
  readonly text: string;
  readonly values: readonly SqlValue[];
}

/**
 * Lists the latest runs of matching tasks by descending id. It walks one index in steps and tests the other conditions
 * on each step's ids. So no statement runs long, whichever plan the database picks.
 */
export async function listRuns(
  sql: Sql,
  namespace: string,
  { filter = {}, limit, before }: HistoryCalls['list']['request'],
): Promise<HistoryCalls['list']['response']> {
  const range = await findIdRange(sql, namespace, filter);
  if (range === undefined) return { runs: [] };
  const [sources, conditions] = [chooseSources(filter), toConditions(filter)];
  const page: TaskId[] = [];
  // Appending any character makes the inclusive bound an exclusive one.
  let below: string = before !== undefined && before <= range.last ? before : `${range.last}~`;
  let bytes = 0;
  const finish = async (next: string | undefined) => ({
    runs: await readLatestRuns(sql, namespace, page),
    ...(next !== undefined && { next: next as TaskId }),
  });
  for (let scanned = 0; scanned < SCANNED_MAX; scanned += IDS_PER_STEP * Math.max(1, sources.length)) {
    const { ids, isLast } = await scanStep(sql, sources, [namespace, range.first, below]);
    const matches = await sql.query<{ task_id: TaskId; bytes: number }>(
      `SELECT task_id, bytes FROM reeve_runs r WHERE namespace = ? AND task_id IN ${toList(ids)} AND is_latest = 1
        ${conditions.map(({ text }) => `AND ${text}`).join(' ')} ORDER BY task_id DESC`,
      [namespace, ...ids, ...conditions.flatMap(({ values }) => values)],
    );
    for (const match of matches) {
      if (page.length === limit || bytes > PAGE_BYTES_MAX) return finish(page.at(-1));
      page.push(match.task_id);
      bytes += match.bytes;
    }
    if (isLast) return finish(undefined);
    below = ids.at(-1) ?? below;
  }
  return finish(below);
}

/** Reads the latest run of each task, by descending id. */
export async function readLatestRuns(sql: Sql, namespace: string, taskIds: readonly TaskId[]) {
  const rows = await sql.query<StoredRun>(
    `SELECT ${STORED_RUN_COLUMNS} FROM reeve_runs WHERE namespace = ? AND task_id IN ${toList(taskIds)}
      AND is_latest = 1 ORDER BY task_id DESC`,
    [namespace, ...taskIds],
  );
  return rows.map(toArchivedRun);
}

/** Merges the next ids of all sources. `bounds` holds the namespace, the lowest id and the exclusive highest id. */
async function scanStep(sql: Sql, sources: readonly Clause[], bounds: readonly SqlValue[]) {
  const found = new Set<string>();
  let isLast = true;
  // A source that was cut off may have more ids below its last one.
  let floor = '';
  for (const { text, values } of sources) {
    const rows = await sql.query<{ task_id: string }>(
      `SELECT task_id FROM ${text} namespace = ? AND task_id >= ? AND task_id < ? ORDER BY task_id DESC LIMIT ${IDS_PER_STEP}`,
      [...values, ...bounds],
    );
    for (const { task_id } of rows) found.add(task_id);
    const last = rows[IDS_PER_STEP - 1]?.task_id;
    if (last !== undefined) isLast = false;
    if (last !== undefined && last > floor) floor = last;
  }
  const ids = [...found].filter((id) => id >= floor).sort();
  return { ids: ids.reverse().slice(0, IDS_PER_STEP), isLast: isLast && ids.length <= IDS_PER_STEP };
}

/** Picks the index that is likely to be the most selective, and returns one scan per accepted value. */
function chooseSources(filter: HistoryFilter): readonly Clause[] {
  const byColumn = (fields: readonly ListField[]) => {
    const field = fields.find((name) => filter[name] !== undefined);
    if (field === undefined) return undefined;
    return filter[field]?.map((value) => ({
      text: `reeve_runs WHERE ${COLUMNS[field]} = ? AND`,
      values: [toIndexed(value)],
    }));
  };
  const [name, values] = Object.entries(filter.tag ?? {})[0] ?? [''];
  const byTag = values?.map((value) => ({
    text: 'reeve_tags WHERE name = ? AND value = ? AND',
    values: [toIndexed(name), toIndexed(value)],
  }));
  const rareState = filter.state?.includes('succeeded') === false ? (['state'] as const) : [];
  return (
    byColumn(['retryOf', 'parent']) ??
    byTag ??
    byColumn(['cause', 'errorCode', 'schedule', ...rareState, 'command', 'handler', 'queue']) ?? [
      { text: 'reeve_runs WHERE', values: [] },
    ]
  );
}

function toConditions(filter: HistoryFilter): readonly Clause[] {
  const clauses: Clause[] = [];
  for (const [field, column] of Object.entries(COLUMNS)) {
    const values = filter[field as ListField]?.map(toIndexed);
    if (values !== undefined) clauses.push({ text: `${column} IN ${toList(values)}`, values });
  }
  for (const [field, text] of Object.entries(TIMES)) {
    const time = filter[field as keyof typeof TIMES];
    // The expression keeps the database from scanning the index of finish times.
    if (time !== undefined) clauses.push({ text: `0 + ${text}`, values: [time] });
  }
  for (const [name, values] of Object.entries(filter.tag ?? {})) {
    const text = `(SELECT value FROM reeve_tags t WHERE t.namespace = r.namespace AND t.task_id = r.task_id
      AND t.run = r.run AND t.name = ?) IN ${toList(values)}`;
    clauses.push({ text, values: [name, ...values].map(toIndexed) });
  }
  if (filter.repeat !== undefined) clauses.push({ text: 'repeat_mode = ?', values: [filter.repeat] });
  if (filter.text !== undefined) {
    const values = filter.text.map((text) => `%${toStorable(searchable(text)).replace(/[!%_]/g, '!$&')}%`);
    clauses.push({ text: `(${['1 = 0', ...values.map(() => "search_text LIKE ? ESCAPE '!'")].join(' OR ')})`, values });
  }
  return clauses;
}
