import { codeOf, ignoreCodes } from '@reeve/base';
import { CliError, usageError } from '@reeve/command/cli-error';
import { type Context, withReeve } from '@reeve/command/context';
import type { ExitCode } from '@reeve/command/exit-codes';
import { localIdentity } from '@reeve/command/input/local-identity';
import { moveTask } from '@reeve/operations/changes/move-task';
import type { Reeve, RetryResult, ShareableTaskHandle, TaskHandle, TaskId } from '@reeve/sdk';
import { getSession, notErasedError, TaskDeleter } from '@reeve/sdk/changing';
import { taskIdOf } from '@reeve/sdk/requests';
import { defined } from '../../input/defined.ts';
import { formatRetryPlan } from '../../output/retry-plan.ts';
import { changeEach } from '../change-each.ts';
import { awaitStatus } from '../submit/await-task.ts';
import { explainEarlyExit } from '../submit/early-exit.ts';
import { changeMatching, isByFilter, type RawChange } from './change-matching.ts';
import { pickRetryFlags } from './retry-flags.ts';

/** Parsed options of `reeve tasks cancel`. */
export interface RawCancel extends RawChange {
  readonly waitTimeout?: number;
}

/** Parsed options of `reeve tasks move`. */
export interface RawMove extends RawChange {
  readonly to: string;
}

/** `reeve tasks cancel`. With `--wait-timeout`, also waits until the tasks have finished. */
export async function cancelTasks(context: Context, ids: readonly string[], raw: RawCancel): Promise<ExitCode> {
  const { waitTimeout: waitTimeoutMs, reason, cascade, force } = raw;
  if (isByFilter(ids, raw)) {
    if (waitTimeoutMs === undefined) return changeMatching(context, 'cancel', raw);
    throw usageError('--wait-timeout requires task ids', 'Remove it, and check progress with "reeve tasks list".');
  }
  const { signal } = context;
  const by = localIdentity();
  return changeTasks(context, ids, async (task) => {
    await task.cancel({ signal, by, ...defined({ reason, cascade, force }) });
    if (waitTimeoutMs === undefined) return 'cancel requested';
    const ended = awaitStatus(context.output, { task, wait: { signal, timeoutMs: waitTimeoutMs } }).catch((error) => {
      throw explainEarlyExit(error, { tasks: [task], timeoutMs: waitTimeoutMs });
    });
    return (await ended).outcome;
  });
}

export function startTasks(context: Context, ids: readonly string[]): Promise<ExitCode> {
  return changeTasks(context, ids, async (task) => {
    await task.start({ signal: context.signal });
    return 'starts as soon as a worker is free';
  });
}

export async function retryTasks(context: Context, ids: readonly string[], raw: RawChange): Promise<ExitCode> {
  const { dryRun, ...others } = raw;
  if (isByFilter(ids, others)) return changeMatching(context, 'retry', raw);
  const options = { signal: context.signal, by: localIdentity(), dryRun, ...pickRetryFlags(raw) };
  return changeTasks(context, ids, async (task) => {
    const result: RetryResult = await task.retry(options);
    const { taskId, ...plan } = result;
    if (taskId !== task.taskId) return { done: `submitted again as ${taskId}`, newTaskId: taskId };
    return { done: dryRun ? 'can be retried' : 'waiting again', ...plan, details: formatRetryPlan(result) };
  });
}

export async function moveTasks(context: Context, ids: readonly string[], raw: RawMove): Promise<ExitCode> {
  if (isByFilter(ids, raw)) return changeMatching(context, 'move', raw);
  const { to } = raw;
  return changeTasks(context, ids, async (task, reeve) => {
    // The store sees only the attempts that have ended.
    const isWaiting = (await task.describe()).state === 'waiting';
    if (!isWaiting || !(await moveTask(getSession(reeve), task.taskId, { to, signal: context.signal })))
      throw await wrongStateError(task, 'only waiting tasks that have never started can be moved');
    return `moved to ${to}`;
  });
}

export async function deleteTasks(context: Context, ids: readonly string[], raw: RawChange): Promise<ExitCode> {
  if (isByFilter(ids, raw)) return changeMatching(context, 'delete', raw);
  return changeTasks(context, ids, async (task, reeve) => {
    const { signal } = context;
    const deleted = await new TaskDeleter(getSession(reeve)).delete([task.taskId], { signal });
    const { history } = getSession(reeve);
    const isArchived = () =>
      task.describe({ signal }).then(
        ({ archived }) => archived === true,
        async (error: unknown) => {
          if (codeOf(error) === 'task_unknown') await history.requireNotDisabled({ signal });
          throw error;
        },
      );
    // An archive that cannot be asked may hold the task.
    if (deleted.length === 0 && (await isArchived().catch(ignoreCodes('history_unavailable'))) === false)
      throw await wrongStateError(task, 'only finished tasks can be deleted, and none that an unfinished task needs');
    if ((await history.erase([task.taskId], { signal })) === 'pending') throw notErasedError();
    return 'deleted';
  });
}

/** Builds the error for a task whose state does not allow the change. @throws ReeveError `task_unknown` */
async function wrongStateError(task: TaskHandle, rule: string): Promise<CliError> {
  const { state } = await task.describe();
  return new CliError({ code: 'refused', taskId: task.taskId }, `Task ${task.taskId} is ${state}: ${rule}`);
}

async function changeTasks(
  context: Context,
  ids: readonly string[],
  change: (
    task: ShareableTaskHandle,
    reeve: Reeve,
  ) => Promise<string | { done: string; newTaskId?: TaskId; details?: string }>,
): Promise<ExitCode> {
  const taskIds = ids.map(taskIdOf);
  return withReeve(context, (reeve) => {
    const tasks = taskIds.map((taskId) => reeve.task(taskId));
    return changeEach(context, tasks, {
      about: ({ taskId }) => ({ taskId }),
      change: async (task) => {
        const { taskId } = task;
        const result = await change(task, reeve);
        const { details = '', ...value } = { taskId, ...(typeof result === 'string' ? { done: result } : result) };
        return { value, text: `${taskId}  ${value.done}${details}` };
      },
    });
  });
}
