import { chunk, ignoreCodes } from '@reeve/base';
import { AuditLogStore } from '@reeve/task-store/audit';
import {
  type AuditCategory,
  type AuditEntry,
  type AuditPage,
  type AuditSection,
  listSections,
  toGapEntry,
} from '@reeve/tasks/audit';
import { insertAudit, listAudit, readAuditCursor, saveAuditCursor } from '../database/audit-table.ts';
import type { NamespaceContext } from './namespace-context.ts';

/** The primary writes the log at most this often. */
const INTERVAL_MS = 900;
const PAGES_PER_COMMIT = 8;

interface Progress {
  readonly origin: string;
  readonly category: AuditCategory;
  /** The number of the category's entries that the database has seen, or undefined if it knows no such numbers. */
  readonly archived: number | undefined;
}

/**
 * Archives the audit log of one namespace. The database stores entries by their id, and its position in the same
 * transaction. So a crash repeats nothing, and a database that has lost commits asks for them again.
 */
export class AuditArchiver {
  readonly #context: NamespaceContext;
  readonly #log: AuditLogStore;
  #checkedAt = 0;
  /** Identifies the state of the log and of the database that the last complete pass has seen. */
  #done = '';

  constructor(context: NamespaceContext) {
    this.#context = context;
    this.#log = new AuditLogStore(context.client, context.layout);
  }

  /** @param isReady resolves to whether the namespace's archive may be changed now */
  async archive(isReady: () => Promise<boolean>): Promise<void> {
    const { writer, namespace, layout, clock, write } = this.#context;
    if (Math.abs(clock.now() - this.#checkedAt) < INTERVAL_MS) return;
    const { index, version, restore } = await this.#log.readIndex();
    this.#checkedAt = clock.now();
    const state = `${index?.origin} ${version} ${writer.epoch}`;
    // Skip the log after a restore until the primary has renumbered it, because the archived counts no longer apply.
    if (index === undefined || restore !== undefined || state === this.#done || !(await isReady())) return;
    const { origin } = index;
    const { counts } = await writer.transact((sql) => readAuditCursor(sql, namespace, origin));
    for (const [category, section] of listSections(index))
      counts[category] = await this.#archiveSection({ origin, category, archived: counts[category] }, section);
    const data = Buffer.from(JSON.stringify({ origin, counts }));
    // A refused write is harmless: the primary just keeps archived entries for longer.
    await write({ op: 'setData', path: layout.auditLog.archived, data }).catch(ignoreCodes('no_auth', 'no_node'));
    this.#done = state;
  }

  /** Returns the number of entries that are archived, or reported as missing. */
  async #archiveSection(progress: Progress, section: AuditSection): Promise<number> {
    let archived = progress.archived ?? 0;
    if (archived < section.dropped) {
      await this.#commit({ ...progress, archived: section.dropped }, await this.#findGap(progress, section));
      archived = section.dropped;
    }
    const pending: (AuditPage & { readonly end: number })[] = [];
    let end = section.dropped;
    for (const page of section.pages) {
      end += page.entries;
      if (end > archived) pending.push({ ...page, end });
    }
    for (const pages of chunk(pending, PAGES_PER_COMMIT)) {
      const contents = await this.#log.readPages(pages);
      // The primary has dropped a page meanwhile. The next pass finds that in the index.
      if (contents.includes(undefined)) break;
      archived = pages.at(-1)?.end ?? archived;
      await this.#commit(
        { ...progress, archived },
        contents.flatMap((entries) => entries ?? []),
      );
    }
    return archived;
  }

  async #findGap({ origin, category, archived }: Progress, { dropped, droppedTo }: AuditSection) {
    const { writer, namespace, logger } = this.#context;
    const { entries } = await writer.transact((sql) => listAudit(sql, namespace, { category: [category], limit: 1 }));
    const from = entries[0]?.lastAt ?? 0;
    // A database restored from a backup has entries but no counts. There is no gap if its entries reach past the
    // dropped ones.
    if (archived === undefined && from >= droppedTo) return [];
    const about = { category, entries: dropped - (archived ?? 0) };
    logger.warn({ event: 'history_audit_gap', namespace, ...about }, 'audit entries are missing from history');
    const id = `absent-${category}-${origin}-${dropped}`;
    return [toGapEntry(id, { reason: 'history_absent', from, to: droppedTo, about })];
  }

  async #commit(progress: Progress & { readonly archived: number }, entries: readonly AuditEntry[]): Promise<void> {
    const { writer, namespace } = this.#context;
    await writer.requireSpace();
    await writer.transact(async (sql) => {
      await insertAudit(sql, namespace, entries);
      await saveAuditCursor(sql, { namespace, ...progress });
    });
  }
}
