import { type ArchivedLog, type ArchivedRun, payloadSearchText, type ReplayableRun, toCause } from '@reeve/task-index';
import { findPayloadBlob, findRetainMs, programName, RETAIN_GRACE_MS, type TaskId } from '@reeve/tasks';
import { toStorable } from './driver.ts';

/** A finished run as the archiver read it. */
export interface NewRun extends ReplayableRun {
  /** When a manual retry started this run. */
  readonly retriedAt?: number | undefined;
  readonly logs?: readonly (ArchivedLog & { readonly text: string })[];
}

/** The columns that hold an `ArchivedRun`. */
export interface StoredRun {
  readonly task_id: TaskId;
  readonly run: number;
  readonly spec: string;
  readonly status: string;
  readonly steps: string | null;
  readonly step_tries: string | null;
}

export interface StoredJournalRun extends StoredRun {
  readonly journal: string | null;
}

export const STORED_RUN_COLUMNS = 'task_id, run, spec, status, steps, step_tries';

/** The estimated size of a run's short columns and index entries, and of a tag's. */
const RUN_BYTES = 800;
const TAG_BYTES = 250;
/** PostgreSQL limits an index entry to 2,700 bytes. */
const INDEXED_LENGTH_MAX = 400;

/** Returns the form of a value in an indexed column. */
export function toIndexed(text: string): string {
  return toStorable(text.slice(0, INDEXED_LENGTH_MAX));
}

function toColumn(text: string | undefined): string | null {
  return text === undefined ? null : toIndexed(text);
}

/** Returns the row of `reeve_runs`. JSON escapes the characters that a text column cannot hold. */
export function toRunRow(
  namespace: string,
  { taskId, run, spec, status, steps, stepTries, journal, logs = [] }: NewRun,
) {
  const { work } = spec;
  const searchText = toStorable(payloadSearchText(spec));
  const [specText, statusText] = [JSON.stringify(spec), JSON.stringify(status)];
  const stepsText = steps === undefined ? null : JSON.stringify(steps);
  const triesText = stepTries === undefined ? null : JSON.stringify(stepTries);
  const journalText = journal === undefined ? null : JSON.stringify(journal);
  const stored = [searchText, specText, statusText, stepsText, triesText, journalText];
  for (const { text } of logs) stored.push(text);
  const overhead = RUN_BYTES + TAG_BYTES * Object.keys(spec.tags ?? {}).length;
  return {
    namespace,
    task_id: taskId,
    run,
    is_latest: 1,
    queue: spec.queue,
    handler: toColumn(work.kind === 'handler' ? work.handler : undefined),
    command: toColumn(work.kind === 'command' ? programName(work) : undefined),
    outcome: status.outcome,
    error_code: toColumn(status.error?.code),
    cause: status.error === undefined ? null : toCause(status.error).id,
    parent: toColumn(spec.parent),
    retry_of: toColumn(spec.retryOf),
    schedule: toColumn(spec.schedule?.name),
    worker_id: toColumn(status.workerId),
    host: toColumn(status.host),
    worker_release: toColumn(status.release),
    repeat_mode: spec.repeat,
    attempts: Math.min(status.attempts - (status.resumptions ?? 0), 2 ** 31 - 1),
    submitted_at: toTime(spec.submittedAt),
    started_at: status.startedAt === undefined ? null : toTime(status.startedAt),
    finished_at: toTime(status.finishedAt),
    bytes: stored.reduce((sum: number, text) => sum + (text === null ? 0 : Buffer.byteLength(text)), overhead),
    blob_bytes: (findPayloadBlob(work)?.bytes ?? 0) + (status.resultBlob?.bytes ?? 0),
    search_text: searchText,
    spec: specText,
    status: statusText,
    steps: stepsText,
    step_tries: triesText,
    journal: journalText,
  };
}

/** Fits a time from another process into a `BIGINT` column. A value that the database rejects would block its batch. */
export function toTime(ms: number): number {
  return Math.max(0, Math.min(Math.floor(ms), Number.MAX_SAFE_INTEGER));
}

export function toTagRows(namespace: string, { taskId, run, spec }: NewRun): readonly object[] {
  return Object.entries(spec.tags ?? {}).map(([name, value]) => ({
    namespace,
    task_id: taskId,
    run,
    name: toIndexed(name),
    value: toIndexed(value),
  }));
}

export function toExpiryRows(namespace: string, run: NewRun): readonly object[] {
  const expiresAt = findExpiry(run);
  return expiresAt === undefined ? [] : [{ namespace, task_id: run.taskId, run: run.run, expires_at: expiresAt }];
}

/** Returns when a run's own `retain` ends. */
export function findExpiry({ spec, status }: Pick<NewRun, 'spec' | 'status'>): number | undefined {
  const retainMs = findRetainMs(spec, status);
  return retainMs === undefined ? undefined : toTime(status.finishedAt + Math.max(retainMs, RETAIN_GRACE_MS));
}

export function toLogRows(namespace: string, { taskId, run, logs = [] }: NewRun): readonly object[] {
  return logs.map(({ attempt, state, bytes, text }) => ({
    namespace,
    task_id: taskId,
    run,
    attempt,
    state,
    bytes,
    text: toStorable(text),
  }));
}

export function toArchivedRun({ task_id, run, spec, status, steps, step_tries }: StoredRun): ArchivedRun {
  return {
    taskId: task_id,
    run,
    spec: JSON.parse(spec),
    status: JSON.parse(status),
    ...(steps !== null && { steps: JSON.parse(steps) }),
    ...(step_tries !== null && { stepTries: JSON.parse(step_tries) }),
  };
}

export function toReplayableRun(row: StoredJournalRun): ReplayableRun {
  return { ...toArchivedRun(row), ...(row.journal !== null && { journal: JSON.parse(row.journal) }) };
}
