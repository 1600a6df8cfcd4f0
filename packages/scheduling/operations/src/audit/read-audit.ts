import { ignoreCodes } from '@reeve/base';
import type { CallOptions } from '@reeve/sdk-core/connection/call';
import type { ReeveSession } from '@reeve/sdk-core/connection/session-access';
import { type Incomplete, toIncomplete } from '@reeve/sdk-core/history/history-client';
import { ReeveError } from '@reeve/sdk-core/reeve-error';
import { AuditLogStore, ConsoleMarks } from '@reeve/task-store/audit';
import { HistoryLayout } from '@reeve/tasks';
import {
  type AuditCategory,
  type AuditEnds,
  type AuditEntry,
  type AuditListing,
  type AuditQuery,
  listSections,
  mergeListings,
  selectCategories,
  toAuditedTask,
  toMatcher,
} from '@reeve/tasks/audit';

const GAPS_MAX = 100;

const LACKS_ROLE: Incomplete = {
  code: 'history_unavailable',
  message: 'Archived entries are missing, because reading them requires the viewer role.',
};

export interface AuditRequest extends AuditQuery {
  /** Applies `limit` to each category, so that no flood hides the others. Such a result has no `next`. */
  readonly perCategory?: boolean | undefined;
}

/** For `GET /audit` without parameters and `reeve token audit`, whose callers may take each entry for a change that was made. */
export const LATEST_CHANGES: AuditRequest = { limit: 500, perCategory: true, outcome: ['ok'] };

export interface AuditReport extends AuditListing {
  /** With `perCategory`, the categories that have older entries. */
  readonly shortened?: readonly AuditCategory[];
  /** The newest periods within the requested time in which entries may be missing. */
  readonly gaps: readonly AuditEntry[];
  /** Only for the requested categories and time. */
  readonly endsAt: AuditEnds;
  /** Whether history has answered. Otherwise, these are the recent entries of the coordinators. */
  readonly archived: boolean;
  readonly incomplete?: Incomplete;
  /** The hosts of the consoles that have lost their session, and may have entries in memory. */
  readonly absentConsoles?: readonly string[];
}

interface ReadOptions extends CallOptions {
  /** The caller's own entries that are not stored yet. */
  readonly unwritten?: readonly AuditEntry[];
}

/** Queries the coordinators and then history, which is the direction in which entries move. */
export async function readAudit(
  session: ReeveSession,
  { perCategory, ...query }: AuditRequest,
  { unwritten = [], ...options }: ReadOptions = {},
): Promise<AuditReport> {
  const { connection, layout } = session;
  const { since = 0, until = Number.POSITIVE_INFINITY, before, limit } = query;
  // An overview has the entry of each bulk change, and so needs no lists of tasks.
  const categories = selectCategories(query).filter((name) => !perCategory || name !== 'bulk' || query.object);
  const { index, entries, marks } = await connection.run(async (client) => {
    const recent = await new AuditLogStore(client, layout).read(({ from, to }, category) => {
      const isWanted = categories.includes(category as AuditCategory) && from <= (before?.firstAt ?? until);
      return to >= since && (isWanted || category === 'gaps');
    });
    return { ...recent, marks: await new ConsoleMarks(client, layout).list() };
  }, options);
  const parts = perCategory ? categories.map((one) => ({ ...query, category: [one] })) : [query];
  const queries: AuditQuery[] = [{ since, until: query.until, category: ['gaps'], limit: GAPS_MAX }, ...parts];
  const archive = await queryAuditArchive(session, queries, options).catch(explainMissingArchive);
  const stored = archive && 'listings' in archive ? archive : undefined;
  const isRetained = ({ lastAt }: AuditEntry) => lastAt >= (stored?.retainedSince ?? 0);
  const recent = [...entries, ...unwritten].filter(isRetained);
  const [gaps, ...listings] = queries.map((one, at) =>
    mergeListings([{ entries: recent.filter(toMatcher(one)) }, stored?.listings[at] ?? { entries: [] }], one.limit),
  );
  const shortened = categories.filter((_, at) => listings[at]?.next !== undefined);
  const ends = stored?.endsAt ?? Object.fromEntries(listSections(index).map(([name, one]) => [name, one.droppedTo]));
  const absentConsoles = marks.filter(({ isConnected }) => !isConnected).map(({ host }) => host);
  const merged = listings
    .map((listing) => narrowToTask(listing, toAuditedTask(query.object)))
    .map((listing) => (perCategory ? { entries: listing.entries } : listing));
  return {
    ...mergeListings(merged, limit * merged.length),
    ...(perCategory && shortened.length > 0 && { shortened }),
    gaps: gaps?.entries.filter(isRetained) ?? [],
    endsAt: Object.fromEntries(
      Object.entries(ends).filter(([name, at]) => at > since && categories.includes(name as AuditCategory)),
    ),
    archived: stored !== undefined,
    ...(archive && 'incomplete' in archive && { incomplete: archive.incomplete }),
    ...(absentConsoles.length > 0 && { absentConsoles }),
  };
}

/** Shows a step of a bulk change as a change of the task that was asked for. */
function narrowToTask(listing: AuditListing, idEnd: string | undefined): AuditListing {
  if (idEnd === undefined) return listing;
  const entries = listing.entries.map(({ taskIds, ...entry }) =>
    taskIds ? { ...entry, object: `task:${taskIds.find((taskId) => taskId.endsWith(idEnd))}` } : entry,
  );
  return { ...listing, entries };
}

/** Returns undefined without history. @throws ReeveError `history_unavailable` */
export async function queryAuditArchive(
  { connection, layout, history }: ReeveSession,
  queries: readonly AuditQuery[],
  options: CallOptions,
) {
  const { auditToken } = new HistoryLayout(layout.root);
  const znode = await connection.run(
    (client, request) => client.getData(auditToken, request).catch(ignoreCodes('no_node')),
    options,
  );
  return znode && history.call('audit', { token: String(znode.data), queries }, options);
}

/** Producers and workers can read only the recent entries. */
function explainMissingArchive(error: unknown): { readonly incomplete: Incomplete } {
  const isRefused = error instanceof ReeveError && error.facts.code === 'refused' && error.facts.reason === 'no_auth';
  const { code, message } = isRefused ? LACKS_ROLE : toIncomplete(error).incomplete;
  return { incomplete: { code, message: message.replace('Archived tasks', 'Archived entries') } };
}
