/** The log of a run, in the form that durable functions, workflows and plain parents share. */
import type { TaskId } from '@reeve/tasks';

/** A step, wait or child of a run. */
export interface Call {
  /** Unique in its log. It is what an operator sees, and passes to `--from`. */
  readonly name: string;
  /** `gate` does no work, and only passes `dependsOn` on: a skipped step of a workflow, or the end of all items of a step. */
  readonly kind: 'step' | 'child' | 'sleep' | 'signal' | 'cancellation' | 'gate';
  /** `failed` includes the timeout of a signal wait. `interrupted`: the end of its run has stopped it. */
  readonly state: 'open' | 'succeeded' | 'failed' | 'interrupted';
  /** Whether the code of a step or child may have been called. */
  readonly began?: boolean | undefined;
  /** In a durable function: the number of the last outcome that the handler had received when it made the call. */
  readonly after?: number | undefined;
  /** Marks a step that a retry has reopened, and that no run has reached since. Its `after` is that of its earlier tries. */
  readonly reopened?: boolean | undefined;
  /** In a durable function: the number of its own outcome. */
  readonly order?: number | undefined;
  /** In a workflow: the calls that it follows directly. */
  readonly dependsOn?: readonly string[] | undefined;
  /** Absent without an undo. `begun`: the undo is running, or has failed. */
  readonly undo?: 'due' | 'committed' | 'begun' | 'done' | undefined;
  readonly repeatable?: boolean | undefined;
  /** Marks a signal that was sent to this wait. */
  readonly answered?: boolean | undefined;
  /** Marks a failure that the run's error names. In a workflow, that is every failure which was not handled. */
  readonly thrown?: boolean | undefined;
  /** Marks a failure that only `repeatCaught` reopens, such as an allowed one, or a child that its parent has cancelled. */
  readonly settled?: boolean | undefined;
  /** The releases that have done its work. */
  readonly releases?: readonly string[] | undefined;
  /** The task of a child. */
  readonly task?: Family | undefined;
}

/** A task and its descendants. */
export interface Family {
  readonly taskId: TaskId;
  /** The handler of a `plain` task has effects of its own. Its calls are its children. */
  readonly kind: 'plain' | 'durable' | 'workflow';
  readonly calls: readonly Call[];
}

/** An undo that has begun counts, because a retry completes it first. */
export function isUndone({ undo }: Call): boolean {
  return undo === 'begun' || undo === 'done';
}

export function isFailure({ state }: Call): boolean {
  return state === 'failed' || state === 'interrupted';
}

/** Whether the call may have had an effect that nothing has reversed. */
export function isInPlace(call: Call): boolean {
  const { kind, state, task } = call;
  if (call.repeatable === true || isUndone(call)) return false;
  if (kind === 'signal') return state === 'succeeded' && call.answered !== true;
  if (kind !== 'step' && kind !== 'child') return false;
  if (isFailure(call) && task !== undefined && task.kind !== 'plain')
    // An undo inside it completes only if a run comes to this call again.
    return task.calls.some(isInPlace) || hasBegunUndo(task);
  return state === 'succeeded' || call.began === true;
}

/** Whether an undo of the task, or of a descendant that has not succeeded, has begun and not completed. */
export function hasBegunUndo({ calls }: Family): boolean {
  return calls.some((call) => call.undo === 'begun' || (isFailure(call) && call.task && hasBegunUndo(call.task)));
}
