import { chunk } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { parseDelay, parsePriority, type QueueLayout } from './queue-layout.ts';
import { listEach, unwrapData } from './read-results.ts';

/** Maximum number of items described concurrently. */
const DESCRIBE_BATCH_SIZE = 15;

/** Counts of a queue's items and waiting clients. */
export interface QueueStats {
  /** Items available to consumers. */
  readonly ready: number;
  /** Items claimed and not yet acknowledged. */
  readonly taken: number;
  /** Items that are not due yet. */
  readonly delayed: number;
  /** When the next delayed item is due, in milliseconds since the epoch. */
  readonly nextDueMs: number | undefined;
  /** Clients waiting for an item. */
  readonly takers: number;
  /** Clients waiting for capacity. */
  readonly putters: number;
}

/** The metadata of an item, as returned by `Queue.list`. */
export interface QueueItemView {
  readonly name: string;
  readonly state: 'ready' | 'taken' | 'delayed';
  readonly priority: number;
  /** The number of deliveries so far. */
  readonly attempts: number;
  readonly bytes: number;
  /** When the item was enqueued or became due, in milliseconds since the epoch on the server's clock. */
  readonly since: number;
  /** For a delayed item: when it is due, in milliseconds since the epoch. */
  readonly dueMs: number | undefined;
  /** For a claimed item: the consumer's name. */
  readonly consumer: string | undefined;
}

export async function readStats(client: Coordination, layout: QueueLayout): Promise<QueueStats> {
  const { entries, taken, delayed, takers, putters } = await readLists(client, layout);
  const isTaken = new Set(taken);
  const due = delayed.map((name) => parseDelay(name)?.dueMs ?? Number.POSITIVE_INFINITY);
  return {
    ready: entries.filter((name) => !isTaken.has(name)).length,
    taken: entries.filter((name) => isTaken.has(name)).length,
    delayed: delayed.length,
    nextDueMs: due.length === 0 ? undefined : due.reduce((first, ms) => Math.min(first, ms)),
    takers: takers.length,
    putters: putters.length,
  };
}

/** Describes the first `count` items: claimed and ready items in queue order, then delayed items. */
export async function listItems(client: Coordination, layout: QueueLayout, count: number) {
  const { entries, taken, delayed } = await readLists(client, layout);
  const isTaken = new Set(taken);
  const names = [...entries, ...delayed].slice(0, count);
  const views: QueueItemView[] = [];
  for (const batch of chunk(names, DESCRIBE_BATCH_SIZE)) {
    const found = await Promise.all(batch.map((name) => describe(client, layout, { name, taken: isTaken.has(name) })));
    views.push(...found.filter((view) => view !== undefined));
  }
  return views;
}

async function readLists(client: Coordination, layout: QueueLayout) {
  const paths = [layout.entries, layout.taken, layout.delayed, layout.takers, layout.putters];
  const [entries = [], taken = [], delayed = [], takers = [], putters = []] = await listEach(client, paths);
  return {
    entries: entries.filter((name) => parsePriority(name) !== undefined).sort(),
    taken,
    delayed: delayed.filter((name) => parseDelay(name) !== undefined).sort(),
    takers,
    putters,
  };
}

/** Describes an item from its stat and claim marker, without reading its payload. */
async function describe(
  client: Coordination,
  layout: QueueLayout,
  { name, taken }: { readonly name: string; readonly taken: boolean },
): Promise<QueueItemView | undefined> {
  const delay = parseDelay(name);
  const stat = await client.exists(`${delay === undefined ? layout.entries : layout.delayed}/${name}`);
  if (stat === undefined) return undefined;
  const view = { name, attempts: stat.version, bytes: stat.dataLength, since: Number(stat.ctime) };
  if (delay !== undefined) return { ...view, ...delay, state: 'delayed', consumer: undefined };
  const rest = { ...view, priority: parsePriority(name) ?? 0, dueMs: undefined };
  if (!taken) return { ...rest, state: 'ready', consumer: undefined };
  const path = `${layout.taken}/${name}`;
  const [mark] = await client.multiRead([{ op: 'getData', path }]);
  const found = unwrapData(mark, path);
  if (found === undefined) return { ...rest, state: 'ready', consumer: undefined };
  // The marker's data is the consumer's name, a space and a unique claim id.
  return { ...rest, state: 'taken', consumer: String(found.data).split(' ', 1)[0] };
}
