/* Finds the revisions whose workers the pinned tasks need. */
import type { PinCount } from '@reeve/tasks';
import { type FleetRecord, type FleetState, latestRevision, type PinnedRevision } from './fleet.ts';
import { findReleaseName } from './placement.ts';
import { findRevision } from './worker-kind.ts';

interface Fleet {
  readonly name: string;
  readonly record: FleetRecord;
  readonly state: FleetState;
}

/** A revision that could run the tasks of a release. */
interface Candidate {
  readonly fleet: string;
  readonly release: string;
  readonly revision: number;
  /** Undefined if the revision has been pruned. */
  readonly queues: readonly string[] | undefined;
}

/** Returns, by fleet, the revisions that pinned tasks need, newest first. They may include the latest revision. */
export function findPinnedRevisions(
  fleets: readonly Fleet[],
  pins: readonly PinCount[],
): ReadonlyMap<string, readonly PinnedRevision[]> {
  const byRelease = Map.groupBy(pins.length === 0 ? [] : fleets.flatMap(listCandidates), ({ release }) => release);
  const counts = new Map<Candidate, number>();
  for (const { release, queue, tasks } of pins) {
    const all = byRelease.get(release) ?? [];
    const listing = all.filter(({ queues }) => queues?.includes(queue) ?? true);
    // A queue that no fleet lists was added by a live setting.
    for (const [best] of Map.groupBy(listing.length > 0 ? listing : all, ({ fleet }) => fleet).values())
      if (best !== undefined) counts.set(best, (counts.get(best) ?? 0) + tasks);
  }
  const needed = [...counts].toSorted(([a], [b]) => b.revision - a.revision);
  return new Map(
    [...Map.groupBy(needed, ([{ fleet }]) => fleet)].map(([fleet, own]) => [
      fleet,
      own.map(([{ release, revision }, tasks]) => ({ release, revision, tasks })),
    ]),
  );
}

/** Several revisions can have one release. Those that are known to work come first, after the latest. */
function listCandidates({ name: fleet, record, state }: Fleet): readonly Candidate[] {
  const { kept = [], good } = state;
  const preferred = new Set([
    latestRevision(record).revision,
    ...kept.map(({ revision }) => revision),
    ...(good === undefined ? [] : [good]),
    ...record.revisions.map(({ revision }) => revision).toReversed(),
  ]);
  return [...preferred].flatMap((revision) => {
    const spec = findRevision(record, revision)?.spec;
    const release = spec === undefined ? kept.find((one) => one.revision === revision)?.release : findReleaseName(spec);
    return release === undefined ? [] : [{ fleet, release, revision, queues: spec?.queues }];
  });
}
