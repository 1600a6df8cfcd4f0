import { sleep } from '@reeve/base/timers';
import type { TaskHandle, TaskReport } from '@reeve/sdk';
import { type AttemptLogs, type AttemptPlace, placeOf } from './attempt-logs.ts';
import { keptLog } from './kept-log.ts';

/** How often it is looked whether more was written, and whether an attempt has started. */
const LOOK_MS = { running: 500, waiting: 1_000, over: 0 };

/** What comes of a log, in its order. */
export type LogPart =
  | { readonly kind: 'text'; readonly from: number; readonly bytes: Buffer; readonly total: number }
  /** So many bytes are not kept. */
  | { readonly kind: 'gap'; readonly bytes: number }
  /** What follows is the end of a longer text, of which nothing else is kept. */
  | { readonly kind: 'end_only' };

/** Which part of what is wanted. */
export interface LogWanted {
  readonly attempt: number;
  /** The first byte; below zero counted from the end of what there is. */
  readonly from?: number;
  readonly until: 'so far' | 'to its end';
  readonly signal: AbortSignal;
  /** Waits until it is worth another look. */
  readonly wait?: (ms: number) => Promise<void>;
}

/** Where a log comes from. */
export interface LogSources {
  readonly task: Pick<TaskHandle, 'taskId' | 'describe'>;
  readonly logs: AttemptLogs;
}

/**
 * What an attempt writes: of its worker as long as that has it, else what the record of the task keeps. Returns how the task
 * stood before the last look; undefined when it was called off.
 */
export async function* attemptText(
  { task, logs }: LogSources,
  wanted: LogWanted,
): AsyncGenerator<LogPart, TaskReport | undefined> {
  const { attempt, until, signal } = wanted;
  const wait = wanted.wait ?? ((ms) => sleep(ms, { signal }).catch(() => undefined));
  for (let from = wanted.from ?? 0; !signal.aborted; ) {
    // Read before the log is: what an attempt wrote that is over then is all there.
    const report = await task.describe();
    const place = placeOf(report, attempt);
    const next = place.state === 'waiting' ? from : yield* copy(logs, { place, from, signal });
    if (next === undefined && place.state === 'over') yield* kept(report, attempt, from);
    from = next ?? from;
    if (place.state === 'over' || until === 'so far') return report;
    await wait(LOOK_MS[place.state]);
  }
  return undefined;
}

interface Copying {
  readonly place: AttemptPlace;
  readonly from: number;
  readonly signal: AbortSignal;
}

/** All that is there behind the byte `from`; says where that ends, and undefined when no worker has it. */
async function* copy(logs: AttemptLogs, { place, from, signal }: Copying): AsyncGenerator<LogPart, number | undefined> {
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

/** What the record of the task has of the log that no worker has any more. */
function* kept(report: TaskReport, attempt: number, from: number): Generator<LogPart> {
  const found = keptLog(report);
  if (found?.attempt !== attempt) return;
  const { bytes, part } = found;
  if (part === 'end') yield { kind: 'end_only' };
  const start = from < 0 ? Math.max(0, bytes.length + from) : part === 'end' ? 0 : Math.min(from, bytes.length);
  yield { kind: 'text', from: start, bytes: bytes.subarray(start), total: bytes.length };
}
