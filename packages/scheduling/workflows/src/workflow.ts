import { CodedError } from '@reeve/base';
import { BRANCHING_VERSION, type TaskId } from '@reeve/tasks';

/** The name by which other steps refer to a step. */
export type StepName = string;

/** A placeholder that is replaced with a value when its step starts: `{ $from: 'list.files' }`. */
export interface Reference {
  /**
   * A dot-separated path. It starts with `input`, `item`, the name of a step (its result), `steps.NAME` (that step's
   * `outcome`, `exitCode`, `stdout`, `stderr`, `error` or `taskId`) or `schedule` (`name`, `at` or `previousAt`).
   */
  readonly $from: string;
  /** The value to use if the path is missing or null. Without it, a missing path fails the step. */
  readonly default?: unknown;
}

/** Decides whether a step or an item runs. It has a `value` with comparisons, which must all hold, or one of `not`, `all` and `any`. */
export interface Condition {
  /** The value to test, usually a reference. */
  readonly value?: unknown;
  readonly equals?: unknown;
  readonly above?: number;
  readonly below?: number;
  /** Whether the value must be present and not null. */
  readonly exists?: boolean;
  /** Holds if this condition does not. Requires `version: 3`. */
  readonly not?: Condition;
  /** Holds if all these conditions do. Requires `version: 3`. */
  readonly all?: readonly Condition[];
  /** Holds if at least one of these conditions does. Requires `version: 3`. */
  readonly any?: readonly Condition[];
}

/** One step of a workflow: a single task, or a fan-out with one task per item. */
export interface Step {
  /**
   * The task, with the options of `submit`. The payload may contain references. So may `argv`, `env`, `cwd`, `keys`, `tags`, `on`,
   * `fairnessKey` and the `unique` or `debounce` key, where `{ $concat: ['customer:', { $from: 'item.id' }] }` joins several values into one string.
   */
  readonly task: Readonly<Record<string, unknown>>;
  /** Steps that must finish first. A step also waits for every step that it references. */
  readonly after?: StepName | readonly StepName[];
  /** Joins branches: the step waits for all of these, and runs if at least one has succeeded. Requires `version: 3`. */
  readonly afterAny?: readonly StepName[];
  /** Lets the workflow continue and succeed if this step fails. Requires `version: 3`. */
  readonly allowFailure?: boolean;
  /** Runs this step only if the named step fails, which then does not fail the workflow. Requires `version: 3`. */
  readonly fallbackFor?: StepName;
  /**
   * Which outcomes of its dependencies trigger the step. `succeeded` (default): none failed or was blocked by a failure.
   * `finished`: any outcome. `failed`: one started and then failed. `unsuccessful`: one failed, or was blocked by a failure
   * or a cancellation.
   */
  readonly run?: 'succeeded' | 'finished' | 'failed' | 'unsuccessful';
  /**
   * Makes this the undo step of another step. It runs only when the workflow fails or is cancelled, if that step has begun,
   * and a retry then runs that step again. Its default payload is the result of that step, or null if there is none.
   */
  readonly undoes?: StepName;
  /** Says that running the step again does no harm, as for a read or an alert. It then never stops a retry or a fallback. */
  readonly repeatable?: boolean;
  /**
   * Skips the step unless the condition holds. With `version: 3`, the steps that need it are skipped too. A condition on `item`
   * filters the items of `each`.
   */
  readonly when?: Condition;
  /** Runs one task per element of a list, or per line of a string. */
  readonly each?: unknown;
  /** Maximum number of items that run concurrently. Default: 100. */
  readonly parallel?: number | Reference;
  /** Maximum number of items that may fail without failing the step: a count, or a percentage such as `5%`. */
  readonly failuresMax?: number | string;
  /** Environment variables of a command and the paths of their values: `{ FILE: 'item' }`. */
  readonly envFrom?: Readonly<Record<string, string>>;
  /** `json`: parses the standard output of the command, and adds it to the step's result as `json`. */
  readonly output?: 'json';
}

/** The keys of every kind of step. */
type FlowKey = 'after' | 'afterAny' | 'allowFailure' | 'fallbackFor' | 'run' | 'when';

/** The keys that only a step with a task has. */
type TaskKeys = Partial<Record<Exclude<keyof Step, FlowKey>, undefined>>;

/** A step that waits for a fixed time, without occupying a worker. It has no result. */
export interface SleepStep extends Pick<Step, FlowKey>, Readonly<TaskKeys> {
  /** Milliseconds, or a duration such as `'1d'`. At most one year. */
  readonly sleep: number | string | Reference;
  readonly signal?: undefined;
}

/** A step that waits for a signal to the workflow's task. Its result is `{ name, payload }`. */
export interface SignalStep extends Pick<Step, FlowKey>, Readonly<TaskKeys> {
  /** The name of the signal, or several names of which any one ends the wait. */
  readonly signal: string | readonly string[];
  /** The step fails after this long: milliseconds, or a duration such as `'3d'`. Default: no limit. */
  readonly timeout?: number | string | Reference;
  readonly sleep?: undefined;
}

export type WaitStep = SleepStep | SignalStep;

export type AnyStep = Step | WaitStep;

/** A graph of steps, as plain data. */
export interface Workflow {
  readonly steps: Readonly<Record<StepName, AnyStep>>;
  /**
   * What happens after a step fails. `stop` (default) starts no further steps, `cancel` also cancels running steps, and
   * `continue` runs all steps and items that do not depend on the failure. Clean-up steps run in every case.
   */
  readonly onFailure?: 'stop' | 'cancel' | 'continue';
  /** The result of the workflow. It may contain references. */
  readonly result?: unknown;
  /**
   * The format version. In 3, a skip passes to later steps, and steps can join branches and have fallbacks. In 1 and 2, the
   * steps after a skipped one still run. Default: 3, but a definition whose meaning depends on the version has to name it.
   */
  readonly version?: number;
}

/** The payload of a workflow's task. */
export interface WorkflowRun {
  readonly workflow: Workflow;
  readonly input?: unknown;
  /** Only a stored task has it, if it continues a failed nested workflow. */
  readonly resumes?: readonly RunId[];
}

/** Identifies one run of a workflow task. The ids of its step tasks derive from this. */
export interface RunId {
  readonly taskId: TaskId;
  /** The number of the run: how often the task had been retried after finishing. */
  readonly redriven: number;
}

/** A workflow definition is invalid. */
export class WorkflowError extends CodedError<{ readonly code: 'invalid_workflow' }> {}

/** A step cannot be prepared, or its output cannot be used. */
export class StepError extends CodedError<{
  readonly code: 'reference_missing' | 'output_truncated' | 'output_invalid' | 'value_invalid' | 'no_list' | 'too_wide';
}> {}

/** Returns undefined if `compute` throws a `StepError`. */
export function orUndefined<T>(compute: () => T): T | undefined {
  try {
    return compute();
  } catch (error) {
    if (error instanceof StepError) return undefined;
    throw error;
  }
}

export function invalidWorkflow(message: string): WorkflowError {
  return new WorkflowError({ code: 'invalid_workflow' }, message);
}

/** Whether a step runs after failures, and so keeps running when the workflow stops or is cancelled. */
export function isCleanupStep({ run = 'succeeded', undoes }: AnyStep): boolean {
  return run !== 'succeeded' || undoes !== undefined;
}

/** Whether the rules of version 3 apply. A nested workflow has a version of its own. */
export function hasBranching({ version = 1 }: Workflow): boolean {
  return version >= BRANCHING_VERSION;
}

/** The newest format version that this release runs. */
export const FORMAT_VERSION = 3;
export const STEPS_MAX = 1_000;
/** Maximum number of items in one step. */
export const ITEMS_MAX = 10_000;
export const PARALLEL_DEFAULT = 100;
/** Valid names of steps and workflows. */
export const NAME = /^[A-Za-z0-9_-]{1,64}$/;
export const NAME_RULE = '1 to 64 letters, digits, "_" and "-"';
