/*
 * Decides from the records of a workflow or durable task which of its work is still in place although it has an undo. The
 * flag `undoFailed` cannot tell: a forced cancellation, a lost task and a retry that ends before it starts write no flag.
 *
 * Work that has begun is in place unless the records prove otherwise: its undo has ended after its last start, or each of
 * its attempts has thrown.
 */

import {
  type ChildLink,
  type ChildRecord,
  type FamilyRecord,
  findEarlierRuns,
  type JournalEntry,
  listLeftoverSteps,
  listUndoneChildKeys,
  listUndoneSteps,
  mayHaveHadEffect,
  parseChildEntryName,
  readSubmitRun,
  type TaskId,
  type TaskRuns,
  toRunKey,
  toUndoName,
} from '@reeve/tasks';
import { findDependencies } from './dependencies.ts';
import { listUndoSuspects } from './failed-undos.ts';
import { listLeftovers, listStepsFrom } from './leftovers.ts';
import { readKeyStep } from './step-task.ts';
import { findUndoState, listUndoPairs, type PastTask, type UndoPair } from './undo.ts';
import { type AnyStep, isCleanupStep, type StepName, type Workflow } from './workflow.ts';

/** A task as it is stored. */
interface StoredTask extends TaskRuns {
  readonly kind: 'plain' | 'durable' | 'workflow';
  /** Orders the ends of tasks. */
  readonly finishedZxid?: number | undefined;
}

/**
 * What a workflow or durable task that has not succeeded leaves in place. `interrupted`: work whose resumption may repeat it.
 * `completed`: only work that has succeeded, which a resumption keeps.
 */
export type LeftWork = 'interrupted' | 'completed';

export interface UndoRecords extends Pick<StoredTask, 'status' | 'finishedZxid'> {
  /** Undefined for a durable task. */
  readonly workflow: Workflow | undefined;
  /** The journal of a durable task. */
  readonly entries: readonly JournalEntry[];
  readonly record: FamilyRecord;
  /** The tasks that it has submitted, without those that are deleted. */
  readonly tasks: ReadonlyMap<TaskId, StoredTask>;
  /** What each task in `listCoveredTasks` has left in place. Tasks that left nothing are absent. */
  readonly leftWork: ReadonlyMap<TaskId, LeftWork>;
}

/** A step that has had, or may have had, its effect, and whose undo has not succeeded. */
export interface OpenUndo {
  /** The name of a workflow's step, or of a journal entry. */
  readonly step: string;
  /** `incomplete`: it has failed, or was cut off. */
  readonly undo: 'incomplete' | 'not_run';
  /** Whether it starts over in any retry, because a step before it was retried by its id. */
  readonly startsOver?: boolean;
  /** Whether even a retry that resumes the task may repeat the work or leave it behind, without its undo. */
  readonly mayRunAgain?: boolean;
  /** Whether that is so only if the handler takes another branch. Otherwise the step is kept, and still has its undo. */
  readonly isKeptIfReached?: boolean;
}

/** A child workflow or durable task. Work that it has left in place counts as its parent's. */
interface InnerTask {
  readonly link: ChildLink;
  /** False if it has succeeded: its work is in place by design, and matters only to a retry that starts it over. */
  readonly isDue: boolean;
  /** Whether even a retry that resumes the parent may replace it, or leave it behind. */
  readonly mayRunAgain: boolean;
}

export interface OpenUndos {
  readonly own: readonly OpenUndo[];
  /**
   * Further steps with an undo that a retry must report, although the records do not prove that their work is in place:
   * a step whose task is deleted (it may have been retried by its id first), or a child that failed after some of its
   * own steps had succeeded.
   */
  readonly unproven: readonly OpenUndo[];
  readonly inside: readonly InnerTask[];
}

/** For a task that has succeeded, `own` is the work that a later failure would undo. */
export function findOpenUndos(records: UndoRecords): OpenUndos {
  const { own, inside } = findRecorded(records);
  const named = new Set(own.map(({ step }) => step));
  const unproven = [...listDeleted(records), ...listHalfDone(records)].filter(({ step }) => !named.has(step));
  return { own, inside, unproven };
}

/** Lists the workflow and durable tasks that an undo step, or the `undo` of a submit, reverses as a whole. */
export function listCoveredTasks({
  workflow,
  record,
  entries,
  tasks,
}: Omit<UndoRecords, 'leftWork'>): readonly TaskId[] {
  const steps = new Set(workflow ? listUndoPairs(workflow).map(({ undoneName }) => undoneName) : []);
  const keys = workflow
    ? [...record.keys].filter((key) => steps.has(readKeyStep(key)))
    : entries.flatMap(listChildKeys);
  const taskIds = keys.flatMap((key) => record.listTasks(key).map(({ taskId }) => taskId));
  return taskIds.filter((taskId) => (tasks.get(taskId)?.kind ?? 'plain') !== 'plain');
}

/** Lists the tasks that leave no work in place, whatever their outcome: those that were undone, and the undos that did it. */
export function listSettledTasks({
  workflow,
  record,
  entries,
  tasks,
}: Omit<UndoRecords, 'leftWork'>): ReadonlySet<TaskId> {
  const isUnchanged = ({ taskId, taskRun = 0 }: ChildLink) => (tasks.get(taskId)?.run ?? 0) <= taskRun;
  const listUndone = ({ name, undoneName }: UndoPair, key: string): readonly ChildLink[] => {
    const undos = record.listTasks(name + key.slice(undoneName.length));
    const done = undos.filter(({ taskId }) => tasks.get(taskId)?.status?.outcome === 'succeeded');
    const lastRun = Math.max(...done.map(readSubmitRun));
    return [...done, ...record.listTasks(key).filter((link) => link.run <= lastRun && isUnchanged(link))];
  };
  const links = workflow
    ? listUndoPairs(workflow).flatMap((pair) =>
        [...record.keys].flatMap((key) => (readKeyStep(key) === pair.undoneName ? listUndone(pair, key) : [])),
      )
    : listUndoneChildKeys(entries).flatMap((key) => record.listTasks(key));
  return new Set(links.map(({ taskId }) => taskId));
}

/** The `undo` of a submit is not called for a child that has failed. A retry that replaces the child repeats its succeeded steps. */
function listHalfDone(records: UndoRecords): readonly OpenUndo[] {
  return records.entries
    .filter((entry) => entry.undoable === true && listChildren(entry, records)[0]?.left === 'completed')
    .map(({ name }) => ({ step: name, undo: 'not_run' }));
}

function listDeleted(records: UndoRecords): readonly OpenUndo[] {
  const { workflow, record, entries, tasks, status } = records;
  const isDeleted = ({ taskId, joined }: ChildLink) => !joined && !tasks.has(taskId);
  /** @param histories for each item, its tasks with the newest first */
  const judge = (step: string, histories: readonly (readonly ChildLink[])[]): OpenUndo[] => {
    if (!histories.flat().some(isDeleted)) return [];
    const isLatest = histories.some(([latest]) => latest !== undefined && isDeleted(latest));
    return [{ step, undo: 'not_run', mayRunAgain: isLatest && status?.outcome !== 'succeeded' }];
  };
  if (workflow === undefined)
    return entries.flatMap((entry) =>
      judge(entry.name, [listChildKeys(entry).flatMap((key) => record.listTasks(key))]),
    );
  return listUndoPairs(workflow).flatMap(({ undoneName }) => {
    const sinceRun = record.list('reset', undoneName).at(-1)?.run;
    const keys = [...record.keys].filter((key) => readKeyStep(key) === undoneName);
    return judge(
      undoneName,
      keys.map((key) => record.listTasks(key, sinceRun)),
    );
  });
}

function findRecorded(records: UndoRecords): Omit<OpenUndos, 'unproven'> {
  const { workflow, record, status, tasks, entries } = records;
  const links = record.entries.filter((entry): entry is ChildLink => entry.kind === 'child' && !entry.joined);
  const leftovers = workflow ? listLeftovers(workflow, record) : listLeftoverSteps(entries);
  const own = [
    ...(workflow ? listOfWorkflow(workflow, records) : listOfJournal(records)),
    ...(status?.outcome === 'succeeded' ? [] : leftovers).map((step) => ({ step, ...LEFT_BEHIND })),
  ];
  const inside = workflow ? listInsideWorkflow(workflow, records) : listInsideJournal(links, records);
  if (own.length > 0 || status?.error?.undoFailed !== true) return { own, inside };
  // The status reports a failed undo that no record shows, so it must have been in one of the deleted tasks.
  const deleted = links.flatMap(({ key, taskId }) => (tasks.has(taskId) ? [] : workflow ? readKeyStep(key) : key));
  return { own: [...new Set(deleted)].map((step) => ({ step, undo: 'incomplete' })), inside };
}

/** Work that no undo of this task will reverse. */
const LEFT_BEHIND = { undo: 'not_run', mayRunAgain: true } as const;

function listOfJournal(records: UndoRecords): readonly OpenUndo[] {
  const { entries } = records;
  const states = new Map(entries.map(({ name, state }) => [name, state]));
  const undone = listUndoneSteps(entries);
  // An undone step runs again, and its new result can lead the handler past the later calls.
  const firstUndone = entries.findIndex(({ name }) => undone.has(name));
  // A run that has begun to repeat such a step has moved it behind those calls.
  const isRepeating =
    firstUndone !== -1 || entries.some(({ generation, state }) => generation && state !== 'succeeded');
  const afterUndone = new Set<number | undefined>(isRepeating ? findEarlierRuns(entries)?.afterUndone : []);
  return entries.flatMap((entry, at): OpenUndo[] => {
    const step = entry.name;
    const [child, ...earlier] = listChildren(entry, records);
    const reversed = undone.has(step) ? [child, ...earlier] : earlier;
    if (reversed.some((one) => one?.task !== undefined && hasRunSinceUndo(one.task, one.left, records)))
      return [{ step, ...LEFT_BEHIND }];
    if (entry.undoable !== true) return [];
    if (undone.has(step)) {
      const undoneAt = child?.task && (entry.value as ChildRecord | undefined)?.finishedAt;
      return undoneAt === undefined || undoneAt === child?.task?.status?.finishedAt ? [] : [{ step, ...LEFT_BEHIND }];
    }
    const state = states.get(toUndoName(step));
    // Skip a child that needs no undo. For a deleted child, an undo entry that succeeded without undoing it shows that
    // none was needed.
    if (
      child !== undefined &&
      !(child.task ? needsUndo(child.task, child.left) : child.isSubmitted && state !== 'succeeded')
    )
      return [];
    const undo = state === undefined || state === 'succeeded' ? 'not_run' : 'incomplete';
    // A child that needs an undo and has no result was interrupted. The retry runs it again.
    const lacksResult = (child?.task?.status?.outcome ?? 'succeeded') !== 'succeeded';
    if (lacksResult || child?.left === 'interrupted') return [{ step, undo, mayRunAgain: true }];
    const followsUndone = (firstUndone !== -1 && firstUndone < at) || afterUndone.has(entry.order);
    return [{ step, undo, mayRunAgain: followsUndone, ...(followsUndone && { isKeptIfReached: true }) }];
  });
}

/** The keys of the children that an entry has had, newest first. Empty for a step. */
function listChildKeys(entry: JournalEntry): readonly string[] {
  const childKey = parseChildEntryName(entry.name);
  if (childKey === undefined) return [];
  const length = (entry.generation ?? 0) + 1;
  return Array.from({ length }, (_, generation) => toRunKey(childKey, { ...entry, generation })).reverse();
}

function listChildren(entry: JournalEntry, { record, tasks, leftWork }: UndoRecords) {
  return listChildKeys(entry).map((key) => {
    const [link] = record.listTasks(key);
    return {
      isSubmitted: link !== undefined,
      task: link && tasks.get(link.taskId),
      left: link && leftWork.get(link.taskId),
    };
  });
}

/** A workflow or durable child that has failed undoes its own steps, but not an interrupted one that has no undo. */
function needsUndo(child: StoredTask, left: LeftWork | undefined): boolean {
  if (child.kind === 'plain') return mayHaveHadEffect(child);
  return left === 'interrupted' || (child.status?.outcome ?? 'succeeded') === 'succeeded';
}

/**
 * Whether an operator has retried an undone child by its id after the parent finished, so that its work is in place
 * again.
 */
function hasRunSinceUndo(child: StoredTask, left: LeftWork | undefined, parent: UndoRecords): boolean {
  const { finishedZxid = Number.POSITIVE_INFINITY } = child;
  return child.run > 0 && finishedZxid > (parent.finishedZxid ?? Number.POSITIVE_INFINITY) && needsUndo(child, left);
}

function listInsideJournal(links: readonly ChildLink[], { entries, tasks }: UndoRecords): readonly InnerTask[] {
  const withUndo = new Set(entries.flatMap(listChildKeys));
  const hasUndone = listUndoneSteps(entries).size > 0;
  return links.flatMap((link): InnerTask[] => {
    const task = tasks.get(link.taskId);
    if (task === undefined || task.kind === 'plain') return [];
    if (task.status?.outcome !== 'succeeded') return [{ link, isDue: true, mayRunAgain: hasUndone }];
    return withUndo.has(link.key) ? [] : [{ link, isDue: false, mayRunAgain: false }];
  });
}

function listInsideWorkflow(workflow: Workflow, records: UndoRecords): readonly InnerTask[] {
  const { record, tasks } = records;
  const suspects = new Set(listUndoSuspects(workflow, record.toRetried()).map(({ taskId }) => taskId));
  const undoSteps = new Set(listUndoPairs(workflow).flatMap(({ name, undoneName }) => [name, undoneName]));
  const restarted = listStepsAfterRetries(workflow, records);
  return [...record.keys].flatMap((key): InnerTask[] => {
    const step = readKeyStep(key);
    const [link] = record.listTasks(key, record.list('reset', step).at(-1)?.run);
    const task = link === undefined || link.joined ? undefined : tasks.get(link.taskId);
    if (link === undefined || task === undefined || task.kind === 'plain') return [];
    if (task.status?.outcome !== 'succeeded')
      return suspects.has(link.taskId) ? [{ link, isDue: true, mayRunAgain: false }] : [];
    return undoSteps.has(step) ? [] : [{ link, isDue: false, mayRunAgain: restarted.has(step) }];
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
    const hasEnded = records.record.list('end', step).at(-1)?.state === 'succeeded';
    const hasResult = items.some(({ undo, task }) =>
      task ? task.status?.outcome === 'succeeded' : undo === 'not_run' && hasEnded,
    );
    if (items.length === 0 || (hasSucceeded && !hasResult)) return [];
    const getsNewTask = ({ undo, task, isReplaced, isInterrupted }: OpenItem) => {
      const resumesSafely = task !== undefined && task.kind !== 'plain' && !isInterrupted;
      const isKept = resumesSafely || task?.status?.outcome === 'succeeded';
      return undo === 'not_run' && (repeated.has(step) || isReplaced === true || !isKept);
    };
    const undo = items.every((item) => item.undo === 'incomplete') ? 'incomplete' : 'not_run';
    const startsOver = undo === 'not_run' && restarted.has(step);
    return [{ step, undo, startsOver, mayRunAgain: !hasSucceeded && items.some(getsNewTask) }];
  });
}

interface OpenItem extends Pick<OpenUndo, 'undo'> {
  /** Undefined if it is deleted. */
  readonly task?: StoredTask | undefined;
  /** Whether the workflow has gone on to a later task. */
  readonly isReplaced?: boolean;
  /** Whether resuming the task may repeat work inside it. */
  readonly isInterrupted?: boolean;
}

function findOpenItem(pair: UndoPair, key: string, { record, tasks, leftWork }: UndoRecords): OpenItem | undefined {
  const { name, undoneName } = pair;
  const sinceRun = record.list('reset', undoneName).at(-1)?.run;
  const listLinks = (one: string) => record.listTasks(one, sinceRun).filter(({ joined }) => !joined);
  const toPast = (link: ChildLink): PastTask => {
    const { status, run = 0, wasHarmless } = tasks.get(link.taskId) ?? {};
    return {
      taskId: link.taskId,
      run: link.run,
      submittedIn: readSubmitRun(link),
      status,
      wasRetried: run > 0,
      wasHarmless,
    };
  };
  const links = listLinks(key);
  // A task that an operator has retried by its id since the workflow last read it has done new work, which no undo
  // covers.
  const retried = links.find(({ taskId, taskRun = 0 }) => {
    const task = tasks.get(taskId);
    return task !== undefined && task.run > taskRun && needsUndo(task, leftWork.get(taskId));
  });
  if (retried !== undefined)
    return {
      undo: 'not_run',
      task: tasks.get(retried.taskId),
      isReplaced: retried !== links[0],
      isInterrupted: leftWork.get(retried.taskId) === 'interrupted',
    };
  const undos = listLinks(name + key.slice(undoneName.length)).filter(({ taskId }) => tasks.has(taskId));
  const { standing, incomplete } = findUndoState({ pair, tasks: links.map(toPast), undos: undos.map(toPast) });
  if (incomplete !== undefined) return { undo: 'incomplete' };
  if (standing === undefined) return undefined;
  const task = tasks.get(standing.taskId);
  const { state } = record.list('end', name).findLast(({ run }) => run >= standing.run) ?? {};
  // The undo step could not start, or its task is deleted.
  if (state === 'failed') return { undo: 'incomplete' };
  const isSettled = state === 'condition' || state === 'succeeded' || (state === 'not_needed' && task === undefined);
  return isSettled
    ? undefined
    : { undo: 'not_run', task, isInterrupted: leftWork.get(standing.taskId) === 'interrupted' };
}

/** Lists the steps that follow a step whose task an operator has retried by its id since the workflow last read it. */
function listStepsAfterRetries(workflow: Workflow, { record, tasks }: UndoRecords): ReadonlySet<StepName> {
  const isRetried = ({ taskId, taskRun = 0 }: ChildLink) => (tasks.get(taskId)?.run ?? 0) > taskRun;
  const retried = new Set([...record.keys].filter((key) => record.listTasks(key).some(isRetried)).map(readKeyStep));
  const dependencies = findDependencies(workflow);
  return listStepsFrom(workflow, (name) => dependencies.get(name)?.some((other) => retried.has(other)) === true);
}
