import { type TaskHandle, type TaskId, type TaskReport, taskIdOf } from '@reeve/sdk';
import { requireQueue } from '../../auth/caller.ts';
import { readFor } from '../freshness.ts';
import type { Asked } from '../route.ts';

/** @throws ReeveError `invalid_task` */
export function idIn(text = ''): TaskId {
  return taskIdOf(text.toLowerCase());
}

/** Reads the task named in the path, if the caller may access its queue. */
export async function describe(asked: Asked<unknown, unknown>): Promise<TaskReport> {
  const task = asked.state.reeve.task(idIn(asked.params.id));
  const report = await readFor(asked, task.taskId, (options) => task.describe(options));
  requireQueue(asked.caller, report.spec.queue);
  return report;
}

/** Returns the task named in the path, after checking the caller's queue restriction. */
export async function taskToChange(asked: Asked<unknown, unknown>): Promise<TaskHandle> {
  if (asked.caller.queues !== undefined) await describe(asked);
  return asked.state.reeve.task(idIn(asked.params.id));
}
