import { codeOf } from '@reeve/base';
import type { TaskHandle } from '@reeve/sdk';
import { CliError } from '../../cli-error.ts';
import { EXIT_CODES } from '../../exit-codes.ts';
import { formatDuration } from '../../input/duration.ts';
import { count } from '../../output/format.ts';

/** A wait that is over. */
export interface EarlyEnd {
  /** The tasks that had not ended; at least one. */
  readonly tasks: readonly TaskHandle[];
  readonly timeoutMs: number | undefined;
}

/** What to say of a wait that ended before its tasks: who waited must learn what goes on, and under which id. */
export function endedEarly(error: unknown, { tasks, timeoutMs }: EarlyEnd): unknown {
  const [first] = tasks;
  const code = codeOf(error);
  if (first === undefined || (code !== 'deadline_exceeded' && code !== 'aborted')) return error;
  const { taskId } = first;
  const isOne = tasks.length === 1;
  const what = isOne ? `task ${taskId}` : `${count(tasks.length, 'task')}, the first of them ${taskId},`;
  const facts = {
    taskId,
    advice: isOne
      ? `Follow it with "reeve tasks watch ${taskId}", or call it off with "reeve tasks cancel ${taskId}".`
      : 'See them with "reeve tasks list".',
  };
  if (code === 'aborted') {
    const message = `interrupted; ${what} ${isOne ? 'goes' : 'go'} on`;
    return new CliError({ code: 'interrupted', exitCode: EXIT_CODES.interrupted, ...facts }, message, { cause: error });
  }
  const verbs = isOne ? ['has', 'goes'] : ['have', 'go'];
  const message = `${what} ${verbs[0]} not ended within ${formatDuration(timeoutMs ?? 0)}, and ${verbs[1]} on`;
  const late = { code: 'deadline_exceeded', exitCode: EXIT_CODES.timedOut, ...facts } as const;
  return new CliError(late, message, { cause: error });
}
