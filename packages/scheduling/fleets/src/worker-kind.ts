import type { FleetRecord, FleetRevision, FleetSpec } from './fleet.ts';

/**
 * Serializes the parts of a spec that affect a running worker. Revisions with the same result differ only in count,
 * placement or rollout policy, and need no new workers.
 */
export function workerKind(spec: FleetSpec): string {
  return memoize(kinds, spec, serializeKind);
}

/** Serializes a whole spec. */
export function specText(spec: FleetSpec): string {
  return memoize(texts, spec, JSON.stringify);
}

const kinds = new WeakMap<FleetSpec, string>();
const texts = new WeakMap<FleetSpec, string>();

/** Specs are immutable and compared often, so their serializations are cached. */
function memoize(known: WeakMap<FleetSpec, string>, spec: FleetSpec, serialize: (spec: FleetSpec) => string): string {
  const before = known.get(spec);
  if (before !== undefined) return before;
  const text = serialize(spec);
  known.set(spec, text);
  return text;
}

function serializeKind(spec: FleetSpec): string {
  const { count: _, per: __, hosts: ___, roll: ____, scale: _____, ...own } = spec;
  return JSON.stringify(own, Object.keys(own).toSorted().concat(nestedKeys(own)));
}

/** Returns undefined if the revision has been pruned. */
export function findRevision({ revisions }: FleetRecord, revision: number): FleetRevision | undefined {
  return revisions.find((kept) => kept.revision === revision);
}

/** The key list of `JSON.stringify` applies to every level, so it must include the nested keys. */
function nestedKeys({
  labels,
  env,
  secrets,
  resources = {},
}: Pick<FleetSpec, 'labels' | 'env' | 'secrets' | 'resources'>): readonly string[] {
  return [labels, env, secrets, resources].flatMap((values) => Object.keys(values)).toSorted();
}
