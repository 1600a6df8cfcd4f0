import type { TaskReport } from '@reeve/sdk';
import { findRecordedAttempt, isSuspended, numberAttempt } from '@reeve/tasks/resumptions';
import { type AttemptLocation, countStartedAttempts, locateAttempt } from './attempt-logs.ts';

/** The part of an attempt's log that one worker wrote without a suspension. */
export interface Segment extends AttemptLocation {
  readonly from: number;
  /** Infinite if the records do not have its size. */
  readonly to: number;
}

/** The output stored in a task record. */
export interface StoredTail {
  readonly bytes: Buffer;
  /** Its offset in the log, if the records have it. */
  readonly from: number | undefined;
}

/** Where the log of an attempt is kept. */
export interface LogLayout {
  /** `waiting` also while the attempt is suspended. */
  readonly state: AttemptLocation['state'];
  readonly earlier: readonly Segment[];
  readonly last: Segment;
  readonly tail: StoredTail | undefined;
}

/** @param attempt as users count, without resumptions */
export function locateLog(report: TaskReport, attempt: number): LogLayout {
  const location = locateAttempt(report, findRecordedAttempt(report, attempt));
  const segments = listSegments(report, attempt);
  const end = segments.at(-1)?.to;
  const last = segments.find((one) => one.attempt === location.attempt);
  return {
    state: isSuspended(report) && location.attempt === countStartedAttempts(report) ? 'waiting' : location.state,
    earlier: segments.filter((one) => one !== last),
    last: last ?? { ...location, from: end ?? 0, to: Number.POSITIVE_INFINITY },
    tail: readTail(report, attempt, end),
  };
}

function listSegments(report: TaskReport, attempt: number): readonly Segment[] {
  const { logSegments = [] } = report.status ?? report.retry ?? {};
  const numbered = logSegments.filter((one) => numberAttempt(report, one.attempt) === attempt);
  // The attempts that the history has lost get the number of its oldest one.
  const start = numbered.findLastIndex(({ from }) => from === 0);
  const own = numbered
    .slice(Math.max(0, start))
    .map(({ bytes, ...one }): Segment => ({ ...one, state: 'over', to: one.from + bytes }));
  // The tail may reach further back than the list of segments.
  const unlisted = own[0]?.from ?? 0;
  return unlisted === 0 ? own : [{ attempt: 0, state: 'over', from: 0, to: unlisted }, ...own];
}

function readTail(report: TaskReport, attempt: number, end: number | undefined): StoredTail | undefined {
  const { status, retry } = report;
  const record = status ?? retry;
  if (record === undefined || numberAttempt(report, record.attempts) !== attempt) return undefined;
  const text = record.log ?? findOutput(status === undefined ? retry?.lastError : (status.error ?? status.result));
  if (text === undefined || text === '') return undefined;
  if (end === undefined) return { bytes: Buffer.from(text), from: text.startsWith('…') ? undefined : 0 };
  const bytes = Buffer.from(text.replace(/^…/, ''));
  return { bytes, from: end - bytes.length };
}

/** A command without a stored log has its output in its result or its error. */
function findOutput(left: unknown): string | undefined {
  if (typeof left !== 'object' || left === null || !('stdout' in left || 'stderr' in left)) return undefined;
  const { stdout, stderr, stdoutTruncated, stderrTruncated } = left as Readonly<Record<string, unknown>>;
  // In a log, an ellipsis shows the reader where output is missing.
  const show = (text: unknown, isTruncated: unknown) =>
    typeof text === 'string' ? `${isTruncated === true ? '…' : ''}${text}` : '';
  return show(stdout, stdoutTruncated) + show(stderr, stderrTruncated);
}
