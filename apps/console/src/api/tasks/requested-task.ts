import {
  ReeveError,
  type ShareableTaskHandle,
  type TaskId,
  type TaskReport,
  type TaskSteps,
  taskIdOf,
} from '@reeve/sdk';
import { requireQueueOfTask } from '../../auth/caller.ts';
import { readShared } from '../freshness.ts';
import type { RequestContext } from '../route.ts';

/** @throws ReeveError `invalid_task` */
export function parseTaskId(text = ''): TaskId {
  return taskIdOf(text.toLowerCase());
}

/** Reads the task named in the path, if the caller may access its queue. */
export async function readRequestedTask(context: RequestContext): Promise<TaskReport> {
  const task = context.state.reeve.task(parseTaskId(context.params.id));
  const report = await readShared(context, task.taskId, (options) => task.describe(options));
  requireQueueOfTask(context.caller, report.spec);
  return report;
}

/** Like `readRequestedTask`, but follows an outbox row to the task that it has joined. The returned context names that task. */
export async function readAwaitedTask<Context extends RequestContext>(
  requested: Context,
): Promise<{ readonly context: Context; readonly report: TaskReport }> {
  try {
    return { context: requested, report: await readRequestedTask(requested) };
  } catch (error) {
    const id = error instanceof ReeveError ? error.facts.joinedTaskId : undefined;
    if (id === undefined) throw error;
    const context = { ...requested, params: { ...requested.params, id } };
    return { context, report: await readRequestedTask(context) };
  }
}

/** Returns the task named in the path, after checking the caller's queue restriction. */
export async function openRequestedTask(context: RequestContext): Promise<ShareableTaskHandle> {
  if (context.caller.queues !== undefined) await readRequestedTask(context);
  return context.state.reeve.task(parseTaskId(context.params.id));
}

/** Reads the steps of the task named in the path, if the caller may access its queue. */
export async function readRequestedSteps(context: RequestContext): Promise<TaskSteps> {
  const task = await openRequestedTask(context);
  return readShared(context, `steps ${task.taskId}`, (options) => task.steps(options));
}
