/** `reeve/relay`: runs the relay of an outbox inside an application. It has the database drivers, so it is apart from `reeve`. */
import { runOutbox as startOutbox } from '@reeve/relay';
import type { OutboxOptions, OutboxRelay } from '@reeve/relay/options';

export type { DatabasePool, OutboxOptions, OutboxRelay } from '@reeve/relay/options';

/**
 * Starts a relay, which submits the committed rows of an outbox table. Any number may run, and one is elected. It retries by
 * itself while the database or Reeve is unavailable. Rejects with `unreachable` if Reeve is down at the start, and with
 * `outbox_conflict` if the table has another name or the name has another table.
 *
 * @example
 * const relay = await runOutbox({ name: 'shop', database: process.env.DATABASE_URL });
 */
export function runOutbox(options: OutboxOptions): Promise<OutboxRelay> {
  return startOutbox(options);
}
