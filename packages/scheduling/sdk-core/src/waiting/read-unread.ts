import type { Coordination, ReadResult, RequestOptions } from '@reeve/client';
import type { TaskIndex, UnreadPart, UnreadTask } from '@reeve/task-index';
import {
  BYTES_PER_READ,
  readAll,
  readOutlines,
  readPages,
  runNumber,
  TaskStore,
  toRecordResult,
  toSpecResult,
} from '@reeve/task-store';
import { findValue, type Layout, type RecordResult, type TaskId, type TaskSpec, type TaskStatus } from '@reeve/tasks';

interface Unread {
  readonly index: TaskIndex;
  readonly unread: readonly UnreadTask[];
  readonly layout: Layout;
  readonly request: RequestOptions;
  /** The specs and statuses, if the caller has read them. Otherwise their payloads and results are dropped as they arrive. */
  readonly records?: WholeRecords | undefined;
  /** Whether the index is searched by text, which requires downloading large payloads. */
  readonly isSearched: boolean;
}

/** Specs and statuses with their payloads and results. */
export type WholeRecords = ReadonlyMap<TaskId, WholeTask>;

interface WholeTask extends ReadSpec {
  readonly status: RecordResult<TaskStatus>;
}

interface ReadSpec {
  readonly spec: RecordResult<TaskSpec>;
  readonly retriedAt: number | undefined;
}

/** Reads as many of the first tasks as fit into about 1 MiB, and at least one. */
export async function readFirstTasks(
  client: Coordination,
  { taskIds, layout, request }: Pick<Unread, 'layout' | 'request'> & { readonly taskIds: readonly TaskId[] },
): Promise<WholeRecords> {
  const paths = taskIds.flatMap((taskId) => [layout.task(taskId), layout.status(taskId)]);
  const results = await readAll(client, paths, { ...request, bytesMax: BYTES_PER_READ });
  return new Map(
    taskIds.slice(0, results.length / 2).map((taskId, at) => {
      const status = toRecordResult('status', results[2 * at + 1]);
      return [taskId, { ...toReadSpec(results[2 * at]), status }];
    }),
  );
}

/** Reads the records that an index is missing, and adds them to it. */
export async function readUnread(
  client: Coordination,
  { index, unread, layout, request, records, isSearched }: Unread,
): Promise<void> {
  const idsNeeding = (part: UnreadPart) =>
    unread.filter(({ parts }) => parts.includes(part)).map(({ taskId }) => taskId);
  const wanted = { spec: idsNeeding('spec'), status: idsNeeding('status'), retry: idsNeeding('retry') };
  const store = new TaskStore(client, layout);
  const pick = (taskIds: readonly TaskId[]) => taskIds.map((taskId) => records?.get(taskId) as WholeTask);
  const learnSpecs = (taskIds: readonly TaskId[], found: readonly ReadSpec[]) => {
    const specs = found.map(({ spec }) => spec);
    each(taskIds, specs, (taskId, spec, at) => index.learnSpec(taskId, spec, found[at]?.retriedAt));
  };
  const readSpecs = async () => {
    const paths = wanted.spec.map((taskId) => layout.task(taskId));
    if (!isSearched) return learnSpecs(wanted.spec, (await readOutlines(client, paths, request)).map(toReadSpec));
    for await (const { start, results } of readPages(client, paths, request))
      learnSpecs(wanted.spec.slice(start), results.map(toReadSpec));
  };
  const [, statuses, retries] = await Promise.all([
    records ? learnSpecs(wanted.spec, pick(wanted.spec)) : readSpecs(),
    records ? pick(wanted.status).map(({ status }) => status) : store.readStatusOutlines(wanted.status, request),
    store.readRetries(wanted.retry, request),
  ]);
  each(wanted.retry, retries, (taskId, record) => index.learnRetry(taskId, record));
  each(wanted.status, statuses, (taskId, status) => {
    if (status !== undefined) index.learnStatus(taskId, status);
  });
}

function toReadSpec(result: ReadResult | undefined): ReadSpec {
  const spec = toSpecResult(result);
  return { spec, retriedAt: findRetryTime(result, findValue(spec)) };
}

/** A manual retry rewrites the spec, so the znode's modification time is when the new run became due. */
export function findRetryTime(result: ReadResult | undefined, spec: TaskSpec | undefined): number | undefined {
  if (result === undefined || !('data' in result)) return undefined;
  return runNumber(result.stat.version, spec) > 0 ? result.stat.mtime : undefined;
}

/** Skips unreadable records. The task's detail page reports those. */
function each<T>(
  taskIds: readonly TaskId[],
  readings: readonly RecordResult<T>[],
  learn: (taskId: TaskId, value: T | undefined, at: number) => void,
): void {
  for (const [at, reading] of readings.entries()) {
    if (reading.kind !== 'unreadable') learn(taskIds[at] as TaskId, findValue(reading), at);
  }
}
