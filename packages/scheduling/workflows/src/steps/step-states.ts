import { type ChildLink, type FamilyRecord, readSubmitRun, type StepEnd } from '@reeve/tasks';
import { findDependencies, sortTopologically } from '../dependencies.ts';
import type { StepName, Workflow } from '../workflow.ts';
import { StepRuns } from './step-runs.ts';

/** Where a step stands in the current run of its workflow. */
export interface StepState {
  /** How it has ended in this run, or in an earlier run whose outcome this run keeps. */
  readonly end: StepEnd | undefined;
  /** Whether all its dependencies have such an end. Otherwise it may still have to start over. */
  readonly isReached: boolean;
  /** Whether it has succeeded in an earlier run, and has been neither undone nor named by a retry since. */
  readonly stands: boolean;
  /** The earliest run whose tasks and waits count. */
  readonly sinceRun: number;
  /** The latest task of the step or of each item, without those that an earlier run has undone. They count once it is reached. */
  readonly tasks: readonly ChildLink[];
}

/** The skips that follow from the ends of a step's dependencies alone. */
const LASTING_SKIPS: ReadonlySet<string | undefined> = new Set(['condition', 'not_needed', 'upstream_skipped']);

/** Reads the state of each step from a record, in dependency order. */
export function findStepStates(workflow: Workflow, record: FamilyRecord): ReadonlyMap<StepName, StepState> {
  const dependencies = findDependencies(workflow);
  const runs = new StepRuns({ workflow, dependencies, record });
  const { links } = runs;
  const states = new Map<StepName, StepState>();
  for (const name of sortTopologically(dependencies)) {
    const undoes = workflow.steps[name]?.undoes;
    const last = record.list('end', name).at(-1);
    const current = last?.run === record.run ? last : undefined;
    const sinceRun = links.since(undoes ?? name);
    const latest = links.listTasks(undoes ?? name);
    if (undoes !== undefined) {
      const tasks = latest.flatMap((link) => links.findUndo(link) ?? []);
      states.set(name, { end: current, isReached: true, stands: false, sinceRun, tasks });
      continue;
    }
    const before = dependencies.get(name) ?? [];
    const isReached = before.every((other) => states.get(other)?.end !== undefined);
    const staysFailed = last?.state === 'failed' && links.keepsFailures(name);
    // A task with an allowed failure is undone before its step ends, and a retry leaves it failed. A task that was
    // undone after the step's end runs again.
    const beforeEnd = new Set(staysFailed ? record.entries.slice(0, record.entries.indexOf(last)) : []);
    const tasks = latest.filter(
      (link) => beforeEnd.has(links.findUndo(link) ?? link) || readSubmitRun(link) >= links.sinceUndo(link.key),
    );
    // A recorded skip is stale once a dependency has another outcome. For example, a skipped fallback is needed if its
    // step has since run again and failed.
    const isOutdated = (other: StepName) =>
      record.list('end', other).findLast(({ run }) => run <= (last?.run ?? 0))?.state !== states.get(other)?.end?.state;
    const holds =
      last?.state === 'succeeded' || staysFailed
        ? tasks.length === latest.length && tasks.every(({ run }) => run <= last.run)
        : LASTING_SKIPS.has(last?.state) && !before.some(isOutdated);
    const end = current ?? (holds && isReached && (last?.run ?? 0) >= sinceRun ? last : undefined);
    states.set(name, { end, isReached, stands: runs.stands(name), sinceRun, tasks });
  }
  return states;
}
