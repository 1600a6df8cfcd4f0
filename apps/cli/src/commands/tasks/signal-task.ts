import { type Context, withReeve } from '@reeve/command/context';
import { readPayload } from '@reeve/command/input/json-input';
import { localIdentity } from '@reeve/command/input/local-identity';
import { withSender } from '@reeve/sdk/following';
import { taskIdOf } from '@reeve/sdk/requests';
import { defined } from '../../input/defined.ts';

/** Parsed options of `reeve tasks signal`. */
export interface RawSignal {
  readonly payload?: string;
  readonly id?: string;
  readonly wait?: string;
}

/** `reeve tasks signal`. */
export async function signalTask(
  context: Context,
  { id, name }: { readonly id: string; readonly name: string },
  raw: RawSignal,
): Promise<void> {
  const { output, signal } = context;
  const taskId = taskIdOf(id);
  const payload = raw.payload === undefined ? undefined : await readPayload(raw.payload, process.stdin);
  const by = localIdentity();
  return withReeve(context, async (reeve) => {
    const task = reeve.task(taskId);
    // Read first: once the signal is sent, the task soon stops waiting for it.
    const { retry, assignment, waits = [] } = await task.describe({ signal });
    const options = withSender({ signal, by, ...defined({ id: raw.id, wait: raw.wait }) }, { source: 'cli', by });
    const { duplicate } = await task.sendSignal(name, payload, options);
    await output.show({ taskId, name, duplicate }, () =>
      duplicate ? `${taskId}  already received signal ${name} with this id` : `${taskId}  sent signal ${name}`,
    );
    if (duplicate || raw.wait !== undefined) return;
    const awaited = assignment === undefined ? retry?.suspended?.signals : undefined;
    const isNested = waits.some(({ signals }) => signals.includes(name));
    if (awaited !== undefined && !awaited.includes(name) && !isNested) {
      output.note(`The task waits for ${awaited.join(' or ')}, not for ${name}. The signal is kept for a later wait.`);
    }
  });
}
