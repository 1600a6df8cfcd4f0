/*
 * Foresees which signals a retry takes from the steps of a workflow. The worker discards a signal that is older than
 * `StepRuns.signalsSince`. This asks the same method, and assumes that each step without a lasting outcome runs.
 */

import {
  acceptsSignal,
  type ChildLink,
  FamilyRecord,
  type JournalEntry,
  listStepReceivers,
  type TaskId,
} from '@reeve/tasks';
import { findDependencies } from './dependencies.ts';
import { parseRun } from './schema.ts';
import { findStepStates, type StepState } from './step-states.ts';
import { readKeyStep } from './step-task.ts';
import { hasPassed, toStepName, toWaitRun } from './wait-step.ts';
import type { AnyStep, StepName, Workflow } from './workflow.ts';
import { WorkflowError } from './workflow.ts';

/** A signal that waits in a workflow, or in one around it. */
export interface HeldSignal {
  readonly name: string;
  /** The workflow's run at the time, or -1 before its first. Undefined if the signal counts for none of its steps. */
  readonly sentIn: number | undefined;
  /** For an answer, its step. */
  readonly wait?: string | undefined;
}

export interface SignalFacts {
  readonly workflow: Workflow;
  /** The record as the retry will find it. */
  readonly record: FamilyRecord;
  /** The journal of its sleep and signal steps, oldest first. */
  readonly entries: readonly JournalEntry[];
  readonly held: readonly HeldSignal[];
  /** Its own tasks, without those that are deleted. */
  readonly tasks: ReadonlyMap<
    TaskId,
    { readonly run: number; readonly status?: { readonly outcome: string } | undefined }
  >;
}

export interface OutdatedSignals {
  /** By step, the names of the signals that it had received or that were kept for it. */
  readonly lost: ReadonlyMap<StepName, readonly string[]>;
  /** By step, the unanswered waits that open again behind a step that runs again. */
  readonly reopened: ReadonlyMap<StepName, JournalEntry>;
  /** The tasks that the retry may keep, as opposed to those that it will certainly replace. */
  readonly remaining: ReadonlySet<TaskId>;
  /** For each nested workflow that keeps its task, the signals of `held` in terms of its own runs. */
  readonly inherited: ReadonlyMap<TaskId, readonly HeldSignal[]>;
}

export function findOutdatedSignals(facts: SignalFacts): OutdatedSignals {
  const { workflow, record, held, tasks } = facts;
  const waits = new Map(facts.entries.map((entry) => [toStepName(entry), entry]));
  const states = foreseeStates(facts, waits);
  const lost = new Map<StepName, readonly string[]>();
  const reopened = new Map<StepName, JournalEntry>();
  const { remaining, replaced } = splitTasks(facts, states);
  const dependencies = findDependencies(workflow);
  const inherited = new Map<TaskId, readonly HeldSignal[]>();
  for (const receiver of listStepReceivers(workflow)) {
    const { step, signals, isNested, isFanOut } = receiver;
    const state = states.get(step) as StepState;
    const wait = waits.get(step);
    if (state.end !== undefined || state.stands || findPassedRun(wait, state) !== undefined) continue;
    // A nested workflow that starts over after its undo takes no earlier signal.
    const sinceRun = replaced.has(step) ? record.run : state.signalsSinceRun;
    const offered = held
      .filter((signal) => acceptsSignal(receiver, signal.name) && (signal.wait ?? step) === step)
      .map(({ name, sentIn }) => ({ name, sentIn: sentIn !== undefined && sentIn >= sinceRun ? sentIn : undefined }));
    if (!isNested) {
      const isLost = offered.length > 0 || wait?.signal !== undefined;
      if (isLost && offered.every(({ sentIn }) => sentIn === undefined)) lost.set(step, signals);
      else if (wait !== undefined && toWaitRun(wait) < sinceRun && dependencies.get(step)?.length)
        reopened.set(step, wait);
      continue;
    }
    const finished = state.tasks.filter(({ taskId, joined }) => !joined && tasks.get(taskId)?.status !== undefined);
    for (const { taskId } of finished) inherited.set(taskId, toInner(offered, record.listLinksTo(taskId)));
    const names = isFanOut || finished.length === 0 ? listLostInNew(workflow.steps[step] as AnyStep, offered) : [];
    if (names.length > 0) lost.set(step, names);
  }
  return { lost, reopened, remaining, inherited };
}

function foreseeStates({ workflow, record, tasks }: SignalFacts, waits: ReadonlyMap<StepName, JournalEntry>) {
  const isRetried = ({ taskId, taskRun = 0 }: ChildLink) => (tasks.get(taskId)?.run ?? 0) > taskRun;
  const hasSucceeded = ({ taskId }: ChildLink) => tasks.get(taskId)?.status?.outcome === 'succeeded';
  // A forced cancellation can come between the success of a step and the record of its end.
  return findStepStates(workflow, record, isRetried, (name, state) => {
    const [link] = state.tasks;
    if (state.stands)
      return Math.max(findPassedRun(waits.get(name), state) ?? -1, ...state.tasks.map(({ run }) => run));
    if (link === undefined) return findPassedRun(waits.get(name), state);
    return link.key === name && hasSucceeded(link) ? link.run : undefined;
  });
}

/** Returns the run in which a wait has passed, if that still counts. */
function findPassedRun(wait: JournalEntry | undefined, { sinceRun }: StepState): number | undefined {
  return wait !== undefined && hasPassed(wait) && toWaitRun(wait) >= sinceRun ? toWaitRun(wait) : undefined;
}

/** Returns the tasks that remain, and the steps that get a new one. */
function splitTasks({ workflow, record }: SignalFacts, states: ReadonlyMap<StepName, StepState>) {
  const remaining = new Set([...states.values()].flatMap(({ tasks }) => tasks.map(({ taskId }) => taskId)));
  const replaced = new Set<StepName>();
  for (const key of record.keys) {
    const [step, [link]] = [readKeyStep(key), record.listTasks(key)];
    if (link === undefined || link.joined || remaining.has(link.taskId)) continue;
    if (states.get(step)?.end !== undefined || workflow.steps[step]?.undoes) remaining.add(link.taskId);
    else replaced.add(step);
  }
  return { remaining, replaced };
}

/** Translates runs of a workflow into those of a nested one. @param links those to the nested workflow */
function toInner(held: readonly HeldSignal[], links: readonly ChildLink[]): readonly HeldSignal[] {
  const toInnerRun = (sentIn: number) =>
    Math.max(-1, ...links.flatMap(({ run, taskRun = 0 }) => (run <= sentIn ? taskRun : [])));
  return held.map(({ name, sentIn }) => ({ name, sentIn: sentIn === undefined ? undefined : toInnerRun(sentIn) }));
}

/** For a nested workflow that starts in the retry. If its definition comes from a reference, any step may precede a wait. */
function listLostInNew({ task }: AnyStep, offered: readonly HeldSignal[]): readonly string[] {
  const names = [...new Set(offered.map(({ name }) => name))];
  const workflow = names.length === 0 ? undefined : parseNested(task);
  if (workflow === undefined) return names;
  const facts = { workflow, record: new FamilyRecord({ run: 0 }), entries: [], tasks: new Map() };
  const { lost } = findOutdatedSignals({ ...facts, held: toInner(offered, []) });
  return [...new Set([...lost.values()].flat())];
}

function parseNested(task: unknown): Workflow | undefined {
  try {
    return parseRun({ workflow: (task as { payload: { workflow: unknown } }).payload.workflow }).workflow;
  } catch (error) {
    if (error instanceof WorkflowError) return undefined;
    throw error;
  }
}
