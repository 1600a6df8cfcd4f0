import { codeOf, type Logger, MEBIBYTE, messageOf } from '@reeve/base';
import type { AttemptResult, AttemptSpec, OutputPiece } from '@reeve/execution';
import { SUCCESS_LOG_BYTES_MAX, type TaskId } from '@reeve/tasks';
import { AttemptLog, type LogLimits, type LogPiece } from './attempt-log.ts';

export type LoggedAttempt = Pick<AttemptSpec, 'taskId' | 'workerId' | 'attempt'>;

/** The limits of each log, and of all logs of a worker together. */
export interface TaskLogLimits extends LogLimits {
  readonly bytesMax: number;
  /** Number of finished attempts that keep their log. Short logs of successes are counted separately. */
  readonly endedMax: number;
}

const LIMITS: TaskLogLimits = {
  headMax: 5 * MEBIBYTE,
  tailMax: 5 * MEBIBYTE,
  memoryMax: 16 * 1024,
  waitingMax: MEBIBYTE,
  bytesMax: 512 * MEBIBYTE,
  endedMax: 1_000,
};

interface Entry {
  readonly taskId: TaskId;
  readonly fence: number;
  readonly log: AttemptLog;
  /** The offset of the log's first byte in the output. */
  readonly from: number;
}

/** Holds the output of running and recently finished attempts, for `reeve tasks logs` and the console. */
export class TaskLogs {
  readonly #logger: Logger;
  readonly #limits: TaskLogLimits;
  readonly #running = new Map<string, Entry>();
  /** Oldest first. */
  readonly #ended = new Map<string, Entry>();
  /** Logs that fit completely into the task's record. They serve current readers, and never evict other logs. */
  readonly #brief = new Map<string, Entry>();
  #bytes = 0;
  #hasWarned = false;

  constructor(logger: Logger, limits: TaskLogLimits = LIMITS) {
    this.#logger = logger;
    this.#limits = limits;
  }

  write(attempt: AttemptSpec, pieces: readonly Pick<OutputPiece, 'text'>[]): void {
    const { log } = this.#getOrCreate(attempt);
    if (log.isClosed) return;
    const before = log.kept;
    log.write(pieces.map(({ text }) => text).join('')).catch((error: unknown) => this.#failed(log, error));
    this.#bytes += log.kept - before;
    this.#evict();
  }

  /** Takes output that may repeat earlier output. After a gap, or from before its start, the log starts over. */
  writeAt(attempt: AttemptSpec, { from, text }: { readonly from: number; readonly text: string }): void {
    const key = toKey(attempt);
    const known = this.#find(key);
    const isContinued = known?.fence === attempt.fence && from >= known.from && from <= known.from + known.log.total;
    if (isContinued) {
      // The attempt may have been served elsewhere for a while.
      for (const logs of [this.#ended, this.#brief]) logs.delete(key);
      this.#running.set(key, known);
    }
    const entry = isContinued ? known : this.#create(attempt, from);
    const added = Buffer.from(text).subarray(entry.from + entry.log.total - from);
    if (added.length > 0) this.write(attempt, [{ text: added.toString() }]);
  }

  forget(attempt: LoggedAttempt): void {
    for (const logs of [this.#running, this.#ended, this.#brief]) this.#drop(logs, toKey(attempt));
  }

  ended(attempt: AttemptSpec, { kind }: Pick<AttemptResult, 'kind'>): void {
    const key = toKey(attempt);
    const kept = this.#running.get(key);
    if (kept?.fence !== attempt.fence) return;
    this.#running.delete(key);
    if (kept.log.isClosed) return;
    const isBrief = kind === 'succeeded' && kept.log.total <= SUCCESS_LOG_BYTES_MAX;
    (isBrief ? this.#brief : this.#ended).set(key, kept);
    this.#evict();
  }

  /** Reads from the offset `from`. Returns undefined if the log is not retained. */
  async read(attempt: LoggedAttempt, from: number): Promise<LogPiece | undefined> {
    const entry = this.#find(toKey(attempt));
    if (entry === undefined || entry.log.isClosed) return undefined;
    const piece = await entry.log.read(from - entry.from);
    return { bytes: piece.bytes, from: entry.from + piece.from, total: entry.from + piece.total };
  }

  /**
   * Drops the logs of deleted tasks. A fence is a zxid, so a task that was created after it only reuses the id.
   *
   * @param findCzxid returns the zxid that created a task, or undefined if there is no such task
   */
  async dropDeleted(findCzxid: (taskId: TaskId) => Promise<number | undefined>, only?: TaskId): Promise<void> {
    for (const logs of [this.#running, this.#ended, this.#brief]) {
      for (const [key, entry] of [...logs]) {
        if (only !== undefined && entry.taskId !== only) continue;
        const czxid = await findCzxid(entry.taskId);
        if ((czxid === undefined || czxid > entry.fence) && logs.get(key) === entry) this.#drop(logs, key);
      }
    }
  }

  #find(key: string): Entry | undefined {
    return this.#running.get(key) ?? this.#ended.get(key) ?? this.#brief.get(key);
  }

  #getOrCreate(attempt: AttemptSpec): Entry {
    const known = this.#running.get(toKey(attempt));
    return known?.fence === attempt.fence ? known : this.#create(attempt, 0);
  }

  #create(attempt: AttemptSpec, from: number): Entry {
    // After a manual retry, attempt numbers start again at 1.
    this.forget(attempt);
    const kept = { taskId: attempt.taskId, fence: attempt.fence, log: new AttemptLog(this.#limits), from };
    this.#running.set(toKey(attempt), kept);
    return kept;
  }

  #evict(): void {
    const { bytesMax, endedMax } = this.#limits;
    while (this.#brief.size > endedMax) this.#drop(this.#brief);
    while (this.#ended.size > 0 && (this.#bytes > bytesMax || this.#ended.size > endedMax)) this.#drop(this.#ended);
    // Running attempts alone exceed the limit, so some lose their log.
    for (const { log } of this.#running.values()) if (this.#bytes > bytesMax) this.#discard(log);
  }

  /** Drops the log with this key, by default the oldest. */
  #drop(logs: Map<string, Entry>, key = logs.keys().next().value): void {
    const kept = key === undefined ? undefined : logs.get(key);
    if (key === undefined || kept === undefined) return;
    logs.delete(key);
    this.#discard(kept.log);
  }

  #discard(log: AttemptLog): void {
    if (log.isClosed) return;
    this.#bytes -= log.kept;
    log.close().catch(() => undefined);
  }

  #failed(log: AttemptLog, error: unknown): void {
    this.#discard(log);
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    this.#logger.warn(
      { event: 'task_log_unwritten', code: codeOf(error), reason: messageOf(error) },
      'cannot write a task log to disk; its tail is still stored with the task',
    );
  }
}

function toKey({ taskId, workerId, attempt }: LoggedAttempt): string {
  return `${workerId}/${taskId}/${attempt}`;
}
