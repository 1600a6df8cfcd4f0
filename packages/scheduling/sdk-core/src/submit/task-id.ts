import { v7 } from '@reeve/base/uuid';
import { isTaskId, type TaskId } from '@reeve/tasks';
import { invalid, quoteValue } from './argument-checks.ts';

/** Generates a task id: a UUIDv7, so ids sort by creation time, also within one millisecond. */
export function newTaskId(): TaskId {
  return v7() as TaskId;
}

/** Validates a task id. @throws ReeveError `invalid_task` */
export function taskIdOf(text: string): TaskId {
  if (typeof text === 'string' && isTaskId(text)) return text;
  throw invalid(
    `Invalid task id ${quoteValue(text)}.`,
    'Use a lowercase UUIDv7, as "submit" prints it. To deduplicate by your own key, use "unique".',
  );
}
