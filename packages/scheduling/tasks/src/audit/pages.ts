import { tryParseJson } from '@reeve/base';
import * as z from 'zod';
import { AUDIT_CATEGORIES, type AuditCategory } from './actions.ts';
import { type AuditEntry, encodeAuditEntries } from './entry.ts';

const PAGE_BYTES_MAX = 24 * 1024;

export interface AuditBudget {
  /** The entries that are archived, or all of them without history. */
  readonly recentBytes: number;
  /** The entries that history has not archived yet. */
  readonly backlogBytes: number;
}

export const AUDIT_BUDGET: AuditBudget = { recentBytes: 2 * 1024 * 1024, backlogBytes: 16 * 1024 * 1024 };

const count = z.int().min(0);
const page = z.object({ name: z.string(), entries: count, bytes: count, from: count, to: count });
const section = z.object({ dropped: count, droppedTo: count, pages: z.array(page) });
const category = z.enum(AUDIT_CATEGORIES);
const indexSchema = z.object({ origin: z.string(), nextPage: count, sections: z.partialRecord(category, section) });
const cursorSchema = z.object({ origin: z.string(), counts: z.partialRecord(category, count) });

export interface AuditPage {
  name: string;
  entries: number;
  bytes: number;
  /** The period of its entries. */
  from: number;
  to: number;
}

/** Entries are numbered by their position in the category. `dropped` of them precede its pages, the last at `droppedTo`. */
export interface AuditSection {
  dropped: number;
  droppedTo: number;
  pages: AuditPage[];
}

/** Lists the pages of the log. `origin` changes whenever the numbers of its entries start again. */
export interface AuditIndex {
  origin: string;
  nextPage: number;
  sections: Partial<Record<AuditCategory, AuditSection>>;
}

/** How many entries of each category history has archived. */
export interface AuditCursor {
  origin: string;
  counts: Partial<Record<AuditCategory, number>>;
}

export function decodeAuditIndex(data: Uint8Array | null): AuditIndex | undefined {
  return indexSchema.safeParse(tryParseJson(data)).data;
}

export function decodeAuditCursor(data: Uint8Array | null): AuditCursor | undefined {
  return cursorSchema.safeParse(tryParseJson(data)).data;
}

export function listSections(index: AuditIndex | undefined): readonly (readonly [AuditCategory, AuditSection])[] {
  return Object.entries(index?.sections ?? {}) as [AuditCategory, AuditSection][];
}

/** Starts the numbers again. After a restore, history may have archived other entries under the next ones. */
export function renumber(index: AuditIndex, origin: string): AuditIndex {
  const sections = listSections(index).map(([name, one]) => [name, { ...one, dropped: 0 }]);
  return { ...index, origin, sections: Object.fromEntries(sections) };
}

export interface AppendPlan {
  readonly index: AuditIndex;
  /** The data to add to the end of each page, by its name. A page that the old index lacks is new. */
  readonly appended: ReadonlyMap<string, Buffer>;
}

export function planAppend(before: AuditIndex, entries: readonly AuditEntry[]): AppendPlan {
  const index: AuditIndex = JSON.parse(JSON.stringify(before));
  const lines = new Map<string, Buffer[]>();
  for (const entry of entries) {
    const line = encodeAuditEntries([entry]);
    const own = index.sections[entry.category] ?? { dropped: 0, droppedTo: 0, pages: [] };
    index.sections[entry.category] = own;
    let last = own.pages.at(-1);
    if (last === undefined || last.bytes + line.length > PAGE_BYTES_MAX) {
      last = { name: `${entry.category}-${index.nextPage++}`, entries: 0, bytes: 0, from: entry.firstAt, to: 0 };
      own.pages.push(last);
    }
    last.entries += 1;
    last.bytes += line.length;
    last.from = Math.min(last.from, entry.firstAt);
    last.to = Math.max(last.to, entry.lastAt);
    lines.getOrInsert(last.name, []).push(line);
  }
  return { index, appended: new Map([...lines].map(([name, some]) => [name, Buffer.concat(some)])) };
}

/**
 * Drops the oldest pages of the largest categories until the log fits.
 *
 * @param archived `all` without history, for which no entry waits
 */
export function planEviction(
  before: AuditIndex,
  archived: AuditCursor | 'all' | undefined,
  budget: AuditBudget = AUDIT_BUDGET,
): AuditIndex {
  const index: AuditIndex = JSON.parse(JSON.stringify(before));
  const counts = archived !== 'all' && archived?.origin === index.origin ? archived.counts : {};
  const shares = listSections(index).map(([name, own]) => {
    const share = { own, recentBytes: 0, backlogBytes: 0 };
    let end = own.dropped;
    for (const { entries, bytes } of own.pages) {
      end += entries;
      share[archived === 'all' || end <= (counts[name] ?? 0) ? 'recentBytes' : 'backlogBytes'] += bytes;
    }
    return share;
  });
  for (const part of ['recentBytes', 'backlogBytes'] as const) {
    while (shares.reduce((sum, share) => sum + share[part], 0) > budget[part]) {
      const largest = shares.reduce((most, share) => (share[part] > most[part] ? share : most));
      const { entries, bytes, to } = largest.own.pages.shift() as AuditPage;
      // Pages are dropped oldest first, and archived pages are older than the backlog, so charge the archived share
      // first.
      largest[largest.recentBytes > 0 ? 'recentBytes' : 'backlogBytes'] -= bytes;
      largest.own.dropped += entries;
      largest.own.droppedTo = Math.max(largest.own.droppedTo, to);
    }
  }
  return index;
}
