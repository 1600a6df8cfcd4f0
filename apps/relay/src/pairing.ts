/*
 * Receipts protect a table only from the relays of one outbox, and an outbox's receipts mean nothing in another table. So each
 * side stores the ids of both, and a relay refuses any other pair.
 */
import { quoteValue } from '@reeve/sdk-core/relaying';
import type { OutboxRecord } from '@reeve/tasks';
import { OutboxError } from './outbox-error.ts';
import type { Owner } from './outbox-table.ts';

/** @throws OutboxError `outbox_conflict` unless the outbox and the table are a pair, or can become one */
export function requirePair(name: string, record: OutboxRecord | undefined, owner: Owner | undefined): void {
  if (owner !== undefined && owner.outboxId !== record?.outboxId) {
    const where = owner.name === name ? ' of another cluster or namespace, or to one that was forgotten' : '';
    const advice = `Use that outbox, or stop its relays and run "reeve outbox forget ${owner.name}" with this database.`;
    throw new OutboxError(
      { code: 'outbox_conflict', advice },
      `The table belongs to the outbox ${quoteValue(owner.name)}${where}`,
    );
  }
  if (record?.tableId === undefined || record.tableId === owner?.tableId) return;
  const advice = `Give this table's outbox another name. If the other table is gone, run "reeve outbox forget ${name}".`;
  throw new OutboxError({ code: 'outbox_conflict', advice }, `The outbox ${quoteValue(name)} belongs to another table`);
}
