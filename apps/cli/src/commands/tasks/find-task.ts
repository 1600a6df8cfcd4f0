import { CliError, quote } from '@reeve/command/cli-error';
import { type Context, withReeve } from '@reeve/command/context';
import { EXIT_CODES } from '@reeve/command/exit-codes';
import type { FindQuery } from '@reeve/sdk';

/** `reeve tasks find`. */
export async function findTask(context: Context, { unique, handler, workflow, scope }: FindQuery): Promise<undefined> {
  const { output, signal } = context;
  const task = await withReeve(context, (reeve) => reeve.find({ unique, handler, workflow, scope }, { signal }));
  if (task === undefined) {
    const advice = 'Check the handler and the scope. Tasks that exist only in history are not searched.';
    throw new CliError(
      { code: 'not_found', exitCode: EXIT_CODES.notFound, advice },
      `No task has the deduplication key ${quote(unique)}`,
    );
  }
  await output.show({ taskId: task.taskId }, () => task.taskId);
}
