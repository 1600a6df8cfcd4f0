import { ignoreCodes } from '@reeve/base';
import type { Coordination, TransactionPart } from '@reeve/client';
import {
  AUDIT_INBOXES,
  decodeHistoryRecord,
  HistoryLayout,
  type Layout,
  SIGNAL_AUDIT_INBOXES,
  type SignalAuditEntry,
  toSignalAuditEntry,
} from '@reeve/tasks';
import {
  type AuditEntry,
  type AuditIndex,
  type AuditPage,
  decodeAuditCursor,
  decodeAuditEntries,
  decodeAuditIndex,
  distrust,
  dropOldVersions,
  listSections,
  planAppend,
  planEviction,
  renumber,
  toGapEntry,
} from '@reeve/tasks/audit';
import { listFolders } from '../journals/journal-folders.ts';
import { findUncopied, readAuditLists } from '../migration/audit-lists.ts';
import { DATA_VERSION, readDataRecord } from '../migration/data-version.ts';
import { readAll, toZnode } from '../reads/read-records.ts';
import { sortInboxItems, toItemKey } from './inbox-items.ts';
import { toSignalEntry } from './signal-entry.ts';

/** With the pages that it rewrites, a move must fit into one transaction. */
const ITEMS_PER_MOVE = 300;
const BYTES_PER_MOVE = 64 * 1024;
/** No writer of Reeve exceeds this, so a larger item is discarded. */
const ITEM_BYTES_MAX = 64 * 1024;

/** A znode in an inbox. */
export interface InboxItem {
  readonly path: string;
  readonly kind: 'signal' | 'batch';
  /** Whether only operators may write to its inbox. */
  readonly isTrusted: boolean;
}

/** What some items of the inboxes contain. */
export interface AuditBacklog {
  /** The items that were read. */
  readonly items: readonly InboxItem[];
  /** Oldest first. */
  readonly entries: readonly AuditEntry[];
  readonly signals: readonly SignalAuditEntry[];
}

export interface StoredIndex {
  readonly index: AuditIndex | undefined;
  /** When it was written, or 0 without an index. */
  readonly writtenAt: number;
  readonly version: number;
  /** A restore of the coordinators since then. */
  readonly restore: { readonly zxid: number; readonly at: number } | undefined;
}

/** The log on the coordinators. Senders add entries to inboxes, and only the primary moves them into the pages. */
export class AuditLogStore {
  readonly #client: Coordination;
  readonly #layout: Layout;

  constructor(client: Coordination, layout: Layout) {
    this.#client = client;
    this.#layout = layout;
  }

  /** Lists the items of all inboxes, the important ones first. */
  async listInboxes(): Promise<readonly InboxItem[]> {
    const layout = this.#layout;
    const inboxes = [
      ...AUDIT_INBOXES.map((name) => ({ name, kind: 'batch' as const, path: layout.auditLog.inbox(name) })),
      ...SIGNAL_AUDIT_INBOXES.map((name) => ({ name, kind: 'signal' as const, path: layout.signalAuditInbox(name) })),
    ];
    const folders = inboxes.map(({ path }) => path);
    const listings = await listFolders(this.#client, folders);
    return inboxes.flatMap(({ name, kind, path }, at) =>
      sortInboxItems(listings[at] ?? []).map((item) => ({
        path: `${path}/${item}`,
        kind,
        isTrusted: name !== 'claimed',
      })),
    );
  }

  /** Reads as many of the first items as one transaction can move. */
  async readMovable(items: readonly InboxItem[]): Promise<AuditBacklog> {
    return this.#readItems(items.slice(0, ITEMS_PER_MOVE), BYTES_PER_MOVE);
  }

  /** @throws ClientError `no_auth` unless the caller may read the log */
  async readIndex(): Promise<StoredIndex> {
    const read = (path: string) => this.#client.getData(path).catch(ignoreCodes('no_node'));
    const [znode, restored] = await Promise.all([read(this.#layout.auditLog.pages), read(this.#layout.restored)]);
    const index = decodeAuditIndex(znode?.data ?? null);
    // The znode is empty until a primary has handled the restore.
    const restore =
      restored &&
      (decodeHistoryRecord('restore', restored.data) ?? { zxid: restored.stat.mzxid, at: restored.stat.mtime });
    const { mtime = 0, mzxid = 0, czxid = 0, version = 0 } = znode?.stat ?? {};
    const isLater = restore !== undefined && restore.zxid > Math.max(mzxid, czxid);
    return { index, version, writtenAt: index === undefined ? 0 : mtime, restore: isLater ? restore : undefined };
  }

  /** Returns undefined for a page that has been dropped. A page may have grown since its index was read. */
  async readPages(pages: readonly AuditPage[]): Promise<readonly (readonly AuditEntry[] | undefined)[]> {
    const paths = pages.map(({ name }) => this.#layout.auditLog.page(name));
    const results = await readAll(this.#client, paths);
    return results.map((result) => ('data' in result ? decodeAuditEntries(result.data) : undefined));
  }

  /**
   * Returns the entries of the wanted pages, with those that the primary has not moved yet. It reads in the direction in
   * which entries move, so it may see one twice, but misses none.
   */
  async read(isWanted: (page: AuditPage, category: string) => boolean = () => true) {
    const waiting = await this.#readItems(await this.listInboxes());
    const isMigrated = (await readDataRecord(this.#client, this.#layout)).version === DATA_VERSION;
    const lists = isMigrated ? undefined : await readAuditLists(this.#client, this.#layout);
    const { index, writtenAt } = await this.readIndex();
    const pages = listSections(index).flatMap(([name, own]) => own.pages.filter((page) => isWanted(page, name)));
    const stored = (await this.readPages(pages)).flatMap((entries) => entries ?? []);
    const uncopied = lists ? findUncopied(lists, writtenAt).flatMap(({ entries }) => entries) : [];
    return { index, entries: dropOldVersions([...stored, ...waiting.entries, ...uncopied]) };
  }

  /**
   * Plans one transaction. It moves a backlog into the log, reports a restore, and drops the pages for which there is no room.
   * It is empty if there is nothing to do.
   *
   * @param origin for a log whose numbers start now
   */
  async planMove(backlog: AuditBacklog, origin: string): Promise<readonly TransactionPart[]> {
    const paths = this.#layout.auditLog;
    const stored = await this.readIndex();
    const { restore, writtenAt, version } = stored;
    const found = stored.index ?? { origin, nextPage: 0, sections: {} };
    const before = restore === undefined ? found : renumber(found, origin);
    const gap = restore && { reason: 'coordinators_restored' as const, from: writtenAt, to: restore.at };
    const first = gap ? [toGapEntry(`restore-${gap.to}`, gap)] : [];
    const { index: grown, appended } = planAppend(before, dropOldVersions([...first, ...backlog.entries]));
    const index = planEviction(grown, await this.#readArchived());
    const parts = await this.#planPages({ before, index, appended });
    for (const { path } of backlog.items) parts.push({ op: 'delete', path });
    if (JSON.stringify(index) !== JSON.stringify(found))
      parts.push({ op: 'setData', path: paths.pages, data: Buffer.from(JSON.stringify(index)), version });
    return parts;
  }

  async #planPages(plan: { before: AuditIndex; index: AuditIndex; appended: ReadonlyMap<string, Buffer> }) {
    const { page } = this.#layout.auditLog;
    const [old, kept] = [plan.before, plan.index].map(
      (index) => new Set(listSections(index).flatMap(([, { pages }]) => pages.map(({ name }) => name))),
    ) as [Set<string>, Set<string>];
    const names = [...new Set([...old, ...plan.appended.keys()])].filter(
      (name) => plan.appended.has(name) || !kept.has(name),
    );
    const results = await readAll(this.#client, names.map(page));
    return names.flatMap((name, at): TransactionPart[] => {
      const [path, exists] = [page(name), results[at]?.ok === true];
      if (!kept.has(name)) return exists ? [{ op: 'delete', path }] : [];
      const start = (old.has(name) && toZnode(results[at])?.data) || Buffer.alloc(0);
      const data = Buffer.concat([start, plan.appended.get(name) as Buffer]);
      return [exists ? { op: 'setData', path, data } : { op: 'create', path, data }];
    });
  }

  async #readArchived() {
    const hasHistory = (await this.#client.exists(new HistoryLayout(this.#layout.root).cursor)) !== undefined;
    if (!hasHistory) return 'all';
    const znode = await this.#client.getData(this.#layout.auditLog.archived).catch(ignoreCodes('no_node'));
    return decodeAuditCursor(znode?.data ?? null);
  }

  async #readItems(wanted: readonly InboxItem[], bytesMax = Number.POSITIVE_INFINITY): Promise<AuditBacklog> {
    const paths = wanted.map(({ path }) => path);
    const results = await readAll(this.#client, paths, Number.isFinite(bytesMax) ? { bytesMax } : {});
    const items: InboxItem[] = [];
    const found: { czxid: number; entries: readonly AuditEntry[]; signal: SignalAuditEntry | undefined }[] = [];
    let bytes = 0;
    for (const [at, result] of results.entries()) {
      if (bytes > bytesMax) break;
      const item = wanted[at] as InboxItem;
      items.push(item);
      if (!('data' in result) || (result.data?.length ?? 0) > ITEM_BYTES_MAX) continue;
      const { czxid, ctime, dataLength } = result.stat;
      const inbox = item.isTrusted ? 'verified' : 'claimed';
      const signal = item.kind === 'signal' ? toSignalAuditEntry(result.data, { inbox, at: ctime }) : undefined;
      const batch = item.kind === 'batch' ? decodeAuditEntries(result.data) : [];
      const entries = signal
        ? [toSignalEntry(signal, toSignalId(item, result.stat))]
        : batch.map((entry) => (item.isTrusted ? entry : distrust(entry, ctime)));
      found.push({ czxid, entries, signal });
      bytes += dataLength;
    }
    found.sort((a, b) => a.czxid - b.czxid);
    return { items, entries: found.flatMap((one) => one.entries), signals: found.flatMap((one) => one.signal ?? []) };
  }
}

/** A transaction can send many signals, which then differ only in their inbox and their name. */
function toSignalId({ path, isTrusted }: InboxItem, { ctime, czxid }: Record<'ctime' | 'czxid', number>): string {
  return `s-${ctime.toString(36)}-${czxid.toString(36).padStart(11, '0')}-${isTrusted ? 'v' : 'c'}${toItemKey(path)}`;
}
