import { chunk, eachLimited, ignoreCodes } from '@reeve/base';
import type { Coordination, ReadResult } from '@reeve/client';
import type { ArchivedStep, ArchivedTries } from '@reeve/task-index';
import { existAll, readAll, readJournal, runNumber, toSpecResult } from '@reeve/task-store';
import {
  decodeStatus,
  isWorkflow,
  type JournalEntry,
  type Layout,
  RecordError,
  type TaskId,
  type TaskStatus,
} from '@reeve/tasks';
import { cutText } from '@reeve/tasks/encrypted';
import { isStepEntry } from '@reeve/tasks/journal';
import type { NewRun } from '../database/rows.ts';
import { HistoryError } from '../history-error.ts';
import type { LogFetcher } from './log-fetcher.ts';
import type { PendingRun } from './pending-runs.ts';

/** Two records per task must fit into one reply. */
const TASKS_PER_READ = 30;
const READS_IN_FLIGHT = 3;
const DETAILS_IN_FLIGHT = 8;
/** A batch stops growing at this size of records, and again of logs and steps. */
const BYTES_MAX = 4 * 1024 * 1024;
/** A denied read is repeated for this long, because new roles may not have reached the znode yet. */
const DENIED_MS_MAX = 60_000;
const STEPS_MAX = 1_000;
/** A larger journal is not archived, so its task cannot be replayed. */
const JOURNAL_BYTES_MAX = 256 * 1024;
const STEP_MESSAGE_MAX = 200;

export interface BatchSource {
  readonly client: Coordination;
  readonly layout: Layout;
  readonly logs: LogFetcher;
  /** Statuses up to this zxid are skipped. */
  readonly cursor: number;
  readonly now: number;
}

export interface ReadRun extends NewRun {
  /** The zxid and time at which its status was created. */
  readonly created: { readonly zxid: number; readonly at: number };
  /** The zxid of the last write of its spec. */
  readonly specZxid: number;
}

export interface Batch {
  /** The pending runs that this batch settles. The others did not fit, or are deferred. */
  readonly settled: PendingRun[];
  readonly runs: ReadRun[];
  /** The finish times of runs whose spec or status cannot be read or decoded. */
  readonly unreadable: number[];
  /** The number of runs that were denied, and will be read again. */
  deferred: number;
  highestZxid: number;
}

/** Reads finished runs with their steps and logs. Its memory is bounded, however large they are. */
export async function readBatch(source: BatchSource, pending: readonly PendingRun[]): Promise<Batch> {
  const { client, layout } = source;
  const batch: Batch = { settled: [], runs: [], unreadable: [], deferred: 0, highestZxid: 0 };
  const found: { readonly entry: PendingRun; readonly run: ReadRun }[] = [];
  let bytes = 0;
  await eachLimited(chunk(pending, TASKS_PER_READ), READS_IN_FLIGHT, async (some) => {
    if (bytes > BYTES_MAX) return;
    const paths = some.flatMap(({ taskId }) => [layout.task(taskId), layout.status(taskId)]);
    const results = await readAll(client, paths, { bytesMax: BYTES_MAX / READS_IN_FLIGHT });
    for (const [at, result] of results.entries()) bytes += requireReadable(result, paths[at]);
    for (const [at, entry] of some.slice(0, results.length / 2).entries()) {
      const [task, status] = [results[2 * at], results[2 * at + 1]];
      if ((isDenied(task) || isDenied(status)) && source.now - entry.at < DENIED_MS_MAX) {
        batch.deferred += 1;
        continue;
      }
      const run = toRun(batch, { entry, task, status, cursor: source.cursor });
      if (run === undefined) batch.settled.push(entry);
      else found.push({ entry, run });
    }
  });
  const journals = found.map(({ run }) => layout.stepsOf(run.taskId));
  const hasJournal = (await client.exists(layout.steps))?.numChildren ? await existAll(client, journals) : [];
  bytes = 0;
  await eachLimited(found.entries(), DETAILS_IN_FLIGHT, async ([at, { entry, run }]) => {
    if (bytes > BYTES_MAX) return;
    const steps = hasJournal[at] === true ? await readSteps(source, run) : undefined;
    const logs = await source.logs.fetchAll(run);
    bytes += logs.reduce((sum, { text }) => sum + text.length, steps === undefined ? 0 : JSON.stringify(steps).length);
    batch.runs.push({ ...run, logs, ...steps });
    batch.settled.push(entry);
  });
  return batch;
}

/** Leaves out tasks that may have been deleted since they were read. They stay pending, and are read again. */
export function withoutTasks(batch: Batch, taskIds: ReadonlySet<TaskId>): Batch {
  const isKept = ({ taskId }: { readonly taskId: TaskId }) => !taskIds.has(taskId);
  return { ...batch, settled: batch.settled.filter(isKept), runs: batch.runs.filter(isKept) };
}

function isDenied(result: ReadResult | undefined): boolean {
  return result?.ok === false && result.code === 'no_auth';
}

/**
 * Returns the size of a znode. Throws for any error but a missing or denied znode, so that the cursor does not pass an
 * unread run.
 */
function requireReadable(result: ReadResult, path: string | undefined): number {
  if (result.ok) return 'data' in result ? (result.data?.length ?? 0) : 0;
  if (result.code === 'no_node' || isDenied(result)) return 0;
  throw new HistoryError({ code: 'znode_unreadable' }, `Cannot read ${path}: ${result.code}`);
}

interface Records {
  readonly entry: PendingRun;
  readonly task: ReadResult | undefined;
  readonly status: ReadResult | undefined;
  readonly cursor: number;
}

/** Returns undefined if there is nothing to store: the run is archived, deleted, retried or unreadable. */
function toRun(batch: Batch, { entry, task, status, cursor }: Records): ReadRun | undefined {
  if (isDenied(status)) return void batch.unreadable.push(entry.at);
  if (status === undefined || !('data' in status)) return undefined;
  batch.highestZxid = Math.max(batch.highestZxid, status.stat.czxid);
  if (status.stat.czxid <= cursor) return undefined;
  if (isDenied(task)) return void batch.unreadable.push(status.stat.ctime);
  if (task === undefined || !('data' in task)) return undefined;
  const [spec, value] = [toSpecResult(task), tryDecodeStatus(status.data)];
  if (spec.kind !== 'found' || value === undefined) return void batch.unreadable.push(status.stat.ctime);
  const run = runNumber(task.stat.version, spec.value);
  const retriedAt = run > 0 ? task.stat.mtime : undefined;
  const created = { zxid: status.stat.czxid, at: status.stat.ctime };
  return { taskId: entry.taskId, run, spec: spec.value, status: value, retriedAt, created, specZxid: task.stat.mzxid };
}

function tryDecodeStatus(data: Buffer | null): TaskStatus | undefined {
  try {
    return decodeStatus(data);
  } catch (error) {
    return ignoreRecordError(error);
  }
}

function ignoreRecordError(error: unknown): undefined {
  if (!(error instanceof RecordError)) throw error;
}

async function readSteps(
  { client, layout }: BatchSource,
  { taskId, spec }: NewRun,
): Promise<Pick<NewRun, 'steps' | 'stepTries' | 'journal'> | undefined> {
  const journal = await readJournal(client, { layout, taskId }).catch(ignoreCodes('no_auth')).catch(ignoreRecordError);
  if (journal === undefined) return undefined;
  const entries = journal.entries.filter(isStepEntry).slice(-STEPS_MAX);
  const stepTries = entries.filter(({ failedTries, lastTry }) => failedTries ?? lastTry).map(toTries);
  const isKept = !isWorkflow(spec) && Buffer.byteLength(JSON.stringify(journal)) <= JOURNAL_BYTES_MAX;
  return { steps: entries.map(toStep), ...(stepTries.length > 0 && { stepTries }), ...(isKept && { journal }) };
}

function toTries({ name, failedTries, lastTry }: JournalEntry): ArchivedTries {
  return { name, ...(failedTries && { failedTries }), ...(lastTry && { lastTry }) };
}

function toStep({
  name,
  kind,
  state,
  startedAt,
  finishedAt,
  failures,
  release,
  signals,
  signal,
  error,
}: JournalEntry): ArchivedStep {
  return {
    name,
    kind,
    state,
    startedAt,
    ...(finishedAt !== undefined && { finishedAt }),
    ...(failures !== undefined && { failures }),
    ...(release !== undefined && { release }),
    ...(signals && { signals }),
    ...(signal && { signal: { name: signal.name } }),
    ...(error && { message: cutText(error.message, STEP_MESSAGE_MAX) }),
  };
}
