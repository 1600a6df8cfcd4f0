/* The counts of attempts by which `failuresMax` judges a revision. */
import type { AttemptCounts, AttemptGroup, AttemptSummary } from './fleet.ts';

/** Fewer attempts say little about a release. */
const ATTEMPTS_MIN = 20;
/** The number of groups that an agent publishes for a worker. */
const GROUPS_MAX = 32;
/** A count is published again once it has grown by this factor, so a busy worker causes few writes. */
const GROWTH = 1.1;

/** Adds up the attempts of several workers or processes. */
export function sumAttempts(summaries: readonly AttemptSummary[]): Required<AttemptSummary> {
  const groups = Map.groupBy(
    summaries.flatMap(({ durable = [] }) => durable),
    toKey,
  );
  const durable = [...groups.values()].map((same) => ({ ...(same[0] as AttemptGroup), ...sum(same) }));
  return { ...sum(summaries), durable };
}

/** Returns the counts for an agent to publish: `published`, unless they have changed enough to matter. */
export function toPublishedAttempts(current: AttemptSummary, published: AttemptSummary | undefined): AttemptSummary {
  const durable = (current.durable ?? []).toSorted((a, b) => b.failed - a.failed).slice(0, GROUPS_MAX);
  const before = new Map(published?.durable?.map((group) => [toKey(group), group]));
  const hasChanged = hasGrown(current, published) || durable.some((group) => hasGrown(group, before.get(toKey(group))));
  return hasChanged || published === undefined ? { ...current, durable } : published;
}

/**
 * Describes the attempts that fail too often, if any do. Each group is also judged alone: otherwise the successes of
 * short tasks would hide a release that fails every task that it resumes.
 */
export function describeExcessFailures(summary: AttemptSummary, failuresMax: number): string | undefined {
  const isExcessive = ({ succeeded, failed }: AttemptCounts) =>
    succeeded + failed >= ATTEMPTS_MIN && failed / (succeeded + failed) > failuresMax;
  const describe = ({ succeeded, failed }: AttemptCounts, subject: string) =>
    `${failed} of ${succeeded + failed} attempts${subject} failed on new workers`;
  const groups = summary.durable ?? [];
  const group = groups.find(isExcessive);
  if (group !== undefined)
    return describe(group, ` ${group.isInherited ? 'to resume earlier tasks ' : ''}of handler ${group.handler}`);
  const inherited = sum(groups.filter(({ isInherited }) => isInherited));
  if (isExcessive(inherited)) return describe(inherited, ' to resume earlier tasks');
  return isExcessive(summary) ? describe(summary, '') : undefined;
}

/** Describes attempts that are too few to judge a release by. */
export function describeTooFewAttempts({ succeeded, failed }: AttemptCounts): string | undefined {
  if (succeeded + failed >= ATTEMPTS_MIN) return undefined;
  return `the new workers have reported ${succeeded + failed} of the ${ATTEMPTS_MIN} attempts that failuresMax needs, and ${failed} failed`;
}

/** Describes the ready tasks of a handler that the new workers lack, if they are enough to judge by. */
export function describeMissingHandler(handler: string, tasks: number): string | undefined {
  return tasks < ATTEMPTS_MIN ? undefined : `${tasks} tasks wait for handler ${handler}, which the new workers lack`;
}

function hasGrown(current: AttemptCounts, before: AttemptCounts = { succeeded: 0, failed: 0 }): boolean {
  const all = current.succeeded + current.failed;
  const allBefore = before.succeeded + before.failed;
  if (allBefore < ATTEMPTS_MIN) return all > allBefore;
  return current.succeeded > before.succeeded * GROWTH || current.failed > before.failed * GROWTH;
}

function sum(counts: readonly AttemptCounts[]): AttemptCounts {
  return {
    succeeded: counts.reduce((total, { succeeded }) => total + succeeded, 0),
    failed: counts.reduce((total, { failed }) => total + failed, 0),
  };
}

function toKey({ handler, isInherited }: AttemptGroup): string {
  return `${isInherited === true} ${handler}`;
}
