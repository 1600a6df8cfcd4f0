import type { ReeveSession } from '@reeve/sdk-core/connection/session-access';
import { type ChangeChoice, ChangeCount, type ChangeCounts, chosenBy, TaskIdList } from '@reeve/task-index';
import { type ArchivedMatches, addArchivedMatches, countArchivedMatches } from '../history/archived-index.ts';
import { MatchingTasks } from '../query/matching-tasks.ts';
import type { ChosenTasks } from './change-tasks.ts';
import { RetryScope } from './retry-scope.ts';
import { type ChangeSettings, takeLimited } from './take-limited.ts';

/** The tasks of a bulk change. `counts` ignores the limit. */
export interface Selection extends ChosenTasks, ArchivedMatches {
  readonly counts: ChangeCounts;
  /** See `RetryScope`. */
  readonly warning: string | undefined;
}

interface SelectOptions extends ChangeSettings {
  readonly signal: AbortSignal;
  /** Selects only this many tasks; see `takeLimited`. */
  readonly limit?: number | undefined;
  readonly onScanned?: (tasks: number) => void;
}

/** Finds the tasks of a bulk change by scanning, for callers that keep no index. */
export async function selectTasks(
  session: ReeveSession,
  choice: ChangeChoice,
  { limit = Number.POSITIVE_INFINITY, onScanned, ...options }: SelectOptions,
): Promise<Selection> {
  const { signal } = options;
  const chosen = chosenBy(choice);
  const counted = new ChangeCount(choice);
  let taskIds = new TaskIdList();
  const includeOnce = choice.once !== undefined;
  const scope = choice.do === 'retry' ? new RetryScope(session, { ...options, chosen, includeOnce }) : undefined;
  // A retry also depends on reruns, whatever their state.
  const { since, release, text, search } = chosen;
  const scanned = scope === undefined ? chosen : { since, release, text, search };
  for await (const index of new MatchingTasks(session, scanned).all(signal, onScanned)) {
    counted.add(index.rows);
    scope?.add(index);
    for (const taskId of index.ids(chosen)) taskIds.add(taskId);
  }
  const partial =
    choice.do === 'delete'
      ? await addArchivedMatches(session, { chosen, live: taskIds, counted, taskIds }, signal)
      : {};
  const leftOut = await scope?.findLeftOut(taskIds, signal);
  if (leftOut !== undefined && leftOut.size > 0) {
    const remaining = new TaskIdList();
    for (const taskId of taskIds) if (!leftOut.has(taskId)) remaining.add(taskId);
    taskIds = remaining;
    counted.leaveOut(leftOut);
  }
  if (scope !== undefined) counted.dropUnmatchedOnce(await scope.countUnmatchedOnce(signal));
  return {
    ...partial,
    ...(scope && (await countArchivedMatches(session, chosen, signal))),
    counts: counted.counts,
    warning: scope?.warning,
    taskIds: limit < taskIds.length ? await takeLimited(session, taskIds, { ...options, choice, limit }) : taskIds,
    finishedUntil: chosen.finishedUntil,
    queuedUntil: choice.upTo,
    stillFitting: createRecheck(session, choice),
    scope,
  };
}

/**
 * Returns a `stillFitting` that reads the coordinators. A deletion also keeps the tasks that are only in history.
 *
 * @param releases see `MatchingTasks`
 */
export function createRecheck(
  session: ReeveSession,
  choice: ChangeChoice,
  releases?: ReadonlyMap<string, string>,
): ChosenTasks['stillFitting'] {
  const chosen = chosenBy(choice);
  const current = new MatchingTasks(session, chosen, chosen.release && releases);
  const { worker, host, release, ...anywhere } = chosen;
  return async (taskIds, signal) => {
    const index = await current.read(taskIds, signal);
    const archived = choice.do === 'delete' ? taskIds.filter((taskId) => !index.has(taskId)) : [];
    // The records of a sleeping task do not name its last worker, so that part of the selection stands.
    const sleeping = (worker ?? host ?? release) ? index.ids(anywhere).filter((id) => index.get(id)?.suspended) : [];
    const fitting = new Set([...index.ids(chosen), ...sleeping, ...archived]);
    return taskIds.filter((taskId) => fitting.has(taskId));
  };
}
