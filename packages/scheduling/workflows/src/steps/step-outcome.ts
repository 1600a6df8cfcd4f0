import { isRecord, readJson } from '@reeve/base';
import type { TaskId, TaskStatus } from '@reeve/tasks';
import { isOutputTruncated } from '@reeve/tasks';
import { type AnyStep, type Step, StepError } from '../workflow.ts';

/**
 * Why a step was skipped. `condition`: its `when` was false. `not_needed`: it handles a failure that did not happen.
 * `upstream_failed`: a dependency did not succeed. `upstream_skipped`: a step that it needs was skipped, or has failed
 * without failing the workflow. `stopped`: another step failed, or the workflow was cancelled.
 */
export type SkipReason = 'condition' | 'not_needed' | 'upstream_failed' | 'upstream_skipped' | 'stopped';

export const SKIP_MESSAGES: Readonly<Record<SkipReason, string>> = {
  condition: 'its condition was not met',
  not_needed: 'no dependency started and failed',
  upstream_failed: 'a dependency did not succeed',
  upstream_skipped: 'its branch was not taken',
  stopped: 'another step failed or the workflow was cancelled',
};

/** A result that other steps can reference. */
export interface StepResult {
  readonly result?: unknown;
  /** Paths within the result, such as `stdout` or `3.stdout`, that hold only the end of a command's output. */
  readonly truncated?: readonly string[];
}

/** How a step finished. */
export type StepOutcome =
  | (StepResult & { readonly kind: 'succeeded'; readonly diagnostics?: Diagnostics | undefined })
  | {
      readonly kind: 'failed';
      /** Whether a task of the step began to run. If none did, there is nothing to undo. */
      readonly started: boolean;
      /** Set if `allowFailure` or a fallback lets the workflow continue. Never for a step that the workflow has stopped. */
      readonly isAllowed?: boolean;
      readonly diagnostics?: Diagnostics | undefined;
    }
  | { readonly kind: 'skipped'; readonly why: SkipReason };

/** Facts about a step's task, for clean-up steps. For a fan-out they describe the first failed item. */
export interface Diagnostics {
  readonly cancelled?: boolean;
  readonly taskId?: TaskId | undefined;
  readonly exitCode?: number | undefined;
  readonly stdout?: string | undefined;
  readonly stderr?: string | undefined;
  readonly error?: string | undefined;
}

/** The fields of `steps.NAME`. */
export const STATUS_FIELDS = ['outcome', 'exitCode', 'stdout', 'stderr', 'error', 'taskId'] as const;

/** Diagnostics keep this many characters from the end of each output stream. */
const TAIL_CHARACTERS = 8 * 1024;

/** Whether the step failed, or a failure or cancellation kept it from running. */
export function isUnsuccessful(outcome: StepOutcome): boolean {
  if (outcome.kind !== 'skipped') return outcome.kind === 'failed';
  return outcome.why === 'upstream_failed' || outcome.why === 'stopped';
}

/** Builds the value of `steps.NAME`. Every field exists for every outcome, so a clean-up step cannot fail on one. */
export function toStepStatus(outcome: StepOutcome): Readonly<Record<(typeof STATUS_FIELDS)[number], unknown>> {
  const diagnostics = outcome.kind === 'skipped' ? undefined : outcome.diagnostics;
  const { cancelled, exitCode = null, stdout = null, stderr = null, error = null, taskId = null } = diagnostics ?? {};
  // A succeeded step has diagnostics only from a tolerated item, whose cancellation must not make the step `cancelled`.
  return {
    outcome: cancelled && outcome.kind === 'failed' ? 'cancelled' : outcome.kind,
    exitCode,
    stdout,
    stderr,
    error,
    taskId,
  };
}

export function toDiagnostics(step: Step, taskId: TaskId, { outcome, result, error }: TaskStatus): Diagnostics {
  const { exitCode, stdout, stderr } = error ?? (isCommandStep(step) && isRecord(result) ? result : {});
  const tail = (text: unknown) => (typeof text === 'string' ? text.slice(-TAIL_CHARACTERS) : undefined);
  return {
    cancelled: outcome === 'cancelled',
    taskId,
    exitCode: typeof exitCode === 'number' ? exitCode : undefined,
    stdout: tail(stdout),
    stderr: tail(stderr),
    error: outcome === 'succeeded' ? undefined : (error?.message ?? outcome),
  };
}

export function isCommandStep({ task }: AnyStep): boolean {
  return task !== undefined && !('handler' in task);
}

/** Whether the step's task has shards or is a broadcast, so that its result is a collection of results. */
export function isFanOutTask({ task = {} }: AnyStep): boolean {
  return task.shards !== undefined || task.eachHost === true;
}

/** Converts the result of a succeeded task into the result of its step. @throws StepError */
export function toStepResult(step: Step, result: unknown): StepResult {
  if (!isCommandStep(step)) return { result };
  if (isFanOutTask(step)) return { result, truncated: listTruncatedParts(result) };
  if (!isRecord(result)) return { result };
  const truncated = listTruncated(result);
  if (step.output !== 'json') return { result, truncated };
  if (truncated.includes('stdout')) throw truncatedOutput('Cannot parse the output as JSON');
  const parsed = readJson(String(result.stdout).replace(/^\uFEFF/, ''));
  if ('value' in parsed) return { result: { ...result, json: parsed.value }, truncated };
  throw new StepError(
    { code: 'output_invalid' },
    `The standard output ${parsed.problem}. With "output: json", print one JSON value and write logs to standard error.`,
  );
}

export function truncatedOutput(problem: string): StepError {
  return new StepError(
    { code: 'output_truncated' },
    `${problem}: the command's output was truncated, because it exceeded the worker's result limit or the step joined a command from outside the workflow. Write it to a file and pass the path.`,
  );
}

function listTruncated(result: unknown): readonly string[] {
  return isRecord(result)
    ? ['stdout' as const, 'stderr' as const].filter((stream) => isOutputTruncated(result, stream))
    : [];
}

/** Takes the list of the shards' results, or the outcomes of the hosts. */
function listTruncatedParts(parts: unknown): readonly string[] {
  const results = Array.isArray(parts)
    ? [...parts.entries()]
    : Object.entries(isRecord(parts) ? parts : {}).map(([host, one]) => [
        `${host}.result`,
        isRecord(one) && one.result,
      ]);
  return results.flatMap(([path, result]) => listTruncated(result).map((stream) => `${path}.${stream}`));
}

/** Whether the output in `steps.NAME` may have lost its beginning. A split character takes up to 3 bytes. */
export function isFullTail(text: string): boolean {
  return Buffer.byteLength(text) >= TAIL_CHARACTERS - 3;
}
