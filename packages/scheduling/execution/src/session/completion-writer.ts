import { retryBackoff } from '@reeve/attempts/retry-backoff';
import { backoffMs, codeOf, type Logger, messageOf } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import type { AttemptIdentity, CompletionResult, WorkerStore } from '@reeve/task-store';
import type { Completion, TaskId } from '@reeve/tasks';

/** Completions that arrive while this many writes are in flight join the next write. */
const WRITES_IN_FLIGHT_MAX = 3;

/**
 * Maximum completions per write. A failure halves it, down to one: each completion that was already written costs an
 * extra request to detect, and a poor connection may not last for several.
 */
const BATCH_MAX = 500;

export interface CompletionWriterOptions {
  readonly store: WorkerStore;
  readonly logger: Logger;
  readonly identify: (completion: Completion) => AttemptIdentity;
  /** Called when the assignment is gone, whether through this write or an earlier one by another process. */
  readonly onReleased: (taskId: TaskId, result: CompletionResult | 'handed_back') => void;
}

/**
 * Writes the results of attempts and hands back unstarted assignments, in batches. It retries each write until its
 * outcome is known or the session ends.
 */
export class CompletionWriter {
  readonly #options: CompletionWriterOptions;
  #completions: Completion[] = [];
  #returns: TaskId[] = [];
  /** Completions whose write has an unknown outcome. */
  readonly #doubtful = new Set<TaskId>();
  /** The number of unacknowledged writes for each task. */
  readonly #unanswered = new Map<TaskId, number>();
  #batchMax = BATCH_MAX;
  #inFlight = 0;
  #failures = 0;
  #scheduled = false;
  #retryTimer: NodeJS.Timeout | undefined;
  #stopped = false;
  #onFlushed: (() => void)[] = [];

  constructor(options: CompletionWriterOptions) {
    this.#options = options;
  }

  finish(completion: Completion): void {
    this.#count(completion.taskId, 1);
    this.#completions.push(completion);
    this.#schedule();
  }

  handBack(taskIds: readonly TaskId[]): void {
    if (taskIds.length === 0) return;
    for (const taskId of taskIds) this.#count(taskId, 1);
    this.#returns.push(...taskIds);
    this.#schedule();
  }

  /** Whether a write for the task is unacknowledged. A repeat of it could remove a newer assignment. */
  has(taskId: TaskId): boolean {
    return this.#unanswered.has(taskId);
  }

  /** Resolves when everything is written, or the writer is stopped. */
  async flushed(): Promise<void> {
    if (this.#isFlushed()) return;
    await new Promise<void>((resolve) => this.#onFlushed.push(resolve));
  }

  /** Drops pending writes, because the session has ended. */
  stop(): void {
    this.#stopped = true;
    clearTimeout(this.#retryTimer);
    this.#completions = [];
    this.#returns = [];
    this.#notifyFlushed();
  }

  /** Skips the current backoff. */
  wake(): void {
    clearTimeout(this.#retryTimer);
    this.#retryTimer = undefined;
    this.#schedule();
  }

  #isFlushed(): boolean {
    return this.#stopped || (this.#inFlight === 0 && this.#completions.length === 0 && this.#returns.length === 0);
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
      if (this.#completions.length > 0) void this.#writeCompletions(this.#completions.splice(0, this.#batchMax));
      else if (this.#returns.length > 0) void this.#writeReturns(this.#returns.splice(0, this.#batchMax));
      else break;
    }
    if (this.#isFlushed()) this.#notifyFlushed();
  }

  async #writeCompletions(batch: Completion[]): Promise<void> {
    const doubtful = batch.filter(({ taskId }) => this.#doubtful.has(taskId));
    if (doubtful.length > 0) await this.#resolveDoubts(batch, doubtful);
    else {
      const results = await this.#tryWrite(batch, () => this.#options.store.finish(batch));
      if (results === undefined) {
        for (const { taskId } of batch) this.#doubtful.add(taskId);
        // At the front, a result for which a full coordinator has no room would hold up the outcomes that make room.
        this.#completions.push(...batch);
      } else if (!this.#stopped) {
        for (const [i, { taskId }] of batch.entries()) this.#release(taskId, results[i] ?? 'taken');
      }
    }
    this.#writeMore();
  }

  /** A blind repeat could complete a later attempt or undo a manual retry, so only open attempts are queued again. */
  async #resolveDoubts(batch: readonly Completion[], doubtful: readonly Completion[]): Promise<void> {
    const { store, identify } = this.#options;
    const open = await this.#tryWrite(doubtful, () => store.areOpen(doubtful.map(identify)));
    if (this.#stopped) return;
    const recorded = new Set(doubtful.filter((_, at) => open?.[at] === false));
    if (open !== undefined) for (const { taskId } of doubtful) this.#doubtful.delete(taskId);
    this.#completions.unshift(...batch.filter((completion) => !recorded.has(completion)));
    for (const { taskId } of recorded) this.#release(taskId, 'written');
  }

  async #writeReturns(batch: TaskId[]): Promise<void> {
    const { store } = this.#options;
    const done = await this.#tryWrite(batch, () => store.handBack(batch).then(() => 'done'));
    if (done === undefined) this.#returns.unshift(...batch);
    else if (!this.#stopped) for (const taskId of batch) this.#release(taskId, 'handed_back');
    this.#writeMore();
  }

  #release(taskId: TaskId, result: CompletionResult | 'handed_back'): void {
    this.#count(taskId, -1);
    this.#options.onReleased(taskId, result);
  }

  #count(taskId: TaskId, change: 1 | -1): void {
    const writes = (this.#unanswered.get(taskId) ?? 0) + change;
    if (writes === 0) this.#unanswered.delete(taskId);
    else this.#unanswered.set(taskId, writes);
  }

  /** Returns undefined if the write has to be retried. */
  async #tryWrite<T>(batch: readonly unknown[], write: () => Promise<T>): Promise<T | undefined> {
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
    this.#options.logger.warn({ event: 'results_not_recorded', ...facts }, 'cannot record task results; retrying');
    this.#retryTimer = setTimeout(() => this.wake(), waitMs);
  }

  #notifyFlushed(): void {
    for (const resolve of this.#onFlushed.splice(0)) resolve();
  }
}
