/* Decides what a retry from a step or a release discards in a family. Writes nothing. */

import { eachLimited } from '@reeve/base';
import type { RequestOptions } from '@reeve/client';
import {
  type DiscardedWaits,
  decideStop,
  type FamilyEntry,
  findCanceller,
  findRetryStep,
  INTERRUPTION_ENTRY,
  isSettledChild,
  type JournalEntry,
  listDiscardedWaits,
  listOwnTasks,
  NOTICE_QUEUE,
  type RetryStart,
  type RewindPoint,
  type TaskId,
  toRetryLabel,
} from '@reeve/tasks';
import { listRetrySteps, toStepLabel, toUndoName } from '@reeve/tasks/journal';
import { readJournalZnodes } from '../read-journal.ts';
import { type Family, FamilyStore } from './family-store.ts';
import { type FamilyTask, readFamilyOutlines } from './family-task.ts';
import type { FamilyTarget } from './id-scan.ts';
import { isInferred } from './record-pages.ts';

/** A stored journal has up to 10 MiB, and each level of a family reads this many at once. */
const JOURNALS_IN_FLIGHT = 4;

/** The retry of one task from a step or a release. Without a `step`, it discards no journal entry. */
export interface Rewind extends RewindPoint {
  readonly task: FamilyTask;
  /** Names the first step or child that runs again. Undefined for an ordinary retry. */
  readonly label: string | undefined;
  /** The names of the journal entries from `step` on. */
  readonly discarded: readonly string[];
  /** The discarded steps that have succeeded and were not undone. */
  readonly completed: readonly string[];
  /** Those of them that ran beside the first discarded step, and may precede it in the code. */
  readonly parallel: readonly string[];
  /** The children that are submitted again as new tasks. */
  readonly children: readonly TaskId[];
  /** The handlers of those children. */
  readonly childHandlers: readonly string[];
  /** The earlier children with work of the release. They are retried under their ids, each from its own point. */
  readonly repairs: readonly Rewind[];
  /** A child that an operator or an application has cancelled, and that the retry would run again. */
  readonly cancelledChild: TaskId | undefined;
  /** Records both kinds of children in the task's record. */
  readonly entries: readonly FamilyEntry[];
  /** The discarded waits whose signals become pending again. */
  readonly returned: readonly string[];
  /** The discarded waits whose signals have to be sent again. */
  readonly awaitedAgain: readonly { readonly step: string; readonly signals: readonly string[] }[];
  /** Why the retry has to be refused: its record lacks the order of its children, or one that is to run again is unfinished. */
  readonly obstacle: 'unrecorded' | { readonly unfinished: TaskId } | undefined;
}

interface RewindRequest {
  readonly task: FamilyTask;
  readonly start: RetryStart;
  /** The tasks above this one, to stop at a cycle, which deleting and resubmitting ids can form. */
  readonly ancestors?: readonly TaskId[];
}

const NO_WAITS: DiscardedWaits = { returned: [], awaitedAgain: [] };

/**
 * Returns undefined if the task has no such step, or no work of the release. A task is rewound to its first work of the
 * release, or to the end of its first child with work of the release, because whatever came later may rest on that result.
 *
 * @throws RecordError
 */
export async function planRewind(
  target: FamilyTarget,
  request: RewindRequest,
  options?: RequestOptions,
): Promise<Rewind | undefined> {
  const { task, start } = request;
  const { taskId, retried } = task;
  const release = 'release' in start ? start.release : undefined;
  const ordinary = release !== undefined && endsOnRelease(task, release) ? toOrdinary(task, release) : undefined;
  if (task.kind !== 'durable') return ordinary;
  const journal = await readJournalZnodes(target.client, { layout: target.layout, taskId }, options);
  if (journal === undefined) return ordinary;
  const { znodes, record } = journal;
  const entries = znodes.map(({ entry }) => entry);
  const named = findRetryStep(entries, start);
  if (named === undefined && release === undefined) return undefined;
  // An earlier retry from a step may have ended before a worker applied it.
  const pending = retried?.from && retried.from.run > record.run ? retried.from.step : undefined;
  const ownZxid =
    znodes.find(({ entry }) => entry === named || entry.name === pending)?.czxid ?? Number.POSITIVE_INFINITY;
  const family = await new FamilyStore(target).read(task, options);
  const linked = await readFamilyOutlines(target, listOwnTasks(family.record.entries), options);
  // Later children belong to the clean-up of a cancellation.
  const interruptedZxid = znodes.find(({ entry }) => entry.name === INTERRUPTION_ENTRY)?.czxid ?? ownZxid;
  const { before } = splitAt(linked, Math.min(ownZxid, interruptedZxid));
  const earlier = release === undefined ? [] : before.filter((child) => !isRepairDue(family, child));
  const affected = await planRepairs(target, { ...request, children: earlier }, options);
  const cancelledChild = linked.find(isCancelledByOperator)?.taskId;
  if (named === undefined && affected.length === 0) return ordinary && { ...ordinary, cancelledChild };
  const zxid = affected.reduce((least, { task: child }) => Math.min(least, child.finishedZxid ?? least), ownZxid);
  const first = znodes.find(({ czxid }) => czxid >= zxid)?.entry;
  const { after } = splitAt(linked, zxid);
  const replaced = new Set(after);
  const repairs = affected.filter((repair) => !replaced.has(repair.task));
  const cause = repairs.find((repair) => repair.task.finishedZxid === zxid) ?? (first ? undefined : repairs[0]);
  const point = { step: first?.name, release };
  return {
    ...toOrdinary(task, release, listDiscardedWaits(entries, point)),
    ...point,
    label: cause ? `child ${family.record.listLinksTo(cause.task.taskId)[0]?.key}` : first && toRetryLabel(first),
    discarded: znodes.flatMap(({ entry, czxid }) => (czxid >= zxid ? entry.name : [])),
    completed: first === undefined ? [] : listCompleted(entries, first),
    parallel: first === undefined ? [] : listParallel(entries, first),
    children: after.map((child) => child.taskId),
    childHandlers: after.map(({ spec: { work } }) => (work.kind === 'handler' ? work.handler : work.kind)),
    repairs,
    cancelledChild,
    entries: toEntries(family, { after, repairs, firstRun: record.firstRun }),
    obstacle: findObstacle(task, family, [...after, ...repairs.map((repair) => repair.task)]),
  };
}

/** Returns the rewind and those of the descendants that it repairs, parents first. */
export function listRewinds(rewind: Rewind): readonly Rewind[] {
  return [rewind, ...rewind.repairs.flatMap(listRewinds)];
}

/**
 * Returns the first rewind with an obstacle. Unfinished tasks do not count: stopping them also stops their running
 * children.
 */
export function findBlocked(rewind: Rewind): Rewind | undefined {
  return listRewinds(rewind).find(({ task, obstacle }) => obstacle !== undefined && task.finishedZxid !== undefined);
}

/** Whether the release has produced the task's outcome, or is to produce it. A cancellation is not its outcome. */
function endsOnRelease({ kind, status, spec }: FamilyTask, release: string): boolean {
  if (kind === 'workflow' || spec.queue === NOTICE_QUEUE) return false;
  // The release in a cancelled durable task's status may only have run its clean-up. For a plain task, it ran the work.
  const isCleanUp = kind === 'durable' && status?.outcome === 'cancelled';
  return (status?.release === release && !isCleanUp) || spec.pinnedTo === release;
}

function isCancelledByOperator({ spec, status }: FamilyTask): boolean {
  return spec.attached === true && status !== undefined && findCanceller(status) === 'operator';
}

function toOrdinary(task: FamilyTask, release: string | undefined, waits = NO_WAITS): Rewind {
  return {
    task,
    release,
    label: undefined,
    discarded: [],
    completed: [],
    parallel: [],
    children: [],
    childHandlers: [],
    repairs: [],
    cancelledChild: undefined,
    entries: [],
    returned: waits.returned.map(({ name }) => name),
    awaitedAgain: waits.awaitedAgain.map(({ name, signal }) => ({ step: name, signals: [signal.name] })),
    obstacle: undefined,
  };
}

function listCompleted(entries: readonly JournalEntry[], first: JournalEntry): readonly string[] {
  const succeeded = entries.filter(({ state }) => state === 'succeeded');
  const names = new Set(succeeded.map(({ name }) => name));
  const undone = new Set(succeeded.flatMap(({ undoes }) => undoes ?? []));
  return listRetrySteps(entries.slice(entries.indexOf(first)))
    .filter(({ kind, state, undoes }) => kind === 'step' && state === 'succeeded' && undoes === undefined)
    .filter(({ name }) => !undone.has(name) && !names.has(toUndoName(name)))
    .map(({ name }) => toStepLabel(name));
}

/** Splits the children, in the order of their links, at the first one that was submitted after a transaction. */
function splitAt(children: readonly FamilyTask[], zxid: number): Record<'before' | 'after', readonly FamilyTask[]> {
  const first = children.findIndex(({ znode }) => znode.stat.czxid > zxid);
  return first === -1
    ? { before: children, after: [] }
    : { before: children.slice(0, first), after: children.slice(first) };
}

/**
 * Whether an earlier retry has already planned this child's repair, and postponed it until the handler submits the
 * child again. The parent is rewound already, so the child must not cause another rewind.
 */
function isRepairDue({ record }: Family, child: FamilyTask): boolean {
  const due = record.findDue(child.taskId);
  return due !== undefined && due.finishedZxid === child.finishedZxid && record.findRepair(child) !== undefined;
}

/**
 * Plans the retry of each child that has work of the release. Skips detached children, which are independent, and those
 * that the handler has cancelled.
 */
async function planRepairs(
  target: FamilyTarget,
  { task, start, ancestors = [], children }: RewindRequest & { readonly children: readonly FamilyTask[] },
  options: RequestOptions | undefined,
): Promise<readonly Rewind[]> {
  const line = [...ancestors, task.taskId];
  const candidates = children
    .filter(({ taskId, spec }) => spec.parent === task.taskId && spec.attached === true && !line.includes(taskId))
    .filter(({ status }) => status === undefined || status.outcome === 'succeeded' || !isSettledChild(status));
  const plans: (Rewind | undefined)[] = [];
  await eachLimited(candidates.entries(), JOURNALS_IN_FLIGHT, async ([at, child]) => {
    plans[at] = await planRewind(target, { task: child, start, ancestors: line }, options);
  });
  return plans.filter((plan) => plan !== undefined);
}

function toEntries(
  { record }: Family,
  { after, repairs, firstRun }: { after: readonly FamilyTask[]; repairs: readonly Rewind[]; firstRun: number },
): readonly FamilyEntry[] {
  // The ids of the new children must differ from those of every earlier run.
  const run = record.entries.reduce((last, one) => Math.max(last, one.run), Math.max(record.run, firstRun)) + 1;
  return [
    ...after.slice(0, 1).map(({ taskId }) => ({ kind: 'rewind', run, taskId }) as const),
    ...repairs.map(
      ({ task, release = '' }) => ({ kind: 'repair', run, taskId: task.taskId, taskRun: task.run, release }) as const,
    ),
  ];
}

function findObstacle(parent: FamilyTask, family: Family, children: readonly FamilyTask[]): Rewind['obstacle'] {
  if (children.length > 0 && family.record.entries.some((entry) => isInferred(entry) && entry.run >= 0))
    return 'unrecorded';
  // The primary stops the attached children of a cancelled run. Any other would run beside its replacement.
  const isStopping = decideStop(parent)?.cancellation !== undefined;
  const running = children.find(
    ({ finishedZxid, spec }) => finishedZxid === undefined && !(isStopping && spec.attached === true),
  );
  return running && { unfinished: running.taskId };
}

function listParallel(entries: readonly JournalEntry[], first: JournalEntry): readonly string[] {
  const { finishedAt = Number.POSITIVE_INFINITY } = first;
  const begun = new Set(
    entries.flatMap((entry) => (entry !== first && entry.startedAt < finishedAt ? entry.name : [])),
  );
  return listCompleted(entries, first).filter((name) => begun.has(name));
}
