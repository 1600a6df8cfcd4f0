import type { TaskId } from '@reeve/tasks';
import { v7 } from 'uuid';

/** Generates a task id: a UUIDv7, so ids sort by creation time. */
export function newTaskId(): TaskId {
  return v7() as TaskId;
}
