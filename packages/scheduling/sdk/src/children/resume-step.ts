import { isDeepStrictEqual } from 'node:util';
import { codeOf } from '@reeve/base';
import { TaskStore } from '@reeve/task-store';
import { isWorkflow, type TaskId } from '@reeve/tasks';
import { TaskRetrier } from '../durable/task-retrier.ts';
import { ReeveError } from '../reeve-error.ts';
import type { HandleContext } from '../results/submitted-task.ts';
import type { Parent } from './child-id.ts';

interface StepResumption {
  readonly taskId: TaskId;
  /** Also retries a task that is not a durable handler. */
  readonly isAnyKind?: true;
  readonly workflow: Parent;
  /** Aborted when the workflow's attempt ends. A late retry would run beside the steps of its next run. */
  readonly signal: AbortSignal;
}

/**
 * Retries the task of a workflow step under its own id, so that it keeps its steps, children and idempotency keys.
 * Idempotent within a run of the workflow. Returns false unless it is a durable handler: a new task replaces any other.
 */
export async function resumeStep(
  context: Pick<HandleContext, 'connection' | 'layout'>,
  { taskId, isAnyKind, workflow, signal }: StepResumption,
): Promise<boolean> {
  const { connection, layout } = context;
  const task = await connection.run(async (client, request) => {
    const qualifies = isAnyKind ?? (await client.exists(layout.stepsOf(taskId), request));
    return qualifies && new TaskStore(client, layout).describe(taskId, request);
  }, {});
  if (task === undefined || (!isAnyKind && isWorkflow(task.spec))) return false;
  const resumedBy = { taskId: workflow.taskId, redriven: workflow.redriven };
  if (isDeepStrictEqual(task.retried?.resumedBy, resumedBy)) return true;
  try {
    await new TaskRetrier(context).retry(taskId, { retried: { at: Date.now(), resumedBy }, signal });
  } catch (error) {
    if (error instanceof ReeveError && error.facts.reason === 'no_auth') {
      const message = `only an operator may resume the task ${taskId}. Retry that task, and then the workflow.`;
      throw new ReeveError(error.facts, message, { cause: error });
    }
    if (codeOf(error) !== 'task_not_finished') throw error;
  }
  return true;
}
