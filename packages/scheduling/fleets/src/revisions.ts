import { type FleetRecord, type FleetRevision, type FleetSpec, latestRevision } from './fleet.ts';

/** The number of earlier revisions to keep for rollbacks. */
const REVISIONS_MAX = 10;

/** Appends a revision and prunes old ones. The last `good` revision is always kept. */
export function withRevision(
  before: FleetRecord | undefined,
  next: { readonly spec: FleetSpec; readonly at: number; readonly author: string; readonly comment?: string },
  good?: number,
): FleetRecord {
  const revisions = before?.revisions ?? [];
  const revision: FleetRevision = { revision: before === undefined ? 1 : latestRevision(before).revision + 1, ...next };
  const kept = revisions.filter((old, at) => at >= revisions.length - REVISIONS_MAX || old.revision === good);
  return { revisions: [...kept, revision] };
}
