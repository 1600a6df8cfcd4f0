import { fallBackOn } from '@reeve/base';
import type { Client } from '@reeve/client';
import { notFound } from '@reeve/command/cli-error';
import { type Context, withClient } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { ago, formatTime } from '@reeve/command/output/format';
import type { Column } from '@reeve/command/output/table';
import { showTable } from '@reeve/command/output/table';
import { Queue, type QueueItemView, type QueueStats } from '@reeve/recipes';
import { servicePath } from '../../input/service-name.ts';

const ITEMS_DEFAULT = 100;

export interface RawQueueLs {
  readonly limit?: number;
}

export async function listQueue(context: Context, name: string | undefined, raw: RawQueueLs): Promise<ExitCode> {
  return withClient(context, (client) =>
    name === undefined ? listQueues(context, client) : listItems(context, client, { name, raw }),
  );
}

export async function showQueueStats(context: Context, name: string): Promise<void> {
  const { output } = context;
  return withClient(context, async (client) => {
    const stats = await readStats(context, client, await requireQueue(context, client, name));
    await output.show({ queue: name, ...stats }, () => statsText(stats, Date.now()));
  });
}

interface QueueRow extends QueueStats {
  readonly queue: string;
}

async function listQueues(context: Context, client: Client): Promise<ExitCode> {
  const { output, settings } = context;
  const names = [...(await listChildren(client, `${settings.root}/queues`))].sort();
  const rows: QueueRow[] = [];
  for (const queue of names)
    rows.push({ queue, ...(await readStats(context, client, servicePath(settings.root, 'queues', queue))) });
  await showTable(output, queueColumns, rows);
  if (rows.length === 0) output.note('No queues. Create one with "reeve queue put".');
  return EXIT_CODES.ok;
}

async function listItems(
  context: Context,
  client: Client,
  { name, raw }: { readonly name: string; readonly raw: RawQueueLs },
): Promise<ExitCode> {
  const { output, signal } = context;
  const path = await requireQueue(context, client, name);
  const count = raw.limit ?? ITEMS_DEFAULT;
  const items = await new Queue(client, { path }).list({ count: count + 1, signal });
  const shown = items.slice(0, count);
  await showTable(output, itemColumns(Date.now()), shown);
  if (shown.length === 0) output.note(`Queue "${name}" is empty.`);
  if (items.length > count) output.note('More items exist. Increase --limit to see them.');
  return EXIT_CODES.ok;
}

async function readStats({ signal }: Context, client: Client, path: string): Promise<QueueStats> {
  return new Queue(client, { path }).stats({ signal });
}

/** Returns the path of a queue, and fails if the queue does not exist. */
async function requireQueue({ settings }: Context, client: Client, name: string): Promise<string> {
  const path = servicePath(settings.root, 'queues', name);
  if ((await client.exists(path)) !== undefined) return path;
  const advice = 'List queues with "reeve queue ls", or create one with "reeve queue put".';
  throw notFound(`Queue "${name}" not found`, advice);
}

async function listChildren(client: Client, path: string): Promise<readonly string[]> {
  return client.getChildren(path).catch(fallBackOn('no_node', []));
}

function statsText(stats: QueueStats, now: number): string {
  const due = stats.nextDueMs === undefined ? '' : `, next due ${formatTime(stats.nextDueMs, now)}`;
  return [
    `ready    ${stats.ready}`,
    `taken    ${stats.taken}`,
    `delayed  ${stats.delayed}${due}`,
    `waiting  ${stats.takers} to take, ${stats.putters} to put`,
  ].join('\n');
}

const queueColumns: readonly Column<QueueRow>[] = [
  { head: 'QUEUE', text: ({ queue }) => queue },
  { head: 'READY', text: ({ ready }) => String(ready), align: 'right' },
  { head: 'TAKEN', text: ({ taken }) => String(taken), align: 'right' },
  { head: 'DELAYED', text: ({ delayed }) => String(delayed), align: 'right' },
  { head: 'TAKERS', text: ({ takers }) => String(takers), align: 'right' },
];

function itemColumns(now: number): readonly Column<QueueItemView>[] {
  return [
    { head: 'ITEM', text: ({ name }) => name },
    { head: 'STATE', text: ({ state }) => state },
    { head: 'PRIORITY', text: ({ priority }) => String(priority), align: 'right' },
    { head: 'ATTEMPTS', text: ({ attempts }) => String(attempts), align: 'right' },
    { head: 'BYTES', text: ({ bytes }) => String(bytes), align: 'right' },
    { head: 'SINCE', text: ({ since }) => ago(since, now), align: 'right' },
    {
      head: 'BY',
      text: ({ consumer, dueMs }) => consumer ?? (dueMs === undefined ? '' : `due ${formatTime(dueMs, now)}`),
    },
  ];
}
