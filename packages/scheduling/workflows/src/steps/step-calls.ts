/* Reads the record of a workflow as the log of a run, and writes the plan of a retry back as entries. */

import { type Call, isFailure, isUndone, type PlannedCall } from '@reeve/run-log';
import type { ChildLink, FamilyEntry, FamilyRecord, JournalEntry, StepEnd, TaskId } from '@reeve/tasks';
import { sortTopologically } from '../dependencies.ts';
import { hasPassed, isSignalStep, isWaitStep, toStepName, toWaitRun } from '../wait-step.ts';
import type { AnyStep, StepName, Workflow } from '../workflow.ts';
import { StepLinks } from './step-links.ts';
import { StepRules } from './step-rules.ts';
import { readKeyStep } from './step-task.ts';

/** What the task of a step says about it. */
export interface StepTaskFacts extends Pick<Call, 'state' | 'began' | 'settled' | 'releases' | 'task'> {
  /** Whether it has failed, and nothing inside it is in place. */
  readonly hasLeftNothing?: boolean;
}

export interface StoredSteps {
  readonly workflow: Workflow;
  readonly record: FamilyRecord;
  /** The journal of its sleep and signal steps, oldest first. */
  readonly entries: readonly JournalEntry[];
  /** The latest task of each key, unless it is deleted. */
  readonly tasks: ReadonlyMap<TaskId, StepTaskFacts>;
  /** Set for a retry that repeats work, which has to reach every step that depends on that work. */
  readonly hasAllDependencies?: boolean | undefined;
}

interface Context extends StoredSteps {
  readonly links: StepLinks;
  readonly rules: StepRules;
  readonly waits: ReadonlyMap<StepName, JournalEntry>;
}

/** A step with items is a gate with its own name, the items, and a gate with this name, on which later steps depend. */
const toEndName = (name: StepName) => `${name}[]`;

/** Lists each call after those that it follows. An undo step is no call, but the `undo` of another. */
export function readStepCalls(stored: StoredSteps): readonly Call[] {
  const { workflow, record, entries } = stored;
  const [links, rules] = [new StepLinks(workflow, record), new StepRules(workflow)];
  const context = { ...stored, links, rules, waits: new Map(entries.map((entry) => [toStepName(entry), entry])) };
  const lastCalls = new Map<StepName, string>();
  return sortTopologically(rules.dependencies).flatMap((name): readonly Call[] => {
    const step = workflow.steps[name] as AnyStep;
    if (step.undoes !== undefined) return [];
    const dependsOn = (rules.dependencies.get(name) ?? []).map((other) => lastCalls.get(other) ?? other);
    const own = links.listTasks(name);
    const [single] = own;
    if (isWaitStep(step)) return [{ ...toWaitCall(name, context), dependsOn }];
    if (single === undefined) return [{ ...toGate(name, context), dependsOn }];
    if (single.key === name) return [toTaskCall({ link: single, dependsOn }, context)];
    lastCalls.set(name, toEndName(name));
    return [
      { name, kind: 'gate', state: 'succeeded', dependsOn },
      ...own.map((link) => toTaskCall({ link, dependsOn: [name] }, context)),
      { ...toGate(name, context), name: toEndName(name), dependsOn: own.map(({ key }) => key) },
    ];
  });
}

/** How the workflow has treated a failure. A run that has ended before it saw the failure goes by the definition. */
function judgeFailure(name: StepName, end: StepEnd | undefined, { workflow, rules }: Context) {
  if (end === undefined) return { thrown: !rules.mayFail(name) && workflow.steps[name]?.failuresMax === undefined };
  const settled = end.state === 'succeeded' || end.isAllowed === true;
  return { settled, thrown: !settled };
}

function toGate(name: StepName, context: Context): Call {
  const end = context.links.findOutcome(name);
  if (end?.state === 'failed') return { name, kind: 'gate', state: 'failed', ...judgeFailure(name, end, context) };
  const isStopped = end === undefined && context.record.list('end', name).at(-1)?.state === 'stopped';
  return { name, kind: 'gate', state: isStopped ? 'interrupted' : 'succeeded' };
}

function toWaitCall(name: StepName, context: Context): Call {
  const { workflow, links, waits } = context;
  const entry = waits.get(name);
  if (entry?.state !== 'succeeded' || toWaitRun(entry) < links.since(name)) return toGate(name, context);
  const kind = isSignalStep(workflow.steps[name]) ? 'signal' : 'sleep';
  if (hasPassed(entry)) return { name, kind, state: 'succeeded', answered: entry.answered };
  return { name, kind, state: 'failed', ...judgeFailure(name, links.findOutcome(name), context) };
}

/**
 * A failure that the last retry has cut, and that its run has not come to, follows none of the outcomes of that run. It is
 * still due, even if it was allowed.
 */
function toTaskCall({ link, dependsOn }: { link: ChildLink; dependsOn: readonly string[] }, context: Context): Call {
  const { record, links, hasAllDependencies } = context;
  const call = readTask(link, context);
  // The run has stopped before it could replace an undone task, and its clean-up steps have reacted to that.
  const isStopped = record.list('end', readKeyStep(link.key)).at(-1)?.state === 'stopped';
  if (isStopped && call.state === 'succeeded' && isUndone(call)) return { ...call, state: 'interrupted', dependsOn };
  const isCut = link.run < record.run && !links.keepsFailures(readKeyStep(link.key));
  if (!isCut || !isFailure(call) || context.tasks.get(link.taskId)?.settled) return { ...call, dependsOn };
  return { ...call, state: 'interrupted', settled: false, dependsOn: hasAllDependencies ? dependsOn : [] };
}

function readTask(link: ChildLink, context: Context): Call {
  const { workflow, links, tasks } = context;
  const name = readKeyStep(link.key);
  const outcome = links.findOutcome(name);
  const end = outcome !== undefined && outcome.run >= link.run ? outcome : undefined;
  // The deletion of an item that has succeeded refuses the retry, so a missing one has failed if its step allows that.
  const mayHaveFailed = link.key !== name && !link.joined && workflow.steps[name]?.failuresMax !== undefined;
  const hasSucceeded = end?.state === 'succeeded' && !mayHaveFailed;
  const deleted: StepTaskFacts = { state: hasSucceeded ? 'succeeded' : 'failed', began: true };
  const { hasLeftNothing, ...facts } = tasks.get(link.taskId) ?? deleted;
  // A step also fails if it cannot use the result of its task.
  const hasFailed = facts.state === 'succeeded' && link.key === name && end?.state === 'failed';
  const state = link.succeeded ? 'succeeded' : hasFailed ? 'failed' : facts.state;
  const verdict = state === 'failed' && facts.settled !== true && judgeFailure(name, end, context);
  const call = { name: link.key, kind: 'child', state, repeatable: workflow.steps[name]?.repeatable } as const;
  if (link.joined) return { ...call, ...verdict };
  const hasWork = facts.began === true && hasLeftNothing !== true;
  const undo = readUndo(link, context) ?? (hasWork ? readUnusedUndo({ link, state, end }, context) : undefined);
  return { ...facts, ...call, ...verdict, undo };
}

function readUndo(link: ChildLink, { links, tasks }: Context): Call['undo'] {
  const undo = links.findUndo(link);
  return undo && (tasks.get(undo.taskId)?.state === 'succeeded' ? 'done' : 'begun');
}

/** An undo step that has ended without a task for this one has excluded it by its condition. */
function readUnusedUndo(
  { link, state, end }: { link: ChildLink; state: Call['state']; end: StepEnd | undefined },
  { links, record }: Context,
): Call['undo'] {
  const undoStep = links.findUndoStep(readKeyStep(link.key));
  if (undoStep === undefined) return undefined;
  const last = record.list('end', undoStep).at(-1);
  const isExcluded = last !== undefined && last.run >= link.run && last.state !== 'failed';
  if (state === 'succeeded') return isExcluded ? 'committed' : 'due';
  return isExcluded || end?.isAllowed === true || end?.state === 'succeeded' ? undefined : 'due';
}

export interface StepsRetry {
  /** The run that the retry begins. */
  readonly run: number;
  readonly calls: readonly Call[];
  /** The workflow's own calls that the plan reopens, and those that it discards. */
  readonly reopen: readonly PlannedCall[];
  readonly discard: readonly PlannedCall[];
  /** The steps and items that the operator has named. */
  readonly from: readonly string[];
  readonly force: boolean;
}

/**
 * Returns the entries that tell the next run where to differ from its default, which is to keep what has succeeded, to
 * replace what was undone, and to resume the rest.
 */
export function toRetryEntries({ run, calls, reopen, discard, from, force }: StepsRetry): readonly FamilyEntry[] {
  const planned = new Map([...reopen, ...discard].map((call) => [call.name, call]));
  const [named, discarded] = [new Set(from), new Set(discard.map(({ name }) => name))];
  const startsOver = ({ name, kind, undo }: Call) => {
    if (planned.get(name)?.renewed !== true) return discarded.has(name) && (kind === 'sleep' || kind === 'signal');
    // The next run has to complete an undo that has begun, which it would not find behind a reset.
    return undo === 'begun' ? force : undo !== 'done' || named.has(name);
  };
  return [...Map.groupBy(calls, ({ name }) => readKeyStep(name))].flatMap(([step, own]): readonly FamilyEntry[] => {
    const items = own.filter(({ name, kind }) => name !== step && kind !== 'gate');
    const [first] = own as [Call];
    if (startsOver(first) || (items.length > 0 && items.every(startsOver))) return [{ kind: 'reset', step, run }];
    const failures = own.filter(({ state }) => state === 'failed');
    const staysFailed = failures.length > 0 && failures.every(({ name }) => !planned.has(name));
    const isGone = ({ name, began }: Call) => began !== true || planned.get(name)?.renewed === true;
    return [
      ...items.filter(startsOver).map(({ name }) => ({ kind: 'reset', step: name, run }) as const),
      ...(staysFailed ? [{ kind: 'kept', step, run } as const] : []),
      // Tasks know only their position in the list, so a step may get another list only if none of them counts.
      ...(items.length > 0 && items.every(isGone) ? [{ kind: 'list', step, run: run - 1 } as const] : []),
    ];
  });
}
