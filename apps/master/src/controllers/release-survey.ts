import type { SchedulerState } from '@reeve/scheduler';
import { RELEASE_LABEL } from '@reeve/tasks';

/** Counts the pinned tasks of each release that has workers or such tasks. Empty until a new primary has counted all tasks. */
export function surveyReleases(
  state: Pick<SchedulerState, 'census' | 'workerLoads'>,
  now: number,
): ReadonlyMap<string, number> {
  const tasksByRelease = new Map<string, number>();
  const survey = state.census.findPins(now);
  if (survey === undefined) return tasksByRelease;
  for (const { record } of state.workerLoads) {
    const release = record.labels[RELEASE_LABEL];
    if (release) tasksByRelease.set(release, 0);
  }
  for (const { release, tasks } of survey.pins) tasksByRelease.set(release, (tasksByRelease.get(release) ?? 0) + tasks);
  return tasksByRelease;
}
