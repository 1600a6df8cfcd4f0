import { randomBytes } from 'node:crypto';
import { chunkBySize, measureJson } from '@reeve/base';
import type { RequestOptions, TransactionPart } from '@reeve/client';
import {
  type ChildLink,
  decodePage,
  decodeRecordOwner,
  encodeRecordOwner,
  type FamilyEntry,
  type Layout,
  type LinkedTask,
  listOwnTasks,
  type RecordPage,
  type TaskId,
  toPagePart,
} from '@reeve/tasks';
import { addBucket, listFolders, readFolder } from '../journals/journal-folders.ts';
import { writeMulti, writeOne } from '../multi-write.ts';
import { readZnodes } from '../reads/read-records.ts';
import type { Target } from '../target.ts';
import { TaskStoreError } from '../task-store-error.ts';
import type { FamilyTask } from './family-task.ts';

/** A page shares its transaction with a task or a request, which may have 256 KiB. */
const PAGE_BYTES_MAX = 128 * 1024;
const NUMBER_DIGITS = 5;
const CREATE_TRIES = 3;
const INFERRED_SUFFIX = '-inferred';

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

  /** The pages of the migration. */
  toInferredPages(entries: readonly FamilyEntry[]): readonly RecordPage[] {
    return this.toPages(entries).map((page) => ({ ...page, name: page.name + INFERRED_SUFFIX }));
  }

  toPages(entries: readonly FamilyEntry[]): readonly RecordPage[] {
    const measure = entries.length === 1 ? () => 0 : measureJson;
    return Array.from(chunkBySize(entries, { measure, bytesMax: PAGE_BYTES_MAX }), (group) => {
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
  /** Whether the migration has written its last page. It then lacks how its steps ended, which the next attempt adds. */
  readonly endsInferred: boolean;
}

/** Returns undefined if the task has no record, or its creation was interrupted. */
export async function readStoredRecord(
  { client, layout }: Target,
  { taskId, spec }: Pick<FamilyTask, 'taskId' | 'spec'>,
  options?: RequestOptions,
): Promise<StoredRecord | undefined> {
  const folder = layout.linksOf(taskId);
  const { znode, children } = await readFolder(client, folder, options);
  const names = children?.toSorted();
  if (names === undefined || decodeRecordOwner(znode?.data ?? null)?.submittedAt !== spec.submittedAt) return undefined;
  const paths = names.map((name) => `${folder}/${name}`);
  const entries = (await readZnodes(client, paths, options)).flatMap(({ data }) => decodePage(data));
  return {
    entries: dropReplaced(entries),
    writer: new PageWriter(layout, taskId, names),
    endsInferred: names.at(-1)?.endsWith(INFERRED_SUFFIX) === true,
  };
}

export function isInferred(entry: FamilyEntry): entry is ChildLink {
  return entry.kind === 'child' && entry.inferred === true;
}

function dropReplaced(entries: readonly FamilyEntry[]): readonly FamilyEntry[] {
  if (!entries.some(isInferred)) return entries;
  const linked = new Set(listOwnTasks(entries.filter((entry) => !isInferred(entry))));
  return entries.filter((entry) => !(isInferred(entry) && linked.has(entry.taskId)));
}

/** Creates an empty record, or replaces what a deleted task with the same id has left. */
export async function createRecord(
  { client, layout }: Target,
  { taskId, spec }: Pick<FamilyTask, 'taskId' | 'spec'>,
  options?: RequestOptions,
): Promise<PageWriter> {
  const [path, data] = [layout.linksOf(taskId), encodeRecordOwner(spec)];
  const writer = new PageWriter(layout, taskId, []);
  for (let tries = 0; tries < CREATE_TRIES; tries += 1) {
    const refusal = await writeOne(client, [{ op: 'create', path, data }], options);
    if (refusal === undefined) return writer;
    if (refusal.code === 'no_node') {
      await addBucket(client, layout.links, taskId);
      continue;
    }
    const [leftovers = []] = await listFolders(client, [path], options);
    await writeMulti(
      client,
      { items: leftovers, toParts: (name) => [{ op: 'delete', path: `${path}/${name}` }] },
      options,
    );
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
