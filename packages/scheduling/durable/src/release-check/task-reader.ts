import { type Coordination, type ReadPart, type ReadResult, readMany } from '@reeve/client';
import { BYTES_PER_READ, listFolders, readPages, runNumber, toRecordResult, unwrapRecord } from '@reeve/task-store';
import {
  buckets,
  decodeRetried,
  findEntryBlob,
  findPayloadBlob,
  isTaskId,
  type Layout,
  RecordError,
  type RetryRecord,
  type TaskId,
  type TaskSpec,
} from '@reeve/tasks';
import { type JournalHead, type JournalZnode, toCheckedJournal } from './checked-journal.ts';
import type { CheckedTask } from './checked-task.ts';

const HEAD_PARTS = 7;
const BUCKETS_PER_READ = 4;

/** What one atomic read shows of an unfinished task. */
export interface TaskHead extends JournalHead {
  readonly kind: 'found';
  readonly taskId: TaskId;
  readonly spec: TaskSpec;
  readonly retry: RetryRecord | undefined;
  /** The znodes of its entries and of the pages that link its children. */
  readonly paths: readonly string[];
  readonly bytes: number;
}

/** `gone`: it has finished or was deleted. */
export type UnreadTask =
  | { readonly kind: 'gone'; readonly taskId: TaskId }
  | { readonly kind: 'unreadable'; readonly taskId: TaskId; readonly handler?: string; readonly reason: string };

/** A task with its journal. Its large values are still references. */
export interface StoredTask {
  readonly kind: 'stored';
  readonly task: CheckedTask;
  /** Differs after any write to the journal. */
  readonly version: string;
  /** Its size with the large values. */
  readonly bytes: number;
}

/** Reads the unfinished tasks of a namespace, a few megabytes at a time. */
export class TaskReader {
  readonly #client: Coordination;
  readonly #layout: Layout;
  readonly #finished: 'skip' | 'read';

  constructor(client: Coordination, layout: Layout, { finished = 'skip' }: { finished?: 'skip' | 'read' } = {}) {
    this.#finished = finished;
    this.#client = client;
    this.#layout = layout;
  }

  /** Yields the ids of a few buckets at a time. */
  async *listUnfinished(): AsyncGenerator<readonly TaskId[]> {
    const { tasks, statuses } = this.#layout;
    for (let start = 0; start < buckets.length; start += BUCKETS_PER_READ) {
      const names = buckets.slice(start, start + BUCKETS_PER_READ);
      const list = async (folder: string) => {
        const folders = names.map((bucket) => `${folder}/${bucket}`);
        return (await listFolders(this.#client, folders)).flatMap((children) => children ?? []);
      };
      const [all, ended] = await Promise.all([list(tasks), list(statuses)]);
      const finished = new Set(ended);
      yield all.filter((name): name is TaskId => !finished.has(name) && isTaskId(name));
    }
  }

  async *readHeads(taskIds: readonly TaskId[]): AsyncGenerator<readonly (TaskHead | UnreadTask)[]> {
    for (let start = 0; start < taskIds.length;) {
      const parts = taskIds.slice(start).flatMap((taskId) => this.#toHeadParts(taskId));
      const results = await readMany(this.#client, parts, { kind: 'release check', bytesMax: BYTES_PER_READ });
      const read = taskIds.slice(start, start + results.length / HEAD_PARTS);
      start += read.length;
      yield read.map((taskId, at) =>
        catchUnreadable({ taskId }, () => this.#toHead(taskId, results.slice(at * HEAD_PARTS, (at + 1) * HEAD_PARTS))),
      );
    }
  }

  /** A journal is not read atomically. It is consistent if a later read finds the same `version`. */
  async *readJournals(heads: readonly TaskHead[]): AsyncGenerator<StoredTask | UnreadTask> {
    const toPaths = (head: TaskHead) => [...head.paths, ...this.#listAwaitedStatus(head)];
    const pages = readPages(this.#client, heads.flatMap(toPaths));
    let buffered: readonly ReadResult[] = [];
    let at = 0;
    for (const head of heads) {
      const { length } = toPaths(head);
      while (buffered.length - at < length) {
        const page = await pages.next();
        if (page.done === true) return;
        [buffered, at] = [buffered.slice(at).concat(page.value.results), 0];
      }
      const results = buffered.slice(at, at + length);
      at += length;
      const { taskId, spec } = head;
      const known = { taskId, ...(spec.work.kind === 'handler' && { handler: spec.work.handler }) };
      yield catchUnreadable(known, () => this.#toStoredTask(head, results));
    }
  }

  /** The status of one child that the suspended task waits for. */
  #listAwaitedStatus(head: TaskHead): readonly string[] {
    const awaited = findAwaited(head);
    return awaited === undefined ? [] : [this.#layout.status(awaited)];
  }

  /** `readMany` reads these atomically, because their names are equal. */
  #toHeadParts(taskId: TaskId): readonly ReadPart[] {
    const layout = this.#layout;
    return [
      { op: 'getData', path: layout.task(taskId) },
      { op: 'getChildren', path: layout.status(taskId) },
      { op: 'getData', path: layout.retry(taskId) },
      { op: 'getData', path: layout.stepsOf(taskId) },
      { op: 'getChildren', path: layout.stepsOf(taskId) },
      { op: 'getChildren', path: layout.linksOf(taskId) },
      { op: 'getChildren', path: layout.cancel(taskId) },
    ];
  }

  /** @throws RecordError */
  #toHead(taskId: TaskId, results: readonly ReadResult[]): TaskHead | UnreadTask {
    const [task, status, retry, owner, steps, links, cancel] = results;
    if (status?.ok === true && this.#finished === 'skip') return { kind: 'gone', taskId };
    const spec = unwrapRecord(toRecordResult('spec', task));
    if (spec === undefined || task === undefined || !('data' in task)) return { kind: 'gone', taskId };
    const record = unwrapRecord(toRecordResult('journal', owner));
    const isOwn = record?.submittedAt === spec.submittedAt && owner !== undefined && 'data' in owner;
    const layout = this.#layout;
    return {
      kind: 'found',
      taskId,
      spec,
      run: runNumber(task.stat.version, spec),
      retry: unwrapRecord(toRecordResult('retry', retry)),
      journal: isOwn ? { record, czxid: owner.stat.czxid } : undefined,
      specZxid: task.stat.mzxid,
      retried: task.stat.version === 0 ? undefined : decodeRetried(task.data),
      lastAttemptEndedAt: (retry !== undefined && 'data' in retry ? retry : task).stat.mtime,
      isCancelled: cancel?.ok === true,
      paths: isOwn
        ? [...toChildPaths(layout.stepsOf(taskId), steps), ...toChildPaths(layout.linksOf(taskId), links)]
        : [],
      bytes: task.stat.dataLength + (findPayloadBlob(spec.work)?.bytes ?? 0),
    };
  }

  /** @throws RecordError */
  #toStoredTask(head: TaskHead, results: readonly ReadResult[]): StoredTask {
    const { taskId, spec, retry, paths } = head;
    const znodes = paths.flatMap((path, at): JournalZnode[] => {
      const result = results[at];
      if (!result?.ok) unwrapRecord(toRecordResult('step', result));
      const isEntry = path.startsWith(this.#layout.steps);
      return result !== undefined && 'data' in result ? [{ isEntry, data: result.data, stat: result.stat }] : [];
    });
    const awaited = isMissing(results[paths.length]) ? findAwaited(head) : undefined;
    const journal = toCheckedJournal(head, { znodes, awaited });
    const attempts = {
      attempts: retry?.attempts ?? 0,
      workersLost: retry?.workersLost ?? 0,
      deferrals: retry?.deferrals ?? 0,
    };
    const blobBytes = journal?.entries.reduce((sum, entry) => sum + (findEntryBlob(entry)?.bytes ?? 0), 0) ?? 0;
    const lastZxid = znodes.reduce((last, { stat }) => Math.max(last, stat.mzxid), head.specZxid);
    return {
      kind: 'stored',
      task: { taskId, spec, attempts, journal },
      version: `${head.journal?.record.run} ${znodes.length} ${lastZxid} ${awaited}`,
      bytes: znodes.reduce((sum, { data }) => sum + (data?.length ?? 0), head.bytes + blobBytes),
    };
  }
}

function findAwaited({ retry, journal }: TaskHead): TaskId | undefined {
  return journal && (retry?.suspended?.anyOf?.[0] ?? retry?.suspended?.allOf?.at(-1));
}

function isMissing(result: ReadResult | undefined): boolean {
  return result?.ok === false && result.code === 'no_node';
}

/** @throws RecordError */
function toChildPaths(folder: string, listing: ReadResult | undefined): readonly string[] {
  if (listing !== undefined && 'children' in listing) return listing.children.map((name) => `${folder}/${name}`);
  unwrapRecord(toRecordResult('journal', listing));
  return [];
}

function catchUnreadable<T>(
  task: { readonly taskId: TaskId; readonly handler?: string },
  read: () => T,
): T | UnreadTask {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof RecordError)) throw error;
    return { kind: 'unreadable', ...task, reason: error.message };
  }
}
