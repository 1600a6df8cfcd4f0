import { randomBytes } from 'node:crypto';
import { measureJson } from '@reeve/base';
import type { ReadResult, RequestOptions, TransactionPart } from '@reeve/client';
import {
  decodePage,
  encodeRecordOwner,
  type FamilyEntry,
  isRecordOwner,
  type Layout,
  type RecordPage,
  type TaskId,
  toPagePart,
} from '@reeve/tasks';
import { addBucket, listFolders, toChildren } from '../journal-folders.ts';
import { writeMulti, writeOne } from '../multi-write.ts';
import { readAll } from '../read-records.ts';
import { TaskStoreError } from '../task-store-error.ts';
import type { FamilyTask, Target } from './family-task.ts';

/** A page shares its transaction with a task or a request, which may have 256 KiB. */
const PAGE_BYTES_MAX = 128 * 1024;
const NUMBER_DIGITS = 5;
const CREATE_TRIES = 3;

/** Names the pages that one writer adds to a record. Their names sort in the order of the calls. */
export class PageWriter {
  readonly #folder: string;
  /** An aborted attempt may still be writing pages with the same numbers. */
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
}

/** Returns undefined if the task has no record, or its creation was interrupted. */
export async function readStoredRecord(
  { client, layout }: Target,
  { taskId, spec }: Pick<FamilyTask, 'taskId' | 'spec'>,
  options?: RequestOptions,
): Promise<StoredRecord | undefined> {
  const folder = layout.linksOf(taskId);
  const parts = (['getData', 'getChildren'] as const).map((op) => ({ op, path: folder }));
  const [owner, listing] = await client.multiRead(parts, options);
  const names = toChildren(listing as ReadResult)?.toSorted();
  if (names === undefined || owner === undefined || !('data' in owner)) return undefined;
  if (!isRecordOwner(owner.data, spec.submittedAt)) return undefined;
  const paths = names.map((name) => `${folder}/${name}`);
  const pages = await readAll(client, paths, options);
  const entries = pages.flatMap((page) => ('data' in page ? decodePage(page.data) : []));
  return { entries, writer: new PageWriter(layout, taskId, names) };
}

/** Creates a record, or replaces what is left of one. Its owner is written last, so readers never see a part of it. */
export async function createRecord(
  target: Target,
  { taskId, spec, entries }: Pick<FamilyTask, 'taskId' | 'spec'> & Pick<StoredRecord, 'entries'>,
  options?: RequestOptions,
): Promise<StoredRecord> {
  const { client, layout } = target;
  const [path, data] = [layout.linksOf(taskId), encodeRecordOwner(spec.submittedAt)];
  const writer = new PageWriter(layout, taskId, []);
  const pages = writer.toPages(entries);
  for (let tries = 0; tries < CREATE_TRIES; tries += 1) {
    const refusal = await writeOne(client, [{ op: 'create', path, data: pages.length === 0 ? data : null }], options);
    if (refusal?.code === 'no_node') {
      await addBucket(client, layout.links, taskId);
      continue;
    }
    if (refusal === undefined && pages.length === 0) return { entries, writer };
    const [leftovers = []] = await listFolders(client, [path], options);
    const items = leftovers.map((name): TransactionPart => ({ op: 'delete', path: `${path}/${name}` }));
    await writeMulti(client, { items, toParts: (part) => [part] }, options);
    await writePages(target, pages, options);
    if ((await writeOne(client, [{ op: 'setData', path, data }], options)) === undefined) return { entries, writer };
  }
  throw new TaskStoreError({ code: 'task_contended', taskId });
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
