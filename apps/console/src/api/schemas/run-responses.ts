import { PHASES } from '@reeve/task-index';
import * as z from 'zod';
import { count, recordTime } from './response-fields.ts';
import { failures, taskGroups, taskState, taskSummary } from './responses.ts';

// Response schemas of the routes behind the task list and the run page.

export const taskPhase = z.enum(PHASES).meta({
  id: 'TaskPhase',
  description:
    'The phase of a waiting task. "delayed": its start time is in the future. "retrying": an attempt has failed. "sleeping": it is suspended on a timer, a signal or its children.',
});

const counts = {
  tasks: count,
  states: z.record(taskState, count),
  phases: z.record(taskPhase, count).describe('The waiting tasks by phase.'),
};
const completeness = taskGroups.pick({ reading: true, completeTo: true, searchedSince: true }).shape;

export const taskCounts = z
  .object({
    ...counts,
    awaitingSignal: count.describe('The suspended tasks that wait for a signal.'),
    partialStates: z.array(taskState).optional().describe('The states of which history may have further tasks.'),
    ...failures.pick({ archived: true, incomplete: true }).shape,
    ...completeness,
  })
  .meta({ id: 'TaskCounts' });
export type TaskCounts = z.infer<typeof taskCounts>;

export const taskChildren = z
  .object({
    children: z
      .array(taskSummary.extend({ dueAt: recordTime.describe('When its current run became due.') }))
      .describe('Failed tasks, then unfinished ones, then the rest, each by due time.'),
    counts: z.object(counts).describe('Counts of all children, regardless of "state", "phase" and "limit".'),
    dueAt: recordTime.optional().describe('The earliest due time among the matching children.'),
    finishedAt: recordTime.optional().describe('The latest finish among the matching children.'),
    filter: z.record(z.string(), z.string()).describe('Task filter that selects all children.'),
    ...completeness,
  })
  .meta({ id: 'TaskChildren' });
export type TaskChildren = z.infer<typeof taskChildren>;

export const taskPreviews = z
  .object({
    previews: z.record(z.string(), z.string()).describe('By task id. Unknown and inaccessible tasks are left out.'),
  })
  .meta({ id: 'TaskPreviews' });
export type TaskPreviews = z.infer<typeof taskPreviews>;
