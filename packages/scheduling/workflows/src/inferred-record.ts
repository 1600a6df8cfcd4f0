/* History keeps the tasks of a workflow, but not its record, and a record from the migration has no ends. */

import { FamilyRecord, type JournalEntry, type Outcome, type Tags, type TaskId, type TaskStatus } from '@reeve/tasks';
import { isItemCondition } from './condition.ts';
import { sortTopologically } from './dependencies.ts';
import { failuresAllowed } from './items.ts';
import type { StepOutcome } from './steps/step-outcome.ts';
import { StepRules } from './steps/step-rules.ts';
import { chooseTagNames, readStepTags, taskKey } from './steps/step-task.ts';
import { hasPassed, isWaitStep, toStepName } from './wait-step.ts';
import type { AnyStep, StepName, Workflow } from './workflow.ts';

/** A task of a workflow. */
export interface ChildTask {
  readonly taskId: TaskId;
  readonly tags: Tags | undefined;
  readonly state: 'waiting' | 'running' | Outcome;
  readonly submittedAt: number;
  readonly attempts?: number | undefined;
  readonly startedAt?: number | undefined;
  readonly finishedAt?: number | undefined;
  /** The error message, if it failed. */
  readonly message?: string | undefined;
}

/** What is left of a run without a record. */
export interface Traces {
  readonly workflow: Workflow;
  readonly status: Pick<TaskStatus, 'outcome' | 'error'> | undefined;
  /** Its child tasks, including those of earlier runs. */
  readonly children: readonly ChildTask[];
  readonly entries: readonly JournalEntry[];
}

interface Evidence extends Pick<Traces, 'status'> {
  readonly name: StepName;
  readonly step: AnyStep;
  readonly tasks: readonly ChildTask[];
  readonly wait: JournalEntry | undefined;
  /** The reason to skip it that the ends of its dependencies imply. */
  readonly skip: string | undefined;
  readonly mayFail: boolean;
  /** Whether a step that depends on this one has a task. */
  readonly hasMovedOn: boolean;
  /** Whether each of its tasks has been undone. */
  readonly isUndone: boolean;
}

type End = { readonly state: string; readonly message?: string };

/** Builds a record for display. It has a single run, with the latest task of each step and item. */
export function inferRecord({ workflow, status, children, entries }: Traces): FamilyRecord {
  const record = new FamilyRecord({ run: 0 });
  const rules = new StepRules(workflow);
  const tasksByStep = groupByStep(workflow, children);
  const waits = new Map(entries.map((entry) => [toStepName(entry), entry]));
  const movedOn = new Set(
    [...tasksByStep.keys(), ...waits.keys()].flatMap((name) => rules.dependencies.get(name) ?? []),
  );
  const undoCounts = new Map([...tasksByStep].map(([name, items]) => [workflow.steps[name]?.undoes, items.size]));
  const outcomes = new Map<StepName, StepOutcome>();
  for (const name of sortTopologically(rules.dependencies)) {
    const items = tasksByStep.get(name) ?? new Map<string, ChildTask>();
    for (const [item, { taskId }] of items)
      record.add({ kind: 'child', key: taskKey(name, item || undefined), taskId, run: 0 });
    const tasks = [...items.values()];
    const mayFail = rules.mayFail(name);
    const [step, skip] = [workflow.steps[name] as AnyStep, rules.findSkip(name, outcomes)?.why];
    const end = inferEnd({
      name,
      step,
      tasks,
      wait: waits.get(name),
      skip,
      mayFail,
      status,
      hasMovedOn: movedOn.has(name),
      isUndone: undoCounts.get(name) === tasks.length,
    });
    const isAllowed = mayFail && !seemsStopped(tasks, status);
    if (end !== undefined) record.add({ kind: 'end', step: name, run: 0, ...end, ...(isAllowed && { isAllowed }) });
    const started = waits.has(name) || tasks.some(({ startedAt }) => startedAt !== undefined);
    outcomes.set(name, toOutcome(end?.state ?? skip ?? 'stopped', { started, isAllowed }));
  }
  return record;
}

/** For a step without a recorded end: whether its workflow has cancelled one of its tasks. */
export function seemsStopped(tasks: readonly ChildTask[], status: Traces['status']): boolean {
  return status !== undefined && status.outcome !== 'succeeded' && tasks.some(({ state }) => state === 'cancelled');
}

/** Returns the outcome that a recorded state stands for, without its result. */
export function toOutcome(
  state: string,
  failure: { readonly started: boolean; readonly isAllowed: boolean },
): StepOutcome {
  if (state === 'succeeded') return { kind: state };
  return state === 'failed' ? { kind: state, ...failure } : ({ kind: 'skipped', why: state } as StepOutcome);
}

function inferEnd(evidence: Evidence): End | undefined {
  const { name, step, tasks, wait, skip, status, isUndone } = evidence;
  const { code, message = '', steps = {} } = status?.error ?? {};
  if (Object.hasOwn(steps, name)) return steps[name];
  if (step.undoes !== undefined) return undefined;
  const hasSucceeded = status?.outcome === 'succeeded';
  // An earlier run may have left tasks of the steps that the last one has skipped.
  if (hasSucceeded && (skip === 'not_needed' || skip === 'upstream_skipped')) return { state: skip };
  // The step was undone and has no newer task, although the workflow succeeded. So the last run must have skipped it.
  if (hasSucceeded && isUndone && tasks.every(({ state }) => state === 'succeeded')) return { state: 'condition' };
  if (tasks.length > 0) return inferFromTasks(evidence);
  const [prefix = '', failed] = /^step ([\w-]+)(?:\[\d+\])?: /.exec(message) ?? [];
  if (code === 'step_failed' && failed === name) return { state: 'failed', message: message.slice(prefix.length) };
  if (wait?.state === 'succeeded') return { state: hasPassed(wait) ? 'succeeded' : 'failed' };
  if (status === undefined) return undefined;
  if (skip !== undefined) return { state: skip };
  if (hasCondition(step)) return { state: 'condition' };
  // In a succeeded run nothing was stopped: the step had no items, or it joined a unique task.
  return hasSucceeded ? { state: 'succeeded' } : undefined;
}

function inferFromTasks({ step, tasks, status, hasMovedOn, mayFail }: Evidence): End | undefined {
  if (tasks.some(({ state }) => state === 'running' || state === 'waiting')) return undefined;
  const failures = tasks.filter(({ state }) => state !== 'succeeded').length;
  const isTolerated = failures <= (isWaitStep(step) ? 0 : failuresAllowed(step, tasks.length));
  if (failures === 0) return { state: 'succeeded' };
  if (status?.outcome === 'succeeded' && !mayFail)
    return { state: !isTolerated && hasCondition(step) ? 'condition' : 'succeeded' };
  // Until a dependent step starts, more items may follow.
  if (status === undefined && !hasMovedOn && (isTolerated || failures < tasks.length)) return undefined;
  return { state: isTolerated ? 'succeeded' : 'failed' };
}

function hasCondition({ when }: AnyStep): boolean {
  return when !== undefined && !isItemCondition(when);
}

/** Keeps the latest task for each step and item. */
function groupByStep(
  workflow: Workflow,
  children: readonly ChildTask[],
): ReadonlyMap<StepName, Map<string, ChildTask>> {
  const tagNames = chooseTagNames(workflow);
  const steps = new Map<StepName, Map<string, ChildTask>>();
  for (const child of children) {
    const { step, item = '' } = readStepTags(child.tags ?? {}, tagNames);
    if (step === undefined) continue;
    const items = steps.getOrInsertComputed(step, () => new Map());
    const earlier = items.get(item);
    if (earlier === undefined || earlier.submittedAt < child.submittedAt) items.set(item, child);
  }
  for (const [name, items] of steps) {
    const undoes = workflow.steps[name]?.undoes;
    // Drop an undo task that is older than the step's latest task: it undid an earlier one.
    for (const [item, undo] of undoes === undefined ? [] : items)
      if ((steps.get(undoes as StepName)?.get(item)?.submittedAt ?? 0) > undo.submittedAt) items.delete(item);
  }
  return steps;
}
