import { isDebounceLimitKey } from '../deduplication/debounce.ts';
import { listPartKeys } from '../lifecycle/workflow-handler.ts';
import type { TaskId, TaskSpec } from '../records/task.ts';
import { isSerialKey } from './limit-key.ts';

/** A wait that cannot end, and how to avoid it. */
export interface KeyDeadlock {
  readonly message: string;
  readonly advice: string;
}

/** Finds out whether an unfinished task needs a key that the task which waits for it holds. */
export function findKeyDeadlock(
  waiter: { readonly taskId: TaskId; readonly keys: readonly string[] },
  { taskId, spec }: { readonly taskId: TaskId; readonly spec: TaskSpec },
): KeyDeadlock | undefined {
  if (spec.unique?.follows === waiter.taskId) {
    const message = `Deadlock: task ${waiter.taskId} waits for task ${taskId}, which has taken its deduplication key and starts after it.`;
    return { message, advice: 'Return without waiting for it.' };
  }
  // The parts of any other task may have finished before the waiter got the key.
  const needed = [...(spec.keys ?? []), ...(spec.parent === waiter.taskId ? listPartKeys(spec.work) : [])];
  const key = waiter.keys.find((one) => isSerialKey(one) && needed.includes(one));
  if (key === undefined) return undefined;
  const held = isDebounceLimitKey(key) ? 'its debounce key' : `the key ${key}`;
  return {
    message: `Deadlock: task ${waiter.taskId} holds ${held} and waits for task ${taskId}, which needs the same key.`,
    advice: 'Remove the key from the child, or return without waiting for it.',
  };
}

/** Describes the wait of a task for itself or for an ancestor. */
export function toAncestorDeadlock(waiter: TaskId, awaited: TaskId): KeyDeadlock {
  return {
    message: `Deadlock: task ${waiter} waits for ${awaited === waiter ? 'itself' : `its ancestor ${awaited}`}.`,
    advice: 'A submit with the unique key of a running ancestor joins that task. Give the child its own key.',
  };
}
