import { AUDIT_CATEGORIES, type AuditCategory, type AuditOutcome, findCategories } from './actions.ts';
import { type AuditEntry, dropOldVersions } from './entry.ts';

export const AUDIT_LIMIT_MAX = 1_000;

/** A place in the log, which is sorted by `firstAt` and then by id. */
export type AuditPosition = Pick<AuditEntry, 'firstAt' | 'id'>;

/** Values within a field are ORed, and fields are ANDed. Names match in any case. */
export interface AuditFilter {
  readonly since?: number | undefined;
  /** Exclusive. */
  readonly until?: number | undefined;
  /** Any part of the name. */
  readonly by?: string | undefined;
  /** Any part of the client's IP address. */
  readonly address?: string | undefined;
  /** `kind:name`, or any part of the name. */
  readonly object?: string | undefined;
  readonly action?: readonly string[] | undefined;
  readonly outcome?: readonly AuditOutcome[] | undefined;
  readonly category?: readonly AuditCategory[] | undefined;
}

export interface AuditQuery extends AuditFilter {
  readonly limit: number;
  readonly before?: AuditPosition | undefined;
}

/** Newest first. It can be short or empty and still have `next`. No match lies between its last entry and `next`. */
export interface AuditListing {
  readonly entries: readonly AuditEntry[];
  readonly next?: AuditPosition;
}

/** For each category, the time up to which entries may have been deleted to make room or because of their age. */
export type AuditEnds = Readonly<Partial<Record<AuditCategory, number>>>;

/** Returns the categories that can have matches. Gaps are reported apart from the entries, unless they are asked for. */
export function selectCategories({ category, action, outcome }: AuditFilter): readonly AuditCategory[] {
  const ofActions = action && findCategories(action);
  const isUnsuccessful = outcome?.every((one) => one === 'refused' || one === 'failed');
  return (category ?? AUDIT_CATEGORIES.filter((name) => name !== 'gaps' || ofActions !== undefined)).filter(
    (name) =>
      ofActions?.includes(name) !== false &&
      (!isUnsuccessful || ['failures', 'refusals', 'anonymous', 'unverified'].includes(name)),
  );
}

export function toMatcher(query: Omit<AuditQuery, 'limit'>): (entry: AuditEntry) => boolean {
  const { since = 0, until = Number.POSITIVE_INFINITY, action, outcome, before } = query;
  const categories = selectCategories(query);
  const [by, address, object] = [query.by, query.address, query.object].map((text) => text && toSearchKey(text));
  const idEnd = toAuditedTask(query.object);
  const hasObject = (entry: AuditEntry, key: string) => {
    if (entry.object === undefined)
      return idEnd !== undefined && entry.taskIds?.some((id) => id.endsWith(idEnd)) === true;
    const [whole, name] = listObjectKeys(entry.object);
    return (
      whole === key || name.includes(key) || (idEnd !== undefined && whole.startsWith('task:') && name.endsWith(idEnd))
    );
  };
  return (entry) =>
    categories.includes(entry.category) &&
    entry.lastAt >= since &&
    entry.firstAt < until &&
    (before === undefined || newestFirst(before, entry) < 0) &&
    action?.includes(entry.action) !== false &&
    outcome?.includes(entry.outcome) !== false &&
    (!by || toSearchKey(entry.by).includes(by)) &&
    (!address || toSearchKey(entry.address ?? '').includes(address)) &&
    (!object || hasObject(entry, object));
}

/** Returns the task id that the `object` of a filter is, or its end as lists show it. */
export function toAuditedTask(object = ''): string | undefined {
  return /^(?:task:)?([0-9a-f-]{8,36})$/.exec(toSearchKey(object))?.[1];
}

export function toSearchKey(text: string): string {
  return text.trim().toLowerCase();
}

/** Returns the keys of an object with its kind and without. */
export function listObjectKeys(object: string): readonly [string, string] {
  const key = toSearchKey(object);
  return [key, key.slice(key.indexOf(':') + 1)];
}

export function newestFirst(a: AuditPosition, b: AuditPosition): number {
  return b.firstAt - a.firstAt || Number(a.id < b.id) - Number(a.id > b.id);
}

/** Merges the listings of several sources. It ends where the first of them does, so the next page skips nothing. */
export function mergeListings(listings: readonly AuditListing[], limit: number): AuditListing {
  const [end] = listings.flatMap(({ next }) => next ?? []).sort(newestFirst);
  const all = dropOldVersions(listings.flatMap(({ entries }) => entries))
    .filter((entry) => end === undefined || newestFirst(entry, end) <= 0)
    .sort(newestFirst);
  const next = all.length > limit ? all[limit - 1] : end;
  return { entries: all.slice(0, limit), ...(next && { next: { firstAt: next.firstAt, id: next.id } }) };
}

export function formatAuditPosition({ firstAt, id }: AuditPosition): string {
  return `${firstAt}.${id}`;
}

export function parseAuditPosition(text: string): AuditPosition | undefined {
  const [, firstAt, id] = /^(\d{1,15})\.([\w-]{1,64})$/.exec(text.trim()) ?? [];
  return id === undefined ? undefined : { firstAt: Number(firstAt), id };
}
