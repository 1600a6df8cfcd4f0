import { sleep } from '@reeve/base/timers';
import type { TaskHandle, TaskReport } from '@reeve/sdk';
import { type AttemptLocation, type AttemptLogs, type LogPiece, locateAttempt } from './attempt-logs.ts';

/** Poll interval by attempt state. */
const POLL_MS = { running: 500, waiting: 1_000, over: 0 };

/** An item in a log stream. */
export type LogPart =
  | { readonly kind: 'text'; readonly from: number; readonly bytes: Buffer; readonly total: number }
  /** This many bytes were discarded. */
  | { readonly kind: 'gap'; readonly bytes: number }
  /** Only the tail of the log was kept, and it follows. */
  | { readonly kind: 'end_only' };

export interface LogReadOptions {
  readonly attempt: number;
  /** Offset of the first byte. A negative offset counts from the end. */
  readonly from?: number;
  readonly until: 'so far' | 'to its end';
  readonly signal: AbortSignal;
  /** Waits between polls. */
  readonly wait?: (ms: number) => Promise<void>;
}

export interface LogSources {
  readonly task: Pick<TaskHandle, 'taskId' | 'describe'>;
  readonly logs: AttemptLogs;
  /** Reads a log from history. */
  readonly archive?: (report: TaskReport, attempt: number) => Promise<LogPiece | undefined>;
}

/**
 * Streams an attempt's output from its worker or, if the worker no longer has it, from history or the task record. Returns the
 * task's state before the last read, or `undefined` if aborted.
 */
export async function* streamAttemptLog(
  { task, logs, archive }: LogSources,
  options: LogReadOptions,
): AsyncGenerator<LogPart, TaskReport | undefined> {
  const { attempt, until, signal } = options;
  const wait = options.wait ?? ((ms) => sleep(ms, { signal }).catch(() => undefined));
  for (let from = options.from ?? 0; !signal.aborted; ) {
    // Read the state first: if the attempt is over by now, the following log read is complete.
    const report = await task.describe();
    const place = locateAttempt(report, attempt);
    const next = place.state === 'waiting' ? from : yield* copy(logs, { place, from, signal });
    if (next === undefined && place.state === 'over') {
      const archived = await archive?.(report, attempt);
      yield* archived === undefined ? readStored(report, attempt, from) : sliceLog(archived, from);
    }
    from = next ?? from;
    if (place.state === 'over' || until === 'so far') return report;
    await wait(POLL_MS[place.state]);
  }
  return undefined;
}

interface CopyOptions {
  readonly place: AttemptLocation;
  readonly from: number;
  readonly signal: AbortSignal;
}

/** Yields everything from byte `from` on. Returns the end offset, or `undefined` if no worker has the log. */
async function* copy(
  logs: AttemptLogs,
  { place, from, signal }: CopyOptions,
): AsyncGenerator<LogPart, number | undefined> {
  const end = from < 0 ? await logs.read(place, Number.MAX_SAFE_INTEGER) : undefined;
  if (from < 0 && end === undefined) return undefined;
  for (let at = end === undefined ? from : Math.max(0, end.total + from); ; ) {
    const piece = await logs.read(place, at);
    if (piece === undefined) return undefined;
    if (piece.from > at) yield { kind: 'gap', bytes: piece.from - at };
    yield { kind: 'text', ...piece };
    at = piece.from + piece.bytes.length;
    if (at >= piece.total || signal.aborted) return at;
  }
}

/** Yields an archived log from byte `from` on. */
function* sliceLog({ from: first, bytes, total }: LogPiece, from: number): Generator<LogPart> {
  const wanted = from < 0 ? Math.max(0, total + from) : Math.min(from, total);
  if (first > wanted) yield { kind: 'gap', bytes: first - wanted };
  const start = Math.max(first, wanted);
  yield { kind: 'text', from: start, bytes: bytes.subarray(start - first), total };
}

/** Yields the part of the log stored in the task record. */
function* readStored(report: TaskReport, attempt: number, from: number): Generator<LogPart> {
  const found = readStoredLog(report);
  if (found?.attempt !== attempt) return;
  const { bytes, part } = found;
  if (part === 'end') yield { kind: 'end_only' };
  const start = from < 0 ? Math.max(0, bytes.length + from) : part === 'end' ? 0 : Math.min(from, bytes.length);
  yield { kind: 'text', from: start, bytes: bytes.subarray(start), total: bytes.length };
}

/** The output stored in a task record. */
interface StoredLog {
  readonly attempt: number;
  readonly bytes: Buffer;
  /** `end` if the output was truncated to its tail. */
  readonly part: 'all' | 'end';
}

/** Returns the stored output of the last finished attempt, if any. */
function readStoredLog({ status, retry }: Pick<TaskReport, 'status' | 'retry'>): StoredLog | undefined {
  const text =
    status === undefined
      ? (retry?.log ?? findOutput(retry?.lastError))
      : (status.log ?? findOutput(status.error ?? status.result));
  if (text === undefined || text === '') return undefined;
  const attempt = status?.attempts ?? retry?.attempts ?? 1;
  return { attempt, bytes: Buffer.from(text), part: text.startsWith('…') ? 'end' : 'all' };
}

/** A command's output is stored in its result or its error. */
function findOutput(left: unknown): string | undefined {
  if (typeof left !== 'object' || left === null || !('stdout' in left || 'stderr' in left)) return undefined;
  const { stdout, stderr, stdoutTruncated, stderrTruncated } = left as Readonly<Record<string, unknown>>;
  // In a log, an ellipsis shows the reader where output is missing.
  const show = (text: unknown, isTruncated: unknown) =>
    typeof text === 'string' ? `${isTruncated === true ? '…' : ''}${text}` : '';
  return show(stdout, stdoutTruncated) + show(stderr, stderrTruncated);
}
