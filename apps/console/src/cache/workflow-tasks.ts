import { sleep } from '@reeve/base/timers';
import type { TaskReport } from '@reeve/sdk';
import { childTime } from '@reeve/sdk/following';
import type { IndexedTask, TaskIndex } from '@reeve/task-index';
import { groupTasks, type IndexedState, type IndexFilter } from '@reeve/task-index';
import { parseWorkflowName } from '@reeve/tasks';

/** The index learns of a task before it has read its spec. This bounds the wait for that read. */
const READ_MS_MAX = 1_000;
const FIRST_WAIT_MS = 20;

type Children = { readonly task: TaskReport; readonly parent: TaskReport['taskId'] };
type StepTask = ReturnType<typeof toStepTask>[number];

/**
 * Returns a workflow's step tasks from the index. For a finished workflow, it first waits for the index to catch up.
 */
export async function listWorkflowTasks(
  index: TaskIndex,
  children: Children,
  signal: AbortSignal,
): Promise<readonly StepTask[]> {
  await awaitRead(index, children, signal);
  return listStepTasks(index, children.parent);
}

async function awaitRead(
  index: TaskIndex,
  { task: { taskId, state, status }, parent }: Children,
  signal: AbortSignal,
): Promise<void> {
  // All children share one id timestamp, so the range scan touches no other tasks.
  const time = childTime(parent);
  const near = { since: time, until: time + 1 };
  const isRead = () =>
    index.stateOf(taskId) === state && index.page(near, ALL).tasks.every(({ kind }) => kind !== undefined);
  for (let waitMs = FIRST_WAIT_MS; status !== undefined && waitMs < READ_MS_MAX && !isRead(); waitMs *= 2)
    await sleep(waitMs, { signal });
}

/** Returns the tasks that a workflow's record links. For a finished workflow, it first waits for the index to catch up. */
export async function findWorkflowTasks(
  index: TaskIndex,
  { task, taskIds }: { readonly task: TaskReport; readonly taskIds: readonly TaskReport['taskId'][] },
  signal: AbortSignal,
): Promise<readonly StepTask[]> {
  await awaitRead(index, { task, parent: task.taskId }, signal);
  return taskIds
    .flatMap((taskId) => index.get(taskId) ?? [])
    .flatMap((found) => toStepTask({ ...found, tags: found.tags ?? {} }));
}

/** Returns the step tasks that an index has now. */
export function listStepTasks(index: TaskIndex | undefined, parent: TaskReport['taskId']): readonly StepTask[] {
  const since = childTime(parent);
  return index?.page({ since, until: since + 1, parent: [parent] }, ALL).tasks.flatMap(toStepTask) ?? [];
}

const ALL = { limit: Number.POSITIVE_INFINITY };

function toStepTask({ taskId, state, tags, attempts, notBefore, startedAt, finishedAt, cause }: IndexedTask) {
  if (tags === undefined) return [];
  // The ids cannot order two tasks of one step, but the later task began after the earlier one finished.
  const submittedAt = notBefore ?? startedAt ?? finishedAt ?? Number.POSITIVE_INFINITY;
  return [{ taskId, tags, state, submittedAt, attempts, startedAt, finishedAt, message: cause?.message }];
}

export interface WorkflowRuns {
  readonly name: string;
  readonly runs: Readonly<Partial<Record<IndexedState, number>>>;
  readonly latest: IndexedTask;
}

/** Lists the workflows that have matching runs, most recently submitted first. */
export function workflowRuns(index: TaskIndex, filter: IndexFilter): readonly WorkflowRuns[] {
  const handler = workflowHandlers(index);
  if (handler.length === 0) return [];
  const { groups } = groupTasks(index.rows, { ...filter, handler }, ['handler', 'state']);
  // Task ids sort by time.
  const newestFirst = groups.toSorted((a, b) => (a.latest < b.latest ? 1 : -1));
  const found = new Map<string, WorkflowRuns>();
  for (const { handler: name = '', state = 'waiting', tasks, latest } of newestFirst) {
    const known = found.get(name);
    const task = known?.latest ?? index.get(latest);
    if (task !== undefined)
      found.set(name, {
        name: parseWorkflowName(name) ?? name,
        runs: { ...known?.runs, [state]: tasks },
        latest: task,
      });
  }
  return [...found.values()];
}

/** Returns the handler names that denote workflows. */
function workflowHandlers({ rows: { kinds } }: TaskIndex): readonly string[] {
  const handlers = Array.from({ length: kinds.size }, (_, at) => kinds.at(at)?.handler ?? '');
  return [...new Set(handlers)].filter((handler) => parseWorkflowName(handler) !== undefined);
}
