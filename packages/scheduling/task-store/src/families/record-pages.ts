import { randomBytes } from 'node:crypto';
import { measureJson } from '@reeve/base';
import type { ReadResult, RequestOptions, TransactionPart } from '@reeve/client';
import {
  decodePage,
  decodePrimary,
  decodeRecordOwner,
  encodeRecordOwner,
  type FamilyEntry,
  findValue,
  type Layout,
  type LinkedTask,
  type RecordOwner,
  type RecordPage,
  type TaskId,
  toPagePart,
} from '@reeve/tasks';
import { addBucket, listFolders, toChildren } from '../journal-folders.ts';
import { writeMulti, writeOne } from '../multi-write.ts';
import { readAll, toRecordResult } from '../read-records.ts';
import { TaskStoreError } from '../task-store-error.ts';
import type { FamilyTask, Target } from './family-task.ts';

/** A page shares its transaction with a task or a request, which may have 256 KiB. */
const PAGE_BYTES_MAX = 128 * 1024;
const NUMBER_DIGITS = 5;
const CREATE_TRIES = 3;

/** Names the pages that one writer adds to a record. Their names sort in the order of the calls. */
export class PageWriter {
  readonly #folder: string;
  /** Keeps page names unique, because an aborted attempt may still be writing pages with the same numbers. */
  readonly #suffix = randomBytes(3).toString('hex');
  #next: number;

  /** @param existing the names of the record's pages */
  constructor(layout: Layout, taskId: TaskId, existing: readonly string[]) {
    this.#folder = layout.linksOf(taskId);
    this.#next = existing.reduce((next, name) => Math.max(next, (Number.parseInt(name, 36) || 0) + 1), 0);
  }

  toPages(entries: readonly FamilyEntry[]): readonly RecordPage[] {
    const groups: FamilyEntry[][] = [];
    let bytes = Number.POSITIVE_INFINITY;
    for (const entry of entries) {
      const size = entries.length === 1 ? 0 : measureJson(entry);
      bytes += size;
      if (bytes > PAGE_BYTES_MAX) [bytes] = [size, groups.push([])];
      groups.at(-1)?.push(entry);
    }
    return groups.map((group) => {
      const name = `${this.#next.toString(36).padStart(NUMBER_DIGITS, '0')}-${this.#suffix}`;
      this.#next += 1;
      return { folder: this.#folder, name, entries: group };
    });
  }
}

/** A record as it is stored. */
export interface StoredRecord {
  /** Of all runs, oldest first. */
  readonly entries: readonly FamilyEntry[];
  readonly writer: PageWriter;
  /** False if the task may have had a worker of version 1.2, which records nothing. */
  readonly isComplete: boolean;
}

/**
 * Returns since when every primary has supported family records, or undefined if the current one does not. A record
 * stored under another value may lack children.
 */
export function toFamiliesSince(primary: ReadResult | undefined): number | undefined {
  if (primary === undefined || !('data' in primary) || !primary.data?.length) return 0;
  const record = findValue(toRecordResult('primary', primary, decodePrimary));
  return record?.familiesSince ?? 0;
}

/** Returns undefined if the task has no record, or its creation was interrupted. */
export async function readStoredRecord(
  target: Target,
  task: Pick<FamilyTask, 'taskId' | 'spec'>,
  options?: RequestOptions,
): Promise<StoredRecord | undefined> {
  return (await findRecord(target, task, options)).stored;
}

/** Like `readStoredRecord`. Also returns the owner to store with a record that is created or completed next. */
export async function findRecord(
  { client, layout }: Target,
  { taskId, spec }: Pick<FamilyTask, 'taskId' | 'spec'>,
  options?: RequestOptions,
): Promise<{ readonly stored?: StoredRecord; readonly owner: RecordOwner }> {
  const folder = layout.linksOf(taskId);
  const parts = (['getData', 'getChildren'] as const).map((op) => ({ op, path: folder }));
  const [head, listing, primary] = await client.multiRead([...parts, { op: 'getData', path: layout.primary }], options);
  const owner = { submittedAt: spec.submittedAt, familiesSince: toFamiliesSince(primary) };
  const names = toChildren(listing as ReadResult)?.toSorted();
  const known = head !== undefined && 'data' in head ? decodeRecordOwner(head.data) : undefined;
  if (names === undefined || known?.submittedAt !== spec.submittedAt) return { owner };
  const paths = names.map((name) => `${folder}/${name}`);
  const pages = await readAll(client, paths, options);
  const entries = pages.flatMap((page) => ('data' in page ? decodePage(page.data) : []));
  const isComplete = owner.familiesSince !== undefined && owner.familiesSince === known.familiesSince;
  return { stored: { entries, writer: new PageWriter(layout, taskId, names), isComplete }, owner };
}

interface RecordWrite {
  readonly taskId: TaskId;
  readonly owner: RecordOwner;
}

/** Adds the pages that a record lacks, and then marks it as complete. */
export async function completeRecord(
  target: Target,
  { taskId, owner, pages }: RecordWrite & { readonly pages: readonly RecordPage[] },
  options?: RequestOptions,
): Promise<void> {
  const { client, layout } = target;
  await writePages(target, pages, options);
  await writeOne(client, [{ op: 'setData', path: layout.linksOf(taskId), data: encodeRecordOwner(owner) }], options);
}

/** Creates a record, or replaces what is left of one. Its owner is written last, so readers never see a part of it. */
export async function createRecord(
  target: Target,
  { taskId, owner, entries }: RecordWrite & Pick<StoredRecord, 'entries'>,
  options?: RequestOptions,
): Promise<PageWriter> {
  const { client, layout } = target;
  const [path, data] = [layout.linksOf(taskId), encodeRecordOwner(owner)];
  const writer = new PageWriter(layout, taskId, []);
  const pages = writer.toPages(entries);
  for (let tries = 0; tries < CREATE_TRIES; tries += 1) {
    const refusal = await writeOne(client, [{ op: 'create', path, data: pages.length === 0 ? data : null }], options);
    if (refusal?.code === 'no_node') {
      await addBucket(client, layout.links, taskId);
      continue;
    }
    if (refusal === undefined && pages.length === 0) return writer;
    const [leftovers = []] = await listFolders(client, [path], options);
    const items = leftovers.map((name): TransactionPart => ({ op: 'delete', path: `${path}/${name}` }));
    await writeMulti(client, { items, toParts: (part) => [part] }, options);
    await writePages(target, pages, options);
    if ((await writeOne(client, [{ op: 'setData', path, data }], options)) === undefined) return writer;
  }
  throw new TaskStoreError({ code: 'task_contended', taskId });
}

/** The checks with which a transaction that submits these tasks has to begin. */
export function toFenceParts(tasks: readonly Pick<LinkedTask, 'page'>[]): readonly TransactionPart[] {
  const paths = new Set<string>();
  for (const { page } of tasks) if (page?.fence !== undefined) paths.add(page.fence);
  return [...paths].map((path) => ({ op: 'check', path }));
}

/** Idempotent. Writes nothing if the parent has been deleted. */
export async function writePages(
  { client }: Target,
  pages: readonly RecordPage[],
  options?: RequestOptions,
): Promise<void> {
  await writeMulti(client, { items: pages, toParts: (page) => [toPagePart(page)], ordered: true }, options);
}

/** Lists the znodes of these tasks' records in the order in which to delete them. They may not fit into one transaction. */
export async function listRecordZnodes(
  { client, layout }: Target,
  taskIds: readonly TaskId[],
  options?: RequestOptions,
): Promise<readonly string[]> {
  const folders = taskIds.map((taskId) => layout.linksOf(taskId));
  const listings = await listFolders(client, folders, options);
  return folders.flatMap((folder, at) => listings[at]?.map((name) => `${folder}/${name}`).concat(folder) ?? []);
}
