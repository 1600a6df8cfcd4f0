import { type FleetRecord, type FleetRevision, type FleetSpec, type FleetState, latestRevision } from './fleet.ts';
import { workerKind } from './worker-kind.ts';

/** The number of earlier revisions to keep for rollbacks. */
const REVISIONS_MAX = 10;
/** Stored in the revisions of automatic rollbacks, and the only way to recognize them. */
const AUTOMATIC = { author: 'reeve', commentStart: 'back to revision ' };
const CLEAR_WITHIN_MS_DEFAULT = 60_000;

/** Appends a revision and prunes old ones, except those that a rollback or pinned tasks may need according to `state`. */
export function withRevision(
  before: FleetRecord | undefined,
  next: Omit<FleetRevision, 'revision'>,
  state: FleetState = {},
): FleetRecord {
  const { failed } = state;
  // The state forgets a failure once there is a newer revision.
  const revisions = (before?.revisions ?? []).map((old) =>
    old.revision === failed?.revision ? { ...old, failure: failed.reason } : old,
  );
  const revision: FleetRevision = { revision: before === undefined ? 1 : latestRevision(before).revision + 1, ...next };
  const needed = listNeededRevisions(state);
  const kept = revisions.filter(
    (old, at) => at >= revisions.length - REVISIONS_MAX || old.revision === state.good || needed.includes(old.revision),
  );
  return { revisions: [...kept, revision] };
}

/** Lists the earlier revisions whose workers may have to start again. */
export function listNeededRevisions({ watch, kept = [] }: FleetState): readonly number[] {
  return [...(watch?.from === undefined ? [] : [watch.from]), ...kept.map(({ revision }) => revision)];
}

/** Returns the spec with a fixed number of workers, or with autoscaling within a range. */
export function withScale(
  { scale, ...spec }: FleetSpec,
  size: number | { readonly min: number; readonly max: number },
): FleetSpec {
  if (typeof size === 'number') return { ...spec, count: size };
  return { ...spec, per: 'fleet', scale: { ...size, clearWithinMs: scale?.clearWithinMs ?? CLEAR_WITHIN_MS_DEFAULT } };
}

/** Appends the revision that restores `good` after the latest one has failed. */
export function withAutomaticRollback(
  record: FleetRecord,
  good: Pick<FleetRevision, 'revision' | 'spec'>,
  { state, at }: { readonly state: FleetState; readonly at: number },
): FleetRecord {
  const { author, commentStart } = AUTOMATIC;
  const [reason] = (state.failed?.reason ?? 'not healthy').split('\n');
  const comment = `${commentStart}${good.revision}, as revision ${latestRevision(record).revision} failed: ${reason}`;
  return withRevision(
    record,
    { spec: good.spec, at, author, comment, isRollback: true },
    { ...state, good: good.revision },
  );
}

/**
 * Returns the newest revision whose workers differ from the current ones. Revisions that only scale do not count, nor do
 * those that were deployed between a good revision and a failure.
 */
export function findRollbackTarget(record: FleetRecord, { good, failed }: FleetState): FleetRevision | undefined {
  const latest = latestRevision(record);
  const current = workerKind(latest.spec);
  let newest = failed?.revision === latest.revision && good !== undefined ? good : latest.revision;
  for (const candidate of record.revisions.toReversed()) {
    if (candidate.revision > newest) continue;
    if (workerKind(candidate.spec) !== current) return candidate;
    newest = findRestored(candidate) ?? newest;
  }
  return undefined;
}

/** Returns the revision that an automatic rollback has restored, or undefined for any other revision. */
function findRestored({ author, comment = '' }: FleetRevision): number | undefined {
  const isAutomatic = author === AUTOMATIC.author && comment.startsWith(AUTOMATIC.commentStart);
  return (isAutomatic && Number.parseInt(comment.slice(AUTOMATIC.commentStart.length), 10)) || undefined;
}
