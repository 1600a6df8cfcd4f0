import { chunk } from '@reeve/base';
import {
  type ArchivedRun,
  type HistoryCalls,
  type HistoryFilter,
  isOutputCause,
  matchesMasked,
  parseMaskedCause,
  readsValues,
  searchable,
  toSearchWords,
} from '@reeve/task-index';
import { OUTCOMES, SensitiveHandlers, type TaskId } from '@reeve/tasks';
import { type Clause, type Sql, toContainsPattern, toList } from './driver.ts';
import { findCandidates, type IndexSearch } from './find-candidates.ts';
import { findIdRange } from './id-ranges.ts';
import { STORED_RUN_COLUMNS, type StoredRun, toArchivedRun, toIndexed } from './rows.ts';

/** A page ends with the step that passes this time, even if it is not full. */
const SEARCH_MS = 100;
/** A run can have half a megabyte. */
const RUNS_PER_TEST = 50;
const PAGE_BYTES_MAX = 8 * 1024 * 1024;

const COLUMNS = {
  state: 'outcome',
  queue: 'queue',
  handler: 'handler',
  command: 'command',
  schedule: 'schedule',
  parent: 'parent',
  retryOf: 'retry_of',
  errorCode: 'error_code',
  worker: 'worker_id',
  host: 'host',
  release: 'worker_release',
} as const satisfies Partial<Record<keyof HistoryFilter, string>>;

type ListField = keyof typeof COLUMNS;

const INDEXED_FIELDS = ['state', 'queue', 'handler', 'command', 'schedule', 'parent', 'retryOf', 'errorCode'] as const;

const TIMES = {
  since: 'submitted_at >= ?',
  until: 'submitted_at < ?',
  finishedSince: 'finished_at >= ?',
  finishedUntil: 'finished_at <= ?',
} as const;

/**
 * Lists the latest runs of matching tasks by descending id. It finds candidates in the indexes in steps, and tests all
 * conditions on each step's ids. So no statement runs long.
 */
export async function listRuns(
  sql: Sql,
  namespace: string,
  { filter: given = {}, limit, before, sensitive }: HistoryCalls['list']['request'],
): Promise<HistoryCalls['list']['response']> {
  const filter = narrowByCause(given);
  const isTested = readsValues(given);
  const handlers = sensitive && new SensitiveHandlers(sensitive);
  const range = await findIdRange(sql, namespace, filter);
  if (range === undefined) return { runs: [] };
  const [searches, conditions] = [toSearches(filter), toConditions(filter)];
  const page: TaskId[] = [];
  // Appending any character makes the inclusive bound an exclusive one.
  let below: string = before !== undefined && before <= range.last ? before : `${range.last}~`;
  let bytes = 0;
  const finish = async (next: string | undefined) => ({
    runs: (await readLatestRuns(sql, namespace, page)).filter(
      ({ spec }) => filter.fairnessKey?.some((key) => key === spec.fairnessKey) ?? true,
    ),
    ...(next !== undefined && { next: next as TaskId }),
  });
  const deadline = performance.now() + SEARCH_MS;
  do {
    const step = await findCandidates(sql, searches, { namespace, first: range.first, below });
    const wanted = isTested ? step.ids.length : limit + 1 - page.length;
    const matches = await readMatches(sql, namespace, { ids: step.ids, conditions, limit: wanted });
    // Test the masked values before paging. Otherwise `next` would reveal that a sensitive value has matched.
    const passes = (run: ArchivedRun) => matchesMasked(run, given, handlers);
    for await (const match of isTested ? keepPassing(sql, namespace, { matches, passes }) : matches) {
      if (page.length === limit || bytes > PAGE_BYTES_MAX) return finish(page.at(-1));
      page.push(match.task_id);
      bytes += match.bytes;
    }
    if (step.floor === undefined) return finish(undefined);
    below = step.floor;
  } while (performance.now() < deadline);
  return finish(below);
}

interface Match {
  readonly task_id: TaskId;
  readonly bytes: number;
}

/**
 * Adds the indexed conditions that causes imply. The `cause` column cannot select them: it has neither masked causes nor
 * output, and older rows were grouped by other rules.
 */
function narrowByCause(filter: HistoryFilter): HistoryFilter {
  const { cause, state = OUTCOMES } = filter;
  if (cause === undefined) return filter;
  const errorCode = cause.flatMap((id) => (isOutputCause(id) ? 'command_failed' : (parseMaskedCause(id) ?? [])));
  const failed = state.filter((outcome) => outcome !== 'succeeded');
  return { ...(errorCode.length === cause.length && { errorCode }), ...filter, state: failed };
}

async function* keepPassing(
  sql: Sql,
  namespace: string,
  { matches, passes }: { readonly matches: readonly Match[]; readonly passes: (run: ArchivedRun) => boolean },
): AsyncGenerator<Match> {
  for (const some of chunk(matches, RUNS_PER_TEST)) {
    const runs = await readLatestRuns(
      sql,
      namespace,
      some.map(({ task_id }) => task_id),
    );
    const passed = new Set(runs.filter(passes).map(({ taskId }) => taskId));
    yield* some.filter(({ task_id }) => passed.has(task_id));
  }
}

async function readMatches(
  sql: Sql,
  namespace: string,
  { ids, conditions, limit }: { ids: readonly string[]; conditions: readonly Clause[]; limit: number },
): Promise<readonly Match[]> {
  if (ids.length === 0) return [];
  return sql.query(
    `SELECT task_id, bytes FROM reeve_runs r WHERE namespace = ? AND task_id IN ${toList(ids)} AND is_latest = 1
      ${conditions.map(({ text }) => `AND ${text}`).join(' ')} ORDER BY task_id DESC LIMIT ?`,
    [namespace, ...ids, ...conditions.flatMap(({ values }) => values), limit],
  );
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

/** Returns one search per indexed condition. Without any, the index of outcomes finds every task. */
function toSearches(filter: HistoryFilter): readonly IndexSearch[] {
  const byColumn = (column: string, values: readonly string[]): IndexSearch => ({
    from: { text: 'reeve_runs WHERE', values: [] },
    column,
    values: values.map(toIndexed),
  });
  const searches = [
    ...INDEXED_FIELDS.flatMap((field) => (filter[field] === undefined ? [] : byColumn(COLUMNS[field], filter[field]))),
    ...Object.entries(filter.tag ?? {}).map(([name, values]) => ({
      ...byColumn('value', values),
      from: { text: 'reeve_tags WHERE name = ? AND', values: [toIndexed(name)] },
    })),
  ];
  return searches.length > 0 ? searches : [byColumn(COLUMNS.state, OUTCOMES)];
}

/**
 * Wraps each column in an expression (`|| ''`, `0 +`), so that the database finds the rows by id and uses no other
 * index.
 */
function toConditions(filter: HistoryFilter): readonly Clause[] {
  const clauses: Clause[] = [];
  for (const [field, column] of Object.entries(COLUMNS)) {
    const values = filter[field as ListField]?.map(toIndexed);
    if (values !== undefined) clauses.push({ text: `${column} || '' IN ${toList(values)}`, values });
  }
  for (const [field, text] of Object.entries(TIMES)) {
    const time = filter[field as keyof typeof TIMES];
    if (time !== undefined) clauses.push({ text: `0 + ${text}`, values: [time] });
  }
  for (const [name, values] of Object.entries(filter.tag ?? {})) {
    const text = `(SELECT value FROM reeve_tags t WHERE t.namespace = r.namespace AND t.task_id = r.task_id
      AND t.run = r.run AND t.name = ?) IN ${toList(values)}`;
    clauses.push({ text, values: [name, ...values].map(toIndexed) });
  }
  if (filter.rootsOnly) clauses.push({ text: "coalesce(parent, '') = ''", values: [] });
  if (filter.repeat !== undefined) clauses.push({ text: 'repeat_mode = ?', values: [filter.repeat] });
  if (filter.text !== undefined) clauses.push(containsAny('search_text', filter.text.map(searchable)));
  // Only a preselection for `matchesMasked`. SQL folds the case of ASCII alone, and JSON leaves these characters as they are.
  // `task_id` gives `lower` its collation "C". With that of a Turkish database, "I" would not become "i".
  for (const word of toSearchWords(filter.search ?? '')) {
    const [part] = word.match(/[a-z0-9]+(?!\p{M})/gu)?.toSorted((a, b) => b.length - a.length) ?? [];
    if (part !== undefined) clauses.push(containsAny('lower(task_id || search_text || spec)', [part]));
  }
  // No column holds the key, and PostgreSQL cannot parse JSON with a NUL in it. A payload can contain the same text, so
  // `listRuns` also compares the parsed spec.
  const members = filter.fairnessKey?.map((key) => `"fairnessKey":${JSON.stringify(key)}`);
  if (members !== undefined) clauses.push(containsAny('spec', members));
  return clauses;
}

function containsAny(column: string, texts: readonly string[]): Clause {
  const values = texts.map(toContainsPattern);
  return { text: `(${['1 = 0', ...values.map(() => `${column} LIKE ? ESCAPE '!'`)].join(' OR ')})`, values };
}
