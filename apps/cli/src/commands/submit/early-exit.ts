import { codeOf, formatDuration } from '@reeve/base';
import { CliError } from '@reeve/command/cli-error';
import { count } from '@reeve/command/output/format';
import type { TaskHandle } from '@reeve/sdk';

/** A wait that timed out or was interrupted. */
export interface EarlyExit {
  /** The unfinished tasks; at least one. */
  readonly tasks: readonly TaskHandle[];
  readonly timeoutMs: number | undefined;
}

/** Rewrites a timeout or interrupt error to say that the tasks continue, and under which id. */
export function explainEarlyExit(error: unknown, { tasks, timeoutMs }: EarlyExit): unknown {
  const [first] = tasks;
  const code = codeOf(error);
  if (first === undefined || (code !== 'deadline_exceeded' && code !== 'aborted')) return error;
  const { taskId } = first;
  const isOne = tasks.length === 1;
  const what = isOne ? `task ${taskId}` : `${count(tasks.length, 'task')} (first: ${taskId})`;
  const facts = {
    taskId,
    advice: isOne
      ? `Watch it with "reeve tasks watch ${taskId}", or cancel it with "reeve tasks cancel ${taskId}".`
      : 'List them with "reeve tasks list".',
  };
  if (code === 'aborted') {
    const message = `Interrupted; ${what} will continue`;
    return new CliError({ code: 'interrupted', ...facts }, message, { cause: error });
  }
  const message = `Timed out after ${formatDuration(timeoutMs ?? 0)}; ${what} will continue`;
  return new CliError({ code: 'deadline_exceeded', ...facts }, message, { cause: error });
}
