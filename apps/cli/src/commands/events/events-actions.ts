import { type Context, withReeve } from '@reeve/command/context';
import { readPayload } from '@reeve/command/input/json-input';
import { ago } from '@reeve/command/output/format';
import type { Column } from '@reeve/command/output/table';
import { showTable } from '@reeve/command/output/table';
import type { EmitOptions, EventSubscription } from '@reeve/sdk';

export interface EmitFlags extends Pick<EmitOptions, 'id' | 'idFor' | 'fairnessKey' | 'encryptionKeyId'> {
  readonly payload?: string;
  readonly tag?: EmitOptions['tags'];
}

const COLUMNS: readonly Column<EventSubscription>[] = [
  { head: 'EVENT', text: ({ event }) => event },
  { head: 'HANDLER', text: ({ handler }) => handler },
  { head: 'QUEUE', text: ({ queue }) => queue },
  { head: 'WORKERS', text: ({ workers }) => String(workers), align: 'right' },
  { head: 'OFFERED', text: ({ workers, offeredAt }) => (workers > 0 ? 'now' : `${ago(offeredAt, Date.now())} ago`) },
];

export async function listSubscriptions(context: Context): Promise<void> {
  const { output, signal } = context;
  const subscriptions = await withReeve(context, (reeve) => reeve.subscriptions.list({ signal }));
  await showTable(output, COLUMNS, subscriptions);
  if (subscriptions.length === 0)
    output.note('No subscriptions. Start a worker with a handler that has the option "on".');
}

export async function emitEvent(context: Context, event: string, flags: EmitFlags): Promise<void> {
  const { output, signal } = context;
  const { id, idFor, fairnessKey, encryptionKeyId, tag: tags } = flags;
  const payload = flags.payload === undefined ? null : await readPayload(flags.payload, process.stdin);
  const options = { id, idFor, fairnessKey, encryptionKeyId, tags, signal };
  const emitted = await withReeve(context, (reeve) => reeve.emit(event, payload, options));
  if (output.format === 'json') await output.json(emitted);
  else for (const { taskId, handler } of emitted.tasks) await output.line(`${taskId}  ${handler}`);
  if (emitted.duplicate) output.note('This id was emitted before, so no task was created.');
  else if (emitted.tasks.length === 0)
    output.note('All subscriptions to the event were removed, so no task was created.');
}

export async function unsubscribe(context: Context, event: string, handler: string): Promise<void> {
  const { output, signal } = context;
  const removed = await withReeve(context, (reeve) => reeve.subscriptions.remove(event, handler, { signal }));
  await output.show(
    { event, handler, removed },
    () => `${handler}  ${removed ? 'unsubscribed from' : 'was not subscribed to'} ${event}`,
  );
}
