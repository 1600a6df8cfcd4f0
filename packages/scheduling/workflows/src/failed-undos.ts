/* Work that is half reversed. Only a resume of its task, or `--from` with its step, lets a workflow get past it. */

import { type ChildLink, type FamilyRecord, readSubmitRun, type TaskStatus } from '@reeve/tasks';
import { isCommandStep } from './step-outcome.ts';
import { readKeyStep } from './step-task.ts';
import type { Workflow } from './workflow.ts';

/**
 * Whether a task that has begun leaves an undo incomplete: it is an undo itself and has not succeeded, or an undo has failed
 * inside it, at any depth.
 *
 * @param status undefined while the task is unfinished
 */
export function hasFailedUndo(role: 'undo' | 'work', status: TaskStatus | undefined): boolean {
  return role === 'undo' ? status?.outcome !== 'succeeded' : status?.error?.undoFailed === true;
}

/** Lists the tasks of earlier runs that may have a failed undo inside, without those whose step has been reset since. */
export function listUndoSuspects({ steps }: Workflow, record: FamilyRecord): readonly ChildLink[] {
  return [...record.keys].flatMap((key) => {
    const name = readKeyStep(key);
    const step = steps[name];
    if (step === undefined || step.undoes !== undefined || isCommandStep(step)) return [];
    const [link] = record.listTasks(key, record.list('reset', name).at(-1)?.run);
    if (link === undefined || link.joined || readSubmitRun(link) >= record.run) return [];
    const hasSucceeded = record.list('end', name).some(({ run, state }) => run >= link.run && state === 'succeeded');
    return hasSucceeded ? [] : [link];
  });
}
