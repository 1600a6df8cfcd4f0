/*
 * Decides from the records of a workflow or durable task which of its work is still in place although it has an undo. The
 * flag `undoFailed` cannot tell: a forced cancellation, a lost task and a retry that ends before it starts write no flag.
 */

import {
  type ChildLink,
  type FamilyRecord,
  type JournalEntry,
  mayHaveHadEffect,
  parseChildEntryName,
  readSubmitRun,
  type TaskId,
  type TaskStatus,
  toRunKey,
  toUndoName,
} from '@reeve/tasks';
import { findDependencies } from './dependencies.ts';
import { listUndoSuspects } from './failed-undos.ts';
import { listStepsFrom } from './leftovers.ts';
import { readKeyStep } from './step-task.ts';
import { findUndoState, listUndoPairs, type PastTask, type UndoPair } from './undo.ts';
import { type AnyStep, isCleanupStep, type StepName, type Workflow } from './workflow.ts';

/** A task as it is stored. */
interface StoredTask {
  readonly kind: 'plain' | 'durable' | 'workflow';
  readonly run: number;
  readonly status: TaskStatus | undefined;
}

export interface UndoRecords extends Pick<StoredTask, 'status'> {
  /** Undefined for a durable task. */
  readonly workflow: Workflow | undefined;
  /** The journal of a durable task. */
  readonly entries: readonly JournalEntry[];
  readonly record: FamilyRecord;
  /** The tasks that it has submitted, without those that are deleted. */
  readonly tasks: ReadonlyMap<TaskId, StoredTask>;
}

/** A step that has had, or may have had, its effect, and whose undo has not succeeded. */
export interface OpenUndo {
  /** The name of a workflow's step, or of a journal entry. */
  readonly step: string;
  /** `incomplete`: it has failed, or was cut off. */
  readonly undo: 'incomplete' | 'not_run';
  /** Whether the step of a workflow has a task that succeeded. */
  readonly hasResult?: boolean;
  /** Whether it starts over in any retry, because a step before it was retried by its id. */
  readonly startsOver?: boolean;
  /** Whether even a retry that resumes the workflow may give the step a new task, without its undo. */
  readonly mayRunAgain?: boolean;
}

export interface OpenUndos {
  readonly own: readonly OpenUndo[];
  /** The workflows and durable tasks below it that have not succeeded. Their open undos count as its own. */
  readonly inside: readonly ChildLink[];
}

/** For a workflow that has succeeded, `own` is the work that a later failure would undo. */
export function findOpenUndos(records: UndoRecords): OpenUndos {
  const { workflow, record, status, tasks } = records;
  const links = record.entries.filter((entry): entry is ChildLink => entry.kind === 'child' && !entry.joined);
  const own = workflow ? listOfWorkflow(workflow, records) : listOfJournal(records);
  const inside = (workflow ? listUndoSuspects(workflow, record.toRetried()) : links).filter(({ taskId }) => {
    const task = tasks.get(taskId);
    return task !== undefined && task.kind !== 'plain' && task.status?.outcome !== 'succeeded';
  });
  if (own.length > 0 || status?.error?.undoFailed !== true) return { own, inside };
  // Only the flag is left of an undo that has failed in a deleted task.
  const deleted = links.flatMap(({ key, taskId }) => (tasks.has(taskId) ? [] : workflow ? readKeyStep(key) : key));
  return { own: [...new Set(deleted)].map((step) => ({ step, undo: 'incomplete' })), inside };
}

function listOfJournal({ entries, record, tasks }: UndoRecords): readonly OpenUndo[] {
  const states = new Map(entries.map(({ name, state }) => [name, state]));
  // The `undo` of a child reverses its result. A workflow or durable child that has none undoes its own steps.
  const mayHaveEffect = (entry: JournalEntry) => {
    const childKey = parseChildEntryName(entry.name);
    if (childKey === undefined) return true;
    const [link] = record.listTasks(toRunKey(childKey, entry));
    const child = link && tasks.get(link.taskId);
    if (child?.status === undefined) return link !== undefined;
    return child.status.outcome === 'succeeded' || (child.kind === 'plain' && mayHaveHadEffect(child));
  };
  return entries.flatMap((entry): OpenUndo[] => {
    const state = states.get(toUndoName(entry.name));
    if (entry.undoable !== true || state === 'succeeded' || !mayHaveEffect(entry)) return [];
    return [{ step: entry.name, undo: state === undefined ? 'not_run' : 'incomplete' }];
  });
}

function listOfWorkflow(workflow: Workflow, records: UndoRecords): readonly OpenUndo[] {
  const pairs = listUndoPairs(workflow).toReversed();
  if (pairs.length === 0) return [];
  const keys = new Map<StepName, string[]>(pairs.map(({ undoneName }) => [undoneName, []]));
  for (const key of records.record.keys) keys.get(readKeyStep(key))?.push(key);
  const hasSucceeded = records.status?.outcome === 'succeeded';
  // A clean-up step starts over in each run that needs it, together with the steps after it.
  const repeated = listStepsFrom(workflow, (name) => isCleanupStep(workflow.steps[name] as AnyStep));
  const restarted = listStepsAfterRetries(workflow, records);
  return pairs.flatMap((pair): OpenUndo[] => {
    const step = pair.undoneName;
    const items = (keys.get(step) ?? []).flatMap((key) => findOpenItem(pair, key, records) ?? []);
    const hasResult = items.some(({ task }) => task?.status?.outcome === 'succeeded');
    if (items.length === 0 || (hasSucceeded && !hasResult)) return [];
    const getsNewTask = ({ undo, task }: OpenItem) =>
      undo === 'not_run' && (repeated.has(step) || (task?.kind === 'plain' && task.status?.outcome !== 'succeeded'));
    const undo = items.every((item) => item.undo === 'incomplete') ? 'incomplete' : 'not_run';
    const startsOver = undo === 'not_run' && restarted.has(step);
    return [{ step, undo, hasResult, startsOver, mayRunAgain: !hasSucceeded && items.some(getsNewTask) }];
  });
}

interface OpenItem extends Pick<OpenUndo, 'undo'> {
  readonly task?: StoredTask | undefined;
}

function findOpenItem(pair: UndoPair, key: string, { record, tasks }: UndoRecords): OpenItem | undefined {
  const { name, undoneName } = pair;
  const sinceRun = record.list('reset', undoneName).at(-1)?.run;
  const listPast = (one: string) =>
    record.listTasks(one, sinceRun).flatMap((link): PastTask[] => {
      const { taskId, run, joined } = link;
      const task = joined ? undefined : tasks.get(taskId);
      return task
        ? [{ taskId, run, submittedIn: readSubmitRun(link), status: task.status, wasRetried: task.run > 0 }]
        : [];
    });
  const history = { pair, tasks: listPast(key), undos: listPast(name + key.slice(undoneName.length)) };
  const { standing, incomplete } = findUndoState(history);
  if (incomplete !== undefined) return { undo: 'incomplete' };
  if (standing === undefined) return undefined;
  const { state } = record.list('end', name).findLast(({ run }) => run >= standing.run) ?? {};
  // The undo step could not start.
  if (state === 'failed') return { undo: 'incomplete' };
  const isKept = state === 'condition' || (state === 'succeeded' && pair.step.when !== undefined);
  return isKept ? undefined : { undo: 'not_run', task: tasks.get(standing.taskId) };
}

/** The steps after one with a task that an operator has retried by its id since the workflow last read it. */
function listStepsAfterRetries(workflow: Workflow, { record, tasks }: UndoRecords): ReadonlySet<StepName> {
  const isRetried = ({ taskId, taskRun = 0 }: ChildLink) => (tasks.get(taskId)?.run ?? 0) > taskRun;
  const retried = new Set([...record.keys].filter((key) => record.listTasks(key).some(isRetried)).map(readKeyStep));
  const dependencies = findDependencies(workflow);
  return listStepsFrom(workflow, (name) => dependencies.get(name)?.some((other) => retried.has(other)) === true);
}
