import { type Context, withReeve } from '@reeve/command/context';
import { readTaskValue } from '@reeve/sdk/following';
import { taskIdOf } from '@reeve/sdk/requests';

/** `reeve tasks get` with `--payload`, `--result` or `--step`. */
export async function getValue(
  context: Context,
  id: string,
  part: Parameters<typeof readTaskValue>[2]['part'],
): Promise<void> {
  const { output, signal } = context;
  const taskId = taskIdOf(id);
  const value = await withReeve(context, async (reeve) =>
    readTaskValue(reeve, await reeve.task(taskId).describe({ signal }), { part, signal }),
  );
  await output.bytes(Buffer.from(`${JSON.stringify(value)}\n`));
}
