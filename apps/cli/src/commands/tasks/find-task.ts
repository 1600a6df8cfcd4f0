import { notFound, quote } from '@reeve/command/cli-error';
import { type Context, withReeve } from '@reeve/command/context';
import type { FindQuery } from '@reeve/sdk';

/** `reeve tasks find`. */
export async function findTask(context: Context, { unique, handler, workflow, scope }: FindQuery): Promise<void> {
  const { output, signal } = context;
  const task = await withReeve(context, (reeve) => reeve.find({ unique, handler, workflow, scope }, { signal }));
  if (task === undefined) {
    const advice = 'Check the handler and the scope. Tasks that exist only in history are not searched.';
    throw notFound(`No task has the deduplication key ${quote(unique)}`, advice);
  }
  await output.show({ taskId: task.taskId }, () => task.taskId);
}
