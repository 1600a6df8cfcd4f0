import { codeOf } from '@reeve/base';
import { ClientError, type Coordination, MULTI_BYTES_TARGET, readMany, type TransactionPart } from '@reeve/client';
import { entryPrefix, parseDelay, type QueueLayout } from './queue-layout.ts';
import { unwrapData } from './read-results.ts';

/** Maximum items per move transaction and per multiRead. */
const MOVED_MAX = 15;

/** A move is a delete and a create. */
const OPS_PER_ITEM = 2;

/** `some` if due items were found. Otherwise, when the next item is due. */
export type Moved = 'some' | { readonly nextDueMs: number | undefined };

/**
 * Moves due items from `delayed` to `entries`. Each item is deleted and created in one transaction, so it moves exactly
 * once despite retries and concurrent consumers.
 *
 * @param names the children of `delayed`
 * @param now milliseconds since the epoch
 */
export async function moveDue(
  client: Coordination,
  layout: QueueLayout,
  { names, now }: { readonly names: readonly string[]; readonly now: number },
): Promise<Moved> {
  const delayed = names.filter((name) => parseDelay(name) !== undefined).sort();
  const due = delayed.filter((name) => dueMs(name) <= now).slice(0, MOVED_MAX);
  if (due.length === 0) return { nextDueMs: delayed[0] === undefined ? undefined : dueMs(delayed[0]) };
  const parts = await buildMoves(client, layout, due);
  if (parts.length === 0) return 'some';
  try {
    await client.multi(parts);
  } catch (error) {
    // A failed delete means that another consumer moved the item. The next pass moves the rest.
    const failed = error instanceof ClientError && codeOf(error) === 'no_node' ? error.facts.failedPart : undefined;
    // A failed create means that `entries` was deleted.
    if (failed === undefined || failed % OPS_PER_ITEM !== 0) throw error;
  }
  return 'some';
}

async function buildMoves(client: Coordination, layout: QueueLayout, names: readonly string[]) {
  const items = names.map((name) => ({ op: 'getData', path: `${layout.delayed}/${name}` }) as const);
  const reads = await readMany(client, items, { bytesMax: MULTI_BYTES_TARGET });
  const parts: TransactionPart[] = [];
  let bytes = 0;
  for (const [at, read] of reads.entries()) {
    const name = names[at] ?? '';
    const znode = unwrapData(read, `${layout.delayed}/${name}`);
    if (znode === undefined) continue;
    bytes += znode.data.length;
    if (parts.length > 0 && bytes > MULTI_BYTES_TARGET) break;
    const path = `${layout.entries}/${entryPrefix(parseDelay(name)?.priority ?? 0)}`;
    parts.push({ op: 'delete', path: `${layout.delayed}/${name}` });
    parts.push({ op: 'create', path, data: znode.data, mode: 'persistent_sequential' });
  }
  return parts;
}

function dueMs(name: string): number {
  return parseDelay(name)?.dueMs ?? Number.POSITIVE_INFINITY;
}
