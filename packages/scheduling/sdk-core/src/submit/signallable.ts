import { isWorkflow, type TaskSpec } from '@reeve/tasks';
import { invalid } from './invalid-task.ts';
import type { UniqueThen } from './unique-options.ts';

/** @throws ReeveError `invalid_task` unless the submit of this task can carry a signal */
export function requireSignallable(spec: TaskSpec, ifTaken: UniqueThen): void {
  if (spec.work.kind !== 'handler' || isWorkflow(spec))
    throw invalid(
      '`signal` applies only to the task of a durable handler.',
      'Submit the task, and then call sendSignal().',
    );
  if (spec.unique === undefined)
    throw invalid('`signal` requires `unique`.', "Add the key of the task to signal, such as unique: 'chat-42'.");
  if (ifTaken !== 'join' || spec.unique.ifTaken !== undefined || spec.unique.forMs !== undefined)
    throw invalid(
      '`signal` cannot be combined with `debounce`, `unique.forMs`, or a `unique.then` other than "join".',
      'The signal has to reach the holder of the key, or start a task.',
    );
}
