import { codeOf, type Logger, messageOf } from '@reeve/base';
import type { AttemptResult, AttemptSpec, OutputPiece } from '@reeve/execution';
import { SUCCESS_LOG_BYTES_MAX } from '@reeve/tasks';
import { AttemptLog, type LogLimits, type LogPiece } from './attempt-log.ts';

/** Whose log it is. */
export type LoggedAttempt = Pick<AttemptSpec, 'taskId' | 'workerId' | 'attempt'>;

/** Bounds of all logs of a worker together, and of each. */
export interface TaskLogLimits extends LogLimits {
  readonly bytesMax: number;
  /** So many attempts that are over have a log, and as many more of those that succeeded and wrote little. */
  readonly endedMax: number;
}

const MEBIBYTE = 1024 * 1024;
const LIMITS: TaskLogLimits = {
  headMax: 5 * MEBIBYTE,
  tailMax: 5 * MEBIBYTE,
  memoryMax: 16 * 1024,
  waitingMax: MEBIBYTE,
  bytesMax: 512 * MEBIBYTE,
  endedMax: 1_000,
};

interface Kept {
  readonly fence: number;
  readonly log: AttemptLog;
}

/** What attempts write, for whoever asks this worker: of those that run, and of the last that are over. */
export class TaskLogs {
  readonly #logger: Logger;
  readonly #limits: TaskLogLimits;
  readonly #running = new Map<string, Kept>();
  /** The oldest first. */
  readonly #ended = new Map<string, Kept>();
  /** Of these the record of the task has all: they are for those who are just reading, and crowd out no other. */
  readonly #brief = new Map<string, Kept>();
  #bytes = 0;
  #disk: 'sound' | 'failing' = 'sound';

  constructor(logger: Logger, limits: TaskLogLimits = LIMITS) {
    this.#logger = logger;
    this.#limits = limits;
  }

  /** Takes what an attempt has written. */
  write(attempt: AttemptSpec, pieces: readonly OutputPiece[]): void {
    const { log } = this.#logOf(attempt);
    if (log.isClosed) return;
    const before = log.kept;
    log.write(pieces.map(({ text }) => text).join('')).then(
      () => {},
      (error: unknown) => this.#failed(log, error),
    );
    this.#bytes += log.kept - before;
    this.#makeRoom();
  }

  /** An attempt is over. */
  ended(attempt: AttemptSpec, { kind }: Pick<AttemptResult, 'kind'>): void {
    const key = keyOf(attempt);
    const kept = this.#running.get(key);
    if (kept?.fence !== attempt.fence) return;
    this.#running.delete(key);
    if (kept.log.isClosed) return;
    const isBrief = kind === 'succeeded' && kept.log.total <= SUCCESS_LOG_BYTES_MAX;
    (isBrief ? this.#brief : this.#ended).set(key, kept);
    this.#makeRoom();
  }

  /** What an attempt has written from the byte `from` on, or the first part of it; undefined where nothing is kept. */
  async read(attempt: LoggedAttempt, from: number): Promise<LogPiece | undefined> {
    const key = keyOf(attempt);
    const { log } = this.#running.get(key) ?? this.#ended.get(key) ?? this.#brief.get(key) ?? {};
    return log === undefined || log.isClosed ? undefined : log.read(from);
  }

  #logOf(attempt: AttemptSpec): Kept {
    const key = keyOf(attempt);
    const known = this.#running.get(key);
    if (known?.fence === attempt.fence) return known;
    // A person has had the task run again from its first attempt.
    for (const logs of [this.#running, this.#ended, this.#brief]) this.#drop(logs, key);
    const kept = { fence: attempt.fence, log: new AttemptLog(this.#limits) };
    this.#running.set(key, kept);
    return kept;
  }

  #makeRoom(): void {
    const { bytesMax, endedMax } = this.#limits;
    while (this.#brief.size > endedMax) this.#drop(this.#brief);
    while (this.#ended.size > 0 && (this.#bytes > bytesMax || this.#ended.size > endedMax)) this.#drop(this.#ended);
    // Those that run are more than there is room for. What they write from here on is not kept.
    for (const { log } of this.#running.values()) if (this.#bytes > bytesMax) this.#forget(log);
  }

  /** Forgets one of them, the oldest unless `key` is given. */
  #drop(logs: Map<string, Kept>, key = logs.keys().next().value): void {
    const kept = key === undefined ? undefined : logs.get(key);
    if (key === undefined || kept === undefined) return;
    logs.delete(key);
    this.#forget(kept.log);
  }

  #forget(log: AttemptLog): void {
    if (log.isClosed) return;
    this.#bytes -= log.kept;
    log.close().catch(() => undefined);
  }

  #failed(log: AttemptLog, error: unknown): void {
    this.#forget(log);
    if (this.#disk === 'failing') return;
    this.#disk = 'failing';
    this.#logger.warn(
      { event: 'task_log_unwritten', code: codeOf(error), reason: messageOf(error) },
      'cannot keep the log of a task here; the end of it still goes into its record',
    );
  }
}

function keyOf({ taskId, workerId, attempt }: LoggedAttempt): string {
  return `${workerId}/${taskId}/${attempt}`;
}
