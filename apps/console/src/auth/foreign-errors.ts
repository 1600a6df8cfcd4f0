/* A parent's errors, steps and log quote the errors of its children. Hides them from a caller that lacks a child's queue. */
import { chunk, codeOf } from '@reeve/base';
import type { TaskId, TaskReport } from '@reeve/sdk';
import type { IndexFilter, TaskIndex } from '@reeve/task-index';
import { isWorkflow, listStepQueues } from '@reeve/tasks';
import type { RequestContext } from '../api/route.ts';
import { indexMasked, queryHistory } from '../api/tasks/archived-tasks.ts';
import { TaskMasker } from '../sensitive/task-masker.ts';
import { type Caller, hasRight } from './caller.ts';

type Context = Pick<RequestContext, 'state' | 'caller' | 'signal'>;

const HIDDEN_TEXT = 'Hidden, because it may quote a task in a queue that you cannot access.';
const FAILED = ['failed', 'lost', 'cancelled', 'expired'] as const;
/** The limits of one query to history. */
const PARENTS_PER_QUERY = 100;
const CHILDREN_PER_QUERY = 1_000;
const DEPTH_MAX = 16;

/** Returns a masker for the texts of a task, or undefined if the caller may see them. */
export async function findTextHider(context: Context, { taskId, spec }: TaskReport): Promise<TaskMasker | undefined> {
  const { caller } = context;
  if (caller.queues === undefined) return undefined;
  // The definition tells before the index does, and also once the steps are deleted.
  const hasForeignStep =
    spec.work.kind === 'handler' && listStepQueues(spec.work).some((one) => isForeign(caller, one));
  if (!hasForeignStep && (await findQuoting(context, [taskId])).size === 0) return undefined;
  return new TaskMasker({ payload: [], result: [], published: [] }, HIDDEN_TEXT);
}

export async function hideForeignTexts(context: Context, report: TaskReport): Promise<TaskReport> {
  const { status, retry, attempts } = report;
  const hasError = (status?.error ?? retry?.lastError) !== undefined || attempts.some((one) => 'message' in one);
  // Most reports are polls of tasks that have not failed, and need no search.
  if (!hasError && !isWorkflow(report.spec)) return report;
  return (await findTextHider(context, report))?.maskReport(report) ?? report;
}

/** Hides such messages in the rows of a list. @param toTaskId returns the task whose error a row shows */
export async function hideForeignErrors<Row extends { readonly error?: { readonly message: string } | undefined }>(
  context: Context,
  rows: readonly Row[],
  toTaskId: (row: Row) => string,
): Promise<readonly Row[]> {
  if (context.caller.queues === undefined) return rows;
  const failed = rows.filter(({ error }) => error !== undefined).map((row) => toTaskId(row) as TaskId);
  const quoting = await findQuoting(context, failed);
  return rows.map((row) =>
    row.error && quoting.has(toTaskId(row) as TaskId) ? { ...row, error: { ...row.error, message: HIDDEN_TEXT } } : row,
  );
}

function isForeign(caller: Caller, queue: unknown): boolean {
  return typeof queue !== 'string' || !(caller.queues?.includes(queue) || hasRight(caller, 'read', queue));
}

/** Returns the tasks from which a chain of failed children leads into a foreign queue, or cannot be followed to its end. */
async function findQuoting(context: Context, taskIds: readonly TaskId[]): Promise<ReadonlySet<TaskId>> {
  const parents = new Map<TaskId, TaskId>();
  const quoting = new Set<TaskId>();
  const mark = (taskId: TaskId | undefined) => {
    for (let one = taskId; one !== undefined && !quoting.has(one); one = parents.get(one)) quoting.add(one);
  };
  let level = [...new Set(taskIds)];
  for (let depth = 0; level.length > 0 && depth < DEPTH_MAX; depth += 1) {
    const next = new Set<TaskId>();
    for (const some of chunk(level, PARENTS_PER_QUERY)) {
      const filter = { parent: some, state: FAILED } satisfies IndexFilter;
      const { archived, unsure } = await readArchivedChildren(context, filter);
      for (const taskId of unsure) mark(taskId);
      for (const index of archived ? [context.state.index, archived] : [context.state.index])
        for (const { taskId, kind } of index.page(filter, { limit: Number.POSITIVE_INFINITY }).tasks) {
          const parent = index.parentOf(taskId);
          if (parent === undefined) continue;
          parents.set(taskId, parent);
          if (quoting.has(taskId) || isForeign(context.caller, kind?.queue)) mark(parent);
          else next.add(taskId);
        }
    }
    level = [...next].filter((taskId) => !quoting.has(parents.get(taskId) as TaskId));
  }
  for (const taskId of level) mark(taskId);
  return quoting;
}

/** `unsure` has the parents that may have further children in the archive. */
async function readArchivedChildren(
  context: Context,
  filter: { readonly parent: readonly TaskId[]; readonly state: typeof FAILED },
): Promise<{ readonly archived?: TaskIndex; readonly unsure: readonly TaskId[] }> {
  const gone = filter.parent.filter((taskId) => !context.state.index.has(taskId));
  try {
    const page = await queryHistory(context, 'list', { filter, limit: CHILDREN_PER_QUERY });
    if (page === undefined) return { unsure: [] };
    return { archived: await indexMasked(context, page.runs), unsure: page.next === undefined ? [] : gone };
  } catch (error) {
    if (codeOf(error) !== 'history_unavailable') throw error;
    return { unsure: gone };
  }
}
