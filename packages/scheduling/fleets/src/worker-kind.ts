import { type FleetRecord, type FleetRevision, type FleetSpec, latestRevision } from './fleet.ts';

/**
 * Serializes the parts of a spec that affect a running worker. Revisions with the same result differ only in count,
 * placement or rollout policy, and need no new workers.
 */
export function workerKind(spec: FleetSpec): string {
  return kinds.getOrInsertComputed(spec, serializeKind);
}

/** Serializes a whole spec. */
export function specText(spec: FleetSpec): string {
  return texts.getOrInsertComputed(spec, JSON.stringify);
}

/** Specs are immutable and compared often, so their serializations are cached. */
const kinds = new WeakMap<FleetSpec, string>();
const texts = new WeakMap<FleetSpec, string>();

function serializeKind(spec: FleetSpec): string {
  const { count: _, per: __, hosts: ___, roll: ____, scale: _____, pinned: ______, ...own } = spec;
  return JSON.stringify(own, Object.keys(own).toSorted().concat(nestedKeys(spec)));
}

/** Returns undefined if the revision has been pruned. */
export function findRevision({ revisions }: FleetRecord, revision: number): FleetRevision | undefined {
  return revisions.find((kept) => kept.revision === revision);
}

/** Whether the workers of a revision are those of the latest one. False if it has been pruned. */
export function hasLatestKind(record: FleetRecord, revision: number | undefined): boolean {
  const found = revision === undefined ? undefined : findRevision(record, revision);
  return found !== undefined && workerKind(found.spec) === workerKind(latestRevision(record).spec);
}

/** Lists the revision that introduced the current workers, and those after it, which only scale or change policies. */
export function listLatestRun(record: FleetRecord): readonly FleetRevision[] {
  const kind = workerKind(latestRevision(record).spec);
  return record.revisions.slice(record.revisions.findLastIndex(({ spec }) => workerKind(spec) !== kind) + 1);
}

/** The key list of `JSON.stringify` applies to every level, so it must include the nested keys. */
function nestedKeys({ labels, env, secrets, resources = {} }: FleetSpec): readonly string[] {
  return [labels, env, secrets, resources].flatMap((values) => Object.keys(values)).toSorted();
}
