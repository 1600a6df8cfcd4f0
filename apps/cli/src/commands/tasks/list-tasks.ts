import { type Context, withReeve } from '@reeve/command/context';
import { ago, describeStatus, describeWork, paintState, tagsText } from '@reeve/command/output/format';
import type { Output } from '@reeve/command/output/output';
import { type Column, renderTable } from '@reeve/command/output/table';
import { readWaitingReasons } from '@reeve/operations/query/listed-reasons';
import type { Reeve, TaskSummary } from '@reeve/sdk';
import { decryptPage, getSession, listWithArchived, MatchingTasks } from '@reeve/sdk/changing';
import { taskIdOf } from '@reeve/sdk/requests';
import { type RawFilter, toFilter } from './filter-options.ts';

/** Parsed options of `reeve tasks list`. */
export interface RawList extends RawFilter {
  readonly limit: number;
  readonly before?: string;
}

const PAGE_MAX = 1_000;
/** Maximum width of the payload, command and tags columns on a terminal. */
const COLUMN_WIDTH_MAX = 40;

export async function listTasks(context: Context, raw: RawList): Promise<void> {
  const { output, signal } = context;
  const filter = (await toFilter(raw)) ?? {};
  let before = raw.before === undefined ? undefined : taskIdOf(raw.before);
  let hasWarned = false;
  return withReeve(context, async (reeve) => {
    for (let left = raw.limit; left > 0 && !signal.aborted;) {
      const query = { filter, limit: Math.min(left, PAGE_MAX), before };
      const session = getSession(reeve);
      const page = await listWithArchived(session, query, { signal });
      const { tasks, next, incomplete } = await decryptPage(session.connection, page);
      if (incomplete !== undefined && !hasWarned) output.note(`Warning: ${incomplete.message}`);
      hasWarned ||= incomplete !== undefined;
      await print(context, reeve, tasks);
      left -= tasks.length;
      before = next;
      if (before === undefined) return;
    }
    output.note(output.colors.dim(`More tasks exist. Pass --before ${before}, or increase --limit.`));
  });
}

export async function countTasks(context: Context, raw: RawFilter): Promise<undefined> {
  const filter = (await toFilter(raw)) ?? {};
  const tasks = await withReeve(context, (reeve) => new MatchingTasks(getSession(reeve), filter).count(context.signal));
  await context.output.show({ tasks }, () => String(tasks));
}

async function print({ output, signal }: Context, reeve: Reeve, tasks: readonly TaskSummary[]): Promise<void> {
  if (output.format === 'json') for (const task of tasks) await output.json(task);
  else if (tasks.length > 0) {
    const unfinished = tasks.filter(({ state }) => state === 'waiting' || state === 'running');
    const reasons =
      unfinished.length === 0 ? undefined : await readWaitingReasons(getSession(reeve), unfinished, signal);
    const details = { head: 'DETAILS', text: (task: TaskSummary) => reasons?.get(task.taskId) ?? formatDetails(task) };
    await output.line(renderTable([...buildColumns(output, tasks, Date.now()), details], tasks, output));
  }
}

function buildColumns({ colors }: Output, tasks: readonly TaskSummary[], now: number): readonly Column<TaskSummary>[] {
  const haveTags = tasks.some(({ spec }) => spec?.tags !== undefined);
  const tags: Column<TaskSummary> = {
    head: 'TAGS',
    text: ({ spec }) => tagsText(spec?.tags) ?? '',
    widthMax: COLUMN_WIDTH_MAX,
  };
  return [
    { head: 'TASK', text: ({ taskId }) => taskId },
    { head: 'STATE', text: ({ state }) => state, paint: ({ state }) => paintState(state, colors) },
    { head: 'QUEUE', text: ({ spec }) => spec?.queue ?? '?' },
    { head: 'AGE', text: ({ spec }) => (spec === undefined ? '?' : ago(spec.submittedAt, now)), align: 'right' },
    {
      head: 'HANDLER',
      text: ({ spec }) => (spec === undefined ? '?' : describeWork(spec)),
      widthMax: COLUMN_WIDTH_MAX,
    },
    ...(haveTags ? [tags] : []),
  ];
}

function formatDetails({ status, workerId, problem }: TaskSummary): string {
  if (problem !== undefined) return problem;
  if (status !== undefined) return describeStatus(status);
  return workerId === undefined ? '' : `on ${workerId}`;
}
