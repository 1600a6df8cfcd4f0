import { isTaskId } from '@reeve/tasks';
import {
  AUDIT_SPAN_MS_MAX,
  type AuditCategory,
  type AuditCursor,
  type AuditEnds,
  type AuditEntry,
  type AuditListing,
  type AuditPosition,
  type AuditQuery,
  dropOldVersions,
  listObjectKeys,
  mergeListings,
  selectCategories,
  toAuditedTask,
  toMatcher,
  toSearchKey,
} from '@reeve/tasks/audit';
import { type Sql, toContainsPattern, toList, toStorable } from './driver.ts';

const DELETED_PER_STEP = 1_000;
/** A query reads at most this many rows of one index, and then returns where it has stopped. */
const SCANNED_MAX = 5_000;
const ROWS_PER_READ = 1_000;
const KEY_MAX = 200;
const KEYS_MAX = 20;
/** The `object_key` of the entries that list tasks. A row for each task would be ten times as large. */
const MANY_TASKS = '(tasks)';
/** The numbers, the id and the entries of four indexes. */
const ROW_OVERHEAD_BYTES = 300;

/** How much of the audit log to keep. */
export interface AuditRetention {
  readonly retainMs: number;
  /** For all namespaces together. */
  readonly retainBytes: number;
}

interface Section {
  readonly namespace: string;
  readonly category: AuditCategory;
}

interface Total extends Section {
  readonly bytes: number;
}

/** Stores the entries that are new, or later versions. Idempotent. */
export async function insertAudit(sql: Sql, namespace: string, given: readonly AuditEntry[]): Promise<void> {
  const entries = dropOldVersions(given);
  const stored = await sql.query<{ id: string; times: number }>(
    `SELECT id, times FROM reeve_audit WHERE namespace = ? AND id IN ${toList(entries)}`,
    [namespace, ...entries.map(({ id }) => id)],
  );
  const known = new Map(stored.map(({ id, times }) => [id, times]));
  const added = entries.filter(({ id, times }) => times > (known.get(id) ?? 0));
  const replaced = added.map(({ id }) => id).filter((id) => known.has(id));
  await deleteRows(sql, namespace, replaced);
  const rows = added.map((entry) => toRow(namespace, entry));
  await sql.insert('reeve_audit', rows);
  await addToTotals(sql, namespace, { rows, sign: 1 });
}

export async function readAuditCursor(sql: Sql, namespace: string, origin: string): Promise<AuditCursor> {
  const rows = await sql.query<{ category: string; archived: number }>(
    'SELECT category, archived FROM reeve_audit_totals WHERE namespace = ? AND origin = ?',
    [namespace, origin],
  );
  return { origin, counts: Object.fromEntries(rows.map(({ category, archived }) => [category, archived])) };
}

export async function saveAuditCursor(sql: Sql, at: Section & { origin: string; archived: number }): Promise<void> {
  await sql.query(
    `INSERT INTO reeve_audit_totals (namespace, category, origin, archived) VALUES (?, ?, ?, ?)
      ON CONFLICT (namespace, category) DO UPDATE SET origin = excluded.origin, archived = excluded.archived`,
    [at.namespace, at.category, at.origin, at.archived],
  );
}

/** Deletes some expired entries, or the oldest of the largest category. Call it again until it returns `done`. */
export async function pruneAudit(sql: Sql, retention: AuditRetention, now: number): Promise<'more' | 'done'> {
  const totals = await sql.query<Total>('SELECT namespace, category, bytes FROM reeve_audit_totals WHERE bytes > 0');
  // Gap entries do not expire by age: one that began long ago may still reach into the retention period.
  for (const total of totals.filter(({ category }) => category !== 'gaps')) {
    if ((await deleteOldest(sql, total, { before: Math.max(0, now - retention.retainMs) })) > 0) return 'more';
  }
  const surplus = totals.reduce((sum, { bytes }) => sum + bytes, 0) - retention.retainBytes;
  const [largest] = totals.toSorted((a, b) => b.bytes - a.bytes);
  if (surplus <= 0 || largest === undefined) return 'done';
  // Delete at most a tenth of the category per step, because another category may be the largest by then.
  return (await deleteOldest(sql, largest, { bytes: Math.min(surplus, largest.bytes / 10) })) > 0 ? 'more' : 'done';
}

/** Deletes a part of a namespace's entries. Call it again until it returns `done`. */
export async function eraseAudit(sql: Sql, namespace: string): Promise<'more' | 'done'> {
  const text = 'SELECT namespace, category FROM reeve_audit_totals WHERE namespace = ?';
  for (const section of await sql.query<Section>(text, [namespace]))
    if ((await deleteOldest(sql, section, {})) === DELETED_PER_STEP) return 'more';
  await sql.query('DELETE FROM reeve_audit_totals WHERE namespace = ?', [namespace]);
  return 'done';
}

export async function readAuditEnds(sql: Sql, namespace: string): Promise<AuditEnds> {
  const rows = await sql.query<{ category: string; ends_at: number }>(
    'SELECT category, ends_at FROM reeve_audit_totals WHERE namespace = ? AND ends_at > 0',
    [namespace],
  );
  return Object.fromEntries(rows.map(({ category, ends_at }) => [category, ends_at]));
}

/** Reads the index that selects the fewest entries, and tests the other conditions on those. */
export async function listAudit(sql: Sql, namespace: string, query: AuditQuery): Promise<AuditListing> {
  const { object, by } = query;
  const [column, part] = object ? ['object_key', listObjectKeys(object)[1]] : ['actor_key', toSearchKey(by ?? '')];
  const keys = part === '' ? undefined : await findKeys(sql, { namespace, column, value: toKey(part) });
  const ranges: Range[] =
    keys?.map((value) => ({ namespace, column, value })) ??
    selectCategories(query).map((value) => ({ namespace, column: 'category', value }));
  const idEnd = toAuditedTask(object);
  if (keys !== undefined && idEnd !== undefined)
    ranges.push({ namespace, column, value: MANY_TASKS, containing: idEnd });
  const listings: AuditListing[] = [];
  for (const range of ranges) listings.push(await scan(sql, range, query));
  return mergeListings(listings, query.limit);
}

/** Returns the values of an index that contain a text, or undefined if there are too many to read one by one. */
async function findKeys(sql: Sql, { namespace, column, value }: Range): Promise<readonly string[] | undefined> {
  if (isTaskId(value)) return [value];
  const rows = await sql.query<{ name: string }>(
    `SELECT DISTINCT ${column} AS name FROM reeve_audit WHERE namespace = ? AND ${column} IS NOT NULL
      AND ${column} LIKE ? ESCAPE '!' LIMIT ${KEYS_MAX + 1}`,
    [namespace, toContainsPattern(value)],
  );
  return rows.length > KEYS_MAX ? undefined : rows.map(({ name }) => name);
}

interface Range extends Record<'namespace' | 'column' | 'value', string> {
  /** Text without wildcards that the entries contain. */
  readonly containing?: string;
}

async function scan(sql: Sql, range: Range, query: AuditQuery) {
  const { since = 0, until = Number.MAX_SAFE_INTEGER, limit } = query;
  const matches = toMatcher(query);
  // Other entries span at most an hour, but a gap that reaches into the period may have begun at any time.
  const from = range.value === 'gaps' ? 0 : Math.max(0, since - AUDIT_SPAN_MS_MAX);
  const patterns = range.containing === undefined ? [] : [`%${range.containing}%`];
  const entries: AuditEntry[] = [];
  let next: AuditPosition = query.before && query.before.firstAt < until ? query.before : { firstAt: until, id: '' };
  for (let [scanned, size] = [0, limit + 1]; entries.length <= limit && scanned < SCANNED_MAX; size = ROWS_PER_READ) {
    const rows = await sql.query<{ entry: string }>(
      `SELECT entry FROM reeve_audit WHERE namespace = ? AND ${range.column} = ? AND first_at >= ?
        AND (first_at, id) < (?, ?) ${patterns.length === 0 ? '' : 'AND entry LIKE ?'}
        ORDER BY first_at DESC, id DESC LIMIT ${size}`,
      [range.namespace, range.value, from, next.firstAt, next.id, ...patterns],
    );
    const read = rows.map(({ entry }) => JSON.parse(entry) as AuditEntry);
    entries.push(...read.filter(matches));
    if (rows.length < size) return { entries };
    next = read.at(-1) as AuditEntry;
    scanned += size;
  }
  return { entries, next };
}

/** Returns the number of deleted entries. */
async function deleteOldest(sql: Sql, { namespace, category }: Section, limits: { before?: number; bytes?: number }) {
  const rows = await sql.query<{ id: string; first_at: number; bytes: number }>(
    `SELECT id, first_at, bytes FROM reeve_audit WHERE namespace = ? AND category = ? AND first_at < ?
      ORDER BY first_at, id LIMIT ${DELETED_PER_STEP}`,
    [namespace, category, limits.before ?? Number.MAX_SAFE_INTEGER],
  );
  let left = limits.bytes ?? Number.POSITIVE_INFINITY;
  const doomed = rows.filter(({ bytes }) => {
    left -= bytes;
    return left + bytes > 0;
  });
  const last = doomed.at(-1);
  if (last === undefined) return 0;
  const ids = doomed.map(({ id }) => id);
  await deleteRows(sql, namespace, ids);
  const text = 'UPDATE reeve_audit_totals SET ends_at = ? WHERE namespace = ? AND category = ? AND ends_at < ?';
  await sql.query(text, [last.first_at, namespace, category, last.first_at]);
  return doomed.length;
}

async function deleteRows(sql: Sql, namespace: string, ids: readonly string[]): Promise<void> {
  if (ids.length === 0) return;
  const rows = await sql.query<Omit<Total, 'namespace'>>(
    `DELETE FROM reeve_audit WHERE namespace = ? AND id IN ${toList(ids)} RETURNING category, bytes`,
    [namespace, ...ids],
  );
  await addToTotals(sql, namespace, { rows, sign: -1 });
}

async function addToTotals(
  sql: Sql,
  namespace: string,
  { rows, sign }: { readonly rows: readonly Omit<Total, 'namespace'>[]; readonly sign: 1 | -1 },
): Promise<void> {
  const sums = new Map<string, number>();
  for (const { category, bytes } of rows) sums.set(category, (sums.get(category) ?? 0) + sign * bytes);
  for (const [category, bytes] of sums) {
    await sql.query(
      `INSERT INTO reeve_audit_totals (namespace, category, bytes) VALUES (?, ?, ?)
        ON CONFLICT (namespace, category) DO UPDATE SET bytes = reeve_audit_totals.bytes + excluded.bytes`,
      [namespace, category, bytes],
    );
  }
}

function toRow(namespace: string, entry: AuditEntry) {
  const { id, category, firstAt, times, by, taskIds, object = taskIds && MANY_TASKS } = entry;
  const json = JSON.stringify(entry);
  const keys = { actor_key: toKey(toSearchKey(by)), object_key: object ? toKey(listObjectKeys(object)[1]) : null };
  const bytes = ROW_OVERHEAD_BYTES + Buffer.byteLength(json) + 2 * Buffer.byteLength(Object.values(keys).join(''));
  return { namespace, id, category, first_at: firstAt, times, ...keys, bytes, entry: json };
}

function toKey(text: string): string {
  return toStorable(text.slice(0, KEY_MAX));
}
