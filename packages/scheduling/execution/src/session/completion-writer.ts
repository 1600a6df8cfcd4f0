import { type Backoff, backoffMs, codeOf, type Logger, messageOf } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import type { AttemptIdentity, CompletionResult, WorkerStore } from '@reeve/task-store';
import type { Completion, TaskId } from '@reeve/tasks';

/** How many writes are under way together; what ends meanwhile goes into the next one. */
const WRITES_IN_FLIGHT_MAX = 3;

/**
 * The most endings of one write. After a failure it is halved, down to one: each that was written already takes a request
 * to find out, and a poor connection may not last for several.
 */
const BATCH_MAX = 500;

const retryBackoff: Backoff = { baseMs: 50, factor: 2, ceilingMs: 2_000, jitter: 0.5 };

/** What a writer of endings is made of. */
export interface CompletionWriterOptions {
  readonly store: WorkerStore;
  readonly logger: Logger;
  readonly identify: (completion: Completion) => AttemptIdentity;
  /** The assignment is gone: because of this write, or of somebody else's before. */
  readonly onReleased: (taskId: TaskId, result: CompletionResult | 'handed_back') => void;
}

/**
 * Writes what has come of attempts, and hands unstarted assignments back: all that comes up in one turn, or while
 * earlier writes are under way, together. It tries until it knows, for as long as the session lives.
 */
export class CompletionWriter {
  readonly #parts: CompletionWriterOptions;
  #endings: Completion[] = [];
  #returns: TaskId[] = [];
  /** Written, perhaps: the connection was lost before the answer. */
  readonly #doubtful = new Set<TaskId>();
  /** How many writes for each task are not answered yet. */
  readonly #unanswered = new Map<TaskId, number>();
  #batchMax = BATCH_MAX;
  #inFlight = 0;
  #failures = 0;
  #scheduled = false;
  #retryTimer: NodeJS.Timeout | undefined;
  #stopped = false;
  #onFlushed: (() => void)[] = [];

  constructor(parts: CompletionWriterOptions) {
    this.#parts = parts;
  }

  finish(ending: Completion): void {
    this.#count(ending.taskId, 1);
    this.#endings.push(ending);
    this.#schedule();
  }

  handBack(taskIds: readonly TaskId[]): void {
    if (taskIds.length === 0) return;
    for (const taskId of taskIds) this.#count(taskId, 1);
    this.#returns.push(...taskIds);
    this.#schedule();
  }

  /** Whether a write for this task is still to be answered. Tried again, it removes whichever assignment the task has then. */
  has(taskId: TaskId): boolean {
    return this.#unanswered.has(taskId);
  }

  /** Resolves when all that was given is written, or the writer was stopped. */
  async flushed(): Promise<void> {
    if (this.#isFlushed()) return;
    await new Promise<void>((resolve) => this.#onFlushed.push(resolve));
  }

  /** Gives up: the session is gone, and with it the right to write. */
  stop(): void {
    this.#stopped = true;
    clearTimeout(this.#retryTimer);
    this.#endings = [];
    this.#returns = [];
    this.#announce();
  }

  /** Tries at once what waits for its next try. */
  wake(): void {
    clearTimeout(this.#retryTimer);
    this.#retryTimer = undefined;
    this.#schedule();
  }

  #isFlushed(): boolean {
    return this.#stopped || (this.#inFlight === 0 && this.#endings.length === 0 && this.#returns.length === 0);
  }

  #schedule(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    setImmediate(() => {
      this.#scheduled = false;
      this.#writeMore();
    });
  }

  #writeMore(): void {
    while (!this.#stopped && this.#inFlight < WRITES_IN_FLIGHT_MAX && this.#retryTimer === undefined) {
      if (this.#endings.length > 0) void this.#writeEndings(this.#endings.splice(0, this.#batchMax));
      else if (this.#returns.length > 0) void this.#writeReturns(this.#returns.splice(0, this.#batchMax));
      else break;
    }
    if (this.#isFlushed()) this.#announce();
  }

  async #writeEndings(batch: Completion[]): Promise<void> {
    const doubtful = batch.filter(({ taskId }) => this.#doubtful.has(taskId));
    if (doubtful.length > 0) await this.#resolveDoubts(batch, doubtful);
    else {
      const results = await this.#attempt(batch, () => this.#parts.store.finish(batch));
      if (results === undefined) {
        for (const { taskId } of batch) this.#doubtful.add(taskId);
        this.#endings.unshift(...batch);
      } else if (!this.#stopped) {
        for (const [i, { taskId }] of batch.entries()) this.#release(taskId, results[i] ?? 'taken');
      }
    }
    this.#writeMore();
  }

  /** A blind repeat could complete a later attempt or undo a manual retry, so only open attempts are queued again. */
  async #resolveDoubts(batch: readonly Completion[], doubtful: readonly Completion[]): Promise<void> {
    const { store, identify } = this.#parts;
    const open = await this.#attempt(doubtful, () => store.areOpen(doubtful.map(identify)));
    if (this.#stopped) return;
    const recorded = new Set(doubtful.filter((_, at) => open?.[at] === false));
    if (open !== undefined) for (const { taskId } of doubtful) this.#doubtful.delete(taskId);
    this.#endings.unshift(...batch.filter((completion) => !recorded.has(completion)));
    for (const { taskId } of recorded) this.#release(taskId, 'written');
  }

  async #writeReturns(batch: TaskId[]): Promise<void> {
    const { store } = this.#parts;
    const done = await this.#attempt(batch, () => store.handBack(batch).then(() => 'done'));
    if (done === undefined) this.#returns.unshift(...batch);
    else if (!this.#stopped) for (const taskId of batch) this.#release(taskId, 'handed_back');
    this.#writeMore();
  }

  #release(taskId: TaskId, result: CompletionResult | 'handed_back'): void {
    this.#count(taskId, -1);
    this.#parts.onReleased(taskId, result);
  }

  #count(taskId: TaskId, change: 1 | -1): void {
    const writes = (this.#unanswered.get(taskId) ?? 0) + change;
    if (writes === 0) this.#unanswered.delete(taskId);
    else this.#unanswered.set(taskId, writes);
  }

  /** What the write answered; undefined when it is to be tried again. */
  async #attempt<T>(batch: readonly unknown[], write: () => Promise<T>): Promise<T | undefined> {
    this.#inFlight += 1;
    try {
      const answer = await write();
      this.#failures = 0;
      this.#batchMax = Math.min(BATCH_MAX, this.#batchMax * 2);
      return answer;
    } catch (error) {
      this.#batchMax = Math.ceil(batch.length / 2);
      this.#retryLater(error);
      return undefined;
    } finally {
      this.#inFlight -= 1;
    }
  }

  #retryLater(error: unknown): void {
    if (this.#stopped || this.#retryTimer !== undefined) return;
    this.#failures += 1;
    const waitMs = backoffMs(retryBackoff, this.#failures, Math.random);
    const facts = { code: codeOf(error), reason: messageOf(error), waitMs };
    this.#parts.logger.warn({ event: 'results_not_recorded', ...facts }, 'cannot record task results; retrying');
    this.#retryTimer = setTimeout(() => this.wake(), waitMs);
  }

  #announce(): void {
    for (const resolve of this.#onFlushed.splice(0)) resolve();
  }
}
