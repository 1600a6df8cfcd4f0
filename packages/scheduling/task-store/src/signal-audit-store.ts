import type { Coordination, ReadResult, TransactionPart } from '@reeve/client';
import {
  decodeSignalAuditLog,
  encodeSignalAuditLog,
  type Layout,
  SIGNAL_AUDIT_ENTRIES_MAX,
  SIGNAL_AUDIT_INBOXES,
  type SignalAuditEntry,
  type SignalAuditInbox,
  toSignalAuditEntry,
  trimSignalAuditLog,
} from '@reeve/tasks';
import { listFolders } from './journal-folders.ts';
import type { PrimaryStore } from './primary-store.ts';
import { readAll } from './read-records.ts';

/** A znode in an inbox. */
export interface InboxItem {
  readonly inbox: SignalAuditInbox;
  readonly path: string;
}

/**
 * The audit log of signals. A sender adds an entry to an inbox in the transaction that sends the signal, and the primary
 * moves it into the log in one transaction. So each signal has exactly one entry, and senders cannot change the log.
 */
export class SignalAuditStore {
  readonly #client: Coordination;
  readonly #layout: Layout;

  constructor(client: Coordination, layout: Layout) {
    this.#client = client;
    this.#layout = layout;
  }

  /** Returns the log with the entries that are still in an inbox, newest first. */
  async read(): Promise<readonly SignalAuditEntry[]> {
    const items = (await this.listInboxes()).flatMap((some) => some.slice(-SIGNAL_AUDIT_ENTRIES_MAX));
    const paths = items.map(({ path }) => path);
    const results = await readAll(this.#client, paths);
    // One request reads the log and shows which items are not in it yet, so an entry that the primary moves is seen once.
    const [log, ...remaining] = await this.#client.multiRead([
      { op: 'getData', path: this.#layout.signalAudit },
      ...paths.map((path) => ({ op: 'getChildren', path }) as const),
    ]);
    const isUnmoved = (_: unknown, at: number) => remaining[at]?.ok === true;
    return append(log, toEntries(items.filter(isUnmoved), results.filter(isUnmoved)));
  }

  /** Lists the items of each inbox, oldest first. */
  async listInboxes(): Promise<readonly (readonly InboxItem[])[]> {
    const folders = SIGNAL_AUDIT_INBOXES.map((inbox) => this.#layout.signalAuditInbox(inbox));
    const listings = await listFolders(this.#client, folders);
    // Sequence numbers have a fixed width, so they sort as text.
    return SIGNAL_AUDIT_INBOXES.map((inbox, at) =>
      (listings[at] ?? []).toSorted().map((name) => ({ inbox, path: `${folders[at]}/${name}` })),
    );
  }

  /** Moves items into the log, and returns their entries, oldest first. Undefined if nothing was written. */
  async moveToLog(
    items: readonly InboxItem[],
    primary: PrimaryStore,
  ): Promise<readonly SignalAuditEntry[] | undefined> {
    const path = this.#layout.signalAudit;
    const [log, ...results] = await readAll(this.#client, [path, ...items.map((item) => item.path)]);
    const entries = toEntries(items, results);
    const parts: TransactionPart[] = [
      { op: 'setData', path, data: encodeSignalAuditLog(append(log, entries)) },
      ...items.map((item) => ({ op: 'delete' as const, path: item.path })),
    ];
    const [refusal] = await primary.write({ items: [parts], toParts: (item) => item });
    return refusal === undefined ? entries : undefined;
  }
}

/** Oldest first. */
function toEntries(items: readonly InboxItem[], results: readonly ReadResult[]): readonly SignalAuditEntry[] {
  return results
    .flatMap((result, at) => ('data' in result ? [{ ...result, inbox: (items[at] as InboxItem).inbox }] : []))
    .sort((a, b) => a.stat.czxid - b.stat.czxid)
    .flatMap(({ data, stat, inbox }) => toSignalAuditEntry(data, { inbox, at: stat.ctime }) ?? []);
}

function append(log: ReadResult | undefined, added: readonly SignalAuditEntry[]): readonly SignalAuditEntry[] {
  const earlier = decodeSignalAuditLog(log !== undefined && 'data' in log ? log.data : null);
  return trimSignalAuditLog([...added.toReversed(), ...earlier]);
}
