import { toHistoryFilter } from '@reeve/sdk/changing';
import { type Incomplete, toIncomplete } from '@reeve/sdk/following';
import {
  countTasks,
  type FailureGroup,
  type FailuresAsked,
  failuresSince,
  type IndexFilter,
  type TaskIndex,
} from '@reeve/task-index';
import type { Outcome } from '@reeve/tasks';
import { readShared } from '../freshness.ts';
import type { RequestContext } from '../route.ts';
import { flagParameter } from '../schemas/request-fields.ts';
import { indexMasked, queryHistory } from './archived-tasks.ts';

/** Open pages refresh their counts every few seconds, and each run comes with its payload. */
const RUNS_MAX = 200;
const FAILURES = ['failed', 'lost', 'expired'] as const;
/** Read separately, so that successes do not crowd out the rare outcomes. */
const OUTCOME_GROUPS = [['succeeded'], [...FAILURES, 'cancelled']] as const;

export const archivedField = flagParameter.describe(
  `Include archived tasks, among the newest ${RUNS_MAX} successful and ${RUNS_MAX} other matches in history.`,
);

interface Sample {
  /** The matches that exist only in history. Absent if history was not read. */
  readonly index?: TaskIndex;
  /** The states of which history may have further matches. */
  readonly partialStates: readonly Outcome[];
  readonly incomplete?: Incomplete;
}

/** Counts the tasks in the index and the newest ones in history. */
export async function countWithArchived(context: RequestContext, filter: IndexFilter, now: number) {
  const samples = await Promise.all(OUTCOME_GROUPS.map((outcomes) => readSample(context, filter, outcomes)));
  const live = countTasks(context.state.index.rows, filter, now);
  const states = { ...live.states };
  for (const { index } of samples)
    for (const { state } of index?.page({}, { limit: RUNS_MAX }).tasks ?? []) states[state] += 1;
  const coverage = describeSamples(samples);
  const partialStates = samples.flatMap((sample) => sample.partialStates);
  const tasks = live.tasks + (coverage.archived?.tasks ?? 0);
  return { ...live, tasks, states, ...coverage, ...(partialStates.length > 0 && { partialStates }) };
}

/** Groups the failures in the index and the newest ones in history. */
export async function groupFailuresWithArchived(
  context: RequestContext,
  { filter, ...asked }: Required<Omit<FailuresAsked, 'withoutTags'>>,
) {
  const { since } = asked;
  // Rounded, so that requests for a period up to now share a read.
  const sample = await readSample(context, { ...filter, finishedSince: since - (since % 60_000) }, FAILURES);
  const toKey = ({ cause, work }: FailureGroup) => JSON.stringify([cause.id, work.handler, work.command]);
  const live = failuresSince(context.state.index.rows, { ...asked, filter });
  const merged = new Map<string, FailureGroup & { archived?: number }>(live.map((group) => [toKey(group), group]));
  const archived = sample.index === undefined ? [] : failuresSince(sample.index.rows, asked);
  for (const group of archived)
    merged.set(toKey(group), { ...mergeFailures(merged.get(toKey(group)), group), archived: group.tasks });
  const groups = [...merged.values()].sort((a, b) => b.tasks + b.again - a.tasks - a.again);
  return {
    groups,
    ...describeSamples(
      [sample],
      archived.reduce((sum, { tasks }) => sum + tasks, 0),
    ),
  };
}

/** The result has no common attributes, because archived failures are not compared with successes. */
function mergeFailures(live: FailureGroup | undefined, archived: FailureGroup): FailureGroup {
  if (live === undefined) return { ...archived, common: {} };
  const times = [live.firstAt, live.lastAt, archived.firstAt, archived.lastAt].filter((at) => at !== undefined);
  return {
    ...live,
    tasks: live.tasks + archived.tasks,
    firstAt: Math.min(...times),
    lastAt: Math.max(...times),
    common: {},
    timeline: live.timeline.map((tasks, at) => tasks + (archived.timeline[at] ?? 0)),
  };
}

async function readSample(context: RequestContext, wanted: IndexFilter, outcomes: readonly Outcome[]): Promise<Sample> {
  const { state } = context;
  const states = outcomes.filter((one) => wanted.state?.includes(one) ?? true);
  const filter = toHistoryFilter({ ...wanted, state: states });
  if (filter === undefined) return { partialStates: [] };
  try {
    return await readShared(context, `history sample ${JSON.stringify(filter)}`, async ({ signal }) => {
      const page = await queryHistory({ state, signal }, 'list', { filter, limit: RUNS_MAX });
      const index =
        page &&
        (await indexMasked(
          context,
          page.runs.filter(({ taskId }) => !state.index.has(taskId)),
        ));
      return { ...(index && { index }), partialStates: page?.next === undefined ? [] : states };
    });
  } catch (error) {
    return { partialStates: states, ...toIncomplete(error) };
  }
}

function describeSamples(
  samples: readonly Sample[],
  tasks = samples.reduce((sum, { index }) => sum + (index?.size ?? 0), 0),
) {
  const complete = samples.every(({ partialStates }) => partialStates.length === 0);
  const { incomplete } = samples.find((sample) => sample.incomplete !== undefined) ?? {};
  return { ...((tasks > 0 || !complete) && { archived: { tasks, complete } }), ...(incomplete && { incomplete }) };
}
