import { randomUUID } from 'node:crypto';
import { messageOf } from '@reeve/base';
import type { Reeve } from '@reeve/sdk';
import { taskIdOf } from '@reeve/sdk/requests';
import { type Context, withReeve } from '../../context.ts';
import { EXIT_CODES, type ExitCode } from '../../exit-codes.ts';
import { defined } from '../../input/defined.ts';
import { readPayload } from '../../input/json-input.ts';
import { localIdentity } from '../../input/local-identity.ts';

/** Parsed options of `reeve tasks signal`. */
export interface RawSignal {
  readonly payload?: string;
  readonly id?: string;
}

/** `reeve tasks signal`. */
export async function signalTask(
  context: Context,
  { id, name }: { readonly id: string; readonly name: string },
  raw: RawSignal,
): Promise<ExitCode> {
  const { output, signal } = context;
  const taskId = taskIdOf(id);
  const payload = raw.payload === undefined ? undefined : await readPayload(raw.payload, process.stdin);
  const by = localIdentity();
  return withReeve(context, async (reeve) => {
    const task = reeve.task(taskId);
    // Read first: once the signal is sent, the task soon stops waiting for it.
    const { retry, assignment } = await task.describe({ signal });
    const { duplicate } = await task.sendSignal(name, payload, { signal, by, ...defined({ id: raw.id }) });
    await output.show({ taskId, name, duplicate }, () =>
      duplicate ? `${taskId}  already received signal ${name} with this id` : `${taskId}  sent signal ${name}`,
    );
    if (duplicate) return EXIT_CODES.ok;
    const awaited = assignment === undefined ? retry?.suspended?.signals : undefined;
    if (awaited !== undefined && !awaited.includes(name)) {
      output.note(`The task waits for ${awaited.join(' or ')}, not for ${name}. The signal is kept for a later wait.`);
    }
    await addAuditEntry(context, reeve, { by, about: { id: taskId, name } });
    return EXIT_CODES.ok;
  });
}

/** The signal is already sent, so a failure here is only reported. Only operators may write the audit log. */
async function addAuditEntry(
  { output, signal }: Context,
  reeve: Reeve,
  entry: { readonly by: string; readonly about: Readonly<Record<string, string>> },
): Promise<void> {
  const [{ getSession }, { AuditStore }] = await Promise.all([
    import('@reeve/sdk/following'),
    import('@reeve/console/tokens'),
  ]);
  const { connection, layout } = getSession(reeve);
  const now = Date.now();
  const entries = [{ ...entry, call: 'reeve tasks signal', firstAt: now, lastAt: now, times: 1 }];
  const batch = { console: randomUUID(), number: 1, entries };
  try {
    await connection.run(
      async (client) => {
        const store = new AuditStore(client, layout.root);
        await store.add(batch);
        await store.compact();
      },
      { signal },
    );
  } catch (error) {
    output.note(`The signal and its sender are recorded with the task, but not in the audit log: ${messageOf(error)}`);
  }
}
