import type { Coordination, RequestOptions } from '@reeve/client';
import { type Family, findBlocked, type Rewind, readJournal } from '@reeve/task-store';
import type { Layout, TaskId } from '@reeve/tasks';
import {
  type JournalEntry,
  type KeptOutcome,
  listEntryReleases,
  listKeptOutcomes,
  listReleaseWork,
  listRetrySteps,
  type RetryStart,
  rewindJournal,
  toStepLabel,
} from '@reeve/tasks/journal';
import { ReeveError } from '../reeve-error.ts';
import type { RetryOptions } from '../results/task-handle.ts';
import { invalidArgument, quoteValue } from '../submit/argument-checks.ts';

const PARALLEL_NAMED_MAX = 5;
const NAMED_MAX = 50;

export type StartOptions = Pick<RetryOptions, 'from' | 'fromRelease' | 'repeatCaught'> & {
  readonly fresh?: boolean | undefined;
};

/** @throws ReeveError `invalid_argument` */
export function parseRetryStart({ from, fromRelease, fresh, repeatCaught }: StartOptions): RetryStart | undefined {
  const given = Object.entries({ from, fromRelease }).filter(([, value]) => value !== undefined);
  for (const [name, value] of given) {
    if (typeof value !== 'string' || value === '')
      throw invalidArgument(`Invalid \`${name}\` ${quoteValue(value)}: expected a non-empty string.`);
  }
  if (given.length + Number(fresh === true) > 1)
    throw invalidArgument('Pass only one of `from` (--from), `fromRelease` (--from-release) and `fresh` (--fresh).');
  if (repeatCaught === true && (given.length > 0 || fresh === true))
    throw invalidArgument('`repeatCaught` (--repeat-caught) cannot be combined with `from`, `fromRelease` or `fresh`.');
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
    : invalidArgument(`The task has no work of release ${quoteValue(start.release)}. Releases of the steps: ${list}.`);
}

export function workflowReleaseError(taskId: TaskId): ReeveError {
  return invalidArgument(`Task ${taskId} is a workflow, which cannot be retried from a release.`, {
    advice: 'Retry it with `from` (--from) and the first step that ran on that release.',
  });
}

export function notDurableError(taskId: TaskId): ReeveError {
  return invalidArgument(
    `\`repeatCaught\` (--repeat-caught) does not apply to task ${taskId}, which has not run a durable handler.`,
    {
      advice: 'Retry it without that option. In a workflow, first retry the task of the durable step with it.',
    },
  );
}

/** Returns the names of a task's steps, or of their releases. @throws RecordError */
export async function listStartNames(
  { client, layout }: { readonly client: Coordination; readonly layout: Layout },
  { taskId, start }: { readonly taskId: TaskId; readonly start: RetryStart },
  request: RequestOptions,
): Promise<readonly string[]> {
  const { entries = [] } = (await readJournal(client, { layout, taskId }, request)) ?? {};
  return 'step' in start
    ? listRetrySteps(entries).map(({ name }) => toStepLabel(name))
    : listReleaseWork(entries).flatMap(listEntryReleases);
}

/** Like `listKeptOutcomes`, without what runs again. @param family with the entries of the rewind */
export function listKeptBefore(
  { step, label: after = '', returned }: Rewind,
  { entries, family }: { readonly entries: readonly JournalEntry[]; readonly family: Family },
): readonly KeptOutcome[] {
  const rewind = { run: family.record.run + 1, toHash: (name: string) => name };
  const kept = listKeptOutcomes(step === undefined ? entries : rewindJournal(entries, { step, ...rewind }));
  return [
    ...returned.map((name) => ({ kind: 'signal', name, after }) as const),
    ...kept.filter(({ kind, name }) => kind !== 'child' || family.record.listTasks(name).length > 0),
  ];
}

/** @throws ReeveError `task_not_finished`, `task_not_resumable` */
export function requireUnblocked(rewind: Rewind): void {
  const { task, obstacle } = findBlocked(rewind) ?? {};
  if (task === undefined || obstacle === undefined) return;
  if (obstacle === 'unrecorded') {
    const message = `Task ${task.taskId} cannot start its children over, because the order in which it submitted them was not recorded. Retry it with \`fresh\` (--fresh).`;
    throw new ReeveError({ code: 'task_not_resumable', taskId: task.taskId }, message);
  }
  throw new ReeveError(
    { code: 'task_not_finished', taskId: obstacle.unfinished, advice: 'Wait for that task, or cancel it.' },
    `Cannot run the children of task ${task.taskId} again: its child ${obstacle.unfinished} is unfinished.`,
  );
}

export function describeParallel({ parallel }: Rewind): string | undefined {
  if (parallel.length === 0) return undefined;
  const names = parallel.slice(0, PARALLEL_NAMED_MAX).map(quoteValue);
  const more = parallel.length > names.length ? ` and ${parallel.length - names.length} more` : '';
  return `These parallel steps have completed, and also run again without being undone: ${names.join(', ')}${more}.`;
}
