/*
 * A receipt lists the rows that one transaction has submitted. It exists from that transaction until the rows are deleted from the
 * table, so it outlives a task with `retain: 0`, and it covers submits that create no task.
 */
import { isRecord, tryParseJson } from '@reeve/base';
import type { Coordination, RequestOptions, TransactionPart } from '@reeve/client';
import { readAll, writeMulti } from '@reeve/task-store';
import { encodeUnique, type Layout, type TaskId, toOutboxPaths } from '@reeve/tasks';
import { OutboxError } from './outbox-error.ts';
import type { OutboxTable, RowKey } from './outbox-table.ts';

export interface ReceiptEntry extends RowKey {
  /** The task that the row has joined. */
  readonly joined?: TaskId | undefined;
}

export interface OutboxPlace {
  readonly client: Coordination;
  readonly layout: Layout;
  readonly name: string;
}

export function encodeReceipt(entries: readonly ReceiptEntry[]): Buffer {
  const rows = entries.map(({ seq, id, joined }) => (joined === undefined ? [seq, id] : [seq, id, joined]));
  return Buffer.from(JSON.stringify({ v: 1, rows }));
}

function decodeReceipt(path: string, data: Buffer | null): readonly ReceiptEntry[] {
  const receipt = tryParseJson(data);
  if (isRecord(receipt) && receipt.v === 1 && Array.isArray(receipt.rows))
    return (receipt.rows as [number, string, TaskId?][]).map(([seq, id, joined]) => ({ seq, id, joined }));
  const advice = 'A newer relay may have written it. Run that version.';
  throw new OutboxError({ code: 'outbox_conflict', advice }, `Cannot read the receipt ${path}`);
}

/** Deletes the rows that have a receipt, and then the receipts. Idempotent, so a successor begins with it. */
export async function settleReceipts(
  place: OutboxPlace,
  table: Pick<OutboxTable, 'remove'>,
  options?: RequestOptions,
): Promise<void> {
  const { client, layout, name } = place;
  const { receipts } = toOutboxPaths(layout, name);
  const paths = (await client.getChildren(receipts, options)).map((child) => `${receipts}/${child}`);
  if (paths.length === 0) return;
  const found = await readAll(client, paths, options);
  const entries = found.flatMap((result, at) =>
    decodeReceipt(paths[at] as string, 'data' in result ? result.data : null),
  );
  await recordJoins(place, entries, options);
  await table.remove(entries);
  await writeMulti(client, { items: paths, toParts: (path) => [{ op: 'delete', path }] }, options);
}

/** Lets `result()` and signal rows find the task that a row has joined. */
async function recordJoins(
  { client, layout }: OutboxPlace,
  entries: readonly ReceiptEntry[],
  options?: RequestOptions,
) {
  const items = entries.flatMap(({ id, joined }) =>
    joined === undefined ? [] : { path: layout.outboxJoin(toTaskId(id)), data: encodeUnique({ taskId: joined }) },
  );
  if (items.length === 0) return;
  const write = (some: typeof items, op: 'create' | 'setData') =>
    writeMulti(client, { items: some, toParts: (item): TransactionPart[] => [{ op, ...item }] }, options);
  const refusals = await write(items, 'create');
  await write(
    items.filter((_, at) => refusals[at] !== undefined),
    'setData',
  );
}

/** Returns the task id that a valid row's id stands for. */
export function toTaskId(id: string): TaskId {
  return id.trim().toLowerCase() as TaskId;
}
