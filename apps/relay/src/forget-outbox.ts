import { codeOf } from '@reeve/base';
import { toOutboxPaths } from '@reeve/tasks';
import { readEpoch } from './election.ts';
import { OutboxError } from './outbox-error.ts';
import { type OutboxPlace, settleReceipts } from './receipts.ts';
import type { SqlTable } from './sql/sql-table.ts';

export interface ForgetOptions {
  /** The table to release, if it belongs to an outbox with this name. */
  readonly table?: SqlTable | undefined;
  /** Drops receipts whose rows cannot be deleted. */
  readonly force?: boolean | undefined;
}

/** Removes an outbox that has no relay from the cluster and from its table. The rows stay. @throws OutboxError */
export async function forgetOutbox(
  place: OutboxPlace,
  { table, force }: ForgetOptions,
): Promise<{ readonly forgotten: boolean; readonly released: boolean }> {
  const { client, layout, name } = place;
  const { record, lease, report, failure, receipts } = toOutboxPaths(layout, name);
  const [found, owner] = await Promise.all([readEpoch(place), table?.readOwner()]);
  const released = owner?.name === name;
  if (found === undefined && !released)
    throw new OutboxError(
      { code: 'outbox_unknown', advice: '"reeve outbox status" lists them.' },
      `Outbox ${name} does not exist`,
    );
  if (found !== undefined) {
    if (await client.exists(lease)) throw inUse(name);
    if (table !== undefined && owner?.outboxId === found.record.outboxId) await settleReceipts(place, table);
    const left = (await client.getChildren(receipts)).map((child) => `${receipts}/${child}`);
    if (left.length > 0 && force !== true) {
      const advice = 'Pass its database, so that they are deleted. If the table is gone, pass --force.';
      throw new OutboxError(
        { code: 'outbox_in_use', advice },
        `The table of outbox ${name} may have rows that were submitted`,
      );
    }
    const children = [...left, receipts, report, failure].map((path) => ({ op: 'delete' as const, path }));
    await client.multi([...children, { op: 'delete', path: record, version: found.epoch }]).catch((error: unknown) => {
      throw ['bad_version', 'not_empty'].includes(codeOf(error) ?? '') ? inUse(name) : error;
    });
  }
  if (released) await table?.release(owner.outboxId);
  return { forgotten: found !== undefined, released };
}

function inUse(name: string): OutboxError {
  return new OutboxError(
    { code: 'outbox_in_use', advice: 'Stop all of its relays first.' },
    `Outbox ${name} has a running relay`,
  );
}
