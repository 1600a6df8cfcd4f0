import { count, formatTime, withThousands } from '@reeve/command/output/format';
import type { Output } from '@reeve/command/output/output';
import type { Column } from '@reeve/command/output/table';
import { renderTable } from '@reeve/command/output/table';
import type { ChangeProgress, Selection } from '@reeve/sdk/changing';
import type { Change, ChangeCounts, TaskGroup } from '@reeve/task-index';

/** Maximum number of task groups to list. */
const GROUPS_MAX = 10;
const COLUMN_WIDTH_MAX = 40;

/** The past tense of each change. */
export const DONE: Readonly<Record<Change, string>> = {
  retry: 'retried',
  cancel: 'cancelled',
  move: 'moved',
  repin: 'repinned',
  delete: 'deleted',
};

/** The confirmation prompt of each change. */
export const QUESTIONS: Readonly<Record<Change, (which: string, to?: string) => string>> = {
  retry: (which) => `Retry ${which}?`,
  cancel: (which) => `Cancel ${which}?`,
  move: (which, to) => `Move ${which} to ${to}?`,
  repin: (which, to) => (to === undefined ? `Unpin ${which}?` : `Pin ${which} to ${to}?`),
  delete: (which) => `Delete ${which}, including payloads, results and logs?`,
};

/** Summarizes the tasks that a bulk change would affect. */
export function countsText(
  { tasks, leftOut: { once, children, rerun, refused, orphaned, superseded }, by }: ChangeCounts,
  { colors, width }: Output,
): string {
  const left = [
    ...(once === 0
      ? []
      : [`Skipped ${count(once, 'task')} that would repeat at-most-once work; pass --include-once to include them`]),
    ...(refused === 0 ? [] : [`Refused ${count(refused, 'task')}; retry one by its id with --dry-run to see why`]),
    ...(orphaned === 0
      ? []
      : [
          `Skipped ${count(orphaned, 'child task')} of a deleted workflow or durable task, which may have used a fallback or undone its work; pass an id to retry one anyway`,
        ]),
    ...(superseded === 0
      ? []
      : [`Skipped ${count(superseded, 'task')} superseded by a later task with the same deduplication key`]),
    ...(children === 0 ? [] : [`Skipped ${count(children, 'child task')} covered by the retry of a parent task`]),
    ...(rerun === 0 ? [] : [`Skipped ${count(rerun, 'task')} replaced by a rerun; pass an id to retry one anyway`]),
  ];
  if (tasks === 0) return ['No tasks match', ...left].join('\n');
  const others = by.length - GROUPS_MAX;
  const columns: readonly Column<TaskGroup>[] = [
    { head: 'TASKS', text: ({ tasks: some }) => withThousands(some), align: 'right' },
    {
      head: 'HANDLER',
      text: ({ handler, command }) => handler ?? command ?? '?',
      widthMax: COLUMN_WIDTH_MAX,
    },
    { head: 'QUEUE', text: ({ queue }) => queue ?? '?' },
  ];
  return [
    `${count(tasks, 'task')}, submitted ${spanText(by)}`,
    renderTable(columns, by.slice(0, GROUPS_MAX), { colors, width }),
    ...(others > 0 ? [`and ${count(others, 'more group')}`] : []),
    ...left,
  ].join('\n');
}

/** Says which archived tasks a bulk retry leaves out. */
export function describeArchived({ tasks, complete }: NonNullable<Selection['archived']>): string {
  const which = tasks === 0 ? 'any archived tasks' : `${complete ? '' : 'at least '}${count(tasks, 'archived task')}`;
  return `A retry by filter leaves out ${which}. To run them again as new tasks, pass their ids from "reeve tasks list".`;
}

function spanText(by: readonly TaskGroup[]): string {
  const now = Date.now();
  const first = by.reduce((least, { firstAt }) => Math.min(least, firstAt), Number.POSITIVE_INFINITY);
  const last = by.reduce((most, { lastAt }) => Math.max(most, lastAt), 0);
  const [from, to] = [formatTime(first, now), formatTime(last, now)];
  return from === to ? from : `${from} to ${to}`;
}

/** Says how to continue a change without counting its tasks again. */
export function describeContinuation(upTo: number): string {
  return `run the same command again with --up-to ${upTo} to continue`;
}

const SKIPPED: Readonly<Record<Change, string>> = {
  retry: 'their state changed, an unfinished task needs them, or a newer task replaces them',
  cancel: 'their state changed',
  move: 'their state changed',
  repin: 'their state changed or they have that pin already',
  delete: 'their state changed or an unfinished task needs them',
};

/**
 * Formats the progress or result of a bulk change: `retried 812 of 2,318 tasks; 3 skipped because their state changed`.
 */
export function outcomeText(what: Change, { done, skipped, failed, tasks }: ChangeProgress, upTo: number): string {
  const isComplete = done + skipped + failed >= tasks;
  return [
    `${DONE[what]} ${isComplete ? '' : `${withThousands(done)} of `}${count(isComplete ? done : tasks, 'task')}`,
    ...(skipped > 0 ? [`${withThousands(skipped)} skipped because ${SKIPPED[what]}`] : []),
    ...(failed > 0
      ? [
          `${withThousands(failed)} failed because another task holds their deduplication key, or they need a flag such as --keep or --fresh`,
        ]
      : []),
    ...(isComplete ? [] : [describeContinuation(upTo)]),
  ].join('; ');
}
