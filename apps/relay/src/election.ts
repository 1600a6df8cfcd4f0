import { codeOf, ignoreCodes } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import type { TransactionPart } from '@reeve/client';
import { newTaskId } from '@reeve/sdk';
import { addPlainFolders } from '@reeve/task-store';
import { decodeOutboxZnode, encodeOutboxZnode, type OutboxRecord, toOutboxPaths } from '@reeve/tasks';
import { OutboxError } from './outbox-error.ts';
import type { OutboxTable } from './outbox-table.ts';
import { requirePair } from './pairing.ts';
import type { OutboxPlace } from './receipts.ts';
import { REQUEST } from './row-submitter.ts';

const STANDBY_POLL_MS = 250;

/** The record of an outbox, and its version. */
export interface Epoch {
  readonly record: OutboxRecord;
  readonly epoch: number;
}

export async function readEpoch({ client, layout, name }: OutboxPlace): Promise<Epoch | undefined> {
  const path = toOutboxPaths(layout, name).record;
  await client.sync(layout.root || '/', REQUEST);
  const znode = await client.getData(path, REQUEST).catch(ignoreCodes('no_node'));
  if (znode === undefined) return undefined;
  const record = decodeOutboxZnode('record', znode.data);
  if (record !== undefined) return { record, epoch: znode.stat.version };
  const advice = 'A newer relay may have written it. Run that version.';
  throw new OutboxError({ code: 'outbox_conflict', advice }, `Cannot read the record ${path}`);
}

/** Creates the znodes of an outbox, unless they exist. */
export async function createOutbox(place: OutboxPlace): Promise<void> {
  if ((await readEpoch(place)) !== undefined) return;
  const { client, layout, name } = place;
  const { record, report, failure, receipts } = toOutboxPaths(layout, name);
  await addPlainFolders(client, [layout.outboxes]);
  const parts: TransactionPart[] = [
    { op: 'create', path: record, data: encodeOutboxZnode({ outboxId: newTaskId() }) },
    ...[report, failure, receipts].map((path) => ({ op: 'create' as const, path, data: null })),
  ];
  await client.multi(parts, REQUEST).catch(ignoreCodes('node_exists'));
}

/** Waits until this session holds the lease, and has raised the epoch. Returns undefined if `signal` is aborted first. */
export async function awaitElection(
  place: OutboxPlace,
  {
    relay,
    signal,
    onStandby,
  }: { readonly relay: string; readonly signal: AbortSignal; readonly onStandby: () => void },
): Promise<Epoch | undefined> {
  const { client, layout, name } = place;
  const paths = toOutboxPaths(layout, name);
  while (!signal.aborted) {
    if ((await client.exists(paths.lease, REQUEST)) !== undefined) {
      onStandby();
      await sleep(STANDBY_POLL_MS, { signal }).catch(() => {});
      continue;
    }
    await createOutbox(place);
    const found = await readEpoch(place);
    if (found === undefined) continue;
    const parts: TransactionPart[] = [
      { op: 'create', path: paths.lease, data: Buffer.from(relay), mode: 'ephemeral' },
      { op: 'setData', path: paths.record, data: encodeOutboxZnode(found.record), version: found.epoch },
    ];
    try {
      await client.multi(parts, REQUEST);
      return { ...found, epoch: found.epoch + 1 };
    } catch (error) {
      if (!['node_exists', 'bad_version', 'no_node'].includes(codeOf(error) ?? '')) throw error;
    }
  }
  return undefined;
}

/** Pairs the outbox with the table, and fences the table against earlier terms. Returns the epoch and the term to use. */
export async function takeTable(
  { client, layout, name }: OutboxPlace,
  table: OutboxTable,
  { record, epoch }: Epoch,
): Promise<{ readonly epoch: number; readonly term: string }> {
  const [{ outboxId }, term] = [record, newTaskId()];
  let owner = await table.readOwner();
  requirePair(name, record, owner);
  if (owner === undefined) {
    await table.claim({ name, outboxId, tableId: newTaskId(), term });
    owner = await table.readOwner();
    requirePair(name, record, owner);
  }
  await table.setTerm(outboxId, term);
  if (record.tableId !== undefined) return { epoch, term };
  const data = encodeOutboxZnode({ outboxId, tableId: owner?.tableId });
  const stat = await client.setData(toOutboxPaths(layout, name).record, data, { ...REQUEST, version: epoch });
  return { epoch: stat.version, term };
}
