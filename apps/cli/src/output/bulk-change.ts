import type { ChangeProgress } from '@reeve/sdk/changing';
import type { Change, ChangeCounts, TaskGroup } from '@reeve/task-index';
import { count, formatTime, withThousands } from './format.ts';
import type { Output } from './output.ts';
import { renderTable } from './table.ts';

/** Whoever sees so many kinds of tasks reads no further. */
const KINDS_MAX = 10;
const WHAT_MAX = 40;

/** What was done to tasks. */
export const DONE: Readonly<Record<Change, string>> = {
  retry: 'retried',
  cancel: 'cancelled',
  move: 'moved',
  delete: 'deleted',
};

/** What is asked before it happens to some tasks. */
export const QUESTIONS: Readonly<Record<Change, (which: string, to?: string) => string>> = {
  retry: (which) => `Run ${which} again?`,
  cancel: (which) => `Cancel ${which}?`,
  move: (which, to) => `Move ${which} to ${to}?`,
  delete: (which) => `Delete ${which}, with payloads, results and logs?`,
};

/** How many tasks a change is about, and which. */
export function countsText({ tasks, leftOut: { once }, by }: ChangeCounts, { colors, width }: Output): string {
  const left = once === 0 ? [] : [`${count(once, 'task')} left out that may run only once: see --include-once`];
  if (tasks === 0) return ['no task fits', ...left].join('\n');
  const others = by.length - KINDS_MAX;
  const columns = [
    { head: 'TASKS', text: ({ tasks: some }: TaskGroup) => withThousands(some), align: 'right' as const },
    { head: 'WHAT', text: ({ handler, command }: TaskGroup) => handler ?? command ?? '?', widthMax: WHAT_MAX },
    { head: 'QUEUE', text: ({ queue }: TaskGroup) => queue ?? '?' },
  ];
  return [
    `${count(tasks, 'task')}, submitted ${spanText(by)}`,
    renderTable(columns, by.slice(0, KINDS_MAX), { colors, width }),
    ...(others > 0 ? [`and ${count(others, 'other kind')}`] : []),
    ...left,
  ].join('\n');
}

function spanText(by: readonly TaskGroup[]): string {
  const now = Date.now();
  const first = by.reduce((least, { firstAt }) => Math.min(least, firstAt), Number.POSITIVE_INFINITY);
  const last = by.reduce((most, { lastAt }) => Math.max(most, lastAt), 0);
  const [from, to] = [formatTime(first, now), formatTime(last, now)];
  return from === to ? from : `${from} to ${to}`;
}

/** How far a change has come, or what it has come to: `retried 812 of 2,318 tasks; 3 had changed meanwhile`. */
export function outcomeText(what: Change, { done, skipped, failed, tasks }: ChangeProgress): string {
  const isWhole = done + skipped + failed >= tasks;
  return [
    `${DONE[what]} ${isWhole ? '' : `${withThousands(done)} of `}${count(isWhole ? done : tasks, 'task')}`,
    ...(skipped > 0 ? [`${withThousands(skipped)} had changed meanwhile`] : []),
    ...(failed > 0 ? [`${withThousands(failed)} could not, as another task has their unique key`] : []),
    ...(isWhole ? [] : ['the same command goes on with the rest']),
  ].join('; ');
}
