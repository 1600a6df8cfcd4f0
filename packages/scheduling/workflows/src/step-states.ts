import { type ChildLink, type FamilyRecord, readSubmitRun, type StepEnd } from '@reeve/tasks';
import { findDependencies, sortTopologically } from './dependencies.ts';
import { StepRuns } from './step-runs.ts';
import { readKeyStep } from './step-task.ts';
import type { StepName, Workflow } from './workflow.ts';

/** Where a step stands in the current run of its workflow. */
export interface StepState {
  /** How it has ended in this run, or in an earlier run whose outcome this run keeps. */
  readonly end: StepEnd | undefined;
  /** Whether all its dependencies have such an end. Otherwise it may still have to start over. */
  readonly isReached: boolean;
  /** Whether it has succeeded in an earlier run, and has been neither undone nor named by a retry since. */
  readonly stands: boolean;
  /** Whether it is a signal step that has to wait for a new signal, because a step before it runs again after its undo. */
  readonly waitsAgain: boolean;
  /** The earliest run whose signals it takes. */
  readonly signalsSinceRun: number;
  /** The earliest run whose tasks and waits count. */
  readonly sinceRun: number;
  /** The latest task of the step or of each item, without those that an earlier run has undone. They count once it is reached. */
  readonly tasks: readonly ChildLink[];
}

/** The ends that follow from the ends of a step's dependencies alone, or that no retry changes. */
const LASTING_STATES: ReadonlySet<string> = new Set(['succeeded', 'condition', 'not_needed', 'upstream_skipped']);

/**
 * Reads the state of each step from a record, in dependency order. It applies the rules of `StepRuns` to the recorded ends,
 * as a replay applies them to the outcomes that it finds.
 *
 * @param isRetried whether an operator has retried a task since the workflow last read it
 * @param foresee for a step without an end: the earlier run that its outcome will come from. Default: the record's run.
 *   With it, the states of the later steps are those that a worker will find.
 */
export function findStepStates(
  workflow: Workflow,
  record: FamilyRecord,
  isRetried = (_: ChildLink) => false,
  foresee?: (name: StepName, state: StepState) => number | undefined,
): ReadonlyMap<StepName, StepState> {
  const dependencies = findDependencies(workflow);
  const runs = new StepRuns({ workflow, dependencies, record });
  const keys = groupKeys(record);
  const undoNames = new Map(Object.entries(workflow.steps).map(([name, { undoes }]) => [undoes, name]));
  const listLatest = (name: StepName, sinceRun: number) =>
    (keys.get(name) ?? []).flatMap((key) => record.listTasks(key, sinceRun)[0] ?? []);
  const findPartner = (link: ChildLink, other: StepName | undefined, sinceRun: number) =>
    other === undefined ? undefined : record.listTasks(link.key.replace(/^[^[]*/, other), sinceRun)[0];
  const states = new Map<StepName, StepState>();
  for (const name of sortTopologically(dependencies)) {
    const undoes = workflow.steps[name]?.undoes;
    const last = record.list('end', name).at(-1);
    const isCurrent = last?.run === record.run;
    const sinceRun = runs.since(undoes ?? name);
    const latest = listLatest(name, sinceRun);
    if (undoes !== undefined) {
      const tasks = latest.filter((undo) => undoesTask(undo, findPartner(undo, undoes, sinceRun)));
      states.set(name, {
        end: isCurrent ? last : undefined,
        isReached: true,
        stands: false,
        waitsAgain: false,
        signalsSinceRun: sinceRun,
        sinceRun,
        tasks,
      });
      continue;
    }
    const isReached = (dependencies.get(name) ?? []).every((other) => states.get(other)?.end !== undefined);
    const isReplaced = runs.isReplaced(name);
    const kept = latest.filter((link) => {
      const undo = isReplaced ? undefined : findPartner(link, undoNames.get(name), sinceRun);
      return (
        link.run === record.run || undo === undefined || readSubmitRun(undo) === record.run || !undoesTask(undo, link)
      );
    });
    const isLasting =
      last !== undefined &&
      (LASTING_STATES.has(last.state) ||
        (last.state === 'failed' && (isReplaced || runs.findToleratingRun(name) === last.run)));
    const isSeen = (link: ChildLink) => link.run <= (last?.run ?? 0) && !isRetried(link);
    // Only a step that last ran counts as undone. A fallback that one run undid and the next skipped stays skipped.
    const isUndone = kept.length < latest.length && (last?.state === 'succeeded' || last?.state === 'failed');
    // A recorded skip is stale once a dependency has another outcome. For example, a skipped fallback is needed if its
    // step has since run again and failed.
    const isOutdated = (other: StepName) =>
      record.list('end', other).findLast(({ run }) => run <= (last?.run ?? 0))?.state !== states.get(other)?.end?.state;
    const isStaleSkip =
      last?.state !== 'succeeded' && last?.state !== 'failed' && (dependencies.get(name) ?? []).some(isOutdated);
    const isKept = isLasting && isReached && last.run >= sinceRun && !isUndone && !isStaleSkip && kept.every(isSeen);
    const end = isCurrent || isKept ? last : undefined;
    if (end === undefined) runs.begin(name);
    else runs.recall(end);
    const state = {
      end,
      isReached,
      stands: runs.stands(name),
      waitsAgain: runs.waitsAgain(name),
      signalsSinceRun: runs.signalsSince(name),
      sinceRun,
      tasks: kept,
    };
    states.set(name, state);
    if (end !== undefined || foresee === undefined) continue;
    const failedIn = isReplaced ? last?.run : runs.findToleratingRun(name);
    const keptFrom = kept.some(isRetried) ? undefined : (failedIn ?? foresee(name, state));
    runs.count(name, keptFrom ?? record.run);
    if (keptFrom === undefined) runs.finish(name, { kind: 'succeeded' });
  }
  return states;
}

/** Whether the undo covers this task. It does not if the task has run again since the undo was submitted. */
function undoesTask(undo: ChildLink, task: ChildLink | undefined): boolean {
  return task === undefined || readSubmitRun(undo) >= task.run;
}

function groupKeys(record: FamilyRecord): ReadonlyMap<StepName, readonly string[]> {
  const keys = new Map<StepName, string[]>();
  for (const key of record.keys) {
    const name = readKeyStep(key);
    if (keys.get(name)?.push(key) === undefined) keys.set(name, [key]);
  }
  return keys;
}
