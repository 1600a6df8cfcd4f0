import { type FleetRecord, type FleetRevision, type FleetSpec, latestRevision } from './fleet.ts';
import { workerKind } from './worker-kind.ts';

/** The number of earlier revisions to keep for rollbacks. */
const REVISIONS_MAX = 10;
const CLEAR_WITHIN_MS_DEFAULT = 60_000;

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

/** Returns the spec with a fixed number of workers, or with autoscaling within a range. */
export function withScale(
  { scale, ...spec }: FleetSpec,
  size: number | { readonly min: number; readonly max: number },
): FleetSpec {
  if (typeof size === 'number') return { ...spec, count: size };
  return { ...spec, per: 'fleet', scale: { ...size, clearWithinMs: scale?.clearWithinMs ?? CLEAR_WITHIN_MS_DEFAULT } };
}

/** Returns the newest revision whose workers differ from the current ones. Revisions that only scale do not count. */
export function findRollbackTarget(record: FleetRecord): FleetRevision | undefined {
  const current = workerKind(latestRevision(record).spec);
  return record.revisions.findLast(({ spec }) => workerKind(spec) !== current);
}
