import type { RequestOptions } from '@reeve/client';
import {
  type AdoptionTarget,
  type Family,
  type FamilyTask,
  readFamilyOutlines,
  readJournalZnodes,
} from '@reeve/task-store';
import { type FamilyEntry, listOwnTasks, type TaskId } from '@reeve/tasks';
import {
  findRetryStep,
  type JournalEntry,
  type KeptOutcome,
  listKeptOutcomes,
  listRetrySteps,
  type RetryStart,
  rewindJournal,
} from '@reeve/tasks/journal';
import { ReeveError } from '../reeve-error.ts';
import type { RetryOptions } from '../results/task-handle.ts';
import { invalidArgument, quoteValue } from '../submit/argument-checks.ts';

const NAMED_MAX = 50;

export type StartOptions = Pick<RetryOptions, 'from' | 'fromRelease'> & { readonly fresh?: boolean | undefined };

/** The retry of a durable task from a step. */
export interface Rewind {
  readonly step: string;
  /** The children that start over. */
  readonly children: readonly TaskId[];
  /** Discards them in the task's record. */
  readonly entries: readonly FamilyEntry[];
}

interface RewindRequest {
  readonly root: FamilyTask;
  readonly family: Family;
  readonly start: RetryStart;
}

/** @throws ReeveError `invalid_argument` */
export function parseRetryStart({ from, fromRelease, fresh }: StartOptions): RetryStart | undefined {
  const given = Object.entries({ from, fromRelease }).filter(([, value]) => value !== undefined);
  for (const [name, value] of given) {
    if (typeof value !== 'string' || value === '')
      throw invalidArgument(`Invalid \`${name}\` ${quoteValue(value)}: expected a non-empty string.`);
  }
  if (given.length + Number(fresh === true) > 1)
    throw invalidArgument('Pass only one of `from` (--from), `fromRelease` (--from-release) and `fresh` (--fresh).');
  if (from !== undefined) return { step: from };
  return fromRelease === undefined ? undefined : { release: fromRelease };
}

/** @param known the names of the steps, or of their releases */
export function unknownStartError(start: RetryStart, known: Iterable<string>): ReeveError {
  const names = [...new Set(known)];
  const shown = names.slice(0, NAMED_MAX).map(quoteValue).join(', ') || 'none';
  const list = names.length > NAMED_MAX ? `${shown} and ${names.length - NAMED_MAX} more` : shown;
  return 'step' in start
    ? invalidArgument(`Unknown step ${quoteValue(start.step)}. Recorded steps: ${list}.`)
    : invalidArgument(`No step was recorded on release ${quoteValue(start.release)}. Releases of the steps: ${list}.`);
}

/** Writes nothing. @throws ReeveError `invalid_argument`, `task_not_finished`, `task_not_resumable` */
export async function planRewind(
  target: AdoptionTarget,
  { root, family, start }: RewindRequest,
  request: RequestOptions,
): Promise<Rewind> {
  const { taskId, run, retried } = root;
  const journal = await readJournalZnodes(target.client, { layout: target.layout, taskId }, request);
  const entries = journal?.znodes.map(({ entry }) => entry) ?? [];
  const named = findRetryStep(entries, start);
  if (journal === undefined || named === undefined) {
    const known = listRetrySteps(entries).flatMap(({ name, kind, release }) =>
      'step' in start ? name : ((kind === 'step' ? release : undefined) ?? []),
    );
    throw unknownStartError(start, known);
  }
  // An earlier retry from a step may have ended before a worker applied it.
  const pending = retried?.from && retried.from.run > journal.record.run ? retried.from.step : undefined;
  const { entry, czxid } = journal.znodes.find(({ entry }) => entry === named || entry.name === pending) ?? {
    entry: named,
    czxid: 0,
  };
  const linked = listOwnTasks(family.record.entries);
  const tasks = await readFamilyOutlines(target, linked, request);
  const first = tasks.findIndex(({ znode }) => znode.stat.czxid > czxid);
  const children = first === -1 ? [] : tasks.slice(first);
  const [firstChild] = children;
  if (firstChild === undefined) return { step: entry.name, children: [], entries: [] };
  requireReplaceable({ root, family, start }, children);
  // The ids of the new children must differ from those of every earlier run.
  const lastRun = family.record.entries.reduce(
    (last, one) => Math.max(last, one.run),
    Math.max(run, journal.record.firstRun),
  );
  return {
    step: entry.name,
    children: children.map((child) => child.taskId),
    entries: [{ kind: 'rewind', run: lastRun + 1, taskId: firstChild.taskId }],
  };
}

/** Like `listKeptOutcomes`, without what starts over. @param family with the entries of the rewind */
export function listKeptBefore(
  { step }: Rewind,
  { entries, family }: { readonly entries: readonly JournalEntry[]; readonly family: Family },
): readonly KeptOutcome[] {
  const kept = listKeptOutcomes(rewindJournal(entries, { step, run: family.record.run + 1, toHash: (name) => name }));
  return kept.filter(({ kind, name }) => kind !== 'child' || family.record.listTasks(name).length > 0);
}

function requireReplaceable({ root, family }: RewindRequest, children: readonly FamilyTask[]): void {
  if (family.isInferred) {
    const message = `Task ${root.taskId} cannot start its children over, because a process of version 1.2 may have submitted them without a record. Retry it with \`fresh\` (--fresh).`;
    throw new ReeveError({ code: 'task_not_resumable', taskId: root.taskId }, message);
  }
  // The primary stops the attached children of a cancelled run. Any other would run beside its replacement.
  const isStopped = ({ spec }: FamilyTask) => root.status?.outcome === 'cancelled' && spec.attached === true;
  const running = children.find((child) => child.finishedZxid === undefined && !isStopped(child));
  if (running === undefined) return;
  throw new ReeveError(
    { code: 'task_not_finished', taskId: running.taskId, advice: 'Wait for that task, or cancel it.' },
    `Cannot start the children of task ${root.taskId} over: its child ${running.taskId} is unfinished.`,
  );
}
